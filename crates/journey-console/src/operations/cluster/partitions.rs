//! The table of partitions, and the list of replica moves.

use journey_client::wire::partition_replica::Role;
use journey_client::wire::{Partition, PartitionReplica};
use maud::{Html, html};

use super::labels::{
    activity_label, health_tag, node_link, partition_link, partition_url, role_label,
};
use crate::operations::parts::comma_separated;
use crate::shell::limits::MOVES_SHOWN_MAX;
use crate::widgets::format::{count, counted};
use crate::widgets::table::Table;

/// A lag of up to this many entries is normal, because some entries are always in flight.
const NORMAL_LAG_MAX: u64 = 1_000;

pub(super) fn table(partitions: &[Partition]) -> Table<&Partition> {
    Table::of(partitions)
        .key(
            "Partition",
            |it| html! { a href=(partition_url(it.partition)) { "Partition " (it.partition) } },
        )
        .text("Health", |it| health_tag(it.health()))
        .text("Leader", |it| match it.leader_node {
            0 => html! { span.bad { "none" } },
            node => node_link(node),
        })
        .text("Replica nodes", |it| {
            comma_separated(it.replicas.iter().map(placement))
        })
        .number("Max lag", |it| {
            let reachable = it.replicas.iter().filter(|replica| replica.answers);
            lag_text(reachable.map(|replica| replica.lag).max().unwrap_or(0))
        })
}

/// The node of a replica, with its state if that is unusual.
fn placement(replica: &PartitionReplica) -> Html {
    html! {
        (replica.node)
        @if is_moving(replica) { " (" (role_label(replica.role())) ")" }
        @else if !(replica.follows && replica.answers) { " (" (activity_label(replica)) ")" }
    }
}

fn is_moving(replica: &PartitionReplica) -> bool {
    matches!(replica.role(), Role::Joining | Role::Leaving)
}

fn lag_text(lag: u64) -> String {
    match lag {
        0..=NORMAL_LAG_MAX => "up to date".to_owned(),
        lag => format!("{} entries", count(lag)),
    }
}

pub(super) fn moves(partitions: &[Partition]) -> Html {
    let has_move = |it: &&Partition| it.replicas.iter().any(is_moving);
    let moves = Vec::from_iter(partitions.iter().filter(has_move));
    html! { @if !moves.is_empty() {
        h3 { "Replica moves: " (counted(moves.len() as u64, "partition")) }
        ul { @for partition in moves.iter().take(MOVES_SHOWN_MAX) { li {
            (partition_link(partition.partition)) ":"
            @for replica in partition.replicas.iter().filter(|it| it.role() == Role::Joining) {
                " " (node_link(replica.node)) " is joining, lag: " (lag_text(replica.lag)) ";"
            }
            @for replica in partition.replicas.iter().filter(|it| it.role() == Role::Leaving) {
                " " (node_link(replica.node)) " is leaving;"
            }
        } } }
        @if moves.len() > MOVES_SHOWN_MAX { p.quiet { "and " (moves.len() - MOVES_SHOWN_MAX) " more" } }
    } }
}
