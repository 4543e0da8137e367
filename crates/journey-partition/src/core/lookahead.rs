//! Activates the customers of the next turns as a group.
//!
//! The stages of a turn take less CPU time if each runs for several customers in a row. The likely
//! cause is that their code does not fit the CPU's instruction cache together.

use journey_types::{Timestamp, WorkspaceId};

use crate::core::PartitionCore;
use crate::core::customers::ActiveIdx;
use crate::error::PartitionError;
use crate::prefetch::CUSTOMERS_FETCHED_AT_ONCE;

/// Remaining reads below which customers are activated one at a time. Timers, commands and
/// workspaces then get the scarce reads in turn.
const SPARE_READS_MIN: usize = 4 * CUSTOMERS_FETCHED_AT_ONCE;

impl PartitionCore {
    /// Prefetches and activates the customers of a workspace's next due timers.
    pub(super) fn prepare_due(
        &mut self,
        workspace: &WorkspaceId,
        stamp: Timestamp,
    ) -> Result<(), PartitionError> {
        let next = self.timers.prefetch(workspace, stamp);
        self.reader.prefetch(&next);
        let next = next.map(|it| it.map(|(hash, key)| self.customers.host_hashed(hash, key)));
        self.activate_ahead(&next)
    }

    /// Returns the next customer with commands. At the start of a group, prepares all its customers.
    pub(super) fn next_ready(&mut self) -> Result<Option<ActiveIdx>, PartitionError> {
        if let Some(next) = self.customers.prefetch_group(self.reader.as_ref()) {
            self.activate_ahead(&next)?;
        }
        Ok(self.customers.next_ready())
    }

    fn activate_ahead(&mut self, next: &[Option<ActiveIdx>]) -> Result<(), PartitionError> {
        if self.activations.n_left() < SPARE_READS_MIN {
            return Ok(());
        }
        for &idx in next.iter().flatten() {
            // The rows of other slots can be incomplete, because a move writes or removes them.
            if self.customers.get(idx).head.is_none()
                && self.serves_customer(idx)
                && !self.is_lost(idx)
            {
                self.activate(idx)?;
            }
        }
        Ok(())
    }
}
