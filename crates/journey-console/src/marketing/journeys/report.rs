//! The report of a journey: totals, message rates, charts, a breakdown, the funnel and a CSV file.

mod chart;
mod choice;
mod customer_links;
pub(crate) mod overview;
mod rate_views;
mod rates;
pub(super) mod recipients;
mod tables;

use std::collections::BTreeMap;

use axum::extract::State;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::{IntoResponse as _, Response};
use futures::try_join;
use jiff::tz::TimeZone;
use journey_client::overview::Totals;
use journey_client::report_table::{ReportLayout, ReportTable, bucket_name};
use journey_client::wire;
use journey_types::report::{Dimension, Interval, Metric, Report, Term};
use maud::{Html, html};

use self::chart::Chart;
use self::choice::Choice;
pub(crate) use self::customer_links::linked_total;
pub(crate) use self::rate_views::outcome_cards;
pub(crate) use self::rates::Rates;
pub(crate) use self::tables::{definitions, metric_title, number, total};
use super::title_of;
use crate::marketing::broadcasts;
use crate::operations::bulk::Names;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::download::disposition;
use crate::widgets::ui::stat;

/// The title and the metrics of each chart. The style sheet has colors for five series.
const CHARTS: [(&str, &[Metric]); 7] = [
    (
        "Entries and exits",
        &[Metric::Entered, Metric::Completed, Metric::Exited],
    ),
    (
        "Messages",
        &[
            // A position is a color. These four have the same positions on the home page.
            Metric::Sent,
            Metric::Delivered,
            Metric::Opened,
            Metric::Clicked,
            Metric::Queued,
        ],
    ),
    ("Conversions", &[Metric::Goals, Metric::GoalsBeforeMessage]),
    (
        "Revenue",
        &[
            Metric::Revenue,
            Metric::RevenueBeforeMessage,
            Metric::AttributedRevenue,
        ],
    ),
    ("Step", &[Metric::StepEntered, Metric::StepCompleted]),
    (
        "Delivery problems",
        &[
            Metric::Suppressed,
            Metric::Withdrawn,
            Metric::Bounced,
            Metric::Failed,
        ],
    ),
    ("Opt-outs", &[Metric::Unsubscribed, Metric::Complained]),
];

pub(super) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let id = visit.param("id").to_owned();
    let request = wire::GetJourneyRequest {
        id,
        version: 0,
        ..Default::default()
    };
    let journey = app.client.get_journey(request).await?.journey;
    let journey = journey.unwrap_or_default();
    let name = title_of(&journey);
    let choice = Choice::of(&visit, &journey.id);
    // The form stays on the page, so that the reader can correct an invalid range.
    let results = results(&app, &journey.id, &choice)
        .await
        .unwrap_or_else(|fault| {
            html! { (choice.form(None)) p.trouble role="alert" { (fault.text()) } }
        });
    let (section, url) = home_of(&journey.id);
    let main = html! {
        h1 { "Report: " a href=(url) { (name) } }
        (results)
    };
    Ok(Page::new(section, format!("Report: {name}"), main).help("docs/journeys/reports.md"))
}

/// The section and the page of a journey or a broadcast.
fn home_of(journey: &str) -> (Section, String) {
    if broadcasts::is_broadcast(journey) {
        (Section::Broadcasts, broadcasts::address_of(journey))
    } else {
        (Section::Journeys, routes::journey(journey))
    }
}

async fn results(app: &App, journey: &str, choice: &Choice) -> Result<Html, Fault> {
    let (over_time, by_label) = (choice.over_time()?, choice.breakdown()?);
    let by_goal = choice.layout(Interval::Total, Some(Dimension::Goal))?;
    let totals = wire::GetReportRequest {
        metrics: Vec::new(),
        ..choice.request(&by_goal)
    };
    let (totals, report, breakdown, funnel) = try_join!(
        app.client.report(totals),
        app.client.report(choice.request(&over_time)),
        app.client.report(choice.request(&by_label)),
        app.client.funnel(choice.funnel_request()),
    )?;
    let filter = choice.filter().map(|(it, label)| (it, label.to_owned()));
    let range = choice.funnel_request().range;
    let rates = Rates::read_range(app, journey, filter.collect(), range, false).await?;
    let names = Names::load(app).await;
    let day = |at| bucket_name(at, Interval::Day, &over_time.zone);
    let starts = report.buckets.starts();
    let days = [starts[0], starts[starts.len() - 1]].map(day);
    let mut table = ReportTable::of(&report, &over_time);
    table.remove_empty_columns();
    Ok(html! {
        (choice.form(Some(days)))
        @if report.buckets.start() < report.retained_from {
            p.warn {
                "Results before " (day(report.retained_from))
                " are outside the retention period and appear as 0."
            }
        }
        @if table.columns.is_empty() {
            p { "No results in this range." }
        } @else {
            (cards(journey, &totals))
            @if !rates.is_empty() {
                h2 { "Messages" }
                (rates.cards(&html! {}))
                @if rates.labels(Dimension::Step).len() > 1 || rates.labels(Dimension::Channel).len() > 1 {
                    (rates.table(Dimension::Step, "Step", &|step| html! {
                        a href=(choice.url(&[("step", step)])) { (names.step(journey, step)) }
                    }))
                }
                (rates.links_panel())
            }
            @if !choice.is_filtered() { (tables::funnel(&funnel, choice, |step| names.step(journey, step))) }
            h2 { "Over time" }
            (charts(&report, &over_time))
            (tables::over_time(&table))
        }
        p { a href=(choice.csv_url(false)) download { "Download CSV" } }
        (tables::breakdown(ReportTable::of(&breakdown, &by_label), choice))
        (definitions(&over_time.metrics, Term::ALL))
    })
}

fn cards(journey: &str, report: &Report) -> Html {
    let totals = Totals::of(report);
    html! { div.cards {
        @for metric in [Metric::Entered, Metric::Completed] { @if totals.count(metric) > 0 {
            (stat(&metric_title(metric), &linked_total(journey, metric, &totals), &html! {}))
        } }
        (outcome_cards(journey, &totals, false))
    } }
}

fn charts(report: &Report, layout: &ReportLayout) -> Html {
    html! { div.columns { @for (title, metrics) in CHARTS {
        (chart(title, metrics, report, layout.interval, &layout.zone))
    } } }
}

/// A chart of some metrics of a report for each currency, or nothing if they have no values.
pub(crate) fn chart(
    title: &str,
    metrics: &[Metric],
    report: &Report,
    interval: Interval,
    zone: &TimeZone,
) -> Html {
    let starts = report.buckets.starts().iter();
    let times =
        Vec::from_iter(starts.map(|at| tables::short_time(&bucket_name(*at, interval, zone))));
    let mut sums = BTreeMap::<&str, BTreeMap<usize, Vec<i64>>>::new();
    for (key, values) in &report.series {
        if let Some(color) = metrics.iter().position(|metric| *metric == key.metric) {
            let of_currency = sums.entry(key.label(Dimension::Currency)).or_default();
            let sum = of_currency
                .entry(color)
                .or_insert_with(|| vec![0; values.len()]);
            sum.iter_mut()
                .zip(values)
                .for_each(|(sum, value)| *sum = sum.saturating_add(*value));
        }
    }
    html! { @for (currency, series) in &sums {
        @let series = series.iter().map(|(color, values)| (metrics[*color], *color, values.as_slice()));
        @let title = if currency.is_empty() { title.to_owned() } else { format!("{title} ({currency})") };
        (Chart { title: &title, times: &times, series: series.collect() }.draw())
    } }
}

/// The series as a CSV file, broken down if the URL names a dimension.
pub(super) async fn csv(State(app): State<App>, visit: Visit) -> Result<Response, Fault> {
    let choice = Choice::of(&visit, visit.param("id"));
    let layout = choice.download()?;
    let report = app.client.report(choice.request(&layout)).await?;
    let first_day = bucket_name(report.buckets.start(), Interval::Day, &layout.zone);
    let subject = choice
        .journey()
        .replace(customer_links::ALL, "all journeys");
    let name = disposition(&format!("{subject} {first_day}"), "csv");
    let headers = [
        (CONTENT_TYPE, "text/csv; charset=utf-8"),
        (CONTENT_DISPOSITION, name.as_str()),
    ];
    let mut table = ReportTable::of(&report, &layout);
    table.remove_empty_new_columns();
    Ok((headers, table.to_csv(layout.interval)).into_response())
}
