//! The source of the state that a turn changes.

use crate::state::CustomerState;

/// Provides a customer's state to [`crate::decide()`].
///
/// A turn changes its state in place, and copies each part that is shared. A caller that can
/// recreate the state can therefore save those copies by giving away its only one.
pub trait StateSource {
    /// Returns the state before the turn. Every call returns an equal state.
    fn working_copy(&self) -> CustomerState;
}

impl StateSource for CustomerState {
    fn working_copy(&self) -> CustomerState {
        self.clone()
    }
}
