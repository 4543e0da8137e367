//! Runs copies of a partition's customers in virtual time, with the inputs of its leader.

use std::sync::Arc;

use journey_customer::kernel::{Command, CustomerState};
use journey_customer::messaging::EffectStatus;
use journey_model::Catalog;
use journey_storage::MemoryEngine;
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_types::{CatalogRevision, CustomerKey, Timestamp, WorkspaceId};

use super::{AnsweredEffects, SoloOptions, SoloPartition, open_replica};
use crate::core::{Input, OperationPreview};
use crate::error::PartitionError;
use crate::replica::{Seed, SharedReplica};

/// A partition at one instant, without its customers.
#[derive(Debug)]
pub struct PartitionFork {
    leader: OperationPreview,
    seed: Seed,
}

/// The customers that a fork runs.
#[derive(Debug, Clone, Copy)]
pub struct ForkedCustomers<'c> {
    /// Their workspace.
    pub workspace: &'c WorkspaceId,
    /// Their states.
    pub states: &'c [Arc<CustomerState>],
    /// They are one of this many equal shares of the cluster, and get that share of each rate
    /// limit.
    pub n_shares: u32,
}

impl PartitionFork {
    pub(crate) fn new(leader: OperationPreview, replica: &SharedReplica) -> Self {
        let seed = replica.lock().seed();
        Self { leader, seed }
    }

    /// The number of customers that the partition has created, in all workspaces.
    #[must_use]
    pub const fn n_customers(&self) -> u64 {
        self.seed.control.n_customers
    }

    /// The instant of the fork.
    #[must_use]
    pub const fn now(&self) -> Timestamp {
        self.leader.stamp()
    }

    /// Returns a partition that holds the customers. It has decided nothing yet, so that observers
    /// can be attached before [`SoloPartition::resume`].
    ///
    /// # Errors
    /// When the partition cannot be opened.
    pub fn open(
        &self,
        catalog: &Arc<Catalog>,
        customers: ForkedCustomers<'_>,
    ) -> Result<SoloPartition, PartitionError> {
        let cluster_key = self.leader.cluster_key();
        let engine = Arc::new(MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX));
        let replica = open_replica(cluster_key, engine)?;
        replica.lock().plant(&self.seed, customers.states)?;
        let core = self
            .leader
            .core(Box::new(Arc::clone(&replica)), customers.n_shares);
        // A draft on a cluster without documents has revision 0, which is never adopted.
        let catalog = if catalog.revision == CatalogRevision::default() {
            Arc::new(Catalog {
                revision: CatalogRevision::new(1),
                ..Catalog::clone(catalog)
            })
        } else {
            Arc::clone(catalog)
        };
        let options = SoloOptions {
            decide: journey_customer::kernel::decide,
            cluster_key,
            start: self.now().max(replica.lock().control().stamp),
            catalog,
            hosted_customers_max: customers.states.len().max(1),
            dirty_size_bytes_max: usize::MAX,
            answers: AnsweredEffects::Everything,
        };
        let mut solo = SoloPartition::idle(&options, core, replica);
        // The models are those of the whole cluster, and this partition must not replace them.
        solo.learns_at = Timestamp::MAX;
        solo.keeps_answered = true;
        solo.input(Input::CatalogOffered(options.catalog))?;
        Ok(solo)
    }
}

impl SoloPartition {
    /// Captures this partition as a node's leader does.
    #[must_use]
    pub fn fork(&self) -> PartitionFork {
        let leader = self.core.preview(Arc::clone(&self.catalog), self.now);
        PartitionFork::new(leader, &self.replica)
    }

    /// Starts a partition from [`PartitionFork::open`] with the same customers. Every effect
    /// succeeds at once, and [`Self::take_dispatches`] returns it. Effects that a worker already
    /// has succeed without a dispatch.
    ///
    /// # Errors
    /// When the partition stops.
    pub fn resume(&mut self, customers: ForkedCustomers<'_>) -> Result<(), PartitionError> {
        let claimed = customers.states.iter().flat_map(|state| {
            let rows = state.outbox.values();
            let rows = rows.filter(|row| matches!(row.status, EffectStatus::Claimed { .. }));
            rows.map(|row| (state.key.clone(), self.success_of(row)))
        });
        let claimed: Vec<(CustomerKey, Command)> = claimed.collect();
        self.input(Input::LeadershipGained)?;
        for settlement in claimed {
            let (ticket, commands, order) = (self.next_ticket(), vec![settlement], None);
            self.input(Input::Submit {
                ticket,
                commands,
                order,
            })?;
        }
        self.serve(customers.workspace.clone())
    }
}
