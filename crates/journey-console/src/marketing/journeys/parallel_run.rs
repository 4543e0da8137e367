//! A parallel run with another tool: its panel on the journey's page, with the comparison.
//!
//! ```text
//!   start ─► review, publish ─► load the send log ─► compare ─► go live ─► review, publish
//! ```
//!
//! The report scans all customers, so the live page does not read it. As in proofreading, the script
//! posts a form, and each response is the next form with the totals so far.

mod go_live;
mod send_log;
mod start;

use axum::Router;
use axum::extract::{DefaultBodyLimit, State};
use axum::routing::post;
use journey_client::add_comparison;
use journey_client::parallel_run::{BROKEN_RULES, DIFFERENCES, count_of, verdict, warnings};
use journey_client::wire::{self, CompareParallelRunResponse};
use journey_edit::Value;
use maud::{Html, html};

pub(crate) use self::start::draft_button;
use super::title_of;
use crate::editors::drafts::{self, Editor};
use crate::operations::bulk::Names;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::RUN_FINDINGS_SHOWN;
use crate::shell::live::{Done, change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{count, instant};
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::{links, ui};

const HELP: &str = "docs/migrate.md#parallel-run";
/// The key of the settings in a journey's document.
const KEY: &str = "parallel_run";

pub(super) fn routes() -> Router<App> {
    let limit = DefaultBodyLimit::max(send_log::FORM_SIZE_BYTES_MAX);
    let load = post(send_log::load).layer(limit);
    Router::new()
        .route(routes::PARALLEL_RUN, post(next_page))
        .route(
            routes::PARALLEL_RUN_START,
            view(start::page).merge(change(start::save)),
        )
        .route(routes::PARALLEL_RUN_LOG, view(send_log::page).merge(load))
        .route(
            routes::PARALLEL_RUN_GO_LIVE,
            view(go_live::page).merge(change(go_live::apply)),
        )
}

/// Reads the journey that the path names.
async fn read(app: &App, visit: &Visit) -> Result<wire::GetJourneyResponse, Fault> {
    let request = wire::GetJourneyRequest {
        id: visit.param("id").to_owned(),
        ..Default::default()
    };
    Ok(app.client.get_journey(request).await?)
}

/// A page about the parallel run of a published journey.
fn subpage(action: &str, journey: &wire::Journey, content: &Html) -> Page {
    let title = format!("{action}: {}", title_of(journey));
    let main = html! {
        p { a href=(routes::journey(&journey.id)) { "Back to journey" } }
        h1 { (title) }
        (content)
    };
    Page::new(Section::Journeys, title, main).help(HELP)
}

/// The content of a page that needs a parallel run, for a journey that has none.
fn no_run(journey: &wire::Journey) -> Html {
    let url = routes::parallel_run_start(&journey.id);
    let start = html! { a.button href=(url) { "Start parallel run" } };
    ui::empty(
        "No parallel run",
        "This journey is live and sends its messages.",
        &start,
    )
}

/// Changes the journey's `parallel_run` in a draft, and leads to the draft's review.
async fn propose(
    app: &App,
    sent: &Sent,
    edit: impl FnOnce(&mut Value, &Value) + Send,
) -> Result<Done, Fault> {
    let id = sent.visit.param("id");
    let edit = |text: &str| {
        let mut journey = journey_edit::document(text, "journey", id)?.value;
        let mut run = journey.get(KEY).cloned().unwrap_or_default();
        edit(&mut run, &journey);
        journey.set_before(KEY, run, &["steps"]);
        Ok(journey_edit::replace(text, "journey", id, &journey)?)
    };
    let (draft, is_expected) = match sent.visit.query("draft") {
        "" => drafts::change_published(app, "journey", id, edit).await?,
        _ => (drafts::change(app, sent, edit).await?, true),
    };
    let review = drafts::address(&draft.id, Editor::Review);
    Ok(if is_expected {
        Done::quiet(review)
    } else {
        Done::success(
            review,
            "The journey already had a draft. The review shows all of its changes.",
        )
    })
}

/// Empty unless the journey replaces a campaign of another tool.
pub(super) fn panel(journey: &wire::Journey, visit: &Visit) -> Html {
    let Some(run) = &journey.parallel_run else {
        return html! {};
    };
    let (id, is_paused) = (&journey.id, journey.paused.is_some());
    let total = CompareParallelRunResponse::default();
    html! { section.panel id={ "parallel-run-" (journey.version) "-" (run.live) "-" (is_paused) } data-keep {
        h2 { "Parallel run" }
        p.callout.warn[!run.live || is_paused] {
            @if run.live {
                "This journey is live. It skips the messages that the old tool has already sent. "
                @if is_paused { b { "It sends nothing until you resume it. " } }
            } @else {
                b { "This journey sends nothing." }
                " It records the messages that it would send. "
            }
            (links::learn_more(HELP))
        }
        div.actions {
            a.button href=(routes::parallel_run_log(id)) { "Load send log" }
            @if !run.live {
                a.button href=(routes::parallel_run_start(id)) { "Edit campaigns" }
                a.button.first href=(routes::parallel_run_go_live(id)) { "Go live" }
            }
        }
        @if visit.may_post(routes::PARALLEL_RUN) {
            div aria-live="polite" { (pending(&journey.id, &journey.workspace, &total)) }
        } @else {
            p.hint { "The report has personal data, and needs the role " code { "care" } "." }
        }
    } }
}

fn pending(journey: &str, workspace: &str, total: &CompareParallelRunResponse) -> Html {
    html! { form method="post" action=(routes::parallel_run(journey)) data-load {
        input type="hidden" name="workspace" value=(workspace);
        input type="hidden" name="total" value=(serde_json::to_string(total).unwrap_or_default());
        progress.needs-script aria-label="Comparing" value=(total.progress) {}
        button.no-script { "Compare" }
    } }
}

async fn next_page(State(app): State<App>, sent: Sent) -> Result<Html, Fault> {
    let (journey, workspace) = (sent.visit.param("id"), sent.field("workspace"));
    let total = serde_json::from_str::<CompareParallelRunResponse>(sent.field("total"));
    let mut total =
        total.map_err(|_| Fault::bad_request("The form is invalid. Reload the page."))?;
    let request = wire::CompareParallelRunRequest {
        workspace: workspace.to_owned(),
        journey: journey.to_owned(),
        page_token: total.next_page_token.clone(),
        ..Default::default()
    };
    let page = app.client.compare_parallel_run(request).await;
    let added = page.map(|page| add_comparison(&mut total, page));
    let kinds = total.findings.chunk_by(|one, other| one.kind == other.kind);
    let shown = kinds.flat_map(|it| it.iter().take(RUN_FINDINGS_SHOWN));
    total.findings = shown.cloned().collect();
    let names = Names::load(&app).await;
    let body = html! { h1 { "Parallel run" } div #loaded { @match added {
        Ok(()) if total.next_page_token.is_empty() => { (results(journey, workspace, &total, &names)) }
        Ok(()) => { (pending(journey, workspace, &total)) }
        Err(error) => { p.callout.warn { "The report is unavailable: " (prose(Fault::from(error).text())) } }
    } } };
    let page = Page::new(Section::Journeys, "Parallel run", body);
    Ok(page.for_user(sent.visit.user()).into_html(None, true))
}

fn results(
    journey: &str,
    workspace: &str,
    report: &CompareParallelRunResponse,
    names: &Names,
) -> Html {
    let workspace = Some(workspace)
        .filter(|it| !it.is_empty())
        .unwrap_or("default");
    let kinds = DIFFERENCES.into_iter().chain(BROKEN_RULES);
    let kinds = kinds.filter(|(kind, _)| count_of(report, kind) > 0);
    html! {
        p {
            b { (verdict(report)) }
            @if report.log_last_at.is_some() { span.quiet {
                " The send log has rows from " (instant(report.log_first_at.as_ref()))
                " to " (instant(report.log_last_at.as_ref())) "."
            } }
        }
        @for warning in warnings(report) { p.hint { (prose(&warning)) } }
        @for (kind, label) in kinds { details {
            summary { (label) ": " (count(count_of(report, kind))) }
            (Table::of(report.findings.iter().filter(|it| it.kind == kind))
                .key("Customer", |it| links::customer(workspace, &it.customer_id))
                .text("Step", |it| html! { @if !it.step.is_empty() { (names.step_link(journey, &it.step)) } })
                .text("journeyd", |it| instant(it.here_at.as_ref()))
                .text("Old tool", |it| instant(it.there_at.as_ref()))
                .plain("Reason", |it| prose(&it.reason)))
            @if count_of(report, kind) > RUN_FINDINGS_SHOWN as u64 {
                p.hint { code { "journeyctl migrate report " (journey) } " lists more." }
            }
        } }
    }
}
