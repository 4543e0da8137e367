//! Finds the journey versions that no customer of a partition uses any more.

use std::collections::BTreeSet;

use journey_model::Catalog;
use journey_types::{DefinitionVersion, JourneyId};

use super::PartitionHandle;
use crate::error::PartitionError;
use crate::replica::Replica;

impl PartitionHandle {
    /// Starts a scan for superseded journey versions that no customer of this partition uses.
    /// [`Self::look_on`] continues the scan.
    pub fn look_for_unused(&self, catalog: &Catalog) {
        let mut replica = self.shared.options.replica.lock();
        replica.look_for_unused(catalog);
    }

    /// Scans the next customers, and returns whether more remain.
    ///
    /// # Errors
    /// When storage fails.
    pub fn look_on(&self, n_customers: usize) -> Result<bool, PartitionError> {
        Replica::look_on(&self.shared.options.replica, n_customers)
    }

    /// The superseded versions that scans have found to be unused in this partition. A merge, a
    /// split or a slot move can bring one back into use.
    #[must_use]
    pub fn unused_versions(&self) -> BTreeSet<(JourneyId, DefinitionVersion)> {
        // A sweep may be catching up with a run of a superseded version.
        if self.is_sweeping() {
            return BTreeSet::new();
        }
        let replica = self.shared.options.replica.lock();
        replica.unused_versions().clone()
    }
}
