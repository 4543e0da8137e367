//! Flow control for a connector: credit is bounded by concurrency, rate limits and circuit breaker.
//!
//! Throttling withholds *credit*, so a delayed effect stays unclaimed in its customer's outbox,
//! where directives and consent withdrawals still apply to it.
//!
//! ```text
//!   granted ──► with the partitions (unused, or claim in flight) ───► begun ──► ended
//!      ▲                    └─ withdrawn, when the breaker opens          │
//!      └───────────────── target(now): limit on partition credit ◄────────┘
//! ```

use std::time::Duration;

use journey_types::Rate;

use crate::adaptive_rate::AdaptiveRate;
use crate::breaker::{Breaker, BreakerOptions, BreakerState};
use crate::rate_limit::RateLimit;
use crate::verdict::Health;

/// Flow control limits.
#[derive(Debug, Clone, Copy)]
pub struct FlowOptions {
    /// Maximum number of concurrent deliveries, at least 1.
    pub concurrency: u32,
    /// Optional rate limit for starting deliveries.
    pub rate: Option<Rate>,
    /// Circuit breaker settings.
    pub breaker: BreakerOptions,
}

/// Tracks a connector's credit. Times are monotonic durations since an epoch that the caller
/// chooses.
///
/// # Invariants
/// `n_in_flight <= n_granted`.
#[derive(Debug, Clone)]
pub struct Flow {
    concurrency: u32,
    rate: Option<RateLimit>,
    adaptive_rate: AdaptiveRate,
    breaker: Breaker,
    /// Credit given and not yet ended or withdrawn.
    n_granted: u32,
    n_in_flight: u32,
}

impl Flow {
    /// An account without credit.
    #[must_use]
    pub fn new(options: FlowOptions) -> Self {
        Self {
            concurrency: options.concurrency.max(1),
            rate: options.rate.map(RateLimit::new),
            adaptive_rate: AdaptiveRate::default(),
            breaker: Breaker::new(options.breaker),
            n_granted: 0,
            n_in_flight: 0,
        }
    }

    /// The maximum credit that the partitions may hold at `now`.
    pub fn target(&mut self, now: Duration) -> u32 {
        let by_breaker = match self.breaker.state(now) {
            BreakerState::Closed => u32::MAX,
            BreakerState::Open => 0,
            BreakerState::HalfOpen => 1_u32.saturating_sub(self.n_in_flight),
        };
        let by_rates = self.buckets().map(|it| it.available(now));
        let by_rate = by_rates.min().unwrap_or(u32::MAX);
        let by_concurrency = self.concurrency.saturating_sub(self.n_in_flight);
        by_breaker.min(by_rate).min(by_concurrency)
    }

    /// Credit held by the partitions: unused, or consumed by in-flight claims.
    #[must_use]
    pub const fn n_with_partitions(&self) -> u32 {
        self.n_granted - self.n_in_flight
    }

    /// Number of deliveries in flight.
    #[must_use]
    pub const fn n_in_flight(&self) -> u32 {
        self.n_in_flight
    }

    /// Credit was given.
    pub const fn granted(&mut self, n: u32) {
        self.n_granted += n;
    }

    /// Credit was taken back before anyone used it, or is known to be lost.
    pub fn withdrawn(&mut self, n: u32) {
        self.n_granted -= n.min(self.n_with_partitions());
    }

    /// An effect arrived and is being delivered.
    pub fn begun(&mut self, now: Duration) {
        self.n_in_flight += 1;
        // Count credit again if it was presumed lost but has been used.
        self.n_granted = self.n_granted.max(self.n_in_flight);
        self.buckets().for_each(|it| it.take(now));
    }

    /// Records the end of a delivery and the endpoint health that it indicates.
    pub fn ended(&mut self, now: Duration, health: Health) {
        assert!(
            self.n_in_flight > 0,
            "a delivery ends once, after it has begun"
        );
        self.n_in_flight -= 1;
        self.n_granted -= 1;
        self.breaker.record(now, health);
        match health {
            Health::Fine => self.adaptive_rate.accepted(now),
            Health::Throttled => self.adaptive_rate.throttled(now),
            Health::Failing | Health::Unknown => {}
        }
    }

    /// The next time at which [`Flow::target`] may increase without another event.
    pub fn next_look(&mut self, now: Duration) -> Option<Duration> {
        if let Some(half_open_at) = self.breaker.half_open_at(now) {
            return Some(half_open_at);
        }
        let n_free = self.concurrency.saturating_sub(self.n_in_flight);
        let more_at = |it: &mut RateLimit| it.more_at(now).filter(|_| it.available(now) < n_free);
        self.buckets().filter_map(more_at).min()
    }

    /// The configured rate limit, and the one that the provider's throttling has set.
    fn buckets(&mut self) -> impl Iterator<Item = &mut RateLimit> {
        self.rate.iter_mut().chain(self.adaptive_rate.bucket())
    }

    /// The breaker's state.
    #[must_use]
    pub fn breaker(&self, now: Duration) -> BreakerState {
        self.breaker.state(now)
    }

    /// How often the breaker opened.
    #[must_use]
    pub const fn n_breaker_opened(&self) -> u64 {
        self.breaker.n_opened()
    }
}

#[cfg(test)]
mod tests;
