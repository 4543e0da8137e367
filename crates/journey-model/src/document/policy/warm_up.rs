//! The `warm_up` of a channel: a daily limit that grows, so that mailbox providers learn to trust a
//! new domain or IP address.

mod read;

use std::fmt;

use super::{BrakeTrip, SafetyBrake};

/// The schedule of a warm-up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WarmUp {
    from: u32,
    to: u32,
    doubling_days: u32,
    bounce_rate: u16,
    complaint_rate: u16,
}

impl WarmUp {
    /// The daily limit after this many days of growth. `None` after a day at the highest limit.
    #[must_use]
    pub fn limit(&self, n_days: u32) -> Option<u32> {
        let is_over = n_days
            .checked_sub(1)
            .is_some_and(|it| self.grown(it) == self.to);
        (!is_over).then(|| self.grown(n_days))
    }

    #[expect(
        clippy::cast_possible_truncation,
        reason = "the value is positive, and at most `to`"
    )]
    fn grown(&self, n_days: u32) -> u32 {
        let factor = (f64::from(n_days) / f64::from(self.doubling_days)).exp2();
        (f64::from(self.from) * factor).round().min(self.to.into()) as u32
    }

    /// The rate of a day that keeps the limit from growing, if any.
    #[must_use]
    pub fn hold(&self, n_sent: u64, n_bounced: u64, n_complained: u64) -> Option<BrakeTrip> {
        let mut thresholds = SafetyBrake::default();
        (thresholds.bounce_rate, thresholds.complaint_rate) =
            (self.bounce_rate, self.complaint_rate);
        thresholds.exceeded(n_sent, n_bounced, n_complained)
    }

    pub(super) fn canonical(&self) -> String {
        format!("{self}, {}, {}", self.bounce_rate, self.complaint_rate)
    }
}

impl fmt::Display for WarmUp {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            from,
            to,
            doubling_days,
            ..
        } = self;
        write!(
            formatter,
            "from {from} to {to} messages a day, doubling every {doubling_days}d"
        )
    }
}
