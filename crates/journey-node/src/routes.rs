//! The leader of each partition, as this node knows it.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_partition::PartitionHandle;
use journey_types::{NodeId, PartitionId};
use parking_lot::Mutex;
use tokio::sync::watch;

/// Who leads what, as this node knows it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RouteTable {
    /// This node, where there are others.
    pub own: Option<NodeId>,
    /// `host:port` of the public API of every other node.
    pub addresses: BTreeMap<NodeId, String>,
    /// The leader of each partition that has one; partitions without are missing.
    pub leaders: BTreeMap<PartitionId, NodeId>,
    /// Other nodes with a replica of a partition that has none here: each of them knows who leads
    /// it.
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
    /// Leaders that other nodes named, newer than the table they were learned beside.
    learned: Mutex<LearnedLeaders>,
}

#[derive(Debug, Default)]
struct LearnedLeaders {
    beside: Arc<RouteTable>,
    leaders: BTreeMap<PartitionId, Leader>,
}

impl Routes {
    /// Of a node that is the only one.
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

    /// Whether there are no other nodes: then everything is here.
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
        let mut learned = self.learned.lock();
        if !Arc::ptr_eq(&learned.beside, &table) {
            *learned = LearnedLeaders {
                beside: Arc::clone(&table),
                leaders: BTreeMap::new(),
            };
        }
        if let Some(leader) = learned.leaders.get(&partition) {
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

    /// Takes another node's word for who leads. Only nodes of the table count.
    pub fn learn(&self, partition: PartitionId, leader: Leader) {
        let is_known = self.table.borrow().addresses.get(&leader.node) == Some(&leader.address);
        if is_known {
            self.learned.lock().leaders.insert(partition, leader);
        }
    }

    /// The node that said to have that address: this one, where it is no other's.
    pub fn at(&self, address: &str) -> Option<Leader> {
        let table = self.table.borrow();
        let mut others = table.addresses.iter();
        let other = others.find(|(_, known)| *known == address);
        let node = other.map_or(table.own, |(node, _)| Some(*node))?;
        let address = address.to_owned();
        (!address.is_empty()).then_some(Leader { node, address })
    }

    /// A node cannot be reached: the next one with a replica is asked who leads.
    pub(crate) fn unreached(&self, partition: PartitionId, node: NodeId) {
        let table = Arc::clone(&self.table.borrow());
        let Some(witnesses) = table.witnesses.get(&partition) else {
            // The local replica knows the leader. An outdated hint must not override it.
            return self.unlearn(partition);
        };
        let after = witnesses.iter().position(|witness| *witness == node);
        let next = witnesses.get(after.map_or(0, |at| (at + 1) % witnesses.len()));
        let address = next.and_then(|next| table.addresses.get(next));
        if let Some((node, address)) = next.zip(address) {
            let (node, address) = (*node, address.clone());
            self.learn(partition, Leader { node, address });
        }
    }

    /// Forgets another node's word that was wrong.
    pub(crate) fn unlearn(&self, partition: PartitionId) {
        self.learned.lock().leaders.remove(&partition);
    }
}

/// Where a partition's commands go.
#[derive(Debug, Clone)]
pub enum Target {
    /// To this node's replica: it leads, or nobody is known to lead elsewhere and it says why it
    /// cannot.
    Here(PartitionHandle),
    /// To another node.
    There(Leader),
    /// It has no replica here, and nobody is known to lead it.
    Nowhere,
}

#[cfg(test)]
mod tests;
