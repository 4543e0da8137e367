//! Finds the rate that a provider allows. Like TCP's congestion control, it lowers the rate when the
//! provider throttles and raises it with each success, so nodes that share an account share its rate.

use std::time::Duration;

use crate::rate_limit::RateLimit;

/// The part of the rate that remains after the provider has throttled. The rate then swings between
/// this part of the allowed rate and slightly more than all of it.
const DECREASE: f64 = 0.85;
/// Requests that were in flight together are throttled together, and lower the rate only once.
const DECREASE_INTERVAL: Duration = Duration::from_millis(250);
/// The gain per success, which is 5% of the rate per second. Each second without throttling adds as
/// much again, up to a doubling per second, so that the rate recovers soon after a long throttle.
const INCREASE: f64 = 0.05;
/// The lowest rate per second: the 30 emails per minute of Exchange Online.
const RATE_MIN: f64 = 0.5;
/// The rate per second from which the limit is removed, because no node sends faster.
const RATE_MAX: f64 = 100_000.0;

/// A rate limit that exists only after a provider has throttled.
#[derive(Debug, Clone, Default)]
pub(crate) struct AdaptiveRate {
    limit: Option<Limit>,
    /// The second of the latest success.
    second: u64,
    /// The successes in that second and in the second before.
    n_accepted: [u32; 2],
}

#[derive(Debug, Clone)]
struct Limit {
    per_second: f64,
    bucket: RateLimit,
    lowered_at: Duration,
}

impl AdaptiveRate {
    /// The token bucket, while the rate is limited.
    pub(crate) fn bucket(&mut self) -> Option<&mut RateLimit> {
        self.limit.as_mut().map(|it| &mut it.bucket)
    }

    /// Records a request that the provider did not throttle.
    pub(crate) fn accepted(&mut self, now: Duration) {
        self.advance(now);
        self.n_accepted[0] = self.n_accepted[0].saturating_add(1);
        // The successes of the first burst can arrive after its throttled requests.
        let proven = self.proven();
        if let Some(limit) = &mut self.limit {
            let quiet_secs = now.saturating_sub(limit.lowered_at).as_secs_f64();
            let gain = (INCREASE * (1.0 + quiet_secs)).min(1.0);
            limit.set((limit.per_second + gain).max(proven), now);
        }
        self.limit.take_if(|it| it.per_second >= RATE_MAX);
    }

    /// Records a throttled request.
    pub(crate) fn throttled(&mut self, now: Duration) {
        self.advance(now);
        let proven = self.proven();
        let limit = self.limit.get_or_insert_with(|| Limit {
            per_second: proven,
            bucket: RateLimit::empty(Duration::from_secs_f64(1.0 / proven), now),
            lowered_at: now,
        });
        if now >= limit.lowered_at + DECREASE_INTERVAL {
            limit.lowered_at = now;
            // While little is sent, the limit grows far beyond the rate that is in use.
            let lower = (limit.per_second * DECREASE).min(2.0 * proven);
            limit.set(lower.max(RATE_MIN), now);
            // A provider without a burst would otherwise stay idle for almost two intervals.
            limit.bucket.refund_half();
        }
    }

    /// A rate just below the one that the provider has recently accepted.
    fn proven(&self) -> f64 {
        let [current, previous] = self.n_accepted;
        (f64::from(current.max(previous)) * DECREASE).max(RATE_MIN)
    }

    fn advance(&mut self, now: Duration) {
        match now.as_secs().saturating_sub(self.second) {
            0 => return,
            1 => self.n_accepted = [0, self.n_accepted[0]],
            _ => self.n_accepted = [0, 0],
        }
        self.second = now.as_secs();
    }
}

impl Limit {
    fn set(&mut self, per_second: f64, now: Duration) {
        self.per_second = per_second;
        let interval = Duration::from_secs_f64(1.0 / per_second);
        self.bucket.set_interval(interval, now);
    }
}
