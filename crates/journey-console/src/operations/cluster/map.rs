//! The placement map, with a column for each partition and a row for each node.
//!
//! The map is split into blocks that wrap on a phone, so that hundreds of partitions stay readable.
//! The table of partitions has the same content as text.

use journey_client::wire::partition_replica::Role;
use journey_client::wire::{ClusterNode, Partition, PartitionReplica};
use maud::{Html, html};

use super::labels::{health_label, partition_url};

/// The width of all columns of a block, in pixels. With the node names, a block fits a phone.
const COLUMNS_WIDTH: usize = 320;
/// The width of the node names, in pixels.
const NAMES_WIDTH: usize = 48;
/// The height of a row, and of the partition numbers above the first row, in pixels.
const ROW_HEIGHT: usize = 16;
/// The distance between two numbered columns.
const NUMBERING_INTERVAL: usize = 8;

/// The state of a replica. Each state has its own shape.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Mark {
    Leader,
    Follower,
    Moving,
    /// The replica is unreachable or has no leader.
    Unhealthy,
}

impl Mark {
    const ALL: [(Self, &'static str); 4] = [
        (Self::Leader, "leader"),
        (Self::Follower, "follower"),
        (Self::Moving, "joining or leaving"),
        (Self::Unhealthy, "unhealthy replica"),
    ];

    fn of(replica: &PartitionReplica) -> Self {
        let is_healthy = replica.answers && replica.follows;
        match replica.role() {
            Role::Joining | Role::Leaving => Self::Moving,
            Role::Voter | Role::Unspecified if !is_healthy => Self::Unhealthy,
            Role::Voter | Role::Unspecified if replica.leads => Self::Leader,
            Role::Voter | Role::Unspecified => Self::Follower,
        }
    }

    /// Draws the mark in the cell whose top left corner is at `x` and `y`.
    fn draw(self, x: usize, y: usize, width: usize) -> Html {
        let (width, height) = (width - 2, ROW_HEIGHT - 2);
        let inset = width / 4;
        let (name, left, top, width, height) = match self {
            Self::Leader => ("leads", 1, 1, width, height),
            Self::Follower => ("follows", 1 + inset, 4, width - 2 * inset, height - 6),
            Self::Moving => ("moves", 2, 2, width - 2, height - 2),
            Self::Unhealthy => ("fails", 1, ROW_HEIGHT / 2 - 1, width, 3),
        };
        html! { rect class=(name) x=(x + left) y=(y + top) width=(width) height=(height) {} }
    }
}

pub(super) fn map(nodes: &[ClusterNode], partitions: &[Partition]) -> Html {
    let n_columns = if partitions.len() <= 64 { 16 } else { 32 };
    html! {
        p.legend { @for (mark, meaning) in Mark::ALL { span {
            svg.map width="18" height=(ROW_HEIGHT) aria-hidden="true" { (mark.draw(0, 0, 18)) }
            " " (meaning)
        } " " } }
        div.maps aria-hidden="true" {
            @for block in partitions.chunks(n_columns) { (draw(block, nodes, n_columns)) }
        }
    }
}

fn draw(block: &[Partition], nodes: &[ClusterNode], n_columns: usize) -> Html {
    let width = COLUMNS_WIDTH / n_columns;
    let height = (nodes.len() + 1) * ROW_HEIGHT;
    html! {
        svg.map viewBox=(format!("0 0 {} {height}", NAMES_WIDTH + COLUMNS_WIDTH))
            width=(NAMES_WIDTH + COLUMNS_WIDTH) height=(height) {
            @for (row, node) in nodes.iter().enumerate() {
                text x="0" y=((row + 2) * ROW_HEIGHT - 4) { "node " (node.node) }
            }
            @for (column, partition) in block.iter().enumerate() {
                @let x = NAMES_WIDTH + column * width;
                @if column.is_multiple_of(NUMBERING_INTERVAL) {
                    text x=(x) y=(ROW_HEIGHT - 4) { (partition.partition) }
                }
                // Keyboard users have the table. These links would be hundreds of tab stops.
                a href=(partition_url(partition.partition)) tabindex="-1" {
                    title { (tooltip(partition)) }
                    rect class=(health_label(partition.health())) x=(x) y=(ROW_HEIGHT)
                        width=(width) height=(height - ROW_HEIGHT) {}
                    @for (row, node) in nodes.iter().enumerate() {
                        @let mut replicas = partition.replicas.iter();
                        @if let Some(replica) = replicas.find(|it| it.node == node.node) {
                            (Mark::of(replica).draw(x, (row + 1) * ROW_HEIGHT, width))
                        }
                    }
                }
            }
        }
    }
}

fn tooltip(partition: &Partition) -> String {
    let leader = match partition.leader_node {
        0 => "no leader".to_owned(),
        node => format!("led by node {node}"),
    };
    let health = health_label(partition.health());
    format!("Partition {}: {health}, {leader}", partition.partition)
}
