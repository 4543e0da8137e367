//! Who leads what, for the router: put together from what this node's replicas see and from the
//! partition table.
//!
//! Of a partition with a replica here its group knows the leader; of others the table names the
//! replica that should lead, and whoever is asked there, or at another replica where that one is
//! gone, names the one that does.

use std::sync::Arc;

use journey_consensus::{GroupId, MetadataState};
use journey_node::job::{Job, JobSpec, Next, RESTART_QUICKLY, StopStage, next_change};
use journey_node::local_partitions::LocalPartitions;
use journey_node::routes::RouteTable;
use journey_types::NodeId;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::parts::MembershipParts;

/// Tracks the leader of each partition for request routing.
#[derive(Clone)]
pub(crate) struct RouteUpdates {
    own: NodeId,
    partitions: Arc<LocalPartitions>,
    changes: watch::Receiver<Arc<MetadataState>>,
    leaders: watch::Receiver<u64>,
    routes: watch::Sender<Arc<RouteTable>>,
}

impl Job for RouteUpdates {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::Last,
            restart: RESTART_QUICKLY,
            ..JobSpec::new("routes")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let metadata = Arc::clone(&self.changes.borrow_and_update());
        self.leaders.borrow_and_update();
        let newer = table(&self.partitions, &metadata, self.own);
        let is_new = **self.routes.borrow() != newer;
        if is_new {
            let transfers = self.partitions.hosted().leadership_transfers();
            let change = || drop(self.routes.send_replace(Arc::new(newer)));
            transfers.between_passes(change).await;
        }
        Next::OnChange
    }

    async fn changed(&mut self) {
        tokio::select! {
            () = next_change(&mut self.changes) => {}
            () = next_change(&mut self.leaders) => {}
        }
    }
}

impl RouteUpdates {
    pub(crate) fn new(parts: &MembershipParts) -> Self {
        let first = table(&parts.partitions, &parts.metadata.current(), parts.node);
        Self {
            own: parts.node,
            partitions: Arc::clone(&parts.partitions),
            changes: parts.metadata.watch_placement(),
            leaders: parts.partitions.watch_leaders(),
            routes: watch::Sender::new(Arc::new(first)),
        }
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<Arc<RouteTable>> {
        self.routes.subscribe()
    }
}

fn table(partitions: &LocalPartitions, metadata: &MetadataState, own: NodeId) -> RouteTable {
    let others = metadata
        .nodes()
        .filter(|node| node.is_member() && node.id != own);
    let addresses = others
        .map(|node| (node.id, node.place.api_address.clone()))
        .collect();
    let locals = partitions.all();
    let leader_of = |(partition, placement): (_, &journey_consensus::PartitionPlacement)| {
        let node = match locals.get(&partition) {
            Some(local) => {
                let leader = local.group.leadership().borrow().leader?;
                // One that was just elected here does not decide yet, and one that was replaced
                // does no more.
                if leader == local.group.replica() && !local.handle.leads() {
                    return None;
                }
                let group = GroupId::of_partition(partition);
                metadata.node_of_replica(group, leader)?.id
            }
            None => placement.replica(placement.preferred)?.node,
        };
        Some((partition, node))
    };
    let elsewhere = metadata.table().iter();
    let elsewhere = elsewhere.filter(|(partition, _)| !locals.contains_key(partition));
    let witnesses = elsewhere.map(|(partition, placement)| {
        let nodes = placement.replicas.iter().map(|placed| placed.node);
        (partition, nodes.collect())
    });
    RouteTable {
        witnesses: witnesses.collect(),
        own: Some(own),
        addresses,
        leaders: metadata.table().iter().filter_map(leader_of).collect(),
    }
}
