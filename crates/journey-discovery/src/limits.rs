//! Limits of process mining and anomaly detection.

use journey_types::TimeSpan;

/// Memory for sorting events, which holds about 130,000 of them. Further events are spilled to
/// disk.
pub const SORT_SIZE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Maximum number of one person's events that are analyzed together. Only a bot has more, and its
/// events are split into several sequences.
pub(crate) const PERSON_EVENTS_MAX: usize = 100_000;
/// Maximum number of distinct names and values in an analysis. More usually means that the selected
/// field holds IDs. The analysis then fails.
pub(crate) const NAMES_MAX: usize = 100_000;
/// Maximum size of a name or value: more than a reader needs to recognize it. A longer text is
/// truncated.
pub(crate) const NAME_SIZE_BYTES_MAX: usize = 256;
/// Maximum number of distinct transitions, or of rows in a report. Each takes a few hundred bytes.
/// With more, the analysis fails. A draft ignores further pairs of steps instead.
pub(crate) const KINDS_MAX: usize = 250_000;
/// Maximum number of groups in one report: more than the days of a year. With more groups, the
/// analysis fails.
pub(crate) const GROUPS_MAX: usize = 400;
/// Maximum number of counted paths, variants and loops, each. The rarest are evicted first.
pub(crate) const WALKS_MAX: usize = 10_000;
/// Maximum number of steps in a path or variant, because longer ones rarely repeat. A longer path
/// is truncated, and a longer variant is not counted.
pub(crate) const WALK_STEPS_MAX: usize = 256;
/// Maximum number of steps in a loop. A longer cycle is considered a restart and is not counted as
/// a loop.
pub(crate) const LOOP_STEPS_MAX: usize = 6;
/// Maximum number of variants reported for one path. Further variants are omitted.
pub(crate) const VARIANTS_REPORTED_MAX: usize = 3;
/// Maximum number of example cases that can be requested for each number in a report. Every number
/// keeps its own examples in memory. A request for more is rejected.
pub const EXAMPLES_MAX: usize = 10_000;
/// Default inactivity gap of a case. A case whose last event is this close to the end of the data
/// may still be in progress.
pub(crate) const CASE_IDLE: TimeSpan = TimeSpan::from_secs(30 * 60);
/// Minimum number of cases on each side of a moment of truth. With fewer, the confidence interval
/// is not valid, and the outcome is not compared.
pub(crate) const MOMENT_CASES_MIN: u64 = 10;
/// Attribution window of a goal without `within`, measured from entry. It is the same as in
/// experiments. Later conversions are not attributed.
pub(crate) const GOAL_ATTRIBUTION_WINDOW: TimeSpan = TimeSpan::from_days(30);
/// Maximum number of distinct steps per case whose order a draft learns. The cost is quadratic.
/// Later steps are ignored.
pub(crate) const LEAD_STEPS_MAX: usize = 40;
/// Maximum number of waits in a draft, so that it can be read in a minute. The milestones at which
/// the fewest customers get stuck are dropped first.
pub(crate) const MILESTONES_MAX: usize = 4;
/// Maximum number of topics in one mention, or of values in one preference. Further items are
/// ignored.
pub(crate) const LIST_ITEMS_MAX: usize = 16;

/// Maximum number of distinct steps that anomaly detection tracks. Failures get twice this limit,
/// so that a new failure is still noticed. Events of further steps are ignored.
pub(crate) const WATCHED_STEPS_MAX: usize = 500;
/// Maximum number of distinct transitions that anomaly detection tracks, with about 50 counters
/// each. Failures get twice this limit. Further transitions are ignored.
pub(crate) const WATCHED_TRANSITIONS_MAX: usize = 2_000;
/// Number of people whose last step is remembered when detecting anomalies in files, at about 100
/// bytes each. The least recently active people are evicted first.
pub(crate) const WATCHED_PEOPLE_MAX: usize = 500_000;
/// Maximum number of retained alerts. The alerts that ended earliest are evicted first.
pub(crate) const ALERTS_MAX: usize = 1_000;
