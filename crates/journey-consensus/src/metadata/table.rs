//! The partition table: each partition's desired replicas, their nodes and its preferred leader.
//!
//! The table is updated incrementally, read on all nodes and never recomputed. One replica move:
//!
//! ```text
//!   Add{node, replaces} ─► new replica is Joining, old replica is Leaving
//!   Promoted            ─► new replica is a Voter
//!   Retired             ─► old replica is removed
//! ```

use journey_types::{NodeId, PartitionId};

use crate::ReplicaId;

/// All partitions, in id order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PartitionTable {
    /// Raised by every change.
    pub version: u64,
    /// By partition id from 0.
    pub partitions: Vec<PartitionPlacement>,
}

/// The replicas of one partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartitionPlacement {
    /// The version for compare-and-set. Every change of this partition increases it.
    pub version: u64,
    /// Its replicas, the oldest first.
    pub replicas: Vec<PlacedReplica>,
    /// The preferred leader.
    pub preferred: ReplicaId,
}

/// One replica of a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PlacedReplica {
    /// Its ID: the metadata log index at which it was added, so it is never reused.
    pub replica: ReplicaId,
    /// The node that hosts it.
    pub node: NodeId,
    /// Its role.
    pub role: ReplicaRole,
}

/// A replica's role in the partition table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReplicaRole {
    /// It votes.
    Voter,
    /// It is catching up, and is then promoted to voter.
    Joining,
    /// It is removed once the joining replicas are promoted. A voter keeps its vote until then.
    Leaving,
}

/// One small step of one partition's placement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PlacementChange {
    /// Adds a joining replica, which optionally replaces a voter after its promotion.
    Add {
        /// Where: an active node that has no replica of the partition.
        node: NodeId,
        /// The voter to replace.
        replaces: Option<ReplicaId>,
    },
    /// A joining replica votes now.
    Promoted(ReplicaId),
    /// Marks a voter or a joining replica as leaving, but never the last voter.
    Retire(ReplicaId),
    /// A leaving replica stays after all, as a voter.
    Keep(ReplicaId),
    /// A leaving replica is out of its group; its rows may be deleted.
    Retired(ReplicaId),
    /// This voter should lead.
    Prefer(ReplicaId),
}

impl PartitionTable {
    /// One partition's replicas.
    #[must_use]
    pub fn partition(&self, partition: PartitionId) -> Option<&PartitionPlacement> {
        let position = usize::try_from(partition.get()).ok()?;
        self.partitions.get(position)
    }

    /// Every partition with its id.
    pub fn iter(&self) -> impl Iterator<Item = (PartitionId, &PartitionPlacement)> {
        (0..).map(PartitionId::new).zip(&self.partitions)
    }

    /// The replicas on one node, in any role.
    pub fn replicas_of(&self, node: NodeId) -> impl Iterator<Item = (PartitionId, PlacedReplica)> {
        self.iter().flat_map(move |(partition, placement)| {
            let replicas = placement
                .replicas
                .iter()
                .filter(move |placed| placed.node == node);
            replicas.map(move |placed| (partition, *placed))
        })
    }

    /// The table of a new cluster: its first node holds the only voter of every partition.
    pub(crate) fn founded(
        n_partitions: u32,
        node: NodeId,
        replica: ReplicaId,
        version: u64,
    ) -> Self {
        let placement = PartitionPlacement::founded(node, replica, version);
        let partitions = (0..n_partitions).map(|_| placement.clone()).collect();
        Self {
            version,
            partitions,
        }
    }
}

impl PartitionPlacement {
    /// The row of a new group with one voter.
    pub(crate) fn founded(node: NodeId, replica: ReplicaId, version: u64) -> Self {
        let role = ReplicaRole::Voter;
        Self {
            version,
            replicas: vec![PlacedReplica {
                replica,
                node,
                role,
            }],
            preferred: replica,
        }
    }

    /// One replica of it.
    #[must_use]
    pub fn replica(&self, replica: ReplicaId) -> Option<&PlacedReplica> {
        self.replicas
            .iter()
            .find(|placed| placed.replica == replica)
    }

    /// The replica on that node.
    #[must_use]
    pub fn on_node(&self, node: NodeId) -> Option<&PlacedReplica> {
        self.replicas.iter().find(|placed| placed.node == node)
    }

    /// Its replicas of that role.
    pub fn of_role(&self, role: ReplicaRole) -> impl Iterator<Item = &PlacedReplica> {
        self.replicas
            .iter()
            .filter(move |placed| placed.role == role)
    }

    /// Whether no replica is joining or leaving.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        self.replicas
            .iter()
            .all(|placed| placed.role == ReplicaRole::Voter)
    }

    /// Whether the step is allowed now. The caller validates the node of an `Add`.
    pub(crate) fn allows(&self, change: PlacementChange) -> bool {
        let role_of = |replica| self.replica(replica).map(|placed| placed.role);
        let n_voters = self.of_role(ReplicaRole::Voter).count();
        match change {
            // One change of a group at a time: nothing else joins or leaves.
            PlacementChange::Add { node, replaces } => {
                let replaces_voter =
                    replaces.is_none_or(|replica| role_of(replica) == Some(ReplicaRole::Voter));
                self.is_settled() && self.on_node(node).is_none() && replaces_voter
            }
            PlacementChange::Promoted(replica) => role_of(replica) == Some(ReplicaRole::Joining),
            PlacementChange::Retire(replica) => match role_of(replica) {
                Some(ReplicaRole::Voter) => self.is_settled() && n_voters > 1,
                Some(ReplicaRole::Joining) => n_voters > 0,
                Some(ReplicaRole::Leaving) | None => false,
            },
            PlacementChange::Keep(replica) => role_of(replica) == Some(ReplicaRole::Leaving),
            PlacementChange::Retired(replica) => {
                // The replacement must be promoted first.
                let n_joining = self.of_role(ReplicaRole::Joining).count();
                role_of(replica) == Some(ReplicaRole::Leaving) && n_voters > 0 && n_joining == 0
            }
            PlacementChange::Prefer(replica) => {
                role_of(replica) == Some(ReplicaRole::Voter) && self.preferred != replica
            }
        }
    }

    /// Takes a step that is allowed. `index` is its log index and the id of a new replica.
    pub(crate) fn change(&mut self, change: PlacementChange, index: u64) {
        assert!(self.allows(change), "a step is checked before it is taken");
        match change {
            PlacementChange::Add { node, replaces } => {
                let replica = ReplicaId::new(index);
                let is_fresh = self.replicas.iter().all(|placed| placed.replica < replica);
                assert!(
                    is_fresh && self.preferred < replica,
                    "a replica id is never used twice"
                );
                if let Some(replaces) = replaces {
                    self.set_role(replaces, ReplicaRole::Leaving);
                }
                let role = ReplicaRole::Joining;
                self.replicas.push(PlacedReplica {
                    replica,
                    node,
                    role,
                });
            }
            PlacementChange::Promoted(replica) | PlacementChange::Keep(replica) => {
                self.set_role(replica, ReplicaRole::Voter);
            }
            PlacementChange::Retire(replica) => self.set_role(replica, ReplicaRole::Leaving),
            PlacementChange::Retired(replica) => {
                self.replicas.retain(|placed| placed.replica != replica);
            }
            PlacementChange::Prefer(replica) => self.preferred = replica,
        }
        // A leaving replica remains the preferred leader only while there is no other voter.
        let prefers_voter = self
            .replica(self.preferred)
            .is_some_and(|placed| placed.role == ReplicaRole::Voter);
        let first_voter = self
            .of_role(ReplicaRole::Voter)
            .next()
            .map(|placed| placed.replica);
        if let Some(voter) = first_voter.filter(|_| !prefers_voter) {
            self.preferred = voter;
        }
        self.version = index;
        self.validate();
    }

    /// Asserts the placement's invariants.
    ///
    /// # Panics
    /// If an invariant is violated, because continuing with such a table is unsafe.
    fn validate(&self) {
        assert!(!self.replicas.is_empty(), "a partition has a replica");
        let is_ordered = self
            .replicas
            .is_sorted_by(|one, next| one.replica < next.replica);
        assert!(
            is_ordered,
            "replicas are in the order in which they were added"
        );
        let votes = |placed: &&PlacedReplica| placed.role != ReplicaRole::Joining;
        assert!(
            self.replicas.iter().any(|placed| votes(&placed)),
            "a partition has a voter"
        );
        for (position, placed) in self.replicas.iter().enumerate() {
            let others = &self.replicas[position + 1..];
            let is_alone = others.iter().all(|other| other.node != placed.node);
            assert!(is_alone, "a node holds one replica of a partition");
        }
        assert!(
            self.replica(self.preferred).is_some(),
            "the replica that should lead is one of them"
        );
        assert!(
            self.of_role(ReplicaRole::Joining).count() <= 1,
            "one replica joins at a time"
        );
    }

    fn set_role(&mut self, replica: ReplicaId, role: ReplicaRole) {
        for placed in &mut self.replicas {
            if placed.replica == replica {
                placed.role = role;
            }
        }
    }
}
