//! Reports the progress of a running backup to its caller and in the node's status.

use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

use journey_proto::v1 as wire;
use journey_types::{N_SLOTS, PartitionId, Slot, SlotMap, SlotRange};
use tokio::sync::{mpsc, watch};

/// The progress of the backup that this node is taking, if any.
pub(super) type Status = watch::Sender<Option<wire::BackupProgress>>;

/// Clears the status when it is dropped.
pub(super) struct Progress {
    status: Status,
    caller: mpsc::Sender<wire::BackupProgress>,
    slots: SlotMap,
    partitions_written: AtomicU32,
    /// The number of slots that are written.
    steps: AtomicU64,
    size_bytes: AtomicU64,
}

/// The share that one partition has added to a [`Progress`].
pub(super) struct PartitionProgress<'a> {
    total: &'a Progress,
    ranges: Vec<SlotRange>,
    steps: u64,
    size_bytes: u64,
}

impl Progress {
    pub(super) fn start(
        status: Status,
        caller: mpsc::Sender<wire::BackupProgress>,
        slots: SlotMap,
    ) -> Self {
        let progress = Self {
            status,
            caller,
            slots,
            partitions_written: AtomicU32::new(0),
            steps: AtomicU64::new(0),
            size_bytes: AtomicU64::new(0),
        };
        progress.report();
        progress
    }

    /// Starts an attempt from zero. A resize may have changed the slot map before its marks.
    pub(super) fn reset(&mut self, slots: SlotMap) {
        *self.partitions_written.get_mut() = 0;
        *self.steps.get_mut() = 0;
        *self.size_bytes.get_mut() = 0;
        self.slots = slots;
    }

    pub(super) fn partition(&self, partition: PartitionId) -> PartitionProgress<'_> {
        PartitionProgress {
            total: self,
            ranges: self.slots.ranges_of(partition).collect(),
            steps: 0,
            size_bytes: 0,
        }
    }

    pub(super) fn report(&self) {
        let percent = self.steps.load(Ordering::Relaxed) * 100 / u64::from(N_SLOTS);
        let progress = wire::BackupProgress {
            partitions_written: self.partitions_written.load(Ordering::Relaxed),
            partitions: self.slots.n_partitions(),
            percent: u32::try_from(percent).unwrap_or(100),
            size_bytes: self.size_bytes.load(Ordering::Relaxed),
            backup: None,
        };
        self.status.send_replace(Some(progress.clone()));
        // A slow caller misses a message.
        drop(self.caller.try_send(progress));
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.status.send_replace(None);
    }
}

impl PartitionProgress<'_> {
    /// Records the slot of the last customer that was written. Customers are spread evenly over the
    /// slots, and are written in the order of their slots.
    pub(super) fn reach(&mut self, slot: Slot, size_bytes: u64) {
        self.advance(slot.get(), size_bytes);
    }

    pub(super) fn finish(mut self, size_bytes: u64) {
        self.advance(N_SLOTS, size_bytes);
        self.total
            .partitions_written
            .fetch_add(1, Ordering::Relaxed);
    }

    /// Counts the partition's slots below `end` as written.
    fn advance(&mut self, end: u16, size_bytes: u64) {
        let n_below = |it: &SlotRange| u64::from(end.min(it.end()).saturating_sub(it.first()));
        let steps: u64 = self.ranges.iter().map(n_below).sum();
        let (new_steps, new_bytes) = (
            steps.saturating_sub(self.steps),
            size_bytes.saturating_sub(self.size_bytes),
        );
        self.total.steps.fetch_add(new_steps, Ordering::Relaxed);
        self.total
            .size_bytes
            .fetch_add(new_bytes, Ordering::Relaxed);
        self.steps += new_steps;
        self.size_bytes += new_bytes;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_advances_before_a_partition_is_complete() {
        let (status, seen) = watch::channel(None);
        let progress = Progress::start(status, mpsc::channel(1).0, SlotMap::founded(2));
        let reported = || {
            progress.report();
            let now = seen.borrow().clone().unwrap();
            (now.percent, now.partitions_written, now.size_bytes)
        };
        let [mut first, mut second] = [0, 1].map(|id| progress.partition(PartitionId::new(id)));
        first.reach(Slot::new(1024).unwrap(), 10);
        assert_eq!(reported(), (25, 0, 10));
        second.reach(Slot::new(3072).unwrap(), 5);
        assert_eq!(reported(), (50, 0, 15));
        first.finish(30);
        assert_eq!(reported(), (75, 1, 35));
        drop(progress);
        assert_eq!(*seen.borrow(), None);
    }
}
