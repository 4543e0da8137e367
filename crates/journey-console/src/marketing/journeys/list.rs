//! All journeys: which run, whom they reach, and which need a look.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::try_join_all;
use futures::{join, try_join};
use journey_client::{Client, ClientError, Pages, wire};
use journey_types::report::Metric;
use maud::{Html, html};

use super::health::{Condition, Health, PARKED};
use super::{address_of, standing};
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
use crate::widgets::ui::{Icon, empty, heading, icon};

/// A journey with what is said of it.
#[derive(Debug, Clone, Default)]
pub(crate) struct Row {
    pub(crate) journey: wire::Journey,
    /// Customers who are inside.
    pub(super) people: u64,
    pub(super) parked: u64,
    /// Goals reached.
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
    let mut rows = try_join_all(shown.map(|row| counted(client, row, skip_reasons))).await?;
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
    let answer = client.list_obstacles(wire::ListObstaclesRequest::default());
    let mut by_journey = SkipReasons::new();
    for wire::JourneyObstacle {
        journey,
        obstacle: skip_reason,
        ..
    } in answer.await?.obstacles
    {
        by_journey.entry(journey).or_default().extend(skip_reason);
    }
    Ok(by_journey)
}

/// The journeys that are meant, in the order in which they are likely to need a look: whether
/// people are parked still is asked only of those that are shown.
pub(super) fn in_order(
    journeys: Vec<wire::Journey>,
    find: &str,
    skip_reasons: &SkipReasons,
) -> Vec<Row> {
    let find = find.to_lowercase();
    let is_meant = |journey: &wire::Journey| {
        let texts = [&journey.id, &journey.title, &journey.owner];
        texts.iter().any(|text| text.to_lowercase().contains(&find))
    };
    let meant = journeys.into_iter().filter(is_meant);
    let likely = meant.map(|journey| {
        let met = met_in(&journey.id, skip_reasons);
        let parked = met.iter().filter(|it| it.code == PARKED).map(|it| it.count);
        let health = Health::of(journey.entered, parked.sum(), met, |_| 0);
        Row {
            journey,
            health,
            ..Row::default()
        }
    });
    let mut rows: Vec<Row> = likely.collect();
    rows.sort_by(Row::order);
    rows
}

fn met_in<'o>(journey: &str, skip_reasons: &'o SkipReasons) -> &'o [wire::ObstacleCount] {
    skip_reasons.get(journey).map_or(&[], Vec::as_slice)
}

async fn counted(
    client: &Client,
    row: Row,
    skip_reasons: &SkipReasons,
) -> Result<Row, ClientError> {
    // Of whom nobody entered there is nothing to count.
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
    let met = met_in(&row.journey.id, skip_reasons);
    let n_arrivals = |step: &str| counts.steps.get(step).map_or(0, |step| step.entered);
    Ok(Row {
        people: counts.people,
        parked: counts.parked,
        goals: counts.goals.values().sum(),
        health: Health::of(counts.entered, counts.parked, met, n_arrivals),
        trends,
        ..row
    })
}

impl Row {
    /// The journey's problem and its cause, if it has one.
    pub(crate) fn problem(&self) -> Option<(&'static str, &str)> {
        let Health { condition, reason } = &self.health;
        (*condition < Condition::Well).then_some((condition.word(), reason.as_str()))
    }

    /// What needs a look first, then by reach.
    fn order(&self, other: &Self) -> std::cmp::Ordering {
        let key = |row: &Self| (row.health.condition, Reverse(row.journey.entered));
        let by_need = key(self).cmp(&key(other));
        by_need.then_with(|| self.journey.id.cmp(&other.journey.id))
    }
}

pub(super) fn tools(find: &str) -> Html {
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

pub(super) fn table(rows: &[Row]) -> Html {
    html! {
        div.scroll tabindex="0" { table.stacked.trends {
            thead { tr {
                th scope="col" { "Journey" }
                th scope="col" { "Health" }
                th scope="col" { "Last " (DAYS) " days" }
                th.n scope="col" { "Entered" }
                th.n scope="col" { "Active" }
                th.n scope="col" { "Parked" }
                th.n scope="col" { "Conversions" }
                th scope="col" { "Status" }
            } }
            tbody { @for row in rows { (line(row)) } }
        } }
    }
}

fn line(row: &Row) -> Html {
    let Row {
        journey,
        people,
        parked,
        goals,
        health,
        trends,
    } = row;
    let title = Some(&journey.title).filter(|title| !title.is_empty());
    html! { tr {
        th scope="row" {
            a href=(address_of(&journey.id)) { (title.unwrap_or(&journey.id)) }
            br; span.quiet { (journey.id) @if !journey.owner.is_empty() { " · " (journey.owner) } }
        }
        td {
            span class={ "tag " (health.condition.class()) } { (health.condition.word()) }
            @if !health.reason.is_empty() { br; span.quiet { (prose(&health.reason)) } }
        }
        td { @if let Some(trends) = trends { (trends.line(Metric::Entered, "Entries")) } }
        td.n data-label="Entered" { (count(journey.entered)) }
        td.n data-label="Active" { (count(*people)) }
        td.n.bad[*parked > 0] data-label="Parked" { (count(*parked)) }
        td.n data-label="Conversions" { (count(*goals)) }
        td { (standing(journey)) }
    } }
}

pub(super) fn pages(page: usize, n_pages: usize, find: &str) -> Html {
    let address = |page: usize| {
        with_query(
            routes::JOURNEYS,
            &[("find", find), ("page", &page.to_string())],
        )
    };
    html! {
        nav.pages aria-label="Pages" {
            @if page > 1 { a href=(address(page - 1)) rel="prev" { "Previous" } }
            span { "Page " (page) " of " (n_pages) }
            @if page < n_pages { a href=(address(page + 1)) rel="next" { "Next" } }
        }
    }
}
