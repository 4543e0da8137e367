//! The home page: today's results, the busiest journeys and the problems that need attention.

mod attention;
mod checklist;

use std::cmp::Reverse;
use std::time::Duration;

use axum::Router;
use futures::join;
use jiff::tz::TimeZone;
use journey_types::report::{Interval, Metric, ReportRange};
use maud::{Html, html};

use self::attention::Attention;
use crate::marketing::journeys::list::{Row, first_page};
use crate::marketing::journeys::report::chart;
use crate::marketing::trends::{DAYS, Trends};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::view;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::links;
use crate::widgets::table::Table;
use crate::widgets::ui::{Icon, heading, icon};

/// A refresh makes about 70 API calls.
const REFRESH_INTERVAL: Duration = Duration::from_secs(5);
/// More journeys would not fit on one screen. The list of journeys has the rest.
const JOURNEYS_SHOWN: usize = 6;
/// The URL, the title and the description of each first step on an empty cluster.
const FIRST_STEPS: [(&str, &str, &str); 4] = [
    (
        routes::IMPORT,
        "Import customers",
        "Upload a spreadsheet with email addresses and traits.",
    ),
    (
        routes::GALLERY,
        "Build a journey",
        "Start from a template, such as a welcome series.",
    ),
    (
        routes::NEW_BROADCAST,
        "Send a broadcast",
        "Send one message to a segment, now or later.",
    ),
    (
        routes::WRITE_KEYS,
        "Connect your app",
        "Create a write key and send events over HTTP.",
    ),
];

pub(crate) fn routes() -> Router<App> {
    Router::new().route(routes::HOME, view(show))
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let zone = visit.time_zone();
    let (rows, trends, mut attention, checklist) = join!(
        first_page(&app.client),
        Trends::read(&app.client, "*", zone),
        Attention::of_cluster(&app),
        Box::pin(checklist::panel(&app)),
    );
    // The cluster's problems matter most when the journeys cannot be read.
    let rows = rows.map_err(Fault::from);
    attention.add_journeys(rows.as_deref().ok());
    let subtitle = format!("All journeys and broadcasts since midnight ({zone}).");
    let actions = html! {
        a.button href=(routes::NEW_BROADCAST) { (icon(Icon::Broadcast)) "Send broadcast" }
        a.button.first href=(routes::GALLERY) { (icon(Icon::Plus)) "Create journey" }
    };
    let main = html! {
        (heading("Today", &subtitle, &actions))
        @if app.is_demo { p.callout { "This is a demo. All customers and their activity are generated." } }
        (checklist)
        @if let Some(trends) = &trends { (trends.today(zone)) }
        div.split.home {
            div { @match &rows {
                Ok(rows) if rows.is_empty() => (first_steps(&visit)),
                Ok(rows) => {
                    @if let Some(trends) = &trends { (messages(trends, zone)) }
                    (busiest(rows))
                },
                Err(fault) => { p.callout.bad { (fault.text()) } },
            } }
            (attention.panel())
        }
    };
    Ok(Page::new(Section::Home, "Home", main).live_every(REFRESH_INTERVAL))
}

fn first_steps(visit: &Visit) -> Html {
    html! { section.panel {
        h2 { "Get started" }
        @if !FIRST_STEPS.iter().any(|it| visit.may_get(it.0)) { p.quiet { "No journey is published yet." } }
        div.tiles { @for (url, title, text) in FIRST_STEPS {
            a.tile href=(url) { h3 { (title) } p { (text) } }
        } }
    } }
}

fn messages(trends: &Trends, zone: &str) -> Html {
    let range = ReportRange {
        time_zone: zone.to_owned(),
        ..ReportRange::default()
    };
    let zone = range.zone().unwrap_or(TimeZone::UTC);
    let metrics = [
        Metric::Sent,
        Metric::Delivered,
        Metric::Opened,
        Metric::Clicked,
    ];
    chart(
        "Messages per day",
        &metrics,
        &trends.0,
        Interval::Day,
        &zone,
    )
}

fn busiest(rows: &[Row]) -> Html {
    const COLUMNS: [(Metric, &str); 4] = [
        (Metric::Entered, "Entries"),
        (Metric::Sent, "Sent"),
        (Metric::Goals, "Conversions"),
        (Metric::AttributedRevenue, "Attributed revenue"),
    ];
    let with_trends = rows
        .iter()
        .filter_map(|row| Some((&row.journey, row.trends.as_ref()?)));
    let mut rows: Vec<_> = with_trends
        .filter(|(_, trends)| !trends.0.series.is_empty())
        .collect();
    rows.sort_by_key(|(_, trends)| Reverse(trends.0.total(Metric::Entered)));
    let mut table = Table::of(rows.iter().take(JOURNEYS_SHOWN))
        .class("trends")
        .key("Journey", |(journey, _)| {
            links::titled_journey(&journey.id, &journey.title)
        })
        .plain(&format!("Last {DAYS} days"), |(_, trends)| {
            trends.line(Metric::Entered, "Entries")
        });
    for (metric, label) in COLUMNS {
        table = table.number(label, |(journey, trends)| {
            trends.linked_total(&journey.id, metric)
        });
    }
    html! { section.panel {
        h2 { "Busiest journeys" }
        @if rows.is_empty() { p.quiet { "No results in the last " (DAYS) " days." } } @else {
            (table)
        }
        p.tools { a href=(routes::JOURNEYS) { "All journeys" } a href=(routes::REPORTS) { "Reports" } }
    } }
}
