//! What all who write share: documents that were read, and room to try journeys out.

use super::library::Library;
use super::runner::Runner;
use crate::limits::{
    DRY_RUN_TIMEOUT, DRY_RUNS_AT_ONCE_MAX, SIMULATION_PATIENCE, SIMULATIONS_AT_ONCE_MAX,
};

/// One for each console.
#[derive(Debug)]
pub(super) struct WriteState {
    pub(super) library: Library,
    /// Messages and tests, while somebody types.
    pub(super) dry_runs: Runner,
    /// Files of events.
    pub(super) simulations: Runner,
}

impl Default for WriteState {
    fn default() -> Self {
        Self {
            library: Library::default(),
            dry_runs: Runner::new(DRY_RUNS_AT_ONCE_MAX, DRY_RUN_TIMEOUT),
            simulations: Runner::new(SIMULATIONS_AT_ONCE_MAX, SIMULATION_PATIENCE),
        }
    }
}
