//! The wall clock and the monotonic clock of a simulated node. Delays are measured on the monotonic
//! clock.

use std::sync::OnceLock;
use std::time::{Duration, Instant};

use journey_partition::Input;
use journey_types::{TimeSpan, Timestamp};

use super::Partition;

impl Partition {
    /// Advances both clocks.
    pub(crate) const fn pass(&mut self, span: TimeSpan) {
        self.monotonic = self.monotonic.plus(span);
        self.now = self.now.plus(span);
    }

    /// The time until the core wants to be woken; zero if that is overdue.
    pub(crate) fn until_wake(&self) -> Option<TimeSpan> {
        self.wake_at.map(|at| at.max(self.now).since(self.now))
    }

    pub(crate) fn wake_if_due(&mut self) {
        if self.wake_at.take_if(|at| *at <= self.now).is_some() {
            self.give(Input::Wake);
        }
    }

    /// Adjusts the wall clock without advancing the monotonic clock.
    pub(crate) const fn set_clock(&mut self, by: TimeSpan) {
        self.now = self.now.plus(by);
    }
}

/// Converts monotonic time to an `Instant` for the core. Only differences are meaningful.
#[expect(
    clippy::disallowed_methods,
    reason = "any instant will do to count from, and no span depends on which"
)]
pub(super) fn instant(monotonic: Timestamp) -> Instant {
    static ORIGIN: OnceLock<Instant> = OnceLock::new();
    let since_epoch = Duration::from_millis(monotonic.unix_ms().unsigned_abs());
    *ORIGIN.get_or_init(Instant::now) + since_epoch
}
