//! Replica placement: a pure planner over nodes and table.
//!
//! Never computes on the data path, never moves anything itself: it says which small steps come
//! next, the metadata leader writes them, and each partition's leader carries them out.
//!
//! ```text
//!   nodes, table ─► quotas (how many) ─► target (where, few moves) ─► leaders ─► next steps
//! ```
//!
//! - *Order of candidates*: weighted rendezvous hashing (Thaler and Ravishankar 1998; Schindelhauer
//!   and Schomaker 2005 for the logarithmic form of weights): each node draws a score per
//!   partition, and the highest wins. A node that comes or goes changes no other node's score.
//! - *Bounded load* (Mirrokni, Thorup and Zadimoghaddam 2018): a node that has its share is
//!   skipped. Shares are whole numbers by the divisor method of Sainte-Laguë, so a join moves
//!   replicas from all nodes, and only to the new one.
//! - *Few moves*: the target starts from the current table, and changes only for a lost node, a
//!   missing replica, a zone constraint or balance. A new node takes its share from all others.
//!   When a node leaves, only its replicas move, to the most even placement (augmenting paths over
//!   the missing replicas). Replicas move purely for balance only if a node would deviate from its
//!   fair share by more than a tenth plus one.
//! - *Stateless*: replanning from a partially executed plan continues that plan.
//! - *Leaders* are evened out along shortest augmenting paths, so that a change touches as few
//!   partitions as possible.
//!
//! Start at [`plan`]; [`metadata_voters`] selects the voters of the metadata group.

mod leaders;
mod quota;
mod rendezvous;
mod steps;
mod target;
mod voters;

use crate::NodeRecord;

pub use steps::{PlannedStep, plan, plan_around};
pub use voters::metadata_voters;

/// Replicas per partition, given enough nodes. It tolerates the loss of any one node and its disk.
pub const REPLICATION_FACTOR: usize = 3;

/// The number of replicas that each partition should have. A node that is down or draining counts
/// until it is removed.
pub fn replicas_wanted<'n>(nodes: impl IntoIterator<Item = &'n NodeRecord>) -> usize {
    let n_nodes = nodes.into_iter().filter(|node| node.is_member()).count();
    n_nodes.clamp(1, REPLICATION_FACTOR)
}

#[cfg(test)]
mod tests;
