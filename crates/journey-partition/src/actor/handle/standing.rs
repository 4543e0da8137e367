//! Counts of the customers that meet standing conditions.

use journey_types::ConditionId;

use super::PartitionHandle;

impl PartitionHandle {
    /// The number of the last catalog sweep that this partition has completed. Sweeps skip frozen
    /// customers, so a later sweep counts only when these have left.
    #[must_use]
    pub fn n_sweeps(&self) -> u64 {
        let replica = self.shared.options.replica.lock();
        let control = replica.control();
        let frozen = control.moves.leaving.as_ref();
        frozen.map_or(control.n_sweeps, |it| it.swept.n_sweeps)
    }

    /// How many customers meet a standing condition.
    #[must_use]
    pub fn n_meeting(&self, condition: ConditionId) -> u64 {
        let replica = self.shared.options.replica.lock();
        replica.control().met.get(&condition).copied().unwrap_or(0)
    }
}
