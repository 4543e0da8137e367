//! What the customers of each workspace take in a partition.

use super::PartitionHandle;
use crate::core::{FullWorkspaces, Input};
use crate::error::PartitionError;
use crate::replica::{Replica, Usages};

impl PartitionHandle {
    /// Goes on counting what customers take; answers whether there is more to look at.
    ///
    /// # Errors
    /// A failing disk.
    pub fn measure_on(&self, n_customers: usize) -> Result<bool, PartitionError> {
        Replica::measure_on(&self.shared.options.replica, n_customers)
    }

    /// Starts a new count, after many customers were removed.
    pub fn reset_usage(&self) {
        self.shared.options.replica.lock().reset_usage();
    }

    /// Whether everybody was looked at once.
    #[must_use]
    pub fn is_counted(&self) -> bool {
        self.shared.options.replica.lock().usage().is_some()
    }

    /// What each workspace takes here; `None` until everybody was looked at.
    #[must_use]
    pub fn usage(&self) -> Option<Usages> {
        self.shared.options.replica.lock().usage().cloned()
    }

    /// Says which workspaces take no new customers. To be said again to a partition that begins anew.
    pub fn refuse_new_customers(&self, full: FullWorkspaces) {
        self.input(Input::WorkspacesFull(full));
    }
}
