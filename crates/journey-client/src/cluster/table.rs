//! The routing table: maps customers to partitions, and partitions to leaders.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_proto::v1 as wire;
use journey_types::{ClusterKey, CustomerKey, N_SLOTS, PartitionId, SlotMap, SlotRange, slot_of};
use journey_wire::customer_of;

/// The partition of a customer. Without a routing table, all customers map to partition 0.
pub(super) type PartitionNumber = u32;

/// Maps customers to partitions. A resize changes it.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct PartitionRule {
    key: ClusterKey,
    slots: SlotMap,
}

impl PartitionRule {
    /// Returns the partition of an event's customer. An invalid customer maps to partition 0,
    /// because any node can reject the event.
    pub(super) fn partition_of(&self, event: &wire::CustomerEvent) -> PartitionNumber {
        customer_of(event).map_or(0, |customer| self.partition_of_customer(&customer))
    }

    pub(super) fn partition_of_customer(&self, customer: &CustomerKey) -> PartitionNumber {
        self.slots.partition_of(slot_of(&self.key, customer)).get()
    }
}

/// Returns `None` for a rule that does not assign every slot.
fn slot_map_of(rule: &wire::SlotRule) -> Option<SlotMap> {
    if rule.slots != u32::from(N_SLOTS) || !(1..=rule.slots).contains(&rule.partitions) {
        return None;
    }
    if rule.ranges.is_empty() {
        return Some(SlotMap::founded(rule.partitions));
    }
    let run = |range: &wire::SlotRange| {
        let end = u16::try_from(range.last_slot).ok()?.checked_add(1)?;
        let slots = SlotRange::new(u16::try_from(range.first_slot).ok()?, end)?;
        Some((slots, PartitionId::new(range.partition)))
    };
    let runs: Option<Vec<_>> = rule.ranges.iter().map(run).collect();
    SlotMap::from_runs(runs?)
}

/// A routing table, updated by later redirects.
#[derive(Debug)]
pub(super) struct Table {
    pub(super) rule: Arc<PartitionRule>,
    leaders: BTreeMap<PartitionNumber, String>,
    /// The addresses of all nodes, ordered by node id.
    pub(super) addresses: Vec<String>,
}

impl Table {
    /// Converts a node's response. Returns `None` for an unsupported slot rule, in which case
    /// requests can go to any node.
    pub(super) fn of(told: wire::GetTableResponse) -> Option<Self> {
        let slots = told.slots?;
        let key: [u8; 16] = slots.salt.as_ref().try_into().ok()?;
        let leaders = told.partitions.into_iter();
        let leaders = leaders.filter(|route| !route.leader_address.is_empty());
        Some(Self {
            rule: Arc::new(PartitionRule {
                key: ClusterKey::new(key),
                slots: slot_map_of(&slots)?,
            }),
            leaders: leaders
                .map(|route| (route.partition, route.leader_address))
                .collect(),
            addresses: told
                .nodes
                .into_iter()
                .map(|node| node.api_address)
                .collect(),
        })
    }

    /// Returns the address of the last known leader.
    pub(super) fn leader_of(&self, partition: PartitionNumber) -> Option<&str> {
        self.leaders.get(&partition).map(String::as_str)
    }

    /// Records the leader that a redirect named.
    pub(super) fn learn(&mut self, partition: PartitionNumber, address: String) {
        self.leaders.insert(partition, address);
    }

    /// Clears the cached leader if it is `address`.
    pub(super) fn unlearn(&mut self, partition: PartitionNumber, address: &str) {
        if self.leader_of(partition) == Some(address) {
            self.leaders.remove(&partition);
        }
    }
}
