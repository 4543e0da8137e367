//! The hourly counters of one journey on one UTC day, from which reports are summed.
//!
//! The counters depend only on facts and name no customer. A counter with an arm or a provider
//! repeats a part of a counter without one, so a report reads only one kind.

mod update;

use std::cmp::Ordering;

use journey_types::report::{
    Dimension, InvalidReport, Metric, Report, ReportQuery, SHARED_REASON, SeriesKey, UtcDay,
};

pub use self::update::SeriesUpdate;

/// Maximum number of series of one journey and day in one partition. With the longest labels, a row
/// then stays below 2 MiB. Further counts lose their labels. Replicas must agree on this number, so
/// it never changes.
const SERIES_PER_DAY_MAX: usize = 2_000;
/// Maximum size of a label: that of an id. A longer exit reason is truncated. It never changes.
const LABEL_SIZE_BYTES_MAX: usize = 128;

/// One label for each [`Dimension`], in its order. The label is empty if the dimension does not
/// apply.
type Labels<T> = [T; Dimension::ALL.len()];

/// The counters of one journey on one UTC day.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SeriesDay {
    /// Sorted by metric and labels.
    pub series: Vec<Series>,
}

/// The hourly values of one metric for one combination of labels.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Series {
    /// The metric.
    pub metric: Metric,
    /// One label for each [`Dimension`], in its order.
    pub labels: [String; Dimension::ALL.len()],
    /// The value of each hour.
    pub hours: [i64; UtcDay::N_HOURS],
}

impl SeriesDay {
    /// Adds to a counter. It allocates only for the first count of a series.
    fn add(&mut self, metric: Metric, labels: &Labels<&str>, hour: usize, n: i64) {
        let found = self.series.binary_search_by(|it| {
            // Most labels are empty, and comparing them would still call `memcmp`.
            let pairs = it.labels.iter().map(String::as_str).zip(labels);
            let pairs = pairs.filter(|(own, other)| !own.is_empty() || !other.is_empty());
            let mut orders = pairs.map(|(own, other)| own.cmp(other));
            let by_labels = || orders.find(|it| it.is_ne()).unwrap_or(Ordering::Equal);
            it.metric.cmp(&metric).then_with(by_labels)
        });
        let idx = match found {
            Ok(idx) => idx,
            Err(idx) => {
                if self.series.len() >= SERIES_PER_DAY_MAX && *labels != essential(labels) {
                    let repeats = [Dimension::Arm, Dimension::Provider];
                    if repeats.iter().all(|it| labels[*it as usize].is_empty()) {
                        self.add(metric, &essential(labels), hour, n);
                    }
                    return;
                }
                let series = Series {
                    metric,
                    labels: labels.map(str::to_owned),
                    hours: [0; UtcDay::N_HOURS],
                };
                self.series.insert(idx, series);
                idx
            }
        };
        let value = &mut self.series[idx].hours[hour];
        *value = value.saturating_add(n);
    }

    /// Adds the counters that the query selects to its report. `journey` is their label of
    /// [`Dimension::Journey`].
    ///
    /// # Errors
    /// When the report exceeds its size limits.
    pub fn add_to_report(
        &self,
        journey: &str,
        day: UtcDay,
        query: &ReportQuery,
        report: &mut Report,
    ) -> Result<(), InvalidReport> {
        let positions = query.buckets.positions(day);
        for series in self
            .series
            .iter()
            .filter(|it| it.is_selected_by(journey, query))
        {
            let hours = positions.iter().zip(series.hours);
            let counts = hours.filter_map(|(position, n)| position.filter(|_| n != 0).zip(Some(n)));
            let mut counts = counts.peekable();
            if counts.peek().is_none() {
                continue;
            }
            let values = report.values_mut(series.key_in(journey, query))?;
            for (position, n) in counts {
                values[position] = values[position].saturating_add(n);
            }
        }
        Ok(())
    }
}

/// The labels that a count keeps on a full day: its currency.
fn essential<'l>(labels: &Labels<&'l str>) -> Labels<&'l str> {
    let mut kept = Labels::<&str>::default();
    kept[Dimension::Currency as usize] = labels[Dimension::Currency as usize];
    kept
}

impl Series {
    fn label<'s>(&'s self, journey: &'s str, dimension: Dimension) -> &'s str {
        if dimension == Dimension::Journey {
            journey
        } else {
            &self.labels[dimension as usize]
        }
    }

    fn is_selected_by(&self, journey: &str, query: &ReportQuery) -> bool {
        let label = |dimension| self.label(journey, dimension);
        let is_shared = || {
            label(Dimension::Reason) == SHARED_REASON
                && self.metric != Metric::Exited
                && !query.names(Dimension::Journey)
                && !query.is_by_arm()
        };
        let mut filter = query.filter.iter();
        query.has_metric(self.metric)
            && label(Dimension::Arm).is_empty() != query.is_by_arm()
            && label(Dimension::Provider).is_empty() != query.names(Dimension::Provider)
            && !(query.is_of_all_journeys && is_shared())
            && filter.all(|(dimension, wanted)| label(*dimension) == wanted.as_str())
    }

    fn key_in(&self, journey: &str, query: &ReportQuery) -> SeriesKey {
        let labels = Dimension::ALL
            .iter()
            .map(|it| (*it, self.label(journey, *it)));
        // A count has its currency only for filters.
        let labels = labels.filter(|(it, _)| *it != Dimension::Currency || self.metric.is_amount());
        let grouped = labels.filter(|(it, label)| !label.is_empty() && query.groups_by(*it));
        SeriesKey {
            metric: self.metric,
            labels: grouped.map(|(it, label)| (it, label.to_owned())).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_day_keeps_its_totals_and_stops_growing() {
        let mut day = SeriesDay::default();
        let n_counts = SERIES_PER_DAY_MAX + 50;
        for number in 0..n_counts {
            let reason = number.to_string();
            let mut labels = Labels::<&str>::default();
            labels[Dimension::Reason as usize] = &reason;
            day.add(Metric::Exited, &labels, 3, 1);
        }
        let mut of_arm = Labels::<&str>::default();
        of_arm[Dimension::Arm as usize] = "b";
        day.add(Metric::Exited, &of_arm, 3, 1);

        assert_eq!(day.series.len(), SERIES_PER_DAY_MAX + 1);
        let total: i64 = day.series.iter().map(|it| it.hours[3]).sum();
        assert_eq!(usize::try_from(total), Ok(n_counts));
    }
}
