//! Versions of journeys that nobody in a partition needs any more, as a node asks for them.

use std::collections::BTreeSet;

use journey_model::Catalog;
use journey_types::{DefinitionVersion, JourneyId};

use super::PartitionHandle;
use crate::error::PartitionError;
use crate::replica::Replica;

impl PartitionHandle {
    /// Begins a look for versions of journeys that the catalog has superseded and nobody here needs
    /// any more; [`Self::look_on`] goes on with it.
    pub fn look_for_unused(&self, catalog: &Catalog) {
        let mut replica = self.shared.options.replica.lock();
        replica.look_for_unused(catalog);
    }

    /// Looks at the next customers; answers whether there is more to look at.
    ///
    /// # Errors
    /// A failing disk.
    pub fn look_on(&self, n_customers: usize) -> Result<bool, PartitionError> {
        Replica::look_on(&self.shared.options.replica, n_customers)
    }

    /// Superseded versions of which looks have found that nobody here needs them, which stays true
    /// for good.
    #[must_use]
    pub fn unused_versions(&self) -> BTreeSet<(JourneyId, DefinitionVersion)> {
        let replica = self.shared.options.replica.lock();
        replica.unused_versions().clone()
    }
}
