//! The conformance suite that every storage engine must pass.
//!
//! [`holds_the_contract`] checks the contract of [`Engine`]. [`crash`] is a workload for kill and
//! power failure tests, in which every surviving state can be verified.

mod claims;
pub(crate) mod crash;
#[cfg(test)]
pub(crate) mod model;

use std::sync::Arc;

use crate::engine::Engine;
use crate::error::StorageError;

/// The longest value that a database under test must take: that of the state database.
pub(crate) const VALUE_SIZE_BYTES_MAX: usize = crate::limits::STATE_VALUE_SIZE_BYTES_MAX;

/// One database under test, made with [`VALUE_SIZE_BYTES_MAX`].
pub(crate) trait Fixture {
    /// Opens or reopens the database. The caller has dropped all earlier handles.
    ///
    /// # Errors
    /// An engine failure.
    fn open(&self) -> Result<Arc<dyn Engine>, StorageError>;

    /// Whether atomic batches above [`crate::limits::ATOMIC_BATCH_SIZE_BYTES_MAX`] are rejected.
    fn limits_batches(&self) -> bool {
        true
    }
}

/// Runs every claim on a fresh database.
///
/// # Panics
/// With the name of the first claim that does not hold, or of which a call failed.
pub(crate) fn holds_the_contract<F: Fixture>(fresh: impl Fn() -> F) {
    for (name, claim) in claims::ALL {
        if let Err(error) = claim(&fresh()) {
            panic!("{name}: {error}");
        }
    }
}
