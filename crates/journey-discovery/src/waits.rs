//! A compact, mergeable histogram of durations.

use journey_types::TimeSpan;
use serde::{Deserialize, Serialize};

/// Each power of two has eight buckets, so the error of a quantile is at most 6%.
const FINE_BITS: u32 = 3;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Waits {
    pub(crate) n: u64,
    total_ms: u64,
    shortest_ms: u64,
    longest_ms: u64,
    /// The non-empty buckets, in order.
    buckets: Vec<(u16, u32)>,
}

/// Duration statistics, in milliseconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Times {
    /// The median, within 6%.
    pub median_ms: u64,
    /// The 90th percentile, within 6%.
    pub p90_ms: u64,
    /// The exact sum.
    pub total_ms: u64,
}

impl Waits {
    pub(crate) fn record(&mut self, span: TimeSpan) {
        let ms = span.ms().max(0).cast_unsigned();
        self.count(ms, bucket_of(ms));
    }

    /// Records with only two buckets per power of two, to save memory in many histograms.
    pub(crate) fn record_coarse(&mut self, span: TimeSpan) {
        let ms = span.ms().max(0).cast_unsigned();
        self.count(ms, bucket_of(ms) & !3 | 2);
    }

    fn count(&mut self, ms: u64, bucket: u16) {
        self.widen(ms, ms);
        self.n += 1;
        self.total_ms = self.total_ms.saturating_add(ms);
        self.fill(bucket, 1);
    }

    pub(crate) fn add(&mut self, other: &Self) {
        if other.n > 0 {
            self.widen(other.shortest_ms, other.longest_ms);
        }
        self.n += other.n;
        self.total_ms = self.total_ms.saturating_add(other.total_ms);
        for (bucket, n) in &other.buckets {
            self.fill(*bucket, *n);
        }
    }

    fn widen(&mut self, shortest_ms: u64, longest_ms: u64) {
        if self.n == 0 || shortest_ms < self.shortest_ms {
            self.shortest_ms = shortest_ms;
        }
        self.longest_ms = self.longest_ms.max(longest_ms);
    }

    fn fill(&mut self, bucket: u16, n: u32) {
        match self.buckets.binary_search_by_key(&bucket, |it| it.0) {
            Ok(at) => self.buckets[at].1 = self.buckets[at].1.saturating_add(n),
            Err(at) => self.buckets.insert(at, (bucket, n)),
        }
    }

    /// The approximate percentile.
    pub(crate) fn percentile_ms(&self, percent: u64) -> u64 {
        let (rank, mut n_below) = ((self.n * percent).div_ceil(100), 0);
        let found = self.buckets.iter().find(|(_, n)| {
            n_below += u64::from(*n);
            n_below >= rank
        });
        let ms = found.map_or(self.longest_ms, |(bucket, _)| middle_of(*bucket));
        ms.min(self.longest_ms).max(self.shortest_ms)
    }

    /// The approximate number of durations longer than `ms`.
    pub(crate) fn n_above(&self, ms: u64) -> u64 {
        let above = self.buckets.iter().filter(|it| middle_of(it.0) > ms);
        above.map(|(_, n)| u64::from(*n)).sum()
    }

    pub(crate) fn times(&self) -> Times {
        Times {
            median_ms: self.percentile_ms(50),
            p90_ms: self.percentile_ms(90),
            total_ms: self.total_ms,
        }
    }
}

fn bucket_of(ms: u64) -> u16 {
    let shift = ms.max(1).ilog2().saturating_sub(FINE_BITS);
    let bucket = (u64::from(shift) << FINE_BITS) + (ms >> shift);
    u16::try_from(bucket).expect("64 doublings have 512 buckets")
}

fn middle_of(bucket: u16) -> u64 {
    let shift = (u64::from(bucket) >> FINE_BITS).saturating_sub(1).min(59);
    ((u64::from(bucket) - (shift << FINE_BITS)) << shift) + (1 << shift) / 2
}
