//! The table for client-side routing: the slot mapping and each partition's leader.

use journey_consensus::MetadataState;
use journey_node::error::ServerError;
use journey_node::routes::RouteTable;
use journey_proto::v1 as wire;
use journey_types::{N_SLOTS, PartitionId, SlotMap, SlotRange};

/// The table as this node knows it.
pub(super) fn table(
    metadata: &MetadataState,
    slots: &SlotMap,
    routes: &RouteTable,
) -> Result<wire::GetTableResponse, ServerError> {
    let identity = metadata
        .identity()
        .ok_or_else(|| ServerError::Unavailable {
            reason: "this node does not know its cluster yet".to_owned(),
        })?;
    let members = metadata.nodes().filter(|node| node.is_member());
    let route = |(partition, placement): (_, &journey_consensus::PartitionPlacement)| {
        let leader = routes.leaders.get(&partition);
        let leader = leader.and_then(|leader| metadata.node(*leader));
        wire::PartitionRoute {
            partition: partition.get(),
            leader_node: leader.map_or(0, |leader| leader.id.get()),
            leader_address: leader
                .map_or_else(String::new, |leader| leader.place.api_address.clone()),
            replica_nodes: placement
                .replicas
                .iter()
                .map(|placed| placed.node.get())
                .collect(),
        }
    };
    let is_resized = slots.n_partitions() != identity.n_partitions || !slots.is_as_founded();
    let runs = slots.runs().filter(|_| is_resized);
    let rows = metadata.table().iter().take(slots.n_partitions() as usize);
    Ok(wire::GetTableResponse {
        cluster_id: cluster_id_text(identity.origin.cluster_id),
        version: metadata.map_version(),
        slots: Some(wire::SlotRule {
            slots: u32::from(N_SLOTS),
            partitions: slots.n_partitions(),
            salt: identity.key.bytes().to_vec().into(),
            ranges: runs
                .map(|(range, owner)| range_to_wire(range, owner))
                .collect(),
        }),
        partitions: rows.map(route).collect(),
        nodes: members
            .map(|node| wire::NodeAddress {
                node: node.id.get(),
                api_address: node.place.api_address.clone(),
            })
            .collect(),
    })
}

/// The slots of a partition as a message.
pub(super) fn range_to_wire(range: SlotRange, partition: PartitionId) -> wire::SlotRange {
    wire::SlotRange {
        first_slot: range.first().into(),
        last_slot: u32::from(range.end()) - 1,
        partition: partition.get(),
    }
}

/// Formats a cluster ID for display.
pub(super) fn cluster_id_text(cluster: u64) -> String {
    format!("{cluster:016x}")
}
