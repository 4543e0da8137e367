//! The list of journeys, with those that have problems first.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::try_join_all;
use futures::{join, try_join};
use journey_client::{Client, ClientError, Pages, wire};
use journey_types::report::Metric;
use maud::{Html, html};

use super::health::{Condition, Health, PARKED};
use super::{state_tags, title_of};
use crate::marketing::broadcasts::is_broadcast;
use crate::marketing::trends::{DAYS, Trends};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::{JOURNEY_PAGES_MAX, JOURNEYS_PER_PAGE, LISTED_AT_ONCE};
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::count;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::ui::{Icon, empty, heading, icon};

/// A journey with its health and its numbers.
#[derive(Debug, Clone, Default)]
pub(crate) struct Row {
    pub(crate) journey: wire::Journey,
    /// The number of active customers.
    pub(super) people: u64,
    pub(super) parked: u64,
    /// The number of conversions.
    pub(super) goals: u64,
    pub(super) health: Health,
    pub(crate) trends: Option<Trends>,
}

/// The skip reasons, by journey.
type SkipReasons = BTreeMap<String, Vec<wire::ObstacleCount>>;

/// Each journey on the page costs two API calls at every refresh.
const REFRESH_INTERVAL: Duration = Duration::from_secs(3);

pub(super) async fn list(app: App, visit: Visit) -> Result<Page, Fault> {
    let find = visit.query("find").trim();
    let (mut journeys, skip_reasons) = try_join!(journeys(&app.client), skip_reasons(&app.client))?;
    // Broadcasts have their own list, and appear here only in a search.
    journeys.retain(|journey| !find.is_empty() || !is_broadcast(&journey.id));
    let is_empty = journeys.is_empty();
    let rows = in_order(journeys, find, &skip_reasons);
    let n_pages = rows.len().div_ceil(JOURNEYS_PER_PAGE).max(1);
    let page = visit.query("page").parse().unwrap_or(1).clamp(1, n_pages);
    let rows = page_of(&app.client, rows, page, &skip_reasons).await?;
    let create =
        html! { a.button.first href=(routes::GALLERY) { (icon(Icon::Plus)) "Create journey" } };
    let main = html! {
        (heading("Journeys", "", &create))
        (tools(find))
        @if is_empty && find.is_empty() {
            (empty(
                "No journeys yet",
                "A journey defines the steps that a customer takes after an event, such as a purchase.",
                &html! { a.button href=(routes::GALLERY) { "Browse templates" } },
            ))
        } @else if rows.is_empty() {
            p {
                "No journey has “" (find) "” in its title, id or owner. "
                a href=(routes::JOURNEYS) { "Show all" } "."
            }
        } @else {
            (table(&rows))
            @if n_pages > 1 { (pages(page, n_pages, find)) }
        }
    };
    Ok(Page::new(Section::Journeys, "Journeys", main)
        .help("docs/journeys/console.md#pages")
        .live_every(REFRESH_INTERVAL))
}

/// The journeys with problems, followed by those with the most entries: one page in all.
pub(crate) async fn first_page(client: &Client) -> Result<Vec<Row>, ClientError> {
    let (journeys, skip_reasons) = try_join!(journeys(client), skip_reasons(client))?;
    page_of(
        client,
        in_order(journeys, "", &skip_reasons),
        1,
        &skip_reasons,
    )
    .await
}

/// Selects a page of rows and reads their numbers.
async fn page_of(
    client: &Client,
    rows: Vec<Row>,
    page: usize,
    skip_reasons: &SkipReasons,
) -> Result<Vec<Row>, ClientError> {
    let before = (page - 1) * JOURNEYS_PER_PAGE;
    let shown = rows.into_iter().skip(before).take(JOURNEYS_PER_PAGE);
    let mut rows = try_join_all(shown.map(|row| with_counts(client, row, skip_reasons))).await?;
    rows.sort_by(Row::order);
    Ok(rows)
}

async fn journeys(client: &Client) -> Result<Vec<wire::Journey>, ClientError> {
    let request = wire::ListJourneysRequest {
        page_size: LISTED_AT_ONCE,
        ..Default::default()
    };
    let pages = Pages::new(request, |it| client.list_journeys(it));
    let mut further_pages = 1..JOURNEY_PAGES_MAX;
    let listed = pages.until(|_| further_pages.next().is_none()).await?;
    Ok(listed.journeys)
}

async fn skip_reasons(client: &Client) -> Result<SkipReasons, ClientError> {
    let response = client.list_obstacles(wire::ListObstaclesRequest::default());
    let mut by_journey = SkipReasons::new();
    for wire::JourneyObstacle {
        journey,
        obstacle: skip_reason,
        ..
    } in response.await?.obstacles
    {
        by_journey.entry(journey).or_default().extend(skip_reason);
    }
    Ok(by_journey)
}

/// The matching journeys, ordered by their likely health. Only the rows of the shown page later get
/// the current number of parked customers.
pub(super) fn in_order(
    journeys: Vec<wire::Journey>,
    find: &str,
    skip_reasons: &SkipReasons,
) -> Vec<Row> {
    let find = find.to_lowercase();
    let is_match = |journey: &wire::Journey| {
        let texts = [&journey.id, &journey.title, &journey.owner];
        texts.iter().any(|text| text.to_lowercase().contains(&find))
    };
    let matching = journeys.into_iter().filter(is_match);
    let estimated = matching.map(|journey| {
        let skips = skips_of(&journey.id, skip_reasons);
        let parked = skips
            .iter()
            .filter(|it| it.code == PARKED)
            .map(|it| it.count);
        let health = Health::of(journey.entered, parked.sum(), skips, |_| 0);
        Row {
            journey,
            health,
            ..Row::default()
        }
    });
    let mut rows: Vec<Row> = estimated.collect();
    rows.sort_by(Row::order);
    rows
}

fn skips_of<'o>(journey: &str, skip_reasons: &'o SkipReasons) -> &'o [wire::ObstacleCount] {
    skip_reasons.get(journey).map_or(&[], Vec::as_slice)
}

async fn with_counts(
    client: &Client,
    row: Row,
    skip_reasons: &SkipReasons,
) -> Result<Row, ClientError> {
    if row.journey.entered == 0 {
        return Ok(row);
    }
    let request = wire::GetJourneyCountsRequest {
        id: row.journey.id.clone(),
        version: 0,
        ..Default::default()
    };
    let trends = Trends::read(client, &row.journey.id, "");
    let (counts, trends) = join!(client.get_journey_counts(request), trends);
    let counts = counts?.counts.unwrap_or_default();
    let skips = skips_of(&row.journey.id, skip_reasons);
    let n_arrivals = |step: &str| counts.steps.get(step).map_or(0, |step| step.entered);
    Ok(Row {
        people: counts.people,
        parked: counts.parked,
        goals: counts.goals.values().sum(),
        health: Health::of(counts.entered, counts.parked, skips, n_arrivals),
        trends,
        ..row
    })
}

impl Row {
    /// The journey's problem and its cause, if it has one.
    pub(crate) fn problem(&self) -> Option<(&'static str, &str)> {
        let Health { condition, reason } = &self.health;
        (*condition < Condition::Healthy).then_some((condition.label(), reason.as_str()))
    }

    /// By health, then by the number of entries.
    fn order(&self, other: &Self) -> std::cmp::Ordering {
        let key = |row: &Self| (row.health.condition, Reverse(row.journey.entered));
        let by_need = key(self).cmp(&key(other));
        by_need.then_with(|| self.journey.id.cmp(&other.journey.id))
    }
}

fn tools(find: &str) -> Html {
    html! {
        div.tools {
            form.inline role="search" aria-label="Journeys" {
                input type="search" name="find" value=(find)
                    aria-label="Filter journeys" placeholder="Title, id or owner";
                button { "Filter" }
            }
            a href=(routes::YAML) { "YAML editor" }
            a href=(routes::ARCHIVED) { "Archived" }
        }
    }
}

pub(super) fn table(rows: &[Row]) -> Table<&Row> {
    Table::of(rows)
        .class("trends")
        .key("Journey", |Row { journey, .. }| html! {
            a href=(routes::journey(&journey.id)) { (title_of(journey)) }
            br; span.quiet { (journey.id) @if !journey.owner.is_empty() { " · " (journey.owner) } }
        })
        .plain("Health", |Row { health, .. }| html! {
            span class={ "tag " (health.condition.css_class()) } { (health.condition.label()) }
            @if !health.reason.is_empty() { br; span.quiet { (prose(&health.reason)) } }
        })
        .plain(&format!("Last {DAYS} days"), |row| html! {
            @if let Some(trends) = &row.trends { (trends.line(Metric::Entered, "Entries")) }
        })
        .number("Entered", |row| count(row.journey.entered))
        .number("Active", |row| count(row.people))
        .number("Parked", |row| html! { span.bad[row.parked > 0] { (count(row.parked)) } })
        .number("Conversions", |row| count(row.goals))
        .plain("Status", |row| state_tags(&row.journey))
}

fn pages(page: usize, n_pages: usize, find: &str) -> Html {
    let url = |page: usize| {
        with_query(
            routes::JOURNEYS,
            &[("find", find), ("page", &page.to_string())],
        )
    };
    html! {
        nav.pages aria-label="Pages" {
            @if page > 1 { a href=(url(page - 1)) rel="prev" { "Previous" } }
            span { "Page " (page) " of " (n_pages) }
            @if page < n_pages { a href=(url(page + 1)) rel="next" { "Next" } }
        }
    }
}
