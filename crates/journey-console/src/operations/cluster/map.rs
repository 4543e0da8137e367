//! Where partitions lie, as a picture: a column for each partition, a row for each node.
//!
//! It stays readable with hundreds of partitions, since it is cut into pieces that stand beside one
//! another, or below on a phone. The table of partitions says the same in words.

use journey_client::wire::partition_replica::Role;
use journey_client::wire::{ClusterNode, Partition, PartitionReplica};
use maud::{Html, html};

use super::partition_address;
use super::words::health_word;

/// Pixels of a piece's columns together: with the names of nodes it fits a phone.
const COLUMNS_WIDTH: usize = 320;
/// Columns of a piece where there are few partitions, and where there are many.
const COLUMNS: (usize, usize) = (16, 32);
/// Partitions that are few.
const FEW: usize = 64;
/// Pixels for the names of nodes.
const NAMES_WIDTH: usize = 48;
/// Pixels of a row, which also stand above the first one for the numbers of partitions.
const ROW_HEIGHT: usize = 16;
/// Columns between two that are numbered.
const NUMBERED_EACH: usize = 8;

/// What stands where a partition's column meets a node's row: each has a shape of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Mark {
    Leads,
    Follows,
    /// It joins or leaves.
    Moves,
    /// It does not answer, or follows nobody.
    Fails,
}

impl Mark {
    const ALL: [(Self, &'static str); 4] = [
        (Self::Leads, "leader"),
        (Self::Follows, "follower"),
        (Self::Moves, "joining or leaving"),
        (Self::Fails, "unhealthy replica"),
    ];

    fn of(replica: &PartitionReplica) -> Self {
        let is_in_order = replica.answers && replica.follows;
        match replica.role() {
            Role::Joining | Role::Leaving => Self::Moves,
            Role::Voter | Role::Unspecified if !is_in_order => Self::Fails,
            Role::Voter | Role::Unspecified if replica.leads => Self::Leads,
            Role::Voter | Role::Unspecified => Self::Follows,
        }
    }

    /// Within a cell that begins there.
    fn draw(self, x: usize, y: usize, width: usize) -> Html {
        let (width, height) = (width - 2, ROW_HEIGHT - 2);
        let (name, left, top, width, height) = match self {
            Self::Leads => ("leads", 1, 1, width, height),
            Self::Follows => (
                "follows",
                1 + width / 4,
                4,
                width - width / 4 * 2,
                height - 6,
            ),
            Self::Moves => ("moves", 2, 2, width - 2, height - 2),
            Self::Fails => ("fails", 1, ROW_HEIGHT / 2 - 1, width, 3),
        };
        html! { rect class=(name) x=(x + left) y=(y + top) width=(width) height=(height) {} }
    }
}

pub(super) fn map(nodes: &[ClusterNode], partitions: &[Partition]) -> Html {
    let n_columns = match partitions.len() {
        0..=FEW => COLUMNS.0,
        _ => COLUMNS.1,
    };
    html! {
        p.legend { @for (mark, meaning) in Mark::ALL { span {
            svg.map width="18" height=(ROW_HEIGHT) aria-hidden="true" { (mark.draw(0, 0, 18)) }
            " " (meaning)
        } " " } }
        div.maps aria-hidden="true" {
            @for piece in partitions.chunks(n_columns) { (draw(piece, nodes, n_columns)) }
        }
    }
}

fn draw(piece: &[Partition], nodes: &[ClusterNode], n_columns: usize) -> Html {
    let width = COLUMNS_WIDTH / n_columns;
    let height = (nodes.len() + 1) * ROW_HEIGHT;
    html! {
        svg.map viewBox=(format!("0 0 {} {height}", NAMES_WIDTH + COLUMNS_WIDTH))
            width=(NAMES_WIDTH + COLUMNS_WIDTH) height=(height) {
            @for (row, node) in nodes.iter().enumerate() {
                text x="0" y=((row + 2) * ROW_HEIGHT - 4) { "node " (node.node) }
            }
            @for (column, partition) in piece.iter().enumerate() {
                @let x = NAMES_WIDTH + column * width;
                @if column.is_multiple_of(NUMBERED_EACH) {
                    text x=(x) y=(ROW_HEIGHT - 4) { (partition.partition) }
                }
                // The table is for the keyboard: here it would take hundreds of steps.
                a href=(partition_address(partition.partition)) tabindex="-1" {
                    title { (words(partition)) }
                    rect class=(health_word(partition.health())) x=(x) y=(ROW_HEIGHT)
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

/// A column in words.
fn words(partition: &Partition) -> String {
    let leader = match partition.leader_node {
        0 => "no leader".to_owned(),
        node => format!("led by node {node}"),
    };
    let health = health_word(partition.health());
    format!("Partition {}: {health}, {leader}", partition.partition)
}
