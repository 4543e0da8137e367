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

#[derive(Debug, Default)]
struct Answers {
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

    /// Notes that a question was asked; whether one was open already.
    pub fn begin(&self) -> bool {
        self.is_asked.swap(true, Ordering::AcqRel)
    }

    /// Takes the answer in; `None` where there was none.
    pub fn end(&self, status: Option<PartitionStatus>) {
        if let Some(status) = status {
            self.said.lock().take(status);
        }
        self.is_asked.store(false, Ordering::Release);
    }

    /// The latest that the partition said of itself.
    pub fn latest(&self) -> Option<PartitionStatus> {
        self.said.lock().latest.clone()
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
