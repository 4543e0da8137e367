//! Rate limit for loading customers from storage.
//!
//! After a restart or a leader change, all customers are cold, and clients, timers and offers need
//! them at once. The limit keeps this thundering herd from outpacing eviction or saturating the
//! disk.

use journey_types::{TimeSpan, Timestamp};

use crate::core::limits::{
    COLD_LOADS_PER_CALL_MAX, HOSTED_BYTES_PER_OFFER, HOSTED_BYTES_PER_TIMER, HOSTED_SIZE_BYTES_MAX,
    INDEX_ENTRIES_MIN, OFFERING_CUSTOMERS_MAX, TIMERS_IN_MEMORY_MAX,
};

/// Resource limits of a partition leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MemoryBounds {
    /// Maximum bytes of active customers. Most of this memory is shared with the replica. The
    /// indexes of timers and offers are sized in proportion to it.
    pub hosted_size_bytes_max: usize,
    /// Maximum number of customers loaded from storage per second. `None` in virtual time, so that
    /// throttling cannot change the results.
    pub cold_loads_per_second_max: Option<u32>,
}

impl MemoryBounds {
    /// The number of armed timers in memory.
    pub(crate) fn timers_max(self) -> usize {
        let n_timers = self.hosted_size_bytes_max / HOSTED_BYTES_PER_TIMER;
        n_timers.clamp(INDEX_ENTRIES_MIN, TIMERS_IN_MEMORY_MAX)
    }

    /// The number of customers whose claimable effects are indexed in memory.
    pub(crate) fn offering_customers_max(self) -> usize {
        let n_customers = self.hosted_size_bytes_max / HOSTED_BYTES_PER_OFFER;
        n_customers.clamp(INDEX_ENTRIES_MIN, OFFERING_CUSTOMERS_MAX)
    }
}

impl Default for MemoryBounds {
    fn default() -> Self {
        Self {
            hosted_size_bytes_max: HOSTED_SIZE_BYTES_MAX,
            cold_loads_per_second_max: None,
        }
    }
}

/// A token bucket for loads, with an additional limit per call of the core.
///
/// # Invariants
/// `left_milli` never exceeds one second of tokens. A load costs 1,000.
#[derive(Debug)]
pub(crate) struct ActivationPace {
    per_second: Option<u32>,
    left_milli: u64,
    filled_at: Timestamp,
    left_in_call: usize,
    was_out: bool,
}

impl ActivationPace {
    pub(crate) const fn new(per_second: Option<u32>) -> Self {
        let left_milli = match per_second {
            Some(per_second) => per_second as u64 * 1_000,
            None => 0,
        };
        Self {
            per_second,
            left_milli,
            filled_at: Timestamp::EPOCH,
            left_in_call: COLD_LOADS_PER_CALL_MAX,
            was_out: false,
        }
    }

    /// Refills the bucket at the start of a call of the core.
    pub(crate) fn begin_call(&mut self, now: Timestamp) {
        self.left_in_call = COLD_LOADS_PER_CALL_MAX;
        self.was_out = false;
        let Some(per_second) = self.per_second.map(u64::from) else {
            return;
        };
        // A backward clock jump adds no tokens. The next refill counts from the new time.
        let passed_ms = u64::try_from(now.since(self.filled_at).ms()).unwrap_or(0);
        self.filled_at = now;
        let filled = self.left_milli + passed_ms.min(1_000) * per_second;
        self.left_milli = filled.min(per_second * 1_000);
    }

    /// Whether a customer may be loaded from storage now.
    pub(crate) const fn takes_more(&mut self) -> bool {
        if self.per_second.is_none() {
            return true;
        }
        let takes_more = self.left_in_call > 0 && self.left_milli >= 1_000;
        self.was_out |= !takes_more;
        takes_more
    }

    /// Number of loads allowed now.
    pub(crate) fn n_left(&self) -> usize {
        match self.per_second {
            None => usize::MAX,
            Some(_) => {
                let of_pace = usize::try_from(self.left_milli / 1_000).unwrap_or(usize::MAX);
                of_pace.min(self.left_in_call)
            }
        }
    }

    /// Records whether work is waiting for a load that this call may not perform.
    pub(crate) const fn note(&mut self, waits: bool) {
        self.was_out |= waits;
    }

    /// Records a load from storage.
    pub(crate) const fn loaded(&mut self) {
        self.left_in_call = self.left_in_call.saturating_sub(1);
        self.left_milli = self.left_milli.saturating_sub(1_000);
    }

    /// When to resume, if this call was throttled.
    pub(crate) fn goes_on_at(&self, now: Timestamp) -> Option<Timestamp> {
        self.was_out.then(|| now.plus(ACTIVATION_PAUSE))
    }
}

/// Delay after a throttled call: short relative to request latency, long relative to a load.
const ACTIVATION_PAUSE: TimeSpan = TimeSpan::from_ms(5);

#[cfg(test)]
mod tests;
