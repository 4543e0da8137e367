//! The range, the filter and the breakdown of a report, as a URL and as a form.

use std::collections::BTreeMap;

use jiff::civil::Date;
use jiff::{Timestamp, ToSpan as _};
use journey_client::report_table::{ReportLayout, default_metrics};
use journey_client::wire;
use journey_types::report::{Dimension, Interval, InvalidReport, ReportRange};
use maud::{Html, html};

use super::customer_links::ALL;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::fault::Fault;
use crate::shell::visit::Visit;

/// The query parameters besides the filters, which have the names of their dimensions.
const PARAMETERS: [&str; 6] = ["from", "to", "time_zone", "interval", "by", "sort"];
/// The label, `from` and `interval` of each predefined range.
const PRESETS: [(&str, &str, &str); 5] = [
    ("Today", "1d", "hour"),
    ("7 days", "7d", ""),
    ("30 days", "", ""),
    ("90 days", "90d", ""),
    ("12 months", "365d", ""),
];

/// The parameters of a report that the reader has set.
#[derive(Debug)]
pub(super) struct Choice {
    journey: String,
    values: BTreeMap<&'static str, String>,
}

impl Choice {
    /// `journey` is [`ALL`] on the page with the results of all journeys.
    pub(super) fn of(visit: &Visit, journey: &str) -> Self {
        let filters = Dimension::ALL.iter().map(|it| it.as_str());
        let names = PARAMETERS.into_iter().chain(filters);
        let values = names.map(|name| (name, visit.query(name).trim().to_owned()));
        let mut values: BTreeMap<_, _> = values.filter(|(_, value)| !value.is_empty()).collect();
        if visit.time_zone() != "UTC" {
            (values.entry("time_zone")).or_insert_with(|| visit.time_zone().to_owned());
        }
        let journey = journey.to_owned();
        Self { journey, values }
    }

    pub(super) fn journey(&self) -> &str {
        &self.journey
    }

    pub(super) fn get(&self, name: &str) -> &str {
        self.values.get(name).map_or("", String::as_str)
    }

    pub(super) fn filter(&self) -> impl Iterator<Item = (Dimension, &str)> {
        let all = Dimension::ALL.iter().map(|it| (*it, self.get(it.as_str())));
        all.filter(|(_, label)| !label.is_empty())
    }

    pub(super) fn is_filtered(&self) -> bool {
        self.filter().next().is_some()
    }

    /// The layout of the charts.
    pub(super) fn over_time(&self) -> Result<ReportLayout, Fault> {
        let interval = match self.get("interval") {
            "hour" => Interval::Hour,
            _ => Interval::Day,
        };
        self.layout(interval, None)
    }

    /// The layout of the totals by label.
    pub(super) fn breakdown(&self) -> Result<ReportLayout, Fault> {
        self.layout(Interval::Total, Some(self.dimension()))
    }

    /// The layout of the CSV file.
    pub(super) fn download(&self) -> Result<ReportLayout, Fault> {
        self.layout(self.over_time()?.interval, self.get("by").parse().ok())
    }

    /// The dimension of the breakdown.
    pub(super) fn dimension(&self) -> Dimension {
        self.get("by").parse().unwrap_or(Dimension::Message)
    }

    pub(super) fn layout(
        &self,
        interval: Interval,
        by: Option<Dimension>,
    ) -> Result<ReportLayout, Fault> {
        let range = ReportRange {
            time_zone: self.get("time_zone").to_owned(),
            ..ReportRange::default()
        };
        let invalid =
            |it: InvalidReport| Fault::bad_request(format!("The time zone {}.", it.problem));
        let dimensions: Vec<_> = self.filter().map(|it| it.0).chain(by).collect();
        Ok(ReportLayout {
            metrics: default_metrics(&dimensions),
            group_by: by.into_iter().collect(),
            interval,
            zone: range.zone().map_err(invalid)?,
        })
    }

    pub(super) fn request(&self, layout: &ReportLayout) -> wire::GetReportRequest {
        let wire::GetFunnelRequest { journey, range, .. } = self.funnel_request();
        let filter = self.filter();
        wire::GetReportRequest {
            journey,
            range,
            interval: layout.interval.to_string(),
            metrics: layout.metrics.iter().map(ToString::to_string).collect(),
            group_by: layout.group_by.iter().map(ToString::to_string).collect(),
            filter: (filter.map(|(key, label)| (key.to_string(), label.to_owned()))).collect(),
            ..Default::default()
        }
    }

    pub(super) fn funnel_request(&self) -> wire::GetFunnelRequest {
        wire::GetFunnelRequest {
            journey: self.journey.clone(),
            range: Some(wire::ReportRange {
                from: self.get("from").to_owned(),
                to: self.get("to").to_owned(),
                time_zone: self.get("time_zone").to_owned(),
            }),
            ..Default::default()
        }
    }

    /// The URL of the page with some parameters changed. An empty value removes a parameter.
    pub(super) fn url(&self, changes: &[(&str, &str)]) -> String {
        let path = match self.journey.as_str() {
            ALL => routes::REPORTS.to_owned(),
            journey => routes::journey_report(journey),
        };
        self.url_at(path, changes)
    }

    pub(super) fn csv_url(&self, is_broken_down: bool) -> String {
        let by = is_broken_down.then(|| self.dimension().as_str());
        self.url_at(
            routes::journey_report_csv(&self.journey),
            &[("by", by.unwrap_or_default())],
        )
    }

    fn url_at(&self, path: String, changes: &[(&str, &str)]) -> String {
        let values = self.values.iter().map(|(name, it)| (*name, it.as_str()));
        let values: BTreeMap<&str, &str> = values.chain(changes.iter().copied()).collect();
        with_query(path, &Vec::from_iter(values))
    }

    /// A link to the last complete week in the report's time zone.
    fn last_week_link(&self) -> Option<Html> {
        let today = Timestamp::now()
            .to_zoned_datetime(self.over_time().ok()?.zone)
            .date();
        let [from, to] = last_week(today).map(|day| day.to_string());
        let is_current = self.get("from") == from && self.get("to") == to;
        let url = self.url(&[("from", &from), ("to", &to), ("interval", "")]);
        Some(html! { a href=(url) aria-current=[is_current.then_some("page")] { "Last week" } })
    }

    /// The range picker. `days` are the first and the last day of the report that is shown.
    pub(super) fn form(&self, days: Option<[String; 2]>) -> Html {
        let [from, to] = days.unwrap_or_else(|| ["from", "to"].map(|it| self.get(it).to_owned()));
        html! {
            nav.tools aria-label="Date ranges" { @for (label, from, interval) in PRESETS {
                @let is_current = self.get("from") == from && self.get("to").is_empty();
                a href=(self.url(&[("from", from), ("to", ""), ("interval", interval)]))
                    aria-current=[is_current.then_some("page")] { (label) }
                @if from == "7d" { (self.last_week_link().unwrap_or_default()) }
            } }
            form.question {
                label { "From" input type="date" name="from" value=(from); }
                label { "To" input type="date" name="to" value=(to); }
                label {
                    "Time zone"
                    input name="time_zone" value=(self.get("time_zone")) placeholder="UTC";
                }
                @if self.journey != ALL { label { "Interval" select name="interval" {
                    option value="day" { "Daily" }
                    option value="hour" selected[self.get("interval") == "hour"] { "Hourly" }
                } } }
                @for name in ["by", "sort"] { input type="hidden" name=(name) value=(self.get(name)); }
                @for (dimension, label) in self.filter() {
                    input type="hidden" name=(dimension) value=(label);
                }
                button.first { "Apply" }
            }
            @if self.is_filtered() { p.tools { @for (dimension, label) in self.filter() {
                span.tag {
                    (dimension) ": " (label) " "
                    a href=(self.url(&[(dimension.as_str(), "")]))
                        aria-label={ "Remove the filter by " (dimension) } { "×" }
                }
            } } }
        }
    }
}

/// The Monday and the Sunday of the week before that of `today`.
fn last_week(today: Date) -> [Date; 2] {
    let sunday = today.saturating_sub(today.weekday().to_monday_one_offset().days());
    [sunday.saturating_sub(6.days()), sunday]
}

#[cfg(test)]
mod tests {
    use jiff::civil::date;

    #[test]
    fn last_week_runs_from_monday_to_sunday() {
        for today in [date(2026, 1, 5), date(2026, 1, 11)] {
            assert_eq!(
                super::last_week(today),
                [date(2025, 12, 29), date(2026, 1, 4)]
            );
        }
    }
}
