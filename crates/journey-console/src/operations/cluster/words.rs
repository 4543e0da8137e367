//! How nodes, partitions and replicas are, in the words that `journeyctl` has for them.

use journey_client::wire::cluster_node::State;
use journey_client::wire::partition_replica::Role;
use journey_client::wire::{ClusterHealth, ClusterNode, PartitionReplica};
use maud::{Html, html};

use super::{node_address, partition_address};
use crate::widgets::prose::prose;

/// A health in one word, which also is the class of what has it.
pub(super) const fn health_word(health: ClusterHealth) -> &'static str {
    match health {
        ClusterHealth::Unspecified => "unknown",
        ClusterHealth::Healthy => "healthy",
        ClusterHealth::Degraded => "degraded",
        ClusterHealth::Unhealthy => "unhealthy",
    }
}

pub(super) fn health_tag(health: ClusterHealth) -> Html {
    let word = health_word(health);
    html! { span class=(format!("tag {word}")) { (word) } }
}

pub(super) const fn state_word(state: State) -> &'static str {
    match state {
        State::Unspecified => "unknown",
        State::Joining => "joining",
        State::Active => "active",
        State::Draining => "draining",
        State::Down => "down",
        State::Removed => "removed",
    }
}

/// What a state means for the replicas of a node.
pub(super) const fn state_meaning(state: State) -> &'static str {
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

/// What keeps a node from serving, in short; a finding says why.
pub(super) const fn trouble_word(node: &ClusterNode) -> Option<&'static str> {
    match (node.answers, node.serving) {
        (false, _) => Some("unreachable"),
        (true, false) => Some("not serving"),
        (true, true) => None,
    }
}

/// The reasons that a finding strings together, the first of many.
pub(super) fn reasons(text: &str, n_max: usize) -> Html {
    let reasons: Vec<&str> = text.split("; ").collect();
    let n_more = reasons.len().saturating_sub(n_max);
    html! {
        (prose(&reasons[..reasons.len() - n_more].join("; ")))
        @if n_more > 0 { "; and " (n_more) " more" }
    }
}

/// Whether a replica comes or goes.
pub(super) const fn role_word(role: Role) -> &'static str {
    match role {
        Role::Unspecified => "unknown",
        Role::Voter => "voter",
        Role::Joining => "joining",
        Role::Leaving => "leaving",
    }
}

pub(super) const fn activity_word(replica: &PartitionReplica) -> &'static str {
    match (replica.answers, replica.leads, replica.follows) {
        (false, _, _) => "unreachable",
        (true, true, _) => "leader",
        (true, false, true) => "follower",
        (true, false, false) => "no leader",
    }
}

pub(super) fn node_link(node: u64) -> Html {
    html! { a href=(node_address(node)) { "node " (node) } }
}

pub(super) fn partition_link(partition: u32) -> Html {
    html! { a href=(partition_address(partition)) { "partition " (partition) } }
}
