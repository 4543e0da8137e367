//! The keyed rate limiter for requests. It counts on this node only, in bounded memory.
//!
//! A limiter counts in one of two ways. A [`TokenBucket`] limits an average rate, such as events per
//! second. A [`SlidingWindow`] enforces a strict maximum, such as ten attempts in 15 minutes.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, Hash, RandomState};

use journey_types::{TimeSpan, Timestamp};
use parking_lot::Mutex;
use tokio::time::{Duration, Instant};

/// The delay before a retry if the limiter has no room for a key. A token bucket refills in this time.
const FULL_RETRY_AFTER: Duration = Duration::from_secs(1);

/// Limits the requests of each key separately.
#[derive(Debug)]
pub struct RateLimiter<C> {
    n_keys_max: usize,
    when_full: WhenFull,
    hasher: RandomState,
    /// By the hash of the key, so that a long key takes no more memory.
    counters: Mutex<HashMap<u64, C>>,
}

/// What happens to a new key if a limiter is full of keys that are in use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WhenFull {
    /// The request is rejected, so no key ever exceeds its limit.
    Reject,
    /// All counters are reset, so that a flood of keys cannot lock out other keys.
    Reset,
}

/// The usage of one key.
pub trait Counter {
    /// The time of the clock that the counter uses.
    type Time: Copy;

    /// A counter without any usage.
    fn unused(now: Self::Time) -> Self;

    /// Whether all usage has expired, so that the counter can be evicted.
    fn is_idle(&self, now: Self::Time) -> bool;
}

impl<C: Counter> RateLimiter<C> {
    /// Creates a limiter that tracks at most `n_keys_max` keys.
    #[must_use]
    pub fn new(n_keys_max: usize, when_full: WhenFull) -> Self {
        Self {
            n_keys_max,
            when_full,
            hasher: RandomState::new(),
            counters: Mutex::default(),
        }
    }

    /// Forgets the usage of a key.
    pub fn clear(&self, key: impl Hash) {
        self.counters.lock().remove(&self.hasher.hash_one(key));
    }

    /// Runs `update` on the key's counter. Returns `None` if there is no room for the key.
    fn with_counter<R>(
        &self,
        key: impl Hash,
        now: C::Time,
        update: impl FnOnce(&mut C) -> R,
    ) -> Option<R> {
        let hash = self.hasher.hash_one(key);
        let mut counters = self.counters.lock();
        if counters.len() >= self.n_keys_max && !counters.contains_key(&hash) {
            counters.retain(|_, counter| !counter.is_idle(now));
            match self.when_full {
                WhenFull::Reject if counters.len() >= self.n_keys_max => return None,
                // With less than half free, a flood would cause a scan for almost every key.
                WhenFull::Reset if counters.len() >= self.n_keys_max / 2 => counters.clear(),
                WhenFull::Reject | WhenFull::Reset => {}
            }
        }
        Some(update(
            counters.entry(hash).or_insert_with(|| C::unused(now)),
        ))
    }
}

/// Allows a burst of one second's events. A batch that is larger than the remaining tokens overdraws
/// the bucket, so that a batch of any size is admitted eventually.
#[derive(Debug)]
pub struct TokenBucket {
    /// The tokens that were missing from a full bucket at `updated_at`.
    used: f64,
    /// The rate of the last request, because a quota can change at any time.
    per_second: f64,
    updated_at: Instant,
}

impl TokenBucket {
    fn used_at(&self, now: Instant) -> f64 {
        let elapsed = now.saturating_duration_since(self.updated_at);
        (self.used - elapsed.as_secs_f64() * self.per_second).max(0.0)
    }

    fn take(&mut self, per_second: f64, n_events: f64, now: Instant) -> Result<(), Duration> {
        self.per_second = per_second;
        let used = self.used_at(now);
        let missing = used + 1.0 - per_second;
        if missing > 0.0 {
            return Err(Duration::from_secs_f64(missing / per_second));
        }
        self.used = used + n_events;
        self.updated_at = now;
        Ok(())
    }
}

impl Counter for TokenBucket {
    type Time = Instant;

    fn unused(now: Instant) -> Self {
        Self {
            used: 0.0,
            per_second: 0.0,
            updated_at: now,
        }
    }

    fn is_idle(&self, now: Instant) -> bool {
        self.used_at(now) <= 0.0
    }
}

impl RateLimiter<TokenBucket> {
    /// Admits all events of a batch, or none. `per_second` must not be zero.
    ///
    /// # Errors
    /// The delay before a retry, if the key is over its rate.
    #[expect(
        clippy::cast_precision_loss,
        reason = "rates and batches are far below 2^53"
    )]
    pub fn admit(
        &self,
        key: impl Hash,
        per_second: u64,
        n_events: usize,
        now: Instant,
    ) -> Result<(), Duration> {
        let take = |bucket: &mut TokenBucket| bucket.take(per_second as f64, n_events as f64, now);
        self.with_counter(key, now, take)
            .unwrap_or(Err(FULL_RETRY_AFTER))
    }
}

/// The maximum number of requests within any period of a given length.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WindowLimit {
    /// The number of requests, at least one.
    pub n_max: usize,
    /// The length of the window.
    pub period: TimeSpan,
}

/// A key has reached a [`WindowLimit`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LimitReached {
    /// The limit.
    pub limit: WindowLimit,
    /// The delay before a retry.
    pub retry_after: TimeSpan,
}

/// Keeps the time of each admitted request, by the node's clock. It suits small limits.
#[derive(Debug)]
pub struct SlidingWindow {
    /// Oldest first.
    admitted_at: Vec<Timestamp>,
    expires_at: Timestamp,
}

impl SlidingWindow {
    fn record(&mut self, limits: &[WindowLimit], now: Timestamp) -> Result<(), LimitReached> {
        for &limit in limits {
            if let Some(oldest) = self.admitted_at.iter().nth_back(limit.n_max - 1)
                && let free_at = oldest.plus(limit.period)
                && free_at > now
            {
                let retry_after = free_at.since(now);
                return Err(LimitReached { limit, retry_after });
            }
        }
        let longest = limits
            .iter()
            .map(|limit| limit.period)
            .max()
            .unwrap_or_default();
        self.admitted_at.retain(|time| time.plus(longest) > now);
        self.admitted_at.push(now);
        self.expires_at = now.plus(longest);
        Ok(())
    }
}

impl Counter for SlidingWindow {
    type Time = Timestamp;

    fn unused(now: Timestamp) -> Self {
        Self {
            admitted_at: Vec::new(),
            expires_at: now,
        }
    }

    fn is_idle(&self, now: Timestamp) -> bool {
        self.expires_at <= now
    }
}

impl RateLimiter<SlidingWindow> {
    /// Admits and counts a request if it is within all limits. There must be at least one limit.
    ///
    /// # Errors
    /// The first limit that the key has reached. The request is then not counted.
    pub fn admit(
        &self,
        key: impl Hash,
        limits: &[WindowLimit],
        now: Timestamp,
    ) -> Result<(), LimitReached> {
        let recorded = self.with_counter(key, now, |window| window.record(limits, now));
        recorded.unwrap_or_else(|| {
            Err(LimitReached {
                limit: limits[0],
                retry_after: TimeSpan::from_duration(FULL_RETRY_AFTER),
            })
        })
    }

    /// Stops counting the request that was admitted at this time. A limit on failures counts each
    /// request before it runs, so that concurrent requests cannot exceed it, and refunds a success.
    pub fn refund(&self, key: impl Hash, admitted_at: Timestamp) {
        let mut counters = self.counters.lock();
        if let Some(window) = counters.get_mut(&self.hasher.hash_one(key))
            && let Some(position) = window
                .admitted_at
                .iter()
                .position(|time| *time == admitted_at)
        {
            window.admitted_at.remove(position);
        }
    }
}

#[cfg(test)]
mod tests;
