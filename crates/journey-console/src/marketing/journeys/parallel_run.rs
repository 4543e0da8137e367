//! The panel of a parallel run on a journey's page.
//!
//! The report scans all customers, so the live page does not read it. As in proofreading, the script
//! posts a form, and each response is the next form with the totals so far.

use axum::extract::State;
use journey_client::add_comparison;
use journey_client::parallel_run::{BROKEN_RULES, DIFFERENCES, count_of, verdict, warnings};
use journey_client::wire::{self, CompareParallelRunResponse};
use maud::{Html, html};

use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::RUN_FINDINGS_SHOWN;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{count, instant};
use crate::widgets::links;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;

/// Empty unless the journey replaces a campaign of another tool.
pub(super) fn panel(journey: &wire::Journey, visit: &Visit) -> Html {
    let Some(run) = &journey.parallel_run else {
        return html! {};
    };
    let total = CompareParallelRunResponse::default();
    html! { section.panel id={ "parallel-run-" (journey.version) "-" (run.live) } data-keep {
        h2 { "Parallel run" }
        p.callout.warn[!run.live] {
            @if run.live {
                "This journey is live. It skips the messages that the old tool has already sent. "
            } @else {
                b { "This journey sends nothing." }
                " It records the messages that it would send. To go live, select Edit, then Journey settings. "
            }
            (links::learn_more("docs/migrate.md#parallel-run"))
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

pub(super) async fn next_page(State(app): State<App>, sent: Sent) -> Result<Html, Fault> {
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
    let body = html! { h1 { "Parallel run" } div #loaded { @match added {
        Ok(()) if total.next_page_token.is_empty() => { (results(journey, workspace, &total)) }
        Ok(()) => { (pending(journey, workspace, &total)) }
        Err(error) => { p.callout.warn { "The report is unavailable: " (prose(Fault::from(error).text())) } }
    } } };
    let page = Page::new(Section::Journeys, "Parallel run", body);
    Ok(page.for_user(sent.visit.user()).into_html(None, true))
}

fn results(journey: &str, workspace: &str, report: &CompareParallelRunResponse) -> Html {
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
                .text("Step", |it| html! { @if !it.step.is_empty() { (links::step(journey, &it.step)) } })
                .text("journeyd", |it| instant(it.here_at.as_ref()))
                .text("Old tool", |it| instant(it.there_at.as_ref()))
                .plain("Reason", |it| prose(&it.reason)))
            @if count_of(report, kind) > RUN_FINDINGS_SHOWN as u64 {
                p.hint { code { "journeyctl migrate report " (journey) } " lists more." }
            }
        } }
    }
}
