//! Histograms with fixed buckets for metrics. They have a small, constant size and can be merged.

use std::sync::atomic::{AtomicU64, Ordering};

/// Bounds for durations in microseconds: 100 µs to 60 s.
pub const DURATION_BOUNDS_US: &[u64] = &[
    100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000,
    1_000_000, 2_500_000, 5_000_000, 10_000_000, 60_000_000,
];

/// Bounds for batch sizes: 1 to 4,096.
pub const COUNT_BOUNDS: &[u64] = &[1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1_024, 4_096];

/// Maximum number of buckets, including the overflow bucket.
const BUCKETS_MAX: usize = DURATION_BOUNDS_US.len() + 1;

/// Bucket counts and their sum. Histograms with the same bounds can be added.
///
/// Creating or cloning one never allocates, so every batch can carry its own.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HistogramCounts {
    bounds: &'static [u64],
    /// One count per bound, then the overflow bucket. The remaining counts stay zero.
    counts: [u64; BUCKETS_MAX],
    sum: u64,
}

impl HistogramCounts {
    /// An empty histogram with these ascending, inclusive upper bounds.
    ///
    /// # Panics
    ///
    /// Panics if there are more bounds than in [`DURATION_BOUNDS_US`].
    #[must_use]
    pub const fn new(bounds: &'static [u64]) -> Self {
        assert!(bounds.len() < BUCKETS_MAX, "too many histogram bounds");
        Self {
            bounds,
            counts: [0; BUCKETS_MAX],
            sum: 0,
        }
    }

    /// Counts one value.
    pub fn record(&mut self, value: u64) {
        self.record_many(value, 1);
    }

    /// Counts the same value `n_values` times.
    pub fn record_many(&mut self, value: u64, n_values: u64) {
        self.counts[bucket(self.bounds, value)] += n_values;
        self.sum = self.sum.saturating_add(value.saturating_mul(n_values));
    }

    /// Adds the counts of `other`. Does nothing if the bounds differ.
    pub fn add(&mut self, other: &Self) {
        if self.bounds != other.bounds {
            return;
        }
        for (mine, theirs) in self.counts.iter_mut().zip(&other.counts) {
            *mine += theirs;
        }
        self.sum = self.sum.saturating_add(other.sum);
    }

    /// The number of recorded values.
    #[must_use]
    pub fn n(&self) -> u64 {
        self.counts.iter().sum()
    }

    /// The sum of the recorded values.
    #[must_use]
    pub const fn sum(&self) -> u64 {
        self.sum
    }

    /// Each bucket's upper bound and its own count. The overflow bucket is last and has no bound.
    pub fn buckets(&self) -> impl Iterator<Item = (Option<u64>, u64)> {
        let bounds = self.bounds.iter().copied().map(Some);
        bounds.chain([None]).zip(self.counts)
    }

    /// Each bound with the number of values at or below it. Values above the last bound are counted
    /// only in [`Self::n`].
    pub fn cumulative(&self) -> impl Iterator<Item = (u64, u64)> {
        let mut n = 0;
        self.bounds
            .iter()
            .zip(&self.counts)
            .map(move |(bound, count)| {
                n += count;
                (*bound, n)
            })
    }
}

/// A thread-safe, lock-free version of [`HistogramCounts`].
#[derive(Debug)]
pub struct Histogram {
    bounds: &'static [u64],
    counts: Box<[AtomicU64]>,
    sum: AtomicU64,
}

impl Histogram {
    /// An empty histogram. The bounds are limited as in [`HistogramCounts::new`].
    #[must_use]
    pub fn new(bounds: &'static [u64]) -> Self {
        Self {
            bounds,
            counts: (0..=bounds.len()).map(|_| AtomicU64::new(0)).collect(),
            sum: AtomicU64::new(0),
        }
    }

    /// Counts one value.
    pub fn record(&self, value: u64) {
        self.counts[bucket(self.bounds, value)].fetch_add(1, Ordering::Relaxed);
        self.sum.fetch_add(value, Ordering::Relaxed);
    }

    /// Returns a snapshot of the counts. Concurrently recorded values may be missing.
    #[must_use]
    pub fn counts(&self) -> HistogramCounts {
        let mut snapshot = HistogramCounts::new(self.bounds);
        for (count, shared) in snapshot.counts.iter_mut().zip(&self.counts) {
            *count = shared.load(Ordering::Relaxed);
        }
        snapshot.sum = self.sum.load(Ordering::Relaxed);
        snapshot
    }
}

fn bucket(bounds: &[u64], value: u64) -> usize {
    bounds.partition_point(|bound| *bound < value)
}

#[cfg(test)]
mod tests;
