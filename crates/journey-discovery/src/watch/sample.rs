//! A share or a wait in some period, so that one test serves both.

use super::history::{LOG_UNITS, Tally};
use crate::chance::Share;

/// Keeps the test finite for waits that are all the same.
const LOG_VARIANCE_MIN: f64 = 0.1;

pub(super) trait Sample: Copy + Default {
    /// The number of customers.
    fn size(self) -> u64;

    /// The share, or the geometric mean of the waits in seconds.
    fn value(self) -> f64;

    /// The scale on which a factor is a distance: log odds, or log seconds.
    fn level_of(value: f64) -> f64;

    /// The value on that scale. It is always finite.
    fn level(self) -> f64;

    /// A statistic that is χ² with one degree of freedom if both samples have the same cause.
    fn statistic(self, other: Self) -> f64;

    fn plus(self, other: Self) -> Self;
}

pub(super) fn total<'a, S: Sample + 'a>(samples: impl IntoIterator<Item = &'a S>) -> S {
    (samples.into_iter()).fold(S::default(), |sum, it| sum.plus(*it))
}

impl Sample for Share {
    fn size(self) -> u64 {
        self.whole
    }

    fn value(self) -> f64 {
        self.rate()
    }

    fn level_of(value: f64) -> f64 {
        (value / (1.0 - value)).ln()
    }

    fn level(self) -> f64 {
        self.odds().ln()
    }

    fn statistic(self, other: Self) -> f64 {
        self.g_statistic(other)
    }

    fn plus(mut self, other: Self) -> Self {
        self.add(other);
        self
    }
}

impl Sample for Tally {
    fn size(self) -> u64 {
        self.n
    }

    fn value(self) -> f64 {
        self.level().exp_m1()
    }

    fn level_of(value: f64) -> f64 {
        value.ln_1p()
    }

    fn level(self) -> f64 {
        self.sum as f64 / LOG_UNITS / self.n.max(1) as f64
    }

    /// The squared z statistic, with the larger of the two variances.
    fn statistic(self, other: Self) -> f64 {
        let variance = |it: Self| {
            it.squares as f64 / LOG_UNITS.powi(2) / it.n.max(1) as f64 - it.level().powi(2)
        };
        let variance = variance(self).max(variance(other)).max(LOG_VARIANCE_MIN);
        let error = variance / self.n as f64 + variance / other.n as f64;
        (self.level() - other.level()).powi(2) / error
    }

    fn plus(mut self, other: Self) -> Self {
        self.add(other);
        self
    }
}
