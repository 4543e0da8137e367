//! Limits and thresholds of the atlas.

/// Maximum number of rows in a ranking, and of a journey's relations of one kind: as many as a user
/// acts on. The rest are omitted.
pub(super) const LINES_MAX: usize = 10;
/// Maximum number of journeys whose holdout results are evaluated, because each evaluation queries
/// every node. The journeys with the most customers are chosen.
pub(super) const HOLDOUTS_MAX: usize = 32;
/// Minimum number of signals for comparing a touchpoint's emotion with the expected one. With fewer,
/// one or two customers decide the result.
pub(super) const SIGNALS_FOR_VERDICT_MIN: u64 = 10;
/// Maximum number of touchpoint maps in the atlas, so that they fit beside a page of journeys.
pub(super) const MAPS_LISTED_MAX: usize = 1_000;
