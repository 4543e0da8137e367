//! The last two weeks of a journey, or of all journeys, as numbers with sparklines.

use journey_client::overview::{ByCurrency, Totals};
use journey_client::{Client, wire};
use journey_types::report::{Dimension, Interval, Metric, Report};
use maud::{Html, html};

use crate::marketing::journeys::report::{linked_total, total};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::widgets::ui::{sparkline, stat};

/// Two weeks show a weekly rhythm twice.
pub(crate) const DAYS: usize = 14;
/// The metrics of the cards, with their labels. Only the report of all journeys has the last.
const CARDS: [(Metric, &str); 6] = [
    (Metric::Entered, "Entries"),
    (Metric::Sent, "Messages sent"),
    (Metric::Clicked, "Clicks"),
    (Metric::Goals, "Conversions"),
    (Metric::AttributedRevenue, "Attributed revenue"),
    (Metric::TotalRevenue, "Total revenue"),
];

/// Daily values, up to and including today.
#[derive(Debug, Clone)]
pub(crate) struct Trends(pub(crate) Report);

impl Trends {
    /// Returns `None` if the report fails. Trends are never the only content of a page, so the page
    /// is shown without them.
    pub(crate) async fn read(client: &Client, journey: &str, time_zone: &str) -> Option<Self> {
        let metrics = CARDS.map(|(metric, _)| metric).into_iter();
        let metrics = metrics.chain([Metric::Delivered, Metric::Opened]);
        let request = wire::GetReportRequest {
            journey: journey.to_owned(),
            range: Some(wire::ReportRange {
                from: format!("{DAYS}d"),
                to: String::new(),
                time_zone: time_zone.to_owned(),
            }),
            interval: Interval::Day.to_string(),
            metrics: metrics.map(|it| it.to_string()).collect(),
            ..Default::default()
        };
        client.report(request).await.ok().map(Self)
    }

    /// The value of a metric so many days ago.
    fn on_day(&self, metric: Metric, days_ago: usize) -> ByCurrency {
        let series = self.0.series.iter().filter(|(key, _)| key.metric == metric);
        let values = series.map(|(key, values)| {
            let value = values.iter().rev().nth(days_ago).copied().unwrap_or(0);
            (key.label(Dimension::Currency).to_owned(), value.into())
        });
        values.collect()
    }

    /// The total of a metric as text.
    pub(crate) fn total(&self, metric: Metric) -> String {
        total(metric, Totals::of(&self.0).get(metric))
    }

    /// The total of a metric, as a link to its customers.
    pub(crate) fn linked_total(&self, journey: &str, metric: Metric) -> Html {
        linked_total(journey, metric, &Totals::of(&self.0))
    }

    /// A sparkline of a metric. A day with more refunds than revenue is drawn as 0. Of several
    /// currencies, it shows the one with the highest total.
    pub(crate) fn line(&self, metric: Metric, label: &str) -> Html {
        let series = self.0.series.iter().filter(|(key, _)| key.metric == metric);
        let sum = |days: &&Vec<i64>| days.iter().copied().map(i128::from).sum::<i128>();
        let days = series.map(|(_, days)| days).max_by_key(sum);
        let value = |day: usize| days.and_then(|days| u64::try_from(*days.get(day)?).ok());
        let values = Vec::from_iter((0..DAYS).map(|day| value(day).unwrap_or(0)));
        let total = self.total(metric);
        sparkline(&values, &format!("{label} per day, {total} in {DAYS} days"))
    }

    /// Cards with today's values, which link to today's report.
    pub(crate) fn today(&self, time_zone: &str) -> Html {
        let report = with_query(routes::REPORTS, &[("from", "1d"), ("time_zone", time_zone)]);
        let on_day = |metric, days_ago| total(metric, &self.on_day(metric, days_ago));
        html! { div.cards { @for (metric, label) in CARDS {
            (stat(label, &html! { a href=(&report) { (on_day(metric, 0)) } }, &html! {
                (on_day(metric, 1)) " yesterday" (self.line(metric, label))
            }))
        } } }
    }
}

/// Cards with a journey's totals of the last two weeks. Metrics without values are left out.
pub(crate) async fn of_journey(app: &App, journey: &str) -> Html {
    let Some(trends) = Trends::read(&app.client, journey, "").await else {
        return html! {};
    };
    html! { div.cards { @for (metric, label) in CARDS { @if trends.0.total(metric) != 0 {
        (stat(label, &trends.linked_total(journey, metric), &html! {
            "last " (DAYS) " days" (trends.line(metric, label))
        }))
    } } } }
}
