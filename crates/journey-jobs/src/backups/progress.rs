//! Reports the progress of a running backup to its caller and in the node's status.

use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

use journey_proto::v1 as wire;
use journey_types::{N_SLOTS, Slot};
use tokio::sync::{mpsc, watch};

/// The progress of the backup that this node is taking, if any.
pub(super) type Status = watch::Sender<Option<wire::BackupProgress>>;

/// Clears the status when it is dropped.
pub(super) struct Progress {
    status: Status,
    caller: mpsc::Sender<wire::BackupProgress>,
    partitions: u32,
    partitions_written: AtomicU32,
    /// The sum over all partitions. A complete partition has [`N_SLOTS`] steps.
    steps: AtomicU64,
    size_bytes: AtomicU64,
}

/// The share that one partition has added to a [`Progress`].
pub(super) struct PartitionProgress<'a> {
    total: &'a Progress,
    steps: u64,
    size_bytes: u64,
}

impl Progress {
    pub(super) fn start(
        status: Status,
        caller: mpsc::Sender<wire::BackupProgress>,
        partitions: u32,
    ) -> Self {
        let progress = Self {
            status,
            caller,
            partitions,
            partitions_written: AtomicU32::new(0),
            steps: AtomicU64::new(0),
            size_bytes: AtomicU64::new(0),
        };
        progress.report();
        progress
    }

    pub(super) const fn partition(&self) -> PartitionProgress<'_> {
        PartitionProgress {
            total: self,
            steps: 0,
            size_bytes: 0,
        }
    }

    pub(super) fn report(&self) {
        let all_steps = u64::from(self.partitions.max(1)) * u64::from(N_SLOTS);
        let percent = self.steps.load(Ordering::Relaxed) * 100 / all_steps;
        let progress = wire::BackupProgress {
            partitions_written: self.partitions_written.load(Ordering::Relaxed),
            partitions: self.partitions,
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
    /// Records the slot of the last customer that was written. A partition is a range of slots, in
    /// which customers are spread evenly and written in order.
    pub(super) fn reach(&mut self, slot: Slot, size_bytes: u64) {
        let position = u64::from(slot.get()) * u64::from(self.total.partitions);
        self.advance(position % u64::from(N_SLOTS), size_bytes);
    }

    pub(super) fn finish(mut self, size_bytes: u64) {
        self.advance(u64::from(N_SLOTS), size_bytes);
        self.total
            .partitions_written
            .fetch_add(1, Ordering::Relaxed);
    }

    fn advance(&mut self, steps: u64, size_bytes: u64) {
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
        let progress = Progress::start(status, mpsc::channel(1).0, 2);
        let reported = || {
            progress.report();
            let now = seen.borrow().clone().unwrap();
            (now.percent, now.partitions_written, now.size_bytes)
        };
        let (mut first, mut second) = (progress.partition(), progress.partition());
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
