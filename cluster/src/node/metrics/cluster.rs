//! Cluster-wide metrics, from the metadata and this node's view of its peers.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use journey_consensus::placement::replicas_wanted;
use journey_consensus::{MetadataState, NodeState, PlacedReplica, ReplicaRole};
use journey_node::followers::Follower;
use journey_node::metric_names::MetricSink as _;
use journey_types::NodeId;

use super::gauge;
use crate::metric_names::cluster as names;
use crate::node::exposition::{Exposition, as_f64};
use crate::node::observed_node::{ObservedNode, ObserverState};

/// The states of a member.
const STATES: [NodeState; 4] = [
    NodeState::Joining,
    NodeState::Active,
    NodeState::Draining,
    NodeState::Down,
];

pub(super) fn export(text: &mut Exposition, watched: &ObservedNode, observed: &ObserverState) {
    let metadata = watched.metadata.current();
    for state in STATES {
        let n = metadata.nodes().filter(|node| node.state == state).count();
        let labels = [("state", state.word())];
        text.value(&names::NODES, &labels, as_f64(n as u64));
    }
    let silent = observed.health.silent_nodes();
    gauge(text, &names::NODES_SILENT, silent.len() as u64);
    for (path, n_calls) in watched.node.peer_calls() {
        // Without the package: `/journey.internal.v1.Members/Report` becomes `Members/Report`.
        let method = path.rsplit('.').next().unwrap_or_default();
        text.value(&names::PEER_CALLS, &[("method", method)], as_f64(n_calls));
    }
    // The version of the whole map also increases with every commit of a stream cursor.
    let of_nodes = metadata.nodes().map(|it| it.version);
    let of_partitions = metadata.table().iter().map(|(_, it)| it.version);
    let version = of_nodes.chain(of_partitions).max().unwrap_or_default();
    gauge(text, &names::MAP_VERSION, version);
    let moving = metadata.table().iter().filter(|(_, it)| !it.is_settled());
    gauge(text, &names::MOVES, moving.count() as u64);
    export_resize(text, watched);
    let format = u64::from(metadata.stored_format().get());
    gauge(text, &names::FEATURE_LEVEL, format);
    let leader = watched.metadata.group().leadership().borrow().leader;
    gauge(text, &names::META_HAS_LEADER, u64::from(leader.is_some()));
    let n_changes = observed.leader_changes.n_metadata.load(Ordering::Relaxed);
    gauge(text, &names::META_LEADER_CHANGES, n_changes);
    let still = observed.health.standing_still();
    let n_lacking = n_under_replicated(watched, &metadata, &silent, &still);
    gauge(text, &names::UNDER_REPLICATED, n_lacking);
    let comparisons = &watched.shared.comparisons;
    gauge(text, &names::DIFFERING_REPLICAS, comparisons.n_differing());
    gauge(text, &names::COMPARISONS, comparisons.n_compared());
}

fn export_resize(text: &mut Exposition, watched: &ObservedNode) {
    let layout = watched.node.layout();
    gauge(text, &names::PARTITIONS, layout.slots.n_partitions().into());
    let n_left = layout.slots.n_slots_to_move(layout.n_partitions_planned());
    gauge(text, &names::RESIZE_SLOTS_LEFT, n_left.into());
    let n_moved = layout.resize.as_ref().map_or(0, |it| it.n_customers_moved);
    gauge(text, &names::RESIZE_CUSTOMERS_MOVED, n_moved);
    let age = layout.is_moving().then(|| watched.node.move_phase_age());
    let age_seconds = age.unwrap_or_default().as_secs();
    gauge(text, &names::RESIZE_STEP_AGE, age_seconds);
}

/// Counts the partitions that this node leads and that have too few healthy replicas. A healthy
/// replica is placed on a responsive node and is not stalled.
fn n_under_replicated(
    watched: &ObservedNode,
    metadata: &MetadataState,
    silent: &BTreeSet<NodeId>,
    still: &BTreeSet<Follower>,
) -> u64 {
    let wanted = replicas_wanted(metadata.nodes());
    let partitions = watched.partitions.all();
    let led = partitions
        .values()
        .filter(|local| local.group.leadership().borrow().is_leader);
    let lacking = led.filter(|local| {
        let group = local.group.group();
        let is_in_order = |placed: &&PlacedReplica| {
            placed.role == ReplicaRole::Voter
                && !silent.contains(&placed.node)
                && !still.contains(&(group, placed.replica))
        };
        let placement = metadata.table().partition(local.id());
        placement.is_some_and(|it| it.replicas.iter().filter(is_in_order).count() < wanted)
    });
    lacking.count() as u64
}
