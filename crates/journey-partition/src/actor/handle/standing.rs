//! Counts of the customers that meet standing conditions.

use journey_types::ConditionId;

use super::PartitionHandle;

/// The size of a segment in one partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MemberCount {
    /// The members that are known so far.
    pub n_members: u64,
    /// Whether every customer is counted, and the segment is usable.
    pub is_complete: bool,
}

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

    /// How many customers meet a standing condition of a catalog that needs `n_sweeps` sweeps.
    #[must_use]
    pub fn n_meeting(&self, condition: ConditionId, n_sweeps: u64) -> MemberCount {
        let is_swept = self.n_sweeps() >= n_sweeps;
        let interim = self.shared.interim_counts.lock().clone();
        let interim = interim.filter(|counts| !is_swept && counts.n_sweeps == n_sweeps);
        if let Some(count) = interim.as_ref().and_then(|it| it.scanned.get(&condition)) {
            return MemberCount {
                n_members: count.n_matching,
                is_complete: count.is_usable,
            };
        }
        let replica = self.shared.options.replica.lock();
        MemberCount {
            n_members: replica.control().met.get(&condition).copied().unwrap_or(0),
            is_complete: is_swept || interim.is_some_and(|it| it.recorded.contains(&condition)),
        }
    }
}
