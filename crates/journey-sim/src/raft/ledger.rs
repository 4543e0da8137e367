//! The state that the driver and the tasks of all nodes share: the desired placement, and the
//! observations for the invariants.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use journey_consensus::ReplicaId;
use journey_types::PartitionId;
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::oracle::EffectId;

/// One node more than a group has voters, so that a replica can move.
pub(super) const N_NODES: usize = 4;
const N_VOTERS: usize = 3;
/// More than one, so that groups share a node's log and its connections.
pub(super) const N_PARTITIONS: u32 = 2;

pub(super) type SharedLedger = Arc<Mutex<Ledger>>;

/// Where a partition's replicas belong. It replaces the metadata group's partition table.
#[derive(Debug, Clone)]
pub(super) struct Placement {
    pub(super) voters: BTreeSet<ReplicaId>,
    /// The replica that creates the group.
    pub(super) founder: ReplicaId,
    /// A replica that runs until it has left the group.
    pub(super) leaving: Option<ReplicaId>,
    /// Whether the group has committed exactly these voters.
    pub(super) is_settled: bool,
}

/// Orders leaders as openraft does. A term can have several, and the greatest replaces the others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct LeaderId {
    pub(super) term: u64,
    pub(super) replica: ReplicaId,
}

#[derive(Debug)]
pub(super) struct Ledger {
    pub(super) now: Duration,
    /// By partition.
    pub(super) placements: Vec<Placement>,
    /// The effects that workers received, by the ID of the event that caused them.
    pub(super) effects: BTreeMap<String, BTreeSet<EffectId>>,
    /// How often each fault and each kind of work happened.
    pub(super) counts: BTreeMap<&'static str, u64>,
    /// The first violation that a task has found.
    pub(super) violation: Option<String>,
    /// By partition: the greatest leader that a quorum has elected.
    newest_leaders: Vec<watch::Sender<Option<LeaderId>>>,
    n_replicas: usize,
    prints: bool,
}

/// The node that runs a replica.
pub(super) fn node_of(replica: ReplicaId) -> usize {
    usize::try_from(replica.get()).expect("a run has few replicas") % N_NODES
}

impl Ledger {
    pub(super) fn new(prints: bool) -> Self {
        let mut ledger = Self {
            now: Duration::ZERO,
            placements: Vec::new(),
            effects: BTreeMap::new(),
            counts: BTreeMap::new(),
            violation: None,
            newest_leaders: (0..N_PARTITIONS)
                .map(|_| watch::Sender::new(None))
                .collect(),
            n_replicas: 0,
            prints,
        };
        for first in 0..N_PARTITIONS as usize {
            let nodes = (first..first + N_VOTERS).map(|node| node % N_NODES);
            let voters: Vec<ReplicaId> = nodes.map(|node| ledger.new_replica(node)).collect();
            ledger.placements.push(Placement {
                founder: voters[0],
                voters: voters.into_iter().collect(),
                leaving: None,
                is_settled: false,
            });
        }
        ledger
    }

    pub(super) fn placement(&mut self, partition: PartitionId) -> &mut Placement {
        &mut self.placements[partition.get() as usize]
    }

    /// Replaces the voter on a node by a new replica on the node that has none.
    pub(super) fn start_move(&mut self, partition: PartitionId, from: usize) {
        let Placement {
            voters, is_settled, ..
        } = self.placement(partition).clone();
        let on_node = |node| voters.iter().copied().find(|it| node_of(*it) == node);
        let free = (0..N_NODES).find(|node| on_node(*node).is_none());
        if let (true, Some(leaving), Some(free)) = (is_settled, on_node(from), free) {
            let joining = self.new_replica(free);
            let placement = self.placement(partition);
            placement.voters.remove(&leaving);
            placement.voters.insert(joining);
            (placement.leaving, placement.is_settled) = (Some(leaving), false);
            self.count("replica move", format_args!("{leaving} to {joining}"));
        }
    }

    pub(super) fn note_leader(&mut self, partition: PartitionId, leader: LeaderId) {
        let newest = &self.newest_leaders[partition.get() as usize];
        if *newest.borrow() < Some(leader) {
            newest.send_replace(Some(leader));
            let LeaderId { term, replica } = leader;
            self.count(
                "election",
                format_args!("{replica} leads {partition} in term {term}"),
            );
        }
    }

    pub(super) fn watch_newest_leader(
        &self,
        partition: PartitionId,
    ) -> watch::Receiver<Option<LeaderId>> {
        self.newest_leaders[partition.get() as usize].subscribe()
    }

    /// For disks that lose their votes, so that the terms start again from an earlier one.
    pub(super) fn forget_leaders(&self) {
        for newest in &self.newest_leaders {
            newest.send_replace(None);
        }
    }

    pub(super) fn count(&mut self, what: &'static str, detail: impl Display) {
        *self.counts.entry(what).or_default() += 1;
        if self.prints {
            eprintln!("{:?} {what}: {detail}", self.now);
        }
    }

    pub(super) fn fail(&mut self, violation: String) {
        self.violation.get_or_insert(violation);
    }

    /// A replica ID is never used twice, and names its node.
    fn new_replica(&mut self, node: usize) -> ReplicaId {
        self.n_replicas += 1;
        ReplicaId::new((self.n_replicas * N_NODES + node) as u64)
    }
}
