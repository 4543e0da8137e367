//! Reports over time: a query, and the time series that answer it.
//!
//! Every value is a sum, so the reports of several partitions add up to the report of the cluster.

mod funnel;
mod names;
mod range;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

pub use self::funnel::{Funnel, FunnelStep};
pub use self::names::{Dimension, Interval, Metric, Term};
pub use self::range::{Buckets, ReportRange, UtcDay};
use crate::{TimeSpan, Timestamp};

/// The label of the dimension `experiment` for a journey's holdout. No step can have this id.
pub const HOLDOUT_EXPERIMENT: &str = "(holdout)";

/// The label of the dimension `link` for all links that the content's own text does not contain.
pub const OTHER_LINKS: &str = "(other)";

/// The name by which the customers who have dropped off are listed.
pub const DROPPED: &str = "dropped";

/// The `reason` of a `step_completed` whose `timeout` led to the end.
pub const TIMEOUT_REASON: &str = "timeout";

/// The `reason` of the part of `total_revenue` that refunds have subtracted.
pub const REFUND_REASON: &str = "refund";

/// The `reason` of the `orders` whose amount is missing, 0 or no number.
pub const NO_AMOUNT_REASON: &str = "no_amount";

/// The `reason` of a conversion or a value that another goal has counted for the same event.
pub const SHARED_REASON: &str = "shared";

/// The `reason` of a `step_completed` whose branch at this index led to the end.
#[must_use]
pub fn branch_reason(branch_idx: u16) -> String {
    format!("branch_{}", u32::from(branch_idx) + 1)
}

/// How long counters are kept unless a policy sets `report_retention`: enough to compare a month
/// with the same month a year earlier. Replicas must agree on this value, so it never changes.
pub const REPORT_RETENTION_DEFAULT: TimeSpan = TimeSpan::from_days(400);
/// The valid values of `report_retention`. Ten years is the longest duration in a document.
pub const REPORT_RETENTIONS: RangeInclusive<TimeSpan> =
    TimeSpan::from_days(1)..=TimeSpan::from_days(3_653);

/// Maximum number of buckets of a report: every hour of the default retention period fits.
pub const REPORT_BUCKETS_MAX: usize = 12_000;
/// Maximum number of series times buckets of a report, which keeps its values below 3 MB.
pub const REPORT_VALUES_MAX: usize = 300_000;
/// Maximum number of series of a report: ten metrics of a thousand broadcasts. Each series also
/// carries its labels.
pub const REPORT_SERIES_MAX: usize = 10_000;

/// A part of a query that is not valid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{field}` {problem}")]
pub struct InvalidReport {
    /// The name of the field in the API.
    pub field: &'static str,
    /// The cause and the fix.
    pub problem: String,
}

/// Selects and groups the counters of journeys.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReportQuery {
    /// The periods to sum over.
    pub buckets: Buckets,
    /// The metrics to return. Empty means all.
    pub metrics: BTreeSet<Metric>,
    /// The dimensions that split a metric into series.
    pub group_by: BTreeSet<Dimension>,
    /// The labels that a counter must have.
    pub filter: BTreeMap<Dimension, String>,
    /// Whether the query sums all journeys. An event that has reached several goals then counts once.
    pub is_of_all_journeys: bool,
}

impl ReportQuery {
    /// A query for the totals of all metrics in these buckets.
    #[must_use]
    pub const fn new(buckets: Buckets) -> Self {
        Self {
            buckets,
            metrics: BTreeSet::new(),
            group_by: BTreeSet::new(),
            filter: BTreeMap::new(),
            is_of_all_journeys: false,
        }
    }

    /// Whether the query groups or filters by the dimension.
    #[must_use]
    pub fn names(&self, dimension: Dimension) -> bool {
        self.group_by.contains(&dimension) || self.filter.contains_key(&dimension)
    }

    /// Whether the query reads the counters of experiment arms, which are kept beside the totals.
    #[must_use]
    pub fn is_by_arm(&self) -> bool {
        self.names(Dimension::Experiment) || self.names(Dimension::Arm)
    }

    /// Whether the series keep their labels of this dimension. Currencies are never added up. Nor
    /// are experiments, because a customer can be in several at once.
    #[must_use]
    pub fn groups_by(&self, dimension: Dimension) -> bool {
        self.group_by.contains(&dimension)
            || dimension == Dimension::Currency
            || dimension == Dimension::Experiment && self.is_by_arm()
    }

    /// Whether the query selects the metric.
    #[must_use]
    pub fn has_metric(&self, metric: Metric) -> bool {
        self.metrics.is_empty() || self.metrics.contains(&metric)
    }
}

/// Identifies a series of a report.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SeriesKey {
    /// The metric.
    pub metric: Metric,
    /// The label of each grouped dimension that applies to the metric.
    pub labels: BTreeMap<Dimension, String>,
}

impl SeriesKey {
    /// The label of a dimension, or an empty text.
    #[must_use]
    pub fn label(&self, dimension: Dimension) -> &str {
        self.labels.get(&dimension).map_or("", String::as_str)
    }
}

/// Time series with common buckets.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Report {
    /// The buckets.
    pub buckets: Buckets,
    /// One value per bucket for each series that has a count in the range.
    pub series: BTreeMap<SeriesKey, Vec<i64>>,
    /// The start of the retention period. Earlier hours have expired.
    pub retained_from: Timestamp,
}

impl Report {
    /// A report without series.
    #[must_use]
    pub const fn new(buckets: Buckets) -> Self {
        Self {
            buckets,
            series: BTreeMap::new(),
            retained_from: Timestamp::EPOCH,
        }
    }

    /// Adds the report of other partitions for the same query.
    ///
    /// # Errors
    /// When the sum exceeds the size limits of a report.
    pub fn add(&mut self, other: Self) -> Result<(), InvalidReport> {
        self.retained_from = self.retained_from.max(other.retained_from);
        for (key, values) in other.series {
            for (sum, value) in self.values_mut(key)?.iter_mut().zip(values) {
                *sum = sum.saturating_add(value);
            }
        }
        Ok(())
    }

    /// The values of a series. A new series starts with zeros.
    ///
    /// # Errors
    /// When a new series would exceed the size limits of a report.
    pub fn values_mut(&mut self, key: SeriesKey) -> Result<&mut [i64], InvalidReport> {
        let n_buckets = self.buckets.starts().len();
        let n_series_max = REPORT_SERIES_MAX.min(REPORT_VALUES_MAX / n_buckets);
        if self.series.len() >= n_series_max && !self.series.contains_key(&key) {
            return Err(InvalidReport {
                field: "metrics",
                problem: format!(
                    "and `group_by` select more than {n_series_max} series, the limit for \
                     {n_buckets} buckets; select fewer metrics, a shorter range or a longer interval"
                ),
            });
        }
        Ok(self.series.entry(key).or_insert_with(|| vec![0; n_buckets]))
    }

    /// The series with a label.
    #[must_use]
    pub fn select(&self, dimension: Dimension, label: &str) -> Self {
        let series = self.series.iter();
        let series = series.filter(|(key, _)| key.label(dimension) == label);
        Self {
            buckets: self.buckets.clone(),
            series: (series.map(|(key, values)| (key.clone(), values.clone()))).collect(),
            retained_from: self.retained_from,
        }
    }

    /// The sum of a metric over all buckets, for each label of a dimension.
    #[must_use]
    pub fn totals_by(&self, metric: Metric, dimension: Dimension) -> BTreeMap<&str, i128> {
        let mut totals = BTreeMap::new();
        for (key, values) in self.series.iter().filter(|(key, _)| key.metric == metric) {
            let total: &mut i128 = totals.entry(key.label(dimension)).or_default();
            *total += values.iter().copied().map(i128::from).sum::<i128>();
        }
        totals
    }

    /// The sum of a metric over all buckets and labels. For an amount, use [`Self::totals_by`] with
    /// [`Dimension::Currency`].
    #[must_use]
    pub fn total(&self, metric: Metric) -> i128 {
        let series = self.series.iter().filter(|(key, _)| key.metric == metric);
        let values = series.flat_map(|(_, values)| values);
        values.copied().map(i128::from).sum()
    }
}

#[cfg(test)]
mod tests;
