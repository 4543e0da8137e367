//! The clock of the node that generates the history.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Instant;

use journey_node::clock::{SystemClock, monotonic_now};
use journey_partition::Clock;
use journey_types::{TimeSpan, Timestamp};

/// Runs behind the system clock by a lag that only shrinks, so it never shows a future time.
#[derive(Debug)]
pub(super) struct LaggingClock {
    lag_ms: AtomicI64,
}

impl LaggingClock {
    pub(super) const fn new(lag: TimeSpan) -> Self {
        let lag_ms = AtomicI64::new(lag.ms());
        Self { lag_ms }
    }

    pub(super) fn lag(&self) -> TimeSpan {
        TimeSpan::from_ms(self.lag_ms.load(Ordering::Acquire))
    }

    /// Jumps ahead, but not beyond the system clock.
    pub(super) fn advance(&self, step: TimeSpan) {
        let lag_ms = (self.lag().ms() - step.ms()).max(0);
        self.lag_ms.store(lag_ms, Ordering::Release);
    }
}

impl Clock for LaggingClock {
    fn now(&self) -> Timestamp {
        SystemClock.now().minus(self.lag())
    }

    fn monotonic_now(&self) -> Instant {
        monotonic_now()
    }
}
