//! Counts of a journey's instances by status, and of its skip reasons.

use journey_customer::kernel::SkipReason;
use journey_customer::reporting::JourneyCounts;

/// The instance counts of a journey.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct InstanceMetrics {
    /// Running instances.
    pub active: u64,
    /// Instances that wait for an operator to fix a problem.
    pub parked: u64,
    /// Instances that ran to completion.
    pub completed: u64,
    /// Instances that exited early.
    pub exited: u64,
    /// Instances in the holdout.
    pub held_out: u64,
    /// How often each skip reason occurred, in the order of [`SkipReason::CODES`].
    pub skip_reasons: [u64; SkipReason::CODES.len()],
    /// The number of skips whose reasons are not counted individually.
    pub other_skip_reasons: u64,
}

impl InstanceMetrics {
    pub(super) fn of(counts: &JourneyCounts) -> Self {
        let mut skip_reasons = [0; SkipReason::CODES.len()];
        for (skip_reason, met) in counts.skip_reasons.values().flat_map(|it| &it.kept) {
            skip_reasons[skip_reason.code_idx()] += met.n;
        }
        let others = counts.skip_reasons.values().map(|it| it.n_others);
        Self {
            active: counts.active(),
            parked: counts.parked(),
            completed: counts.completed,
            exited: counts.exited.values().sum(),
            held_out: counts.held_out,
            skip_reasons,
            other_skip_reasons: others.sum(),
        }
    }

    /// Adds the counts of `others`.
    pub fn add(&mut self, others: &Self) {
        self.active += others.active;
        self.parked += others.parked;
        self.completed += others.completed;
        self.exited += others.exited;
        self.held_out += others.held_out;
        self.other_skip_reasons += others.other_skip_reasons;
        for (n, more) in self.skip_reasons.iter_mut().zip(others.skip_reasons) {
            *n += more;
        }
    }
}
