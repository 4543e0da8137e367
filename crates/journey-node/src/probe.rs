//! Caches a partition's latest status, so that a stalled partition blocks no reader.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use journey_partition::{InstanceMetrics, PartitionStatus, ReplicaStats};
use journey_types::{JourneyId, Timestamp};
use parking_lot::Mutex;

use crate::backlog::Backlog;
use crate::metric_names::PARTITION_METRICS;

/// The last that was heard of a partition.
#[derive(Debug, Default)]
pub struct PartitionProbe {
    /// The latest measurements of the delivery backlog.
    pub backlog: Backlog,
    is_asked: AtomicBool,
    said: Mutex<Answers>,
}

/// Changes whenever the status of a partition can have changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Activity {
    /// See [`journey_partition::PartitionHandle::activity`].
    pub actor: u64,
    /// The index of the last applied log entry.
    pub applied_index: u64,
}

#[derive(Debug, Default)]
struct Answers {
    /// The activity just before the last status request, unless that request failed.
    asked_at: Option<Activity>,
    /// The applied index just before the journey metrics were last computed.
    counted_at: Option<u64>,
    latest: Option<PartitionStatus>,
    replica: Option<ReplicaStats>,
    instances: BTreeMap<JourneyId, InstanceMetrics>,
    oldest_dead_letter: Option<Timestamp>,
    last: [u64; PARTITION_METRICS.len()],
    /// Of actors that are gone.
    retired: [u64; PARTITION_METRICS.len()],
}

impl PartitionProbe {
    /// Whether a question is open.
    pub fn is_asked(&self) -> bool {
        self.is_asked.load(Ordering::Acquire)
    }

    /// Whether the partition has been idle since the last status request.
    pub fn is_idle(&self, activity: Activity) -> bool {
        self.said.lock().asked_at == Some(activity)
    }

    /// Whether the journey metrics reflect this applied index.
    pub fn is_counted(&self, applied_index: u64) -> bool {
        self.said.lock().counted_at == Some(applied_index)
    }

    /// Records the applied index that the journey metrics reflect.
    pub fn set_counted(&self, applied_index: u64) {
        self.said.lock().counted_at = Some(applied_index);
    }

    /// Records a new status request. Returns `false` if an earlier one is still unanswered.
    pub fn begin(&self, activity: Activity) -> bool {
        let is_new = !self.is_asked.swap(true, Ordering::AcqRel);
        if is_new {
            self.said.lock().asked_at = Some(activity);
        }
        is_new
    }

    /// Takes the answer in; `None` where there was none.
    pub fn end(&self, status: Option<PartitionStatus>) {
        match status {
            Some(status) => self.said.lock().take(status),
            None => self.said.lock().asked_at = None,
        }
        self.is_asked.store(false, Ordering::Release);
    }

    /// The latest that the partition said of itself.
    pub fn latest(&self) -> Option<PartitionStatus> {
        self.read(PartitionStatus::clone)
    }

    /// Reads the latest status without copying it.
    pub fn read<T>(&self, read: impl FnOnce(&PartitionStatus) -> T) -> Option<T> {
        self.said.lock().latest.as_ref().map(read)
    }

    /// The latest metrics of its replica.
    pub fn replica(&self) -> Option<ReplicaStats> {
        self.said.lock().replica
    }

    /// Records the replica's metrics.
    pub fn set_replica(&self, stats: ReplicaStats) {
        self.said.lock().replica = Some(stats);
    }

    /// What became of the instances of each journey.
    pub fn instances(&self) -> BTreeMap<JourneyId, InstanceMetrics> {
        self.said.lock().instances.clone()
    }

    /// Records the instance metrics of each journey.
    pub fn set_instances(&self, instances: BTreeMap<JourneyId, InstanceMetrics>) {
        self.said.lock().instances = instances;
    }

    /// Since when its oldest dead letter lies there.
    pub fn oldest_dead_letter(&self) -> Option<Timestamp> {
        self.said.lock().oldest_dead_letter
    }

    /// Records the time of the oldest dead letter.
    pub fn set_oldest_dead_letter(&self, since: Option<Timestamp>) {
        self.said.lock().oldest_dead_letter = since;
    }

    /// Its counters; they grow also when its actor begins anew.
    pub fn metrics(&self) -> [u64; PARTITION_METRICS.len()] {
        let said = self.said.lock();
        std::array::from_fn(|at| said.last[at] + said.retired[at])
    }
}

impl Answers {
    fn take(&mut self, status: PartitionStatus) {
        let now = PARTITION_METRICS.map(|(_, _, read)| read(&status.counters));
        let began_anew = now.iter().zip(&self.last).any(|(now, last)| now < last);
        if began_anew {
            for (retired, last) in self.retired.iter_mut().zip(&self.last) {
                *retired += last;
            }
        }
        self.last = now;
        self.latest = Some(status);
    }
}
