//! The funnel of a journey, derived from the totals of its steps.

use std::collections::BTreeSet;

use super::{Buckets, Dimension, Metric, Report, ReportQuery, SeriesKey};
use crate::{TimeSpan, Timestamp};

/// The movements through a journey in a period. Each movement counts in the period in which it
/// happened, so a step can have more departures than arrivals.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Funnel {
    /// The start of the period.
    pub start: Timestamp,
    /// The end of the period, exclusive.
    pub end: Timestamp,
    /// The start of the retention period.
    pub retained_from: Timestamp,
    /// Instances that entered the journey and were not held out.
    pub entered: i64,
    /// The steps.
    pub steps: Vec<FunnelStep>,
}

/// The movements at one step.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FunnelStep {
    /// The id of the step.
    pub step: String,
    /// Instances that arrived.
    pub entered: i64,
    /// Instances that moved on to another step or to the end.
    pub completed: i64,
    /// Instances that a goal ended at the step.
    pub converted: i64,
    /// Instances that exited at the step.
    pub exited: i64,
    /// The exits and the moves to the end that are drop-offs.
    pub dropped: i64,
    /// The mean time that the completed instances spent at the step.
    pub mean_time: Option<TimeSpan>,
}

impl FunnelStep {
    /// Instances that left the step in any way.
    #[must_use]
    pub const fn departed(&self) -> i64 {
        self.completed + self.converted + self.exited
    }

    /// The share of departures that were drop-offs; `None` without departures.
    #[must_use]
    pub fn drop_off(&self) -> Option<f64> {
        (self.departed() > 0).then(|| self.dropped as f64 / self.departed() as f64)
    }

    /// The complement of [`Self::drop_off`], for the released fields and columns of this name. It is
    /// not a goal rate, so no page or table shows it.
    #[must_use]
    pub fn conversion(&self) -> Option<f64> {
        let n_kept = self.departed() - self.dropped;
        (self.departed() > 0).then(|| n_kept as f64 / self.departed() as f64)
    }
}

impl Funnel {
    /// The query whose report [`Self::of`] reads.
    #[must_use]
    pub fn query(buckets: Buckets) -> ReportQuery {
        ReportQuery {
            metrics: BTreeSet::from([
                Metric::Entered,
                Metric::HeldOut,
                Metric::Completed,
                Metric::Exited,
                Metric::StepEntered,
                Metric::StepCompleted,
                Metric::StepTimeMs,
            ]),
            group_by: BTreeSet::from([Dimension::Step, Dimension::Reason]),
            ..ReportQuery::new(buckets)
        }
    }

    /// Lists the given steps in order, followed by the other steps that the report names.
    pub fn of<'s>(
        report: &Report,
        order: impl IntoIterator<Item = &'s str>,
        is_drop_off: &dyn Fn(&SeriesKey) -> bool,
    ) -> Self {
        let ordered: Vec<&str> = order.into_iter().collect();
        let named = report.series.keys().map(|key| key.label(Dimension::Step));
        let others: BTreeSet<&str> = named
            .filter(|step| !step.is_empty() && !ordered.iter().any(|it| it == step))
            .collect();
        let steps = ordered
            .iter()
            .map(|step| step_of(report, step, is_drop_off));
        let others = others.iter().map(|step| step_of(report, step, is_drop_off));
        let entered = report.total(Metric::Entered) - report.total(Metric::HeldOut);
        Self {
            start: report.buckets.start(),
            end: report.buckets.end(),
            retained_from: report.retained_from,
            entered: i64::try_from(entered).unwrap_or(i64::MAX),
            steps: steps.chain(others).collect(),
        }
    }
}

fn step_of(report: &Report, step: &str, is_drop_off: &dyn Fn(&SeriesKey) -> bool) -> FunnelStep {
    let sum = |is_counted: &dyn Fn(&SeriesKey) -> bool| {
        let series = report.series.iter();
        let series =
            series.filter(|(key, _)| key.label(Dimension::Step) == step && is_counted(key));
        let values = series.flat_map(|(_, values)| values);
        values.copied().fold(0, i64::saturating_add)
    };
    let total = |metric: Metric| sum(&|key| key.metric == metric);
    let completed = total(Metric::StepCompleted);
    let mean_time_ms = total(Metric::StepTimeMs).checked_div(completed);
    FunnelStep {
        step: step.to_owned(),
        entered: total(Metric::StepEntered),
        completed,
        converted: total(Metric::Completed),
        exited: total(Metric::Exited),
        dropped: sum(is_drop_off),
        mean_time: mean_time_ms.map(TimeSpan::from_ms),
    }
}
