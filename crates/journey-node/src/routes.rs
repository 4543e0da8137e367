//! The leader of each partition, as this node knows it.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_partition::PartitionHandle;
use journey_types::{NodeId, PartitionId};
use parking_lot::Mutex;
use tokio::sync::watch;

/// This node's view of the partition leaders.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RouteTable {
    /// This node's ID, in a multi-node cluster.
    pub own: Option<NodeId>,
    /// `host:port` of the public API of every other node.
    pub addresses: BTreeMap<NodeId, String>,
    /// The leader of each partition that has one; partitions without are missing.
    pub leaders: BTreeMap<PartitionId, NodeId>,
    /// For each partition without a local replica, the nodes that have one and so know its leader.
    pub witnesses: BTreeMap<PartitionId, Vec<NodeId>>,
}

/// The node that leads a partition.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Leader {
    /// Its id.
    pub node: NodeId,
    /// `host:port` of its public API.
    pub address: String,
}

/// The routes of a node, followed as they change.
#[derive(Debug)]
pub struct Routes {
    table: watch::Receiver<Arc<RouteTable>>,
    /// Leader hints from other nodes, valid until the table changes.
    learned: Mutex<LearnedLeaders>,
}

#[derive(Debug, Default)]
struct LearnedLeaders {
    beside: Arc<RouteTable>,
    leaders: BTreeMap<PartitionId, Leader>,
}

impl LearnedLeaders {
    /// The hints that are newer than the table. Discards older ones.
    fn since(&mut self, table: &Arc<RouteTable>) -> &mut BTreeMap<PartitionId, Leader> {
        if !Arc::ptr_eq(&self.beside, table) {
            self.beside = Arc::clone(table);
            self.leaders.clear();
        }
        &mut self.leaders
    }
}

impl Routes {
    /// The routes of a single-node cluster.
    #[must_use]
    pub fn alone() -> Self {
        let (_, table) = watch::channel(Arc::default());
        Self::following(table)
    }

    /// Follows a table.
    #[must_use]
    pub fn following(table: watch::Receiver<Arc<RouteTable>>) -> Self {
        Self {
            table,
            learned: Mutex::default(),
        }
    }

    /// Whether this is the only node, so that all partitions are local.
    pub fn is_alone(&self) -> bool {
        self.table.borrow().addresses.is_empty()
    }

    /// This node, where it is known.
    pub fn own(&self) -> Option<NodeId> {
        self.table.borrow().own
    }

    /// Whether every partition has a leader, as far as the table knows.
    pub(crate) fn is_complete(&self, n_partitions: u32) -> bool {
        let leaders = &self.table.borrow().leaders;
        // During a resize, partitions without slots have leaders too.
        let n_without_slots = leaders.range(PartitionId::new(n_partitions)..).count();
        leaders.len() - n_without_slots == n_partitions as usize
    }

    /// The table.
    pub fn table(&self) -> Arc<RouteTable> {
        Arc::clone(&self.table.borrow())
    }

    /// The table, now and at each change.
    pub fn watch(&self) -> watch::Receiver<Arc<RouteTable>> {
        self.table.clone()
    }

    /// The leader of a partition where that is another node.
    pub(crate) fn leader_elsewhere(&self, partition: PartitionId) -> Option<Leader> {
        let table = Arc::clone(&self.table.borrow());
        if let Some(leader) = self.learned.lock().since(&table).get(&partition) {
            return Some(leader.clone());
        }
        let node = *table.leaders.get(&partition)?;
        let address = table.addresses.get(&node)?.clone();
        (table.own != Some(node)).then_some(Leader { node, address })
    }

    /// Which of these partitions have no leader, as far as this node knows.
    pub fn without_leader(
        &self,
        partitions: impl Iterator<Item = PartitionId>,
    ) -> Vec<PartitionId> {
        let table = Arc::clone(&self.table.borrow());
        let learned = self.learned.lock();
        let is_fresh = Arc::ptr_eq(&learned.beside, &table);
        let is_led = |partition: &PartitionId| {
            table.leaders.contains_key(partition)
                || (is_fresh && learned.leaders.contains_key(partition))
        };
        partitions.filter(|partition| !is_led(partition)).collect()
    }

    /// Records a leader hint from another node. Hints for nodes outside the table are ignored.
    pub fn learn(&self, partition: PartitionId, leader: Leader) {
        let table = self.table();
        if table.addresses.get(&leader.node) == Some(&leader.address) {
            self.learned.lock().since(&table).insert(partition, leader);
        }
    }

    /// The node at a non-empty `address`. Defaults to this node if no other node has the address.
    pub fn at(&self, address: &str) -> Option<Leader> {
        let table = self.table.borrow();
        let mut others = table.addresses.iter();
        let other = others.find(|(_, known)| *known == address);
        let node = other.map_or(table.own, |(node, _)| Some(*node))?;
        let address = address.to_owned();
        (!address.is_empty()).then_some(Leader { node, address })
    }

    /// Routes the partition to another replica, because a node cannot be reached.
    pub(crate) fn unreached(&self, partition: PartitionId, node: NodeId) {
        match self.witness_after(partition, node) {
            Some(next) => self.learn(partition, next),
            // The local replica knows the leader. An outdated hint must not override it.
            None => self.unlearn(partition),
        }
    }

    /// The next other node to ask for the leader of a partition that has no local replica.
    pub(crate) fn witness_after(&self, partition: PartitionId, node: NodeId) -> Option<Leader> {
        let table = self.table();
        let witnesses = table.witnesses.get(&partition)?;
        let start = witnesses.iter().position(|it| *it == node).unwrap_or(0);
        let (before, after) = witnesses.split_at(start);
        let mut others = after.iter().chain(before).filter(|it| **it != node);
        others.find_map(|next| {
            let (node, address) = (*next, table.addresses.get(next)?.clone());
            Some(Leader { node, address })
        })
    }

    /// Discards a wrong leader hint.
    pub(crate) fn unlearn(&self, partition: PartitionId) {
        self.learned.lock().leaders.remove(&partition);
    }
}

/// Where a partition's commands go.
#[derive(Debug, Clone)]
pub enum Target {
    /// To the local replica. Either it leads, or no leader is known and it reports the reason.
    Here(PartitionHandle),
    /// To another node.
    There(Leader),
}

#[cfg(test)]
mod tests;
