//! The rate limit of a connector: a token bucket with a small burst.

use std::time::Duration;

use journey_types::Rate;

use crate::limits::BURST_SHARE;

/// A token bucket. Times are durations since an epoch that the caller chooses. Time that goes
/// backward adds no tokens.
#[derive(Debug, Clone)]
pub struct RateLimit {
    /// Refill time of one token.
    interval_ns: u64,
    /// The bucket's capacity, as refill time.
    capacity_ns: u64,
    saved_ns: u64,
    seen: Duration,
}

impl RateLimit {
    /// A full bucket: a tenth of a second's worth, at least one token.
    #[must_use]
    pub fn new(rate: Rate) -> Self {
        let empty = Self::empty(rate.interval(), Duration::ZERO);
        Self {
            saved_ns: empty.capacity_ns,
            ..empty
        }
    }

    /// An empty bucket that gains one token in each `interval`.
    pub(crate) fn empty(interval: Duration, now: Duration) -> Self {
        let interval_ns = nanos(interval).max(1);
        let n_burst = (nanos(Duration::from_secs(1)) / interval_ns / BURST_SHARE).max(1);
        Self {
            interval_ns,
            capacity_ns: interval_ns.saturating_mul(n_burst),
            saved_ns: 0,
            seen: now,
        }
    }

    /// Changes the rate, and keeps the time that the bucket has saved.
    pub(crate) fn set_interval(&mut self, interval: Duration, now: Duration) {
        self.available(now);
        let empty = Self::empty(interval, self.seen);
        *self = Self {
            saved_ns: self.saved_ns.min(empty.capacity_ns),
            ..empty
        };
    }

    /// Returns half a token, for a request that has used none of the provider's quota.
    pub(crate) fn refund_half(&mut self) {
        self.saved_ns = (self.saved_ns + self.interval_ns / 2).min(self.capacity_ns);
    }

    /// Refills the bucket and returns the number of available tokens.
    pub fn available(&mut self, now: Duration) -> u32 {
        let passed = now.saturating_sub(self.seen);
        self.seen = self.seen.max(now);
        self.saved_ns = self
            .saved_ns
            .saturating_add(nanos(passed))
            .min(self.capacity_ns);
        u32::try_from(self.saved_ns / self.interval_ns).unwrap_or(u32::MAX)
    }

    /// Consumes one token, or empties the bucket if it has less than one.
    pub fn take(&mut self, now: Duration) {
        self.available(now);
        self.saved_ns = self.saved_ns.saturating_sub(self.interval_ns);
    }

    /// When there will be one token more than now; `None` when the bucket is full.
    pub fn more_at(&mut self, now: Duration) -> Option<Duration> {
        self.available(now);
        let missing_ns = self.interval_ns - self.saved_ns % self.interval_ns;
        (self.saved_ns < self.capacity_ns).then(|| now + Duration::from_nanos(missing_ns))
    }
}

fn nanos(span: Duration) -> u64 {
    u64::try_from(span.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests;
