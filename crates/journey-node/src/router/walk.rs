//! Visits the partitions in the order of their IDs, including those that appear on the way.
//!
//! Slots move only to higher IDs. A walk therefore reaches every customer, and reaches a customer
//! twice if the customer moves in between.

use journey_types::PartitionId;

use super::scope::RequestScope;
use crate::error::ServerError;
use crate::node::Node;

/// The partitions of a request, from some ID on.
#[derive(Debug)]
pub struct PartitionWalk<'w> {
    node: &'w Node,
    scope: &'w RequestScope,
    next: u32,
    includes_target: bool,
}

impl PartitionWalk<'_> {
    /// Also visits a partition that is receiving its first slots, which a write must reach. Reads
    /// find its customers in the source, so they do not depend on the target's leader.
    #[must_use]
    pub(crate) const fn with_target(mut self) -> Self {
        self.includes_target = true;
        self
    }

    /// Returns the next partition, or `None` at the end.
    ///
    /// # Errors
    /// During a resize, when the metadata group cannot confirm that no partition follows.
    pub async fn next_partition(&mut self) -> Result<Option<PartitionId>, ServerError> {
        let mut next = self.find();
        if next.is_none() && self.scope.only.is_none() && self.node.layout().resize.is_some() {
            // Customers may have left a visited partition for one that this node does not know yet.
            Box::pin(self.node.metadata().latest()).await?;
            let target = self.node.layout().current_move().map(|(it, _)| it.to);
            let target = target.filter(|it| self.includes_target && it.get() >= self.next);
            next = self.find().or(target);
        }
        self.next = next.map_or(u32::MAX, |it| it.get() + 1);
        Ok(next)
    }

    fn find(&self) -> Option<PartitionId> {
        let mut partitions = self.node.partitions_in(self.scope);
        partitions.find(|it| it.get() >= self.next)
    }
}

impl Node {
    /// The partitions of a request, in ID order. A forwarded request can name a new partition before
    /// this node knows that it owns slots.
    pub fn partitions_in<'s>(
        &self,
        scope: &'s RequestScope,
    ) -> impl Iterator<Item = PartitionId> + use<'s> {
        let n_partitions = match scope.only {
            Some(_) => self.layout().n_partitions_planned(),
            None => self.n_partitions(),
        };
        let partitions = (0..n_partitions).map(PartitionId::new);
        partitions.filter(move |it| scope.means(*it))
    }

    /// Starts a walk over the partitions of a request, at the ID `first`.
    pub const fn walk<'w>(&'w self, scope: &'w RequestScope, first: u32) -> PartitionWalk<'w> {
        PartitionWalk {
            node: self,
            scope,
            next: first,
            includes_target: false,
        }
    }
}
