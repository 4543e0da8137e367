//! Every bound of discovery, with its reason.

use journey_types::TimeSpan;

/// Events that are sorted in memory, some 130,000; more are laid aside.
pub const SORT_SIZE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Events of one person that are looked at together: no human has more, and a program that has is
/// cut into pieces.
pub(crate) const PERSON_EVENTS_MAX: usize = 100_000;
/// Different names and values: whoever has more has asked for a field that holds ids.
pub(crate) const NAMES_MAX: usize = 100_000;
/// Bytes of a name or value: the rest tells people nothing.
pub(crate) const NAME_SIZE_BYTES_MAX: usize = 256;
/// Kinds of transitions, or rows of a report: each takes some hundred bytes.
pub(crate) const KINDS_MAX: usize = 250_000;
/// Groups of one report: more than the days of a year.
pub(crate) const GROUPS_MAX: usize = 400;
/// Paths, variants and loops that are counted, each; of more the rarest are forgotten.
pub(crate) const WALKS_MAX: usize = 10_000;
/// Steps of a path or variant: longer ones hardly come twice.
pub(crate) const WALK_STEPS_MAX: usize = 256;
/// Steps of a loop: longer ones are a new beginning.
pub(crate) const LOOP_STEPS_MAX: usize = 6;
/// Variants that are told of a path.
pub(crate) const VARIANTS_TOLD_MAX: usize = 3;
/// Cases that are named behind a figure: each figure keeps its own.
pub const EXAMPLES_MAX: usize = 10_000;
/// A case that was heard of so shortly before the last event of all may still go on.
pub(crate) const CASE_IDLE: TimeSpan = TimeSpan::from_secs(30 * 60);
/// Cases on either side of a moment of truth: of fewer the interval does not hold.
pub(crate) const MOMENT_CASES_MIN: u64 = 10;
/// For how long after an entry a goal without `within` counts, as it does in experiments.
pub(crate) const GOAL_COUNTS_FOR: TimeSpan = TimeSpan::from_days(30);
/// Different steps of a case of which a draft learns the order: the work is their square.
pub(crate) const LEAD_STEPS_MAX: usize = 40;
/// Waits of a draft: more are not read in a minute.
pub(crate) const MILESTONES_MAX: usize = 4;
/// Topics of one mention, or values of one preference.
pub(crate) const LIST_ITEMS_MAX: usize = 16;

/// Steps that a watch tells apart; failures get as many again, so that a new one is seen.
pub(crate) const WATCHED_STEPS_MAX: usize = 500;
/// The same of transitions: a watch keeps some 50 sums of each.
pub(crate) const WATCHED_TRANSITIONS_MAX: usize = 2_000;
/// People of whom a watch over files remembers the last step, some 100 bytes each.
pub(crate) const WATCHED_PEOPLE_MAX: usize = 500_000;
/// Alerts that are kept; those that ended first go first.
pub(crate) const ALERTS_MAX: usize = 1_000;
