//! Decides whether an anomaly continues or has recovered.
//!
//! A lack of events is no recovery, and neither is a baseline that absorbs the change. The metric
//! is therefore compared with the two values of the alert: the old baseline and the anomaly.

use journey_types::TimeSpan;

use super::change::{Change, Metric, Window};
use super::evidence::Evidence;
use super::history::Periods;
use super::long_windows::Measured;
use super::sample::{Sample, total};

/// The standard errors that a decision needs. An alert is checked thousands of times.
const ERRORS_MIN: f64 = 3.0;
/// The standard deviation of the logarithm of a wait. It is a generous value for human behavior.
const WAIT_DEVIATION: f64 = 1.5;
/// The standard deviation of `asin(sqrt(share))` for one customer, whatever the share.
const SHARE_DEVIATION: f64 = 0.5;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Trend {
    Continues,
    Recovered,
}

/// A window with its value and its number of customers.
type Reading = (Window, f64, u64);

impl Evidence {
    /// The decision of the shortest window that has enough customers. `age` is the age of the
    /// alert.
    pub(super) fn trend(&self, change: &Change, age: TimeSpan) -> Option<Trend> {
        let is_wait = matches!(change.metric, Metric::Wait(..));
        let scale = |value: f64| {
            if is_wait {
                value.ln_1p() / WAIT_DEVIATION
            } else {
                value.sqrt().asin() / SHARE_DEVIATION
            }
        };
        let (usual, distance) = (scale(change.usual), scale(change.now) - scale(change.usual));
        let mut readings = self.readings(change.metric);
        // A longer window than that of the alert is diluted by the time before the anomaly.
        readings.retain(|it| it.2 > 0 && (it.0 <= change.window || it.0.span() <= age));
        readings.into_iter().find_map(|(_, value, size)| {
            // The baseline is at 0, and the anomaly is at 1.
            let position = (scale(value) - usual) / distance;
            let margin = ERRORS_MIN / (size as f64).sqrt() / distance.abs();
            if position + margin < 0.5 {
                Some(Trend::Recovered)
            } else {
                (position > margin).then_some(Trend::Continues)
            }
        })
    }

    fn readings(&self, metric: Metric) -> Vec<Reading> {
        fn long<S: Sample>(periods: &Periods<S>) -> [Reading; 2] {
            [
                (Window::Day, periods[0]),
                (Window::Week, total(&periods[..7])),
            ]
            .map(|(window, it)| (window, it.value(), it.size()))
        }
        let short = |idx: usize| match metric {
            Metric::Failure(step, next) | Metric::Transition(step, next) => {
                let counts = self.recent[idx].0.get(&step)?;
                let (n, n_left) = (counts.next.get(&next).map_or(0, |it| it.n), counts.n_left());
                Some((Window::Hour, n as f64 / n_left as f64, n_left))
            }
            Metric::Wait(step, next) => {
                let waits = self.recent[idx].0.get(&step)?.next.get(&next)?;
                Some((Window::Hour, waits.percentile_ms(50) as f64 / 1e3, waits.n))
            }
            Metric::Stall(step) => {
                let share = self.settled[idx].0.get(&step)?.went_on();
                Some((Window::Hour, share.rate(), share.whole))
            }
            Metric::FailedVisits(_) => None,
        };
        let mut readings: Vec<Reading> = (0..self.recent.len()).filter_map(short).collect();
        match self.measured(metric) {
            Some(Measured::Shares(shares)) => readings.extend(long(&shares)),
            Some(Measured::Waits(waits)) => readings.extend(long(&waits)),
            None => {}
        }
        readings
    }
}
