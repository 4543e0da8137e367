//! All partitions: in a table, and those of which replicas are on their way.

use journey_client::wire::partition_replica::Role;
use journey_client::wire::{Partition, PartitionReplica};
use maud::{Html, html};

use super::partition_address;
use super::words::{activity_word, health_tag, node_link, partition_link};
use crate::shell::limits::MOVES_SHOWN_MAX;
use crate::widgets::format::{count, counted};

/// Entries that a replica may be behind without being told of: so many are under way at any time.
const ENTRIES_UNDER_WAY: u64 = 1_000;

pub(super) fn table(partitions: &[Partition]) -> Html {
    html! {
        div.scroll tabindex="0" { table.stacked {
            thead { tr {
                th { "Partition" } th { "Health" } th { "Leader" } th { "Replica nodes" }
                th.n { "Max lag" }
            } }
            tbody { @for partition in partitions { (row(partition)) } }
        } }
    }
}

fn row(partition: &Partition) -> Html {
    let lags = partition.replicas.iter().filter(|replica| replica.answers);
    let lag = lags.map(|replica| replica.lag).max().unwrap_or_default();
    html! { tr {
        th scope="row" {
            a href=(partition_address(partition.partition)) { "Partition " (partition.partition) }
        }
        td data-label="Health" { (health_tag(partition.health())) }
        td data-label="Leader" {
            @if partition.leader_node == 0 { span.bad { "none" } } @else { (node_link(partition.leader_node)) }
        }
        td data-label="Replica nodes" {
            (partition.replicas.iter().map(placed).collect::<Vec<_>>().join(", "))
        }
        td.n data-label="Max lag" { (behind(lag)) }
    } }
}

/// The node of a replica, and what is to be known of it.
fn placed(replica: &PartitionReplica) -> String {
    let remark = match replica.role() {
        Role::Joining => " (joining)",
        Role::Leaving => " (leaving)",
        Role::Unspecified | Role::Voter if replica.follows && replica.answers => "",
        Role::Unspecified | Role::Voter => {
            return format!("{} ({})", replica.node, activity_word(replica));
        }
    };
    format!("{}{remark}", replica.node)
}

fn behind(lag: u64) -> String {
    match lag {
        0..=ENTRIES_UNDER_WAY => "up to date".to_owned(),
        lag => format!("{} entries", count(lag)),
    }
}

/// What is on its way to other nodes.
pub(super) fn moves(partitions: &[Partition]) -> Html {
    let of_role = |partition: &Partition, role: Role| {
        let replicas = partition.replicas.iter().filter(|it| it.role() == role);
        replicas.cloned().collect::<Vec<_>>()
    };
    let moves = partitions.iter().map(|partition| {
        let [joining, leaving] =
            [Role::Joining, Role::Leaving].map(|role| of_role(partition, role));
        (partition.partition, joining, leaving)
    });
    let moves: Vec<_> = moves
        .filter(|(_, joining, leaving)| !joining.is_empty() || !leaving.is_empty())
        .collect();
    html! {
        @if !moves.is_empty() {
            h3 { "Replica moves: " (counted(moves.len() as u64, "partition")) }
            ul { @for (partition, joining, leaving) in moves.iter().take(MOVES_SHOWN_MAX) { li {
                (partition_link(*partition)) ":"
                @for replica in joining {
                    " " (node_link(replica.node)) " is joining, lag: " (behind(replica.lag)) ";"
                }
                @for replica in leaving { " " (node_link(replica.node)) " is leaving;" }
            } } }
            @if moves.len() > MOVES_SHOWN_MAX {
                p.quiet { "and " (moves.len() - MOVES_SHOWN_MAX) " more" }
            }
        }
    }
}
