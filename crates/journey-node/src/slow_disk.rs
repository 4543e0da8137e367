//! Detects a disk whose flushes are too slow for the node to lead partitions.

use std::time::{Duration, Instant};

/// A flush is slow from this duration on. It is ten times the threshold of the alert `SlowFlushes`.
const FLUSH_SLOW: Duration = Duration::from_millis(500);
/// The disk is slow once its flushes have been slow for this long. One slow flush is not worth the
/// leadership transfers.
const SLOW_AFTER: Duration = Duration::from_secs(2);
/// The disk has recovered after this long without a slow flush, so that leadership does not flap.
const RECOVERED_AFTER: Duration = Duration::from_secs(10);

/// The flush counters of the log at one moment.
#[derive(Debug, Clone, Copy, Default)]
pub struct Flushes {
    /// The number of completed flushes.
    pub n_completed: u64,
    /// Their total duration, in microseconds.
    pub total_us: u64,
    /// Whether a flush is in progress.
    pub is_flushing: bool,
}

/// Follows the flush counters over time.
#[derive(Debug, Clone, Default)]
pub struct SlowDiskWatch {
    /// The counters when the flush in progress was first seen, or at the last check.
    previous: Option<(Instant, Flushes)>,
    /// The start of the current series of slow flushes.
    slow_since: Option<Instant>,
    /// The last check that found a slow flush.
    last_slow: Option<Instant>,
    is_slow: bool,
}

impl SlowDiskWatch {
    /// Records the counters, and returns whether the disk is slow.
    pub fn check(&mut self, now: Instant, flushes: Flushes) -> bool {
        let (since, previous) = *self.previous.get_or_insert((now, flushes));
        let n_new = flushes.n_completed.saturating_sub(previous.n_completed);
        let is_pending = n_new == 0 && previous.is_flushing;
        let latency = if is_pending {
            Some(now - since)
        } else {
            self.previous = Some((now, flushes));
            let new_us = flushes.total_us.saturating_sub(previous.total_us);
            new_us.checked_div(n_new).map(Duration::from_micros)
        };
        match latency {
            Some(latency) if latency >= FLUSH_SLOW => {
                self.last_slow = Some(now);
                self.is_slow |= now - *self.slow_since.get_or_insert(since) >= SLOW_AFTER;
            }
            Some(_) if !is_pending => self.slow_since = None,
            Some(_) | None => {}
        }
        if self.last_slow.is_some_and(|at| now - at >= RECOVERED_AFTER) {
            (self.is_slow, self.slow_since, self.last_slow) = (false, None, None);
        }
        self.is_slow
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clock::monotonic_now;

    /// Checks twice a second. Each check sees one more flush of that many milliseconds, or none.
    fn verdicts(flushes_ms: &[Option<u64>], is_flushing: bool) -> Vec<bool> {
        let (mut watch, mut now) = (SlowDiskWatch::default(), monotonic_now());
        let mut flushes = Flushes {
            is_flushing,
            ..Flushes::default()
        };
        watch.check(now, flushes);
        let check = |flush_ms: &Option<u64>| {
            now += Duration::from_millis(500);
            flushes.n_completed += u64::from(flush_ms.is_some());
            flushes.total_us += flush_ms.unwrap_or(0) * 1_000;
            watch.check(now, flushes)
        };
        flushes_ms.iter().map(check).collect()
    }

    #[test]
    fn idle_disk_and_single_slow_flushes_are_not_slow() {
        assert_eq!(verdicts(&[None; 8], false), [false; 8]);
        let flushes = [Some(900), Some(5)].repeat(4);
        assert_eq!(verdicts(&flushes, true), [false; 8]);
    }

    #[test]
    fn hanging_flush_and_repeated_slow_flushes_are_slow_after_two_seconds() {
        for flush_ms in [None, Some(500)] {
            assert_eq!(verdicts(&[flush_ms; 4], true), [false, false, false, true]);
        }
    }

    #[test]
    fn disk_recovers_after_ten_seconds_without_a_slow_flush() {
        let flushes = [vec![Some(500); 4], vec![Some(5); 20]].concat();
        assert_eq!(verdicts(&flushes, true)[22..], [true, false]);
    }
}
