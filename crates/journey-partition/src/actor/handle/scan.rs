//! All customers of a partition in turn, and how far its own visits of them have come.

use std::sync::atomic::Ordering;

use journey_types::CustomerKey;

use super::PartitionHandle;
use crate::error::PartitionError;
use crate::replica::ScannedState;

/// How far the visits of all customers have come.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SweepProgress {
    /// In the pass that runs here; 0 while none does. A new leader begins anew.
    pub n_visited: u64,
    /// In all.
    pub n_customers: u64,
}

impl PartitionHandle {
    /// Customers of all workspaces after one, in an order of the partition's own.
    ///
    /// # Errors
    /// A failing disk.
    pub fn customers_after(
        &self,
        after: Option<&CustomerKey>,
        n_max: usize,
    ) -> Result<Vec<CustomerKey>, PartitionError> {
        let replica = self.shared.options.replica.lock();
        replica.customers_after(after, n_max)
    }

    /// The committed states of the same customers. Nobody is pressed out of memory for them.
    ///
    /// # Errors
    /// A failing disk.
    pub fn states_after(
        &self,
        after: Option<&CustomerKey>,
        n_max: usize,
    ) -> Result<impl ExactSizeIterator<Item = ScannedState> + use<>, PartitionError> {
        let replica = self.shared.options.replica.lock();
        replica.states_after(after, n_max)
    }

    /// How far the sweep has come.
    #[must_use]
    pub fn sweep_progress(&self) -> SweepProgress {
        SweepProgress {
            n_visited: self.shared.n_swept.load(Ordering::Relaxed),
            n_customers: self.shared.options.replica.lock().n_customers(),
        }
    }
}
