//! Limits of authored documents and bulk operations.

use journey_types::TimeSpan;

/// Number of operations that are kept for inspection and revert. Each is a metadata document that
/// is compiled with every catalog. A new operation overwrites the oldest.
pub const OPERATIONS_KEPT_MAX: u32 = 250;
/// Number of cancelled launches that a journey's control lists. It bounds the size of that
/// document. Another cancellation replaces the oldest.
pub const CANCELLED_LAUNCHES_KEPT_MAX: usize = 250;
/// How long the previous versions and instances are kept, so that an operation can be reverted. A
/// later revert that needs them is rejected.
pub const REVERTIBLE_FOR: TimeSpan = TimeSpan::from_days(7);
/// Maximum number of filtered pauses and stops in effect for one journey. Each filter is evaluated
/// at every entry. An operation that would add another is rejected.
pub const FILTERS_PER_JOURNEY_MAX: usize = 32;
/// Maximum number of steps in a journey. A step's index must fit in 16 bits. A larger journey fails
/// validation.
pub const STEPS_PER_JOURNEY_MAX: usize = 1_000;
/// Maximum value of `concurrent`, the number of running instances per key. It equals the instance
/// limit of a customer. A larger value fails validation.
pub const CONCURRENT_MAX: i64 = 1_000;
/// Maximum number of items in one list, such as the branches of a wait, the arms of a split or a
/// list of rules. Each item may be evaluated for every event of the customer. A longer list fails
/// validation.
pub const RULES_PER_LIST_MAX: usize = 100;
/// Maximum number of messages that a frequency cap can allow. Each message is remembered for the
/// cap's whole window. A larger value fails validation.
pub const CAP_MAX: i64 = 1_000;
/// Maximum number of standing conditions: segments and `qualify` triggers together. Publishing a
/// condition evaluates it for every customer, and each matching customer stores about 10 bytes. A
/// further condition fails validation.
pub const CONDITIONS_MAX: usize = 1_000;
/// Maximum size of a global variable's text, which is meant to be a word that conditions compare. A
/// longer text is rejected.
pub const CONTEXT_TEXT_SIZE_BYTES_MAX: usize = 256;
/// Maximum window of a frequency cap. It allows a cap of "once a year". A longer window fails
/// validation.
pub const CAP_SPAN_MAX: TimeSpan = TimeSpan::from_days(366);
/// Default for how long frequency caps and quiet hours can defer a message. After that, the message
/// is skipped.
pub const DEFER_SPAN_DEFAULT: TimeSpan = TimeSpan::from_days(3);
/// Maximum size of a purpose name. Consent platforms use one or two words. A longer name fails
/// validation.
pub const PURPOSE_SIZE_BYTES_MAX: usize = 64;
/// Maximum number of arms in an experiment, not counting the control. Each arm needs thousands of
/// customers for a significant result. More arms fail validation.
pub const EXPERIMENT_ARMS_MAX: usize = 20;
/// Minimum weight of an arm, because weights are stored in thousandths. A smaller weight fails
/// validation.
pub const WEIGHT_MIN: f64 = 0.001;
/// Maximum weight of an arm. Another arm that got one customer in a million would be useless. A
/// larger weight fails validation.
pub const WEIGHT_MAX: f64 = 1_000_000.0;
/// Maximum number of values in one YAML file, with aliases expanded. A journey of 1,000 steps has
/// about 20,000 values. A larger file fails validation.
pub(crate) const YAML_NODES_MAX: usize = 250_000;
/// Maximum nesting depth of YAML. The deepest document in the language has 8 levels. A deeper file
/// fails validation.
pub(crate) const YAML_DEPTH_MAX: usize = 64;
/// Maximum size of one document's source text, which the metadata group stores. The largest
/// email template fits with its indentation. A larger document fails validation.
pub const DOCUMENT_TEXT_SIZE_BYTES_MAX: usize = 512 * 1024;
/// Maximum size of each text in a diagnostic, which can quote a name of any length. A longer text is
/// truncated.
pub(crate) const DIAGNOSTIC_TEXT_SIZE_BYTES_MAX: usize = 4 * 1024;
/// Maximum size of a title, an owner, an exit reason or an outcome. Each is displayed as one line
/// or table cell. A longer text fails validation.
pub const LINE_SIZE_BYTES_MAX: usize = 256;

const _: () = assert!(
    STEPS_PER_JOURNEY_MAX <= u16::MAX as usize,
    "a step index has 16 bits"
);

/// Maximum number of expressions in an `inbound_webhook` document, which bounds the work for one
/// request. A larger document fails validation.
pub(crate) const WEBHOOK_EXPRESSIONS_MAX: usize = 1_000;

/// Maximum number of identifying traits. Each is compared for every pair of customers that may be
/// the same person. A longer list fails validation.
pub const IDENTIFYING_TRAITS_MAX: usize = 16;

/// Maximum number of customers with the same value that are compared pairwise. A value that more
/// customers share is a placeholder or a common name, so it yields no candidate pairs.
pub const MATCH_BLOCK_MAX: usize = 50;

/// Maximum value of a detector's `times`. A customer stores twice this many events per detector. A
/// larger value fails validation.
pub const DETECTOR_TIMES_MAX: i64 = 8;

/// Maximum number of questions that the budget of an `ask` step can allow. More questions belong in
/// a form. A larger value fails validation.
pub const ASK_BUDGET_MAX: i64 = 100;

/// Maximum number of arms in a decision. Each arm keeps a probability of at least 1%, and most of
/// the traffic must remain for the best arm. More arms fail validation.
pub const DECISION_ARMS_MAX: usize = 40;

/// Maximum number of features in a decision or prediction. The size of the model is quadratic in
/// this number. More features fail validation.
pub const FEATURES_MAX: usize = 16;

/// Maximum share of decisions that explore by choosing an arm at random. A larger share fails
/// validation.
pub const EXPLORE_MAX: f64 = 0.5;

/// Minimum `inactive_for` of a retention rule. Expiry forgets the customer's event ids, so it must
/// not end their deduplication early. The limit also catches `30m` written for 30 months.
pub const INACTIVE_FOR_MIN: TimeSpan = journey_types::limits::DEDUPE_WINDOW;

/// Earlier versions of one content that are retained for waiting instances. Every node compiles
/// them with each catalog, and a message that fails to render tries each of them.
pub const EARLIER_CONTENT_VERSIONS_MAX: usize = 10;
/// Maximum number of fields, and of topics, in a sign-up form. A confirmation link carries them.
pub const FORM_ROWS_MAX: usize = 10;
/// Maximum size of a form's consent text. A subscriber stores one copy for each topic.
pub const FORM_TEXT_SIZE_BYTES_MAX: usize = 1_000;
/// Number of hexadecimal digits of its hash that identify a form's version in links: 48 bits.
pub const FORM_REVISION_DIGITS: usize = 12;
