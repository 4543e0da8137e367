//! A report as rows and columns, shared by `journeyctl report`, `simulate` and the console.

use std::collections::{BTreeMap, BTreeSet};

use jiff::tz::TimeZone;
use journey_types::report::{Dimension, Funnel, FunnelStep, Interval, Metric, Report};
use journey_types::{Amount, Timestamp};

/// A report with one column per metric, and one row per bucket and combination of labels.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReportTable {
    /// The dimensions that have a column.
    pub dimensions: Vec<Dimension>,
    /// The columns of numbers.
    pub columns: Vec<ReportColumn>,
    /// The rows in time order. With dimensions, rows of zeros are omitted. Empty for the interval
    /// `total`.
    pub rows: Vec<ReportRow>,
    /// The sums over the whole range, for each combination of labels.
    pub totals: Vec<ReportRow>,
}

/// One column of a [`ReportTable`]: a metric, and for an amount one of its currencies.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReportColumn {
    /// The metric.
    pub metric: Metric,
    /// The currency; empty if the metric has none.
    pub currency: String,
    /// The name in CSV and JSON. It ends with the currency if the report has several.
    pub name: String,
}

/// One row of a [`ReportTable`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReportRow {
    /// The name of the bucket; see [`bucket_name`]. `None` in a total.
    pub time: Option<String>,
    /// One label per dimension.
    pub labels: Vec<String>,
    /// One value per column.
    pub values: Vec<i128>,
}

/// The choices that determine the columns and the times of a table.
#[derive(Debug, Clone)]
pub struct ReportLayout {
    /// The metrics. Each has a column, even without counts.
    pub metrics: Vec<Metric>,
    /// The dimensions that the report was grouped by.
    pub group_by: Vec<Dimension>,
    /// The width of the buckets.
    pub interval: Interval,
    /// The time zone in which buckets are named.
    pub zone: TimeZone,
}

/// The values of each metric and currency.
type ValuesByColumn<'r> = BTreeMap<(Metric, &'r str), &'r [i64]>;

impl ReportTable {
    /// Arranges the series of a report.
    #[must_use]
    pub fn of(report: &Report, layout: &ReportLayout) -> Self {
        let dimensions = dimensions_of(report, &layout.group_by);
        let columns = columns_of(report, &layout.metrics);
        let mut groups: BTreeMap<Vec<String>, ValuesByColumn<'_>> = BTreeMap::new();
        if dimensions.is_empty() {
            groups.insert(Vec::new(), BTreeMap::new());
        }
        for (key, values) in &report.series {
            let labels = dimensions.iter().map(|it| key.label(*it).to_owned());
            let group = groups.entry(labels.collect()).or_default();
            group.insert((key.metric, key.label(Dimension::Currency)), values);
        }
        let rows_of = |time: Option<String>, value: &dyn Fn(&[i64]) -> i128| {
            let rows = groups.iter().map(|(labels, series)| {
                let keys = columns.iter().map(|it| (it.metric, it.currency.as_str()));
                ReportRow {
                    time: time.clone(),
                    labels: labels.clone(),
                    values: (keys.map(|it| series.get(&it).copied().map_or(0, value))).collect(),
                }
            });
            let rows = rows.filter(|row| row.labels.is_empty() || !row.is_zero());
            rows.collect::<Vec<_>>()
        };
        let starts = report.buckets.starts().iter().enumerate();
        let starts = starts.filter(|_| layout.interval != Interval::Total);
        let rows = starts.flat_map(|(idx, start)| {
            let time = bucket_name(*start, layout.interval, &layout.zone);
            rows_of(Some(time), &|values| values[idx].into())
        });
        Self {
            rows: rows.collect(),
            totals: rows_of(None, &|values| values.iter().copied().map(i128::from).sum()),
            columns,
            dimensions,
        }
    }

    /// Removes the columns that contain only zeros.
    pub fn remove_empty_columns(&mut self) {
        self.remove_if_empty(|_| true);
    }

    /// Removes the empty columns of the metrics that stored formats 5 and 6 have added, so that a CSV
    /// or JSON file without such counts keeps its released columns.
    pub fn remove_empty_new_columns(&mut self) {
        self.remove_if_empty(|it| it.needs_format_5() && it != Metric::LinkClicked);
    }

    fn remove_if_empty(&mut self, is_optional: fn(Metric) -> bool) {
        for idx in (0..self.columns.len()).rev() {
            let mut rows = self.rows.iter().chain(&self.totals);
            if is_optional(self.columns[idx].metric) && rows.all(|row| row.values[idx] == 0) {
                self.columns.remove(idx);
                for row in self.rows.iter_mut().chain(&mut self.totals) {
                    row.values.remove(idx);
                }
            }
        }
    }

    /// The names of the columns after the time.
    pub fn headings(&self) -> impl Iterator<Item = &str> {
        let dimensions = self.dimensions.iter().map(|it| it.as_str());
        dimensions.chain(self.columns.iter().map(|it| it.name.as_str()))
    }

    /// The exact values of a row as text.
    pub fn values_of(&self, row: &ReportRow) -> impl Iterator<Item = String> {
        let values = self.columns.iter().zip(&row.values);
        values.map(|(column, value)| {
            if column.metric.is_amount() {
                Amount::from_micros(*value).to_string()
            } else {
                value.to_string()
            }
        })
    }

    /// The rows as CSV, or the totals for the interval `total`. Rows and totals are never mixed, so
    /// that a column can be summed.
    #[must_use]
    pub fn to_csv(&self, interval: Interval) -> String {
        let has_time = interval != Interval::Total;
        let headings = has_time
            .then_some("time")
            .into_iter()
            .chain(self.headings());
        let mut text = csv_line(headings.map(str::to_owned));
        for row in if has_time { &self.rows } else { &self.totals } {
            let labels = row.labels.iter().map(|label| csv_text(label));
            let cells = row.time.clone().into_iter().chain(labels);
            text.push_str(&csv_line(cells.chain(self.values_of(row))));
        }
        text
    }
}

impl ReportRow {
    fn is_zero(&self) -> bool {
        self.values.iter().all(|value| *value == 0)
    }
}

/// One column for each metric, and for an amount one for each of its currencies.
fn columns_of(report: &Report, metrics: &[Metric]) -> Vec<ReportColumn> {
    let amounts = report.series.keys().filter(|key| key.metric.is_amount());
    let all: BTreeSet<&str> = amounts.map(|key| key.label(Dimension::Currency)).collect();
    let mut columns = Vec::new();
    for &metric in metrics {
        let mut currencies = Vec::from_iter(all.iter().copied().filter(|_| metric.is_amount()));
        currencies.extend(currencies.is_empty().then_some(""));
        columns.extend(currencies.into_iter().map(|currency| ReportColumn {
            metric,
            currency: currency.to_owned(),
            name: amount_name(metric.as_str(), currency, all.len()),
        }));
    }
    columns
}

/// The name of an amount in CSV and JSON, such as `revenue_eur` if there are several currencies.
#[must_use]
pub fn amount_name(name: &str, currency: &str, n_currencies: usize) -> String {
    if n_currencies > 1 && !currency.is_empty() {
        format!("{name}_{}", currency.to_lowercase())
    } else {
        name.to_owned()
    }
}

/// The requested dimensions in order. The report may add `experiment`, which then comes first.
fn dimensions_of(report: &Report, group_by: &[Dimension]) -> Vec<Dimension> {
    let labeled = report.series.keys().flat_map(|key| key.labels.keys());
    let added = labeled.filter(|it| !group_by.contains(it)).copied();
    let by_arm = group_by.contains(&Dimension::Arm);
    let added = added.chain(by_arm.then_some(Dimension::Experiment));
    let mut seen = BTreeSet::new();
    let all = added.chain(group_by.iter().copied());
    all.filter(|it| *it != Dimension::Currency && seen.insert(*it))
        .collect()
}

/// The metrics to show if the user selects none: the metrics that have all these dimensions.
#[must_use]
pub fn default_metrics(dimensions: &[Dimension]) -> Vec<Metric> {
    let is_by_link = dimensions.contains(&Dimension::Link);
    let is_by_step = dimensions.contains(&Dimension::Step);
    let metrics = Metric::ALL.iter().copied().filter(|metric| {
        let is_of_step = matches!(metric, Metric::StepEntered | Metric::StepCompleted);
        *metric != Metric::StepTimeMs
            && (is_by_step || !is_of_step)
            && (is_by_link || *metric != Metric::LinkClicked)
    });
    let has_all = |metric: &Metric| dimensions.iter().all(|it| has_dimension(*metric, *it));
    let common: Vec<_> = metrics.clone().filter(has_all).collect();
    if common.is_empty() {
        metrics.collect()
    } else {
        common
    }
}

fn has_dimension(metric: Metric, dimension: Dimension) -> bool {
    use Metric::{AttributedOrders, AttributedRevenue};
    let is_attributed = matches!(metric, AttributedOrders | AttributedRevenue);
    let is_message = (Metric::Queued..=Metric::Unsubscribed).contains(&metric)
        || Metric::OF_RECIPIENTS.contains(&metric)
        || is_attributed;
    let is_step = matches!(metric, Metric::StepEntered | Metric::StepCompleted);
    let is_of_journey = !Metric::OF_WORKSPACE.contains(&metric);
    match dimension {
        Dimension::Step => {
            is_message || is_step || matches!(metric, Metric::Completed | Metric::Exited)
        }
        Dimension::Message | Dimension::Channel => is_message,
        Dimension::Goal => matches!(
            metric,
            Metric::Goals
                | Metric::Revenue
                | Metric::GoalsBeforeMessage
                | Metric::RevenueBeforeMessage
        ),
        Dimension::Link => metric == Metric::LinkClicked,
        Dimension::Reason => is_attributed || !is_of_journey || metric == Metric::Exited,
        Dimension::Experiment | Dimension::Arm => {
            is_of_journey && !is_step && metric != Metric::HeldOut
        }
        Dimension::Currency => {
            metric.is_amount()
                || matches!(metric, Metric::Goals | Metric::Orders | AttributedOrders)
        }
        Dimension::Provider => Metric::OF_PROVIDERS.contains(&metric),
        Dimension::Journey => is_of_journey,
    }
}

/// The arrivals at a step as a share of the journey's entries; `None` without entries.
#[must_use]
pub fn reach(funnel: &Funnel, step: &FunnelStep) -> Option<f64> {
    (funnel.entered > 0).then(|| step.entered as f64 / funnel.entered as f64)
}

/// Names a day by its date, and an hour by its RFC 3339 time. The offset distinguishes the hour
/// that repeats when daylight saving time ends.
#[must_use]
pub fn bucket_name(start: Timestamp, interval: Interval, zone: &TimeZone) -> String {
    let at = jiff::Timestamp::from_millisecond(start.unix_ms()).unwrap_or(jiff::Timestamp::MAX);
    let format = match interval {
        Interval::Day => "%Y-%m-%d",
        Interval::Hour | Interval::Total => "%Y-%m-%dT%H:%M:%S%:z",
    };
    at.to_zoned_datetime(zone.clone())
        .strftime(format)
        .to_string()
}

/// Joins cells that are numbers or the results of [`csv_text`].
pub fn csv_line(cells: impl IntoIterator<Item = String>) -> String {
    Vec::from_iter(cells).join(",") + "\n"
}

/// Quotes a text as RFC 4180 requires. A text that a spreadsheet would run as a formula gets a
/// leading apostrophe.
#[must_use]
pub fn csv_text(text: &str) -> String {
    let is_formula = text.starts_with(['=', '+', '-', '@', '\t', '\r']);
    let text = format!("{}{text}", if is_formula { "'" } else { "" });
    if text.contains([',', ';', '"', '\n', '\r']) {
        format!("\"{}\"", text.replace('"', "\"\""))
    } else {
        text
    }
}

#[cfg(test)]
mod tests;
