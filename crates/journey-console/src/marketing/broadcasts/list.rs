//! All broadcasts: the drafts, and then the published ones, newest first.

use futures::future::join_all;
use jiff::Timestamp;
use journey_client::broadcast::{self, Results, State};
use journey_client::wire;
use journey_edit::broadcast::PREFIX;
use journey_model::{DocumentKind, PublishedDocument};
use journey_types::report::Metric;
use maud::{Html, html};

use super::facts::tag;
use super::wizard::broadcast_in;
use super::{address_of, edit, settings_in};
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
use crate::widgets::table::Table;
use crate::widgets::ui::{Icon, empty, heading, icon};

/// The rows that show results. Each needs two reports from every partition.
const ROWS_WITH_RESULTS_MAX: usize = 25;

/// A draft or a published broadcast. A value that does not apply is empty.
#[derive(Default)]
struct Row {
    name: Html,
    status: Html,
    time: Html,
    sent: String,
    opened: String,
    clicked: String,
    conversions: String,
}

pub(super) async fn page(app: App, _: Visit) -> Result<Page, Fault> {
    let drafts = drafts::all(&app).await?;
    // Before the counts, which are complete only after the launch has finished.
    let listed = app.client.list_operations(Default::default()).await?;
    let journeys = broadcast::list(&app.client, PREFIX).await?;
    let documents = app.published.compiled(&app.client).await?.documents;
    let newest = journeys.iter().take(ROWS_WITH_RESULTS_MAX);
    let reports: Vec<_> = newest.map(|it| read(&app, &it.id)).collect();
    let results = join_all(reports).await;
    let notes = journeys.iter().map(|journey| notes(&app, journey, &drafts));
    let notes = join_all(Vec::from_iter(notes)).await;
    let missing = app.client.partitions_missing();
    let mut rows = Vec::from_iter(drafts.iter().filter_map(draft_row));
    for (idx, (journey, notes)) in journeys.iter().zip(&notes).enumerate() {
        let results = results.get(idx).and_then(|it| it.as_ref().ok());
        rows.push(row(
            journey,
            &documents,
            &listed.operations,
            results,
            &missing,
            notes,
        ));
    }
    let table = Table::of(&rows)
        .key("Broadcast", |row| &row.name)
        .plain("Status", |row| &row.status)
        .plain("Time", |row| &row.time)
        .number("Sent", |row| &row.sent)
        .number("Opened", |row| &row.opened)
        .number("Clicked", |row| &row.clicked)
        .number("Conversions", |row| &row.conversions);
    let create = html! {
        a.button.first href=(routes::NEW_BROADCAST) { (icon(Icon::Plus)) "New broadcast" }
    };
    let subtitle = "Newsletters and announcements: one message to an audience, sent once.";
    let main = html! {
        (heading("Broadcasts", subtitle, &create))
        @if rows.is_empty() {
            (empty(
                "No broadcasts yet",
                "Choose an audience, write a message, and send it now or at a scheduled time.",
                &html! {},
            ))
        } @else { (table) }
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

/// `None` unless the draft is a new broadcast.
fn draft_row(draft: &wire::Draft) -> Option<Row> {
    let is_new = draft.bases.is_empty() && draft.text.contains(PREFIX);
    let settings = is_new.then(|| broadcast_in(&draft.text))??;
    Some(Row {
        name: html! { a href=(routes::wizard_audience(&draft.id)) { (settings.display_name()) } },
        status: html! { span.tag { "Draft" } },
        time: html! { @if let Some(schedule) = &settings.schedule { (schedule) } },
        ..Row::default()
    })
}

fn row(
    journey: &wire::Journey,
    documents: &[PublishedDocument],
    operations: &[wire::Operation],
    results: Option<&(Results, Rates)>,
    missing: &[u32],
    notes: &Html,
) -> Row {
    let mut documents = documents.iter();
    let found = documents.find(|it| it.kind == DocumentKind::Journey && it.id == journey.id);
    let Some(settings) = found.and_then(|it| settings_in(&it.source, &it.id)) else {
        return Row {
            name: links::titled_journey(&journey.id, &journey.title),
            status: html! { span.tag { "Custom journey" } },
            ..Row::default()
        };
    };
    let now = Timestamp::now();
    let open_until = settings.open_until(broadcast::published_at(journey));
    let state = State::of(journey, operations, open_until, now, missing);
    let mut row = Row {
        name: html! { a href=(address_of(&journey.id)) { (settings.display_name()) } },
        status: html! { (tag(state)) (notes) },
        time: match &settings.schedule {
            Some(schedule) => html! { (schedule) },
            None => instant(journey.published_at.as_ref()),
        },
        ..Row::default()
    };
    if let Some((results, rates)) = results.filter(|_| journey.entered > 0) {
        row.sent = count(results.sent);
        row.opened = rates.rate(Metric::Opened).text();
        row.clicked = rates.rate(Metric::Clicked).text();
        if settings.goal.is_some() {
            row.conversions = count(results.totals.count(Metric::Goals));
        }
    }
    row
}
