//! The labels and links of nodes, partitions and replicas. `journeyctl` prints the same labels.

use journey_client::wire::cluster_node::State;
use journey_client::wire::partition_replica::Role;
use journey_client::wire::{ClusterHealth, PartitionReplica};
use maud::{Html, html};

use crate::routes;
use crate::widgets::prose::prose;

/// The label is also a CSS class.
pub(super) const fn health_label(health: ClusterHealth) -> &'static str {
    match health {
        ClusterHealth::Unspecified => "unknown",
        ClusterHealth::Healthy => "healthy",
        ClusterHealth::Degraded => "degraded",
        ClusterHealth::Unhealthy => "unhealthy",
    }
}

pub(super) fn health_tag(health: ClusterHealth) -> Html {
    let label = health_label(health);
    html! { span class={ "tag " (label) } { (label) } }
}

pub(super) const fn state_label(state: State) -> &'static str {
    match state {
        State::Unspecified => "unknown",
        State::Joining => "joining",
        State::Active => "active",
        State::Draining => "draining",
        State::Down => "down",
        State::Removed => "removed",
    }
}

/// The effect of a state on the replicas of a node.
pub(super) const fn state_description(state: State) -> &'static str {
    match state {
        State::Unspecified => "",
        State::Joining => "The node is copying the metadata. It receives replicas next.",
        State::Active => "The node holds its share of replicas.",
        State::Draining => "The node keeps serving until its replicas have moved to other nodes.",
        State::Down => {
            "The node has been unreachable too long. Its replicas are rebuilt on other nodes."
        }
        State::Removed => "The node was removed permanently.",
    }
}

/// The first `n_max` reasons of a finding.
pub(super) fn reasons(text: &str, n_max: usize) -> Html {
    let reasons: Vec<&str> = text.split("; ").collect();
    let n_more = reasons.len().saturating_sub(n_max);
    html! {
        (prose(&reasons[..reasons.len() - n_more].join("; ")))
        @if n_more > 0 { "; and " (n_more) " more" }
    }
}

pub(super) const fn role_label(role: Role) -> &'static str {
    match role {
        Role::Unspecified => "unknown",
        Role::Voter => "voter",
        Role::Joining => "joining",
        Role::Leaving => "leaving",
    }
}

pub(super) const fn activity_label(replica: &PartitionReplica) -> &'static str {
    match (replica.answers, replica.leads, replica.follows) {
        (false, _, _) => "unreachable",
        (true, true, _) => "leader",
        (true, false, true) => "follower",
        (true, false, false) => "no leader",
    }
}

pub(super) fn node_url(node: u64) -> String {
    routes::node(&node.to_string())
}

pub(super) fn partition_url(partition: u32) -> String {
    routes::partition(&partition.to_string())
}

pub(super) fn node_link(node: u64) -> Html {
    html! { a href=(node_url(node)) { "node " (node) } }
}

pub(super) fn partition_link(partition: u32) -> Html {
    html! { a href=(partition_url(partition)) { "partition " (partition) } }
}
