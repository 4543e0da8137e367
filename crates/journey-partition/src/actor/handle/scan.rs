//! All customers of a partition in turn, and how far its own visits of them have come.

use std::sync::atomic::Ordering;

use journey_types::{CustomerKey, Lsn, Slot};

use super::PartitionHandle;
use crate::error::PartitionError;
use crate::replica::{ConsentChanges, CustomerScan};

/// How far the visits of all customers have come.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SweepProgress {
    /// In the pass that runs here; 0 while none does. A new leader begins anew.
    pub n_visited: u64,
    /// In all.
    pub n_customers: u64,
}

impl PartitionHandle {
    /// Starts a scan of the committed customers of all workspaces, or resumes one after a customer.
    #[must_use]
    pub fn scan(&self, after: Option<&CustomerKey>) -> CustomerScan {
        CustomerScan::after(&self.shared.options.replica, after)
    }

    /// Resumes a scan at the first customer of a slot.
    #[must_use]
    pub fn scan_from(&self, slot: Slot) -> CustomerScan {
        CustomerScan::from_slot(&self.shared.options.replica, slot.get())
    }

    /// Returns the keys of one slot's committed customers. Blocks while it decrypts their rows.
    ///
    /// # Errors
    /// When the slot is moving, the replica is stopped or rows cannot be read.
    pub fn keys_in(&self, slot: Slot) -> Result<Vec<CustomerKey>, PartitionError> {
        let keys = CustomerScan::keys_in(&self.shared.options.replica, slot)?;
        let partition = self.partition();
        let keys = self.moves().serves(slot).then_some(keys);
        keys.ok_or(PartitionError::SlotMoving { partition })
    }

    /// The last entry that this replica has applied. Does not lock the replica.
    #[must_use]
    pub fn applied(&self) -> Lsn {
        *self.shared.options.applied.borrow()
    }

    /// Returns the consent changes that were applied since the previous call.
    #[must_use]
    pub fn take_consent_changes(&self) -> ConsentChanges {
        self.shared.options.replica.lock().take_consent_changes()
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
