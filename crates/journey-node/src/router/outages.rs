//! Tracks for how long partitions have been unavailable, which decides when a result omits them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use journey_types::PartitionId;
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::limits::READ_MAX;

/// For how many election timeouts a partition must be unavailable before a result omits it, so that
/// a normal failover only delays the result.
const OUTAGE_ELECTIONS_MIN: u32 = 5;
/// The upper bound of that time. It leaves half of a read's timeout for the other partitions.
const PATIENCE_MAX: Duration = Duration::from_secs(READ_MAX.as_secs() / 2);
/// Timeout of a probe, and how long later reads rely on a failed probe.
pub(super) const PROBE_TIMEOUT: Duration = Duration::from_secs(1);
/// Failed probes that are further apart count as separate outages. It is longer than the interval
/// at which the console refreshes a page.
const OUTAGE_GAP_MAX: Duration = Duration::from_secs(30);

/// The partitions whose last probe failed.
#[derive(Debug)]
pub(crate) struct Outages {
    by_partition: Mutex<BTreeMap<PartitionId, Outage>>,
    /// How long a partition must be unavailable before a result omits it.
    patience: Duration,
    /// The earliest time for the next round of probes. It is locked while a round is running.
    pub(super) next_round_at: tokio::sync::Mutex<Option<Instant>>,
}

#[derive(Debug, Clone, Copy)]
struct Outage {
    since: Instant,
    confirmed_at: Instant,
}

impl Outages {
    pub(crate) fn new(election_timeout: Duration) -> Self {
        Self {
            by_partition: Mutex::default(),
            patience: (election_timeout * OUTAGE_ELECTIONS_MIN).min(PATIENCE_MAX),
            next_round_at: tokio::sync::Mutex::default(),
        }
    }

    /// Forgets the outages of the partitions that have responded.
    pub(super) fn note_responses(&self, has_responded: impl Fn(PartitionId) -> bool) {
        self.by_partition.lock().retain(|it, _| !has_responded(*it));
    }

    pub(super) fn note_failure(&self, partition: PartitionId, probed_at: Instant) {
        let (mut outages, confirmed_at) = (self.by_partition.lock(), Instant::now());
        let known = outages.get(&partition);
        let known = known.filter(|it| it.confirmed_at.elapsed() < OUTAGE_GAP_MAX);
        let outage = Outage {
            since: known.map_or(probed_at, |it| it.since),
            confirmed_at,
        };
        outages.insert(partition, outage);
    }

    /// The partitions that a result may omit now. A result never omits all partitions.
    pub(super) fn missing(&self, n_partitions: u32) -> BTreeSet<PartitionId> {
        let outages = self.by_partition.lock();
        let lasting = outages.iter().filter(|(_, it)| {
            it.confirmed_at.duration_since(it.since) >= self.patience
                && it.confirmed_at.elapsed() < PROBE_TIMEOUT
        });
        let missing: BTreeSet<PartitionId> = lasting.map(|(partition, _)| *partition).collect();
        if missing.len() < n_partitions as usize {
            missing
        } else {
            BTreeSet::new()
        }
    }
}
