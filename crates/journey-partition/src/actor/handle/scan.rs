//! Scans of a partition's customers, and the progress of its sweep.

use std::sync::atomic::Ordering;

use journey_types::{CustomerKey, Lsn, Slot};

use super::PartitionHandle;
use crate::error::PartitionError;
use crate::replica::{ConsentChanges, CustomerScan, StoredMessages};

/// The progress of a sweep over all customers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SweepProgress {
    /// Customers that the running sweep has visited, or 0 if none runs. A new leader starts over.
    pub n_visited: u64,
    /// The total number of customers.
    pub n_customers: u64,
}

impl PartitionHandle {
    /// Starts a scan of the committed customers of all workspaces, or resumes one after a customer.
    /// Like [`Self::scan_from`], it skips file chunks.
    #[must_use]
    pub fn scan(&self, after: Option<&CustomerKey>) -> CustomerScan {
        CustomerScan::after(&self.shared.options.replica, after).without_file_chunks()
    }

    /// Resumes a scan at the first customer of a slot.
    #[must_use]
    pub fn scan_from(&self, slot: Slot) -> CustomerScan {
        CustomerScan::from_slot(&self.shared.options.replica, slot.get()).without_file_chunks()
    }

    /// The message histories of the committed customers.
    #[must_use]
    pub fn stored_messages(&self) -> StoredMessages {
        StoredMessages::of(&self.shared.options.replica)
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

    /// The progress of the running sweep.
    #[must_use]
    pub fn sweep_progress(&self) -> SweepProgress {
        SweepProgress {
            n_visited: self.shared.n_swept.load(Ordering::Relaxed),
            n_customers: self.shared.options.replica.lock().n_customers(),
        }
    }
}
