//! Bounds of the atlas, each with its reason.

/// Lines of a ranking, and relations of one kind that a journey names: as many as anybody acts on.
pub(super) const LINES_MAX: usize = 10;
/// Of those who ever came to a step, the percent for whom it must have failed before a pause is
/// advised: some failures are every day's.
pub(super) const FAILED_PERCENT_MIN: u64 = 5;
/// So many failures of one day are enough, however long the step has worked before.
pub(super) const FAILED_TODAY_MIN: u64 = 100;
/// Journeys whose holdouts are looked at, those with most people first: each asks every node.
pub(super) const HOLDOUTS_MAX: usize = 32;
