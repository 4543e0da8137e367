//! Numbers that `apply` reads, and that stand neither in a fact nor in the state: another value
//! would make another state of the same journal, on some replicas earlier than on others. They stay
//! as they were released; a number that has to change goes into the facts first.

use journey_types::TimeSpan;

/// The deduplication window for event IDs.
pub const DEDUPE_WINDOW: TimeSpan = journey_types::limits::DEDUPE_WINDOW;
/// Individual events kept for windowed aggregates. Counts are exact up to this number and then
/// saturate.
pub const WINDOW_EVENTS_MAX: usize = 1_000;
/// Event IDs in the head row. Few, because that row is rewritten with every event.
pub const DEDUPE_OPEN_IDS_MAX: usize = 16;
/// Event IDs per chunk. A chunk is stored in segments that each hold as many IDs as the head row.
pub const DEDUPE_CHUNK_IDS_MAX: usize = 128;
/// Attempts of an effect that are kept from the beginning: how it failed when it was fresh.
pub const ATTEMPTS_KEPT_FIRST: usize = 3;
/// Attempts of an effect that are kept up to now: with the first ones all of a default budget.
pub const ATTEMPTS_KEPT_LAST: usize = 17;
/// How long the deletion of a trait is remembered, so that an older event cannot restore the trait.
pub const TRAIT_DELETIONS_KEPT_FOR: TimeSpan = TimeSpan::from_days(30);
/// Removed traits that are remembered; the oldest go first. A customer has tens of traits: more are
/// names that a program made up.
pub const TRAIT_DELETIONS_MAX: usize = 256;
/// Answers about consent that are remembered: a company has a few purposes, each on a few channels.
pub const CONSENT_ANSWERS_MAX: usize = 256;
/// Experiments of one journey that a customer is remembered to have taken part in; those longest ago go
/// first. A journey has a few at a time.
pub const PARTICIPATIONS_MAX: usize = 64;
/// Operations whose counts a version of a journey keeps: all that are remembered.
pub const OPERATIONS_COUNTED_MAX: usize = 250;

/// Senders whose newest relay message is remembered; who wrote longest ago goes first. Twice as
/// many as a person has identifiers.
pub const SENDERS_MAX: usize = 2_000;

/// Effects of which a customer remembers where they went: as many as it may have instances.
pub const MOVED_EFFECTS_MAX: usize = 1_000;

/// Points of a customer's curve: weeks of surveys and troubles.
pub const CURVE_POINTS_MAX: usize = 32;

/// Events that one detector remembers of a customer: twice as many as it may be told to count.
pub const SIGHTINGS_MAX: usize = 16;

/// Events that the counts of a journey tell apart as what people did after a struggle.
pub const NEXT_MOVES_MAX: usize = 64;

/// Closed trials that a customer keeps for an erasure to unlearn. Older ones stay in the sums, which name nobody.
pub const TAUGHT_TRIALS_MAX: usize = 64;

/// Closed cases of bad outcomes that a customer keeps for an erasure to unlearn. Any event can open a
/// case, so cases do not count towards [`TAUGHT_TRIALS_MAX`], where they would evict decisions.
pub const TAUGHT_CASES_MAX: usize = 64;

/// Sums of one placement or journey, over workspaces and shapes; those longest unused go first.
pub const MODELS_MAX: usize = 1_024;

/// Finished messages whose status a customer keeps, so that a late receipt can change it. Most
/// receipts come before the next message does.
pub const FINISHED_MESSAGES_MAX: usize = 10;

/// Messages in a customer's message log: three months of daily messages.
pub const LOG_ENTRIES_MAX: usize = 100;

/// Total size of the text in a customer's message log: the largest message, or an eighth of the
/// state size limit.
pub const LOG_SIZE_BYTES_MAX: usize = 128 * 1024;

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

#[cfg(test)]
mod tests;

/// Cohorts of sent emails that a journey's counts keep: the hours of the safety brake's longest
/// window, which is a week, and the current hour.
pub const COHORTS_MAX: usize = 7 * 24 + 1;
