//! Derives non-decreasing stamps from the driver's clock. After a large jump, timers are held
//! until an operator accepts the new time.

use std::sync::OnceLock;
use std::time::{Duration, Instant};

use journey_types::{TimeSpan, Timestamp};

use crate::core::limits::STAMP_LAG_MAX;

/// A clock jump that holds the timers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClockHeld {
    /// The time before the jump. For a backward jump, it is the last stamp.
    pub from: Timestamp,
    /// The time after the jump.
    pub to: Timestamp,
}

impl ClockHeld {
    /// Whether the stamps are ahead of the clock, so that resumed timers would fire early.
    #[must_use]
    pub fn is_backward(self) -> bool {
        self.to < self.from
    }
}

/// Generates stamps.
///
/// # Invariants
/// Stamps never decrease.
#[derive(Debug)]
pub(crate) struct StampClock {
    last_stamp: Timestamp,
    last_now: Option<Timestamp>,
    /// `None` accepts any jump. It is used if other nodes bound the clock or time is virtual.
    step_max: Option<TimeSpan>,
    held: Option<ClockHeld>,
}

impl StampClock {
    pub(crate) const fn new(step_max: Option<TimeSpan>) -> Self {
        Self {
            last_stamp: Timestamp::EPOCH,
            last_now: None,
            step_max,
            held: None,
        }
    }

    /// Checks the driver's clock, once per call of the core. Returns whether it went backward.
    pub(crate) fn look(&mut self, now: Timestamp) -> bool {
        let before = self.last_now.replace(now).unwrap_or(now);
        self.hold_if_jumped(before, now);
        now < before
    }

    /// Resumes from the partition's last committed stamp, as at the start of a session.
    pub(crate) fn begin(&mut self, committed_stamp: Timestamp, now: Timestamp) {
        self.last_stamp = self.last_stamp.max(committed_stamp);
        if committed_stamp > Timestamp::EPOCH {
            self.hold_if_jumped(committed_stamp, now);
        }
    }

    /// Issues the stamp for a turn at `now`.
    pub(crate) fn stamp(&mut self, now: Timestamp) -> Timestamp {
        self.last_stamp = self.last_stamp.max(now);
        self.last_stamp
    }

    /// Returns the stamp for a turn at `now` without issuing it.
    pub(crate) fn peek(&self, now: Timestamp) -> Timestamp {
        self.last_stamp.max(now)
    }

    pub(crate) const fn accept(&mut self) {
        self.held = None;
    }

    pub(crate) const fn held(&self) -> Option<ClockHeld> {
        self.held
    }

    /// Whether jump detection is enabled, which requires polling the clock.
    pub(crate) const fn is_watched(&self) -> bool {
        self.step_max.is_some()
    }

    /// Whether a new stamp must be journaled, so that a restart is not mistaken for a clock jump.
    pub(crate) fn lags(&self, now: Timestamp) -> bool {
        self.is_watched() && self.held.is_none() && now.since(self.last_stamp) > STAMP_LAG_MAX
    }

    fn hold_if_jumped(&mut self, before: Timestamp, now: Timestamp) {
        let Some(step_max) = self.step_max else {
            return;
        };
        let is_forward = now.since(before) > step_max;
        let has_jumped = is_forward || before.since(now) > step_max;
        if has_jumped && self.last_stamp.since(now) > step_max {
            // Timers follow the stamps, which a wrong clock may have moved into the future.
            let (from, to) = (self.last_stamp, now);
            self.held = Some(ClockHeld { from, to });
        } else if is_forward && self.held.is_none_or(ClockHeld::is_backward) {
            let (from, to) = (before, now);
            self.held = Some(ClockHeld { from, to });
        }
    }
}

/// Maps virtual time to an `Instant`. Only differences between the results are meaningful.
#[expect(
    clippy::disallowed_methods,
    reason = "any instant will do to count from, and no span depends on which"
)]
pub(crate) fn virtual_instant(now: Timestamp) -> Instant {
    static ORIGIN: OnceLock<Instant> = OnceLock::new();
    let since_epoch = Duration::from_millis(now.unix_ms().unsigned_abs());
    *ORIGIN.get_or_init(Instant::now) + since_epoch
}

#[cfg(test)]
mod tests;
