//! The order in which a round writes its partitions.
//!
//! A partition is finished before the next one begins, so the average checkpoint is half a round
//! old. If all partitions advanced together, every checkpoint would be one to two rounds old, and a
//! restart would replay that much more.

use std::cmp::Reverse;

use journey_partition::{CheckpointProgress, MemoryPressure};

/// The partitions that a round has yet to finish.
#[derive(Debug)]
pub(super) struct Queue<T>(Vec<T>);

impl<T: Copy> Queue<T> {
    pub(super) fn new(partitions: impl IntoIterator<Item = T>) -> Self {
        Self(partitions.into_iter().collect())
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Takes up to `n_max` partitions. A partition with a filling cache comes first, because its
    /// events would soon have to wait.
    pub(super) fn take(&mut self, n_max: usize, pressure: impl Fn(T) -> MemoryPressure) -> Vec<T> {
        self.0.sort_by_cached_key(|it| Reverse(pressure(*it)));
        self.0.drain(..n_max.min(self.0.len())).collect()
    }

    /// Returns the unfinished partitions to the front.
    pub(super) fn put_back(&mut self, steps: impl IntoIterator<Item = (T, CheckpointProgress)>) {
        let unfinished = steps.into_iter().filter_map(|(partition, progress)| {
            matches!(progress, CheckpointProgress::Written { .. }).then_some(partition)
        });
        self.0.splice(..0, unfinished);
    }
}

#[cfg(test)]
mod tests {
    use journey_types::Lsn;

    use super::*;

    /// Lists the steps of a round. `pressure` gets a partition and its number of remaining steps.
    fn order(
        mut n_steps: [u32; 3],
        n_writers: usize,
        pressure: fn(usize, u32) -> MemoryPressure,
    ) -> Vec<usize> {
        let (mut queue, mut order) = (Queue::new(0..n_steps.len()), Vec::new());
        while !queue.is_empty() {
            let now = queue.take(n_writers, |it| pressure(it, n_steps[it]));
            order.extend(&now);
            queue.put_back(now.into_iter().map(|it| {
                n_steps[it] -= 1;
                let progress = match n_steps[it] {
                    0 => CheckpointProgress::Completed {
                        checkpoint: Lsn::new(1),
                    },
                    _ => CheckpointProgress::Written {
                        n_customers: 1,
                        size_bytes: 1,
                    },
                };
                (it, progress)
            }));
        }
        order
    }

    #[test]
    fn each_writer_finishes_its_partition_before_it_takes_another() {
        let low = |_, _| MemoryPressure::Low;
        assert_eq!(order([3, 2, 2], 1, low), [0, 0, 0, 1, 1, 2, 2]);
        assert_eq!(order([3, 2, 2], 2, low), [0, 1, 0, 1, 0, 2, 2]);
    }

    #[test]
    fn the_fullest_cache_is_written_first() {
        let pressure = |partition, n_steps| match (partition, n_steps) {
            (1, 2) => MemoryPressure::High,
            (2, 2) => MemoryPressure::Full,
            _ => MemoryPressure::Low,
        };
        assert_eq!(order([2, 2, 2], 1, pressure), [2, 1, 1, 2, 0, 0]);
    }
}
