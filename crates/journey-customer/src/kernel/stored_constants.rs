//! Constants that `apply` reads and that appear in neither facts nor state. They must never change
//! after a release, or replicas would build different states from the same journal. To change one,
//! first move it into the facts.

use journey_types::TimeSpan;

/// The deduplication window for event IDs.
pub const DEDUPE_WINDOW: TimeSpan = journey_types::limits::DEDUPE_WINDOW;
/// Individual events kept for windowed aggregates. Counts are exact up to this number and then
/// saturate.
pub const WINDOW_EVENTS_MAX: usize = 1_000;
/// Event names with a summary, per customer. A customer rarely uses more than a few dozen, and every
/// event copies all summaries.
pub const SUMMARIZED_NAMES_MAX: usize = 100;
/// 64-bit words in the Bloom filter of further event names: under 1% false positives for 300 names.
pub const OVERFLOW_FILTER_WORDS: usize = 64;
/// How far two tools' times of one event can differ, when an import compares their summaries.
pub const IMPORT_CLOCK_SKEW_MAX: TimeSpan = TimeSpan::from_secs(5 * 60);
/// Event IDs in the head row. Few, because that row is rewritten with every event.
pub const DEDUPE_OPEN_IDS_MAX: usize = 16;
/// Event IDs per chunk. A chunk is stored in segments that each hold as many IDs as the head row.
pub const DEDUPE_CHUNK_IDS_MAX: usize = 128;
/// The earliest attempts of an effect that are kept, to show how it first failed.
pub const ATTEMPTS_KEPT_FIRST: usize = 3;
/// The latest attempts that are kept. With the earliest ones, they cover a default retry budget.
pub const ATTEMPTS_KEPT_LAST: usize = 17;
/// How long the deletion of a trait is remembered, so that an older event cannot restore the trait.
pub const TRAIT_DELETIONS_KEPT_FOR: TimeSpan = TimeSpan::from_days(30);
/// Trait deletions that are remembered; the oldest is evicted first. A customer has tens of traits,
/// so more deletions indicate generated names.
pub const TRAIT_DELETIONS_MAX: usize = 256;
/// Answers about consent that are remembered: a company has a few purposes, each on a few channels.
pub const CONSENT_ANSWERS_MAX: usize = 256;
/// Participations that a customer keeps per journey; the oldest is evicted first. A journey has
/// only a few experiments at a time.
pub const PARTICIPATIONS_MAX: usize = 64;
/// Operations whose counts a version of a journey keeps: all that are remembered.
pub const OPERATIONS_COUNTED_MAX: usize = 250;

/// Senders whose latest relay message is remembered: twice the limit on a person's identifiers. The
/// least recent sender is evicted first.
pub const SENDERS_MAX: usize = 2_000;

/// Transferred effects whose new owner a customer remembers: equal to the instance limit.
pub const MOVED_EFFECTS_MAX: usize = 1_000;

/// Points in a customer's emotion curve: weeks of surveys and problems.
pub const CURVE_POINTS_MAX: usize = 32;

/// Events that one detector keeps per customer: twice the highest configurable count.
pub const DETECTOR_HITS_MAX: usize = 16;

/// Distinct event names that a journey counts as the next move after a struggle.
pub const NEXT_MOVES_MAX: usize = 64;

/// Closed trials that a customer keeps for an erasure to unlearn. Older ones stay in the sums,
/// which name nobody.
pub const CLOSED_TRIALS_MAX: usize = 64;

/// Closed cases of bad outcomes that a customer keeps for an erasure to unlearn. Any event can open
/// a case, so cases do not count towards [`CLOSED_TRIALS_MAX`], where they would evict decisions.
pub const CLOSED_CASES_MAX: usize = 64;

/// Model sums of one placement or journey, across workspaces and shapes. The least recently used is
/// evicted first.
pub const MODELS_MAX: usize = 1_024;

/// Finished messages that a customer keeps in the state, so that a receipt reads no further rows.
/// Most receipts come before the next message does. Older messages move to the message history.
pub const FINISHED_MESSAGES_MAX: usize = 10;

/// Size at which a block of the message history is closed: about twelve broadcasts. The open block
/// is written with each change of the customer, and a row must also fit the largest message.
pub const MESSAGE_BLOCK_SIZE_BYTES: usize = 1_024;

/// Segments of a customer's message history: 3,000 messages or more. A merge moves all of them in
/// one journal entry. The oldest are deleted first.
pub const MESSAGE_SEGMENTS_MAX: u64 = 256;

/// Size of a message's stored subject or address. Mail clients show much less of a subject.
pub const MESSAGE_DETAIL_SIZE_BYTES_MAX: usize = 200;

/// Opens and clicks of one message whose time is kept for attribution, of each kind. The earliest is
/// evicted first, and matters only for an order that arrives after all the others.
pub const MESSAGE_TOUCHES_MAX: usize = 4;

/// Orders and refunds that a customer keeps: a year of weekly orders. The refund of an earlier order
/// reduces only the total revenue.
pub const ORDERS_KEPT_MAX: usize = 50;

/// Experiment arms of a message in the history, so that the largest message fits a row.
pub const MESSAGE_ARMS_MAX: usize = 4;

/// Messages in a customer's message log: three months of daily messages.
pub const LOG_ENTRIES_MAX: usize = 100;

/// Total size of the text in a customer's message log: an eighth of the state size limit.
pub const LOG_SIZE_BYTES_MAX: usize = 128 * 1024;

/// Size above which only the newest entry is kept, apart from [`LOG_SIZE_BYTES_MAX`]. No message of
/// stored format 4 reaches it with its address.
pub const LARGE_LOG_ENTRY_SIZE_BYTES: usize = 132 * 1024;

/// How long a text without a score makes the emotion unknown: the half-life of valence, after which
/// even the worst score would no longer be notable.
pub const UNSCORED_TEXT_KEPT_FOR: TimeSpan = TimeSpan::from_days(3);

/// Texts without a score whose time a customer keeps: the scorer backlogs of two merged customers.
pub const UNSCORED_TEXTS_MAX: usize = 64;

/// How long the status and the idempotency key of a transactional message are kept: as long as the
/// id of an event.
pub const SENDS_KEPT_FOR: TimeSpan = DEDUPE_WINDOW;

/// Transactional messages whose status a customer keeps: three an hour for a week, in about a tenth
/// of the state size limit.
pub const SENDS_KEPT_MAX: usize = 500;

/// How long after a message was sent its bounce starts a fallback. Dead addresses bounce within
/// minutes, and a much later substitute would surprise the customer.
pub const LATE_FALLBACK_WITHIN: TimeSpan = TimeSpan::from_hours(1);

const _: () = assert!(
    DEDUPE_CHUNK_IDS_MAX.is_multiple_of(DEDUPE_OPEN_IDS_MAX),
    "a chunk is made of full segments"
);

/// Cohorts of sent emails that a journey's counts keep: the hours of the safety brake's longest
/// window, which is a week, and the current hour.
pub const COHORTS_MAX: usize = 7 * 24 + 1;

/// Maximum number of a customer's records of parallel runs: about 100 messages with their rows in
/// the send log, in about 12 KiB. The oldest is evicted, and reports then skip that period.
pub const RUN_RECORDS_MAX: usize = 200;

#[cfg(test)]
mod tests;
