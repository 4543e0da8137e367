//! All broadcasts: the drafts, and then the published ones, newest first.

use futures::future::join_all;
use jiff::Timestamp;
use journey_client::broadcast::{self, Results, State};
use journey_client::wire;
use journey_edit::broadcast::{Broadcast, PREFIX};
use journey_edit::document;
use journey_model::{DocumentKind, PublishedDocument};
use journey_types::report::Metric;
use maud::{Html, html};

use super::facts::tag;
use super::wizard::broadcast_in;
use super::{address_of, draft_address, edit};
use crate::editors::drafts;
use crate::editors::message_editor::preview::sentence;
use crate::marketing::journeys::report::Rates;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, instant};
use crate::widgets::links;
use crate::widgets::ui::{Icon, empty, heading, icon};

/// The rows that show results. Each needs two reports from every partition.
const ROWS_WITH_RESULTS_MAX: usize = 25;

pub(super) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let all_drafts = drafts::all(&app).await?;
    let drafts = all_drafts
        .iter()
        .filter(|it| it.bases.is_empty() && it.text.contains(PREFIX));
    let drafts: Vec<_> = drafts
        .filter_map(|it| Some((&it.id, broadcast_in(&it.text)?)))
        .collect();
    // Before the counts, which are complete only after the launch has finished.
    let operations = app
        .client
        .list_operations(Default::default())
        .await?
        .operations;
    let journeys = broadcast::list(&app.client, PREFIX).await?;
    let documents = app.published.compiled(&app.client).await?.documents;
    let newest = journeys.iter().take(ROWS_WITH_RESULTS_MAX);
    let reports: Vec<_> = newest.map(|it| read(&app, &it.id)).collect();
    let results = join_all(reports).await;
    let notes = journeys
        .iter()
        .map(|journey| notes(&app, journey, &all_drafts));
    let notes = join_all(Vec::from_iter(notes)).await;
    let missing = app.client.partitions_missing();
    let create = html! { @if visit.may_change() {
        a.button.first href=(routes::NEW_BROADCAST) { (icon(Icon::Plus)) "New broadcast" }
    } };
    let subtitle = "Newsletters and announcements: one message to an audience, sent once.";
    let main = html! {
        (heading("Broadcasts", subtitle, &create))
        @if drafts.is_empty() && journeys.is_empty() {
            (empty(
                "No broadcasts yet",
                "Choose an audience, write a message, and send it now or at a scheduled time.",
                &html! {},
            ))
        } @else { div.scroll tabindex="0" { table.stacked {
            thead { tr {
                th { "Broadcast" } th { "Status" } th { "Time" }
                @for label in ["Sent", "Opened", "Clicked", "Conversions"] { th.n { (label) } }
            } }
            tbody {
                @for (draft_id, settings) in &drafts { tr {
                    th scope="row" { a href=(draft_address(draft_id)) { (settings.display_name()) } }
                    td { span.tag { "Draft" } }
                    td colspan="5" { @if let Some(schedule) = &settings.schedule { (schedule) } }
                } }
                @for (idx, journey) in journeys.iter().enumerate() {
                    @let results = results.get(idx).and_then(|it| it.as_ref().ok());
                    (row(journey, &documents, &operations, results, &missing, &notes[idx]))
                }
            }
        } } }
    };
    Ok(Page::new(Section::Broadcasts, "Broadcasts", main))
}

async fn read(app: &App, id: &str) -> Result<(Results, Rates), Fault> {
    let results = Results::read(&app.client, id).await?;
    Ok((results, Rates::read(app, id, Default::default()).await?))
}

/// An unpublished edit, and the reasons why messages wait. The row is shown even without them.
async fn notes(app: &App, journey: &wire::Journey, drafts: &[wire::Draft]) -> Html {
    let mut bases = drafts.iter().flat_map(|draft| &draft.bases);
    let has_draft = bases.any(|base| base.id == journey.id);
    let is_edited = has_draft
        && (edit::unpublished(app, &journey.id).await).is_ok_and(|drafts| !drafts.is_empty());
    let found = match journey.active {
        0 => None,
        _ => broadcast::get(&app.client, &journey.id).await.ok(),
    };
    html! {
        @if is_edited { " " span.tag.warn { "Unpublished changes" } }
        @for warning in found.iter().flat_map(|found| &found.warnings) {
            p.hint { (sentence(warning)) }
        }
    }
}

fn row(
    journey: &wire::Journey,
    documents: &[PublishedDocument],
    operations: &[wire::Operation],
    results: Option<&(Results, Rates)>,
    missing: &[u32],
    notes: &Html,
) -> Html {
    let mut journeys = documents
        .iter()
        .filter(|it| it.kind == DocumentKind::Journey);
    let found = journeys.find(|it| it.id == journey.id);
    let found = found.and_then(|it| document(&it.source, "journey", &it.id).ok());
    let read = |it: journey_edit::Document| {
        Some(Broadcast::of(&it.value)).filter(|settings| settings.describes(&it.value))
    };
    let Some(settings) = found.and_then(read) else {
        return html! { tr {
            th scope="row" { (links::titled_journey(&journey.id, &journey.title)) }
            td colspan="6" { span.tag { "Custom journey" } }
        } };
    };
    let now = Timestamp::now();
    let open_until = settings.open_until(broadcast::published_at(journey));
    let state = State::of(journey, operations, open_until, now, missing);
    html! { tr {
        th scope="row" { a href=(address_of(&journey.id)) { (settings.display_name()) } }
        td { (tag(state)) (notes) }
        td { @match &settings.schedule {
            Some(schedule) => { (schedule) }
            None => { (instant(journey.published_at.as_ref())) }
        } }
        @match results.filter(|_| journey.entered > 0) {
            Some((results, rates)) => {
                td.n data-label="Sent" { (count(results.sent)) }
                td.n data-label="Opened" { (rates.rate(Metric::Opened).text()) }
                td.n data-label="Clicked" { (rates.rate(Metric::Clicked).text()) }
                td.n data-label="Conversions" {
                    @if settings.goal.is_some() { (count(results.totals.count(Metric::Goals))) }
                }
            }
            None => { td colspan="4" {} }
        }
    } }
}
