//! A worker's subscription at every partition of this node, those opened later included.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};

use journey_partition::{Dispatch, Subscription};
use journey_types::PartitionId;
use tokio::sync::{mpsc, watch};

use crate::hosted::{Handles, HostedPartitions};

/// A subscription that follows the set of partitions. Dropping it unsubscribes.
#[derive(Debug)]
pub struct NodeSubscription {
    subscription: Subscription,
    dispatches: mpsc::Sender<Dispatch>,
    handles: watch::Receiver<Handles>,
    subscribed: BTreeSet<PartitionId>,
    hosted: HostedPartitions,
    /// The round-robin cursor: the position of the partition to notify first.
    next_first: AtomicUsize,
}

impl NodeSubscription {
    /// Subscribes at every partition there is; the channel must have room for all of the
    /// subscription's credit.
    #[must_use]
    pub fn open(
        hosted: &HostedPartitions,
        subscription: Subscription,
        dispatches: mpsc::Sender<Dispatch>,
    ) -> Self {
        hosted.subscribers().add(&subscription);
        let mut opened = Self {
            subscription,
            dispatches,
            handles: hosted.watch(),
            subscribed: BTreeSet::new(),
            hosted: hosted.clone(),
            next_first: AtomicUsize::new(0),
        };
        opened.catch_up();
        opened
    }

    /// Waits until the set of partitions has changed, and subscribes at those that are new. Never
    /// completes once the set changes no more.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn follow(&mut self) {
        if self.handles.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
        self.catch_up();
    }

    /// Tells every partition that the shared credit has grown.
    pub fn credit_added(&self) {
        wake_round_robin(self.handles.borrow().values(), &self.next_first, |it| {
            it.credit_added(self.subscription.worker)
        });
    }

    fn catch_up(&mut self) {
        let handles = self.handles.borrow_and_update().clone();
        for (partition, handle) in &*handles {
            if !self.subscribed.contains(partition) {
                handle.subscribe(self.subscription.clone(), self.dispatches.clone());
            }
        }
        self.subscribed = handles.keys().copied().collect();
    }
}

/// Calls `wake` for all partitions, starting after the one that woke first the last time. The first
/// to wake usually takes scarce credit, so a fixed order would starve the others.
fn wake_round_robin<T>(
    partitions: impl Iterator<Item = T> + Clone,
    next_first: &AtomicUsize,
    mut wake: impl FnMut(T) -> bool,
) {
    let first = next_first.load(Ordering::Relaxed);
    let all = partitions.enumerate();
    let mut has_woken = false;
    for (position, partition) in all.clone().skip(first).chain(all.take(first)) {
        if wake(partition) && !has_woken {
            has_woken = true;
            next_first.store(position + 1, Ordering::Relaxed);
        }
    }
}

impl Drop for NodeSubscription {
    fn drop(&mut self) {
        self.hosted.subscribers().remove(self.subscription.worker);
        for partition in self.handles.borrow().values() {
            partition.unsubscribe(self.subscription.worker);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_partition_with_effects_wakes_first_in_turn() {
        let next_first = AtomicUsize::new(0);
        for expected in [[1, 2, 7], [2, 7, 1], [7, 1, 2], [1, 2, 7]] {
            let mut woken = Vec::new();
            wake_round_robin(0..8, &next_first, |partition| {
                let has_effects = expected.contains(&partition);
                woken.extend(has_effects.then_some(partition));
                has_effects
            });
            assert_eq!(woken, expected);
        }
    }
}
