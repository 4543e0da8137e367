//! Bounds of the authoring side, each with its reason.

use journey_types::TimeSpan;

/// Operations that are remembered: so many can be looked at and taken back. Each is a document of the
/// metadata, compiled with every catalog.
pub const OPERATIONS_KEPT_MAX: u32 = 250;
/// How long the previous versions and instances are kept, so that an operation can be reverted.
pub const REVERTIBLE_FOR: TimeSpan = TimeSpan::from_days(7);
/// Pauses and stops by a filter that hold for one journey at once: each is evaluated at every entry.
pub const FILTERS_PER_JOURNEY_MAX: usize = 32;
/// The highest priority.
pub const PRIORITY_MAX: u8 = 100;
/// Maximum number of steps in a journey. A step's index must fit in 16 bits.
pub const STEPS_PER_JOURNEY_MAX: usize = 1_000;
/// Running instances of one key that `concurrent` may allow: all a customer may have.
pub const CONCURRENT_MAX: i64 = 1_000;
/// Branches of one wait, arms of one split, rules of one list: each is tried for every event of the
/// customer.
pub const RULES_PER_LIST_MAX: usize = 100;
/// Messages that a cap may allow: each is remembered as long as the cap looks back.
pub const CAP_MAX: i64 = 1_000;
/// Conditions that every customer is held against, of segments and of `qualify` together: each
/// publish of one evaluates it for everybody, and whoever meets it keeps some 10 bytes.
pub const CONDITIONS_MAX: usize = 1_000;
/// Bytes of a text that operators set as a fact of the world: it is a word that conditions compare.
pub const CONTEXT_TEXT_SIZE_BYTES_MAX: usize = 256;
/// How far a cap may look back: a year, for "once a year".
pub const CAP_SPAN_MAX: TimeSpan = TimeSpan::from_days(366);
/// Default for how long caps and quiet hours can defer a message.
pub const DEFER_SPAN_DEFAULT: TimeSpan = TimeSpan::from_days(3);
/// Bytes of the name of a purpose: consent platforms call them by a word or two.
pub const PURPOSE_SIZE_BYTES_MAX: usize = 64;
/// Arms of one experiment beside its control: each needs thousands of customers before anything can
/// be said of it.
pub const EXPERIMENT_ARMS_MAX: usize = 20;
/// The smallest weight of an arm: weights are kept in thousandths.
pub const WEIGHT_MIN: f64 = 0.001;
/// The largest weight of an arm: one customer in a million is no arm any more.
pub const WEIGHT_MAX: f64 = 1_000_000.0;
/// Values of one YAML file, aliases counted in full: a journey of 1,000 steps has some 20,000.
pub(crate) const YAML_NODES_MAX: usize = 250_000;
/// Nesting of YAML: the deepest document of the language has 8 levels.
pub(crate) const YAML_DEPTH_MAX: usize = 64;
/// Bytes of one source: far above any journey, far below what would make a publish slow.
pub const SOURCE_SIZE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Problems reported per source: beyond it nobody reads on.
pub(crate) const DIAGNOSTICS_PER_SOURCE_MAX: usize = 500;
/// Bytes of a title, an owner, an exit's reason or an outcome: lines for people and for tables.
pub(crate) const LINE_SIZE_BYTES_MAX: usize = 256;

const _: () = assert!(
    STEPS_PER_JOURNEY_MAX <= u16::MAX as usize,
    "a step index has 16 bits"
);

/// Traits that identify a person: each is compared for every pair of customers that may be one.
pub const IDENTIFYING_TRAITS_MAX: usize = 16;

/// Customers with one value who are all compared with one another: more share a placeholder or a common name,
/// which says nothing by itself.
pub const MATCH_BLOCK_MAX: usize = 50;

/// How many events a detector may count up to: a customer remembers twice as many for each.
pub const DETECTOR_TIMES_MAX: i64 = 8;

/// Questions that the budget of an `ask` may allow: more is a form.
pub const ASK_BUDGET_MAX: i64 = 100;

/// Arms of a decision: each keeps a chance of one in a hundred, and most is left for the best.
pub const DECISION_ARMS_MAX: usize = 40;

/// Features of a decision or prediction: its sums grow with their square.
pub const FEATURES_MAX: usize = 16;

/// The share of decisions that may go to any arm by chance.
pub const EXPLORE_MAX: f64 = 0.5;
