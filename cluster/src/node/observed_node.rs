//! What the observer's thread looks at, and what it shares with those who ask over HTTP.

use std::sync::{Arc, OnceLock};

use arc_swap::ArcSwapOption;
use axum::Router;
use journey_consensus::{LogStorage, MetadataHandle};
use journey_http::ConsoleRoutes;
use journey_node::health::Health;
use journey_node::local_partitions::LocalPartitions;
use journey_node::node::Node;
use journey_partition::{PartitionStatus, ReplicaStats};
use journey_types::{Histogram, Timestamp};
use tokio::runtime::Handle;

use super::leader_watch::LeaderChanges;
use crate::files::Ports;

/// The parts of a running node that are looked at.
pub(crate) struct ObservedNode {
    pub(crate) node: Arc<Node>,
    pub(crate) partitions: Arc<LocalPartitions>,
    pub(crate) metadata: MetadataHandle,
    pub(crate) log: LogStorage,
    pub(crate) proposal_us: Arc<Histogram>,
    pub(crate) shared: journey_jobs::Shared,
    /// Of the runtime that everything but appliers, log and checkpoints runs on.
    pub(crate) runtime: Handle,
}

impl ObservedNode {
    /// The latest that each partition said of itself.
    pub(crate) fn statuses(&self) -> Vec<PartitionStatus> {
        let all = self.partitions.all();
        all.values()
            .filter_map(|local| local.probe.latest())
            .collect()
    }

    /// The latest metrics of each replica.
    pub(crate) fn replicas(&self) -> Vec<ReplicaStats> {
        let all = self.partitions.all();
        all.values()
            .filter_map(|local| local.probe.replica())
            .collect()
    }
}

/// What the thread and those who ask share.
pub(crate) struct ObserverState {
    pub(crate) health: Arc<Health>,
    pub(crate) ports: Ports,
    pub(crate) watched: ArcSwapOption<ObservedNode>,
    /// When the process began.
    pub(crate) started: Timestamp,
    pub(crate) leader_changes: LeaderChanges,
    /// How long tasks of the node's runtime wait until they run.
    pub(crate) runtime_delay_us: Arc<Histogram>,
    /// The pages of the console, once the node has opened its data.
    pub(crate) console: OnceLock<Router>,
    /// The tracking API.
    pub(crate) tracking: ConsoleRoutes,
}

impl std::fmt::Debug for ObserverState {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("ObserverState")
    }
}

impl ObserverState {
    /// The node, once it has started.
    pub(crate) fn watched(&self) -> Option<Arc<ObservedNode>> {
        self.watched.load_full()
    }
}
