//! Bounds that several floors share, each with its reason.

use crate::time::TimeSpan;

/// Bytes of a workspace, customer, source or event id: long enough for a URL or an e-mail address,
/// short enough that a key of two ids stays far below a storage key's limit.
pub const ID_SIZE_BYTES_MAX: usize = 256;
/// Maximum size of the ID of a journey, step or content document.
pub const AUTHORED_ID_SIZE_BYTES_MAX: usize = 64;
/// Maximum size of an event name.
pub const EVENT_NAME_SIZE_BYTES_MAX: usize = 128;
/// Bytes of the name of whoever pauses or stops a journey: a person and a ticket fit on one line.
pub const INSTRUCTOR_SIZE_BYTES_MAX: usize = 128;
/// Maximum encoded size of one event's properties.
pub const PROPERTIES_SIZE_BYTES_MAX: usize = 32 * 1024;
/// Nesting of a value: deep enough for any real payload, shallow enough that recursion over it
/// cannot overflow.
pub const VALUE_DEPTH_MAX: usize = 32;
/// Nesting of a JSON text that is read at all, so that recursion over it cannot overflow; whoever
/// takes the value in refuses what lies deeper than [`VALUE_DEPTH_MAX`] in words of its own.
pub const JSON_DEPTH_MAX: usize = 128;
/// How far an event's `occurred_at` can be ahead of its arrival.
pub const OCCURRED_AHEAD_MAX: TimeSpan = TimeSpan::from_hours(24);
/// Maximum delay in a journey: ten years.
pub const DELAY_MAX: TimeSpan = TimeSpan::from_days(3_653);
/// The deduplication window: how long an accepted event ID is remembered, by turn timestamp.
pub const DEDUPE_WINDOW: TimeSpan = TimeSpan::from_days(7);
/// Maximum number of one customer's event IDs in the deduplication window. No ID in the window may
/// be forgotten, so further events are rejected with `HOT_CUSTOMER`.
pub const DEDUPE_IDS_MAX: usize = 65_536;
/// Maximum number of concurrent instances per customer.
pub const INSTANCES_PER_CUSTOMER_MAX: usize = 1_000;
/// Maximum size of one customer's state, not counting its remembered event IDs.
pub const CUSTOMER_STATE_SIZE_BYTES_MAX: usize = 1024 * 1024;
/// Maximum size of one instance's `vars`.
pub const VARS_SIZE_BYTES_MAX: usize = 16 * 1024;
/// Maximum number of commands in one customer's mailbox. Further commands are rejected with
/// `HOT_CUSTOMER`.
pub const CUSTOMER_MAILBOX_MAX: usize = 64;
/// Maximum size of one turn's facts, so that they fit in a log entry. The remaining work continues
/// at the same timestamp.
pub const TURN_SIZE_BYTES_MAX: usize = 1024 * 1024;
/// Maximum number of steps in one turn, so that one customer cannot block its partition.
pub const TURN_STEPS_MAX: usize = 4_096;
/// Maximum number of steps of one instance in one turn. It interrupts infinite loops that have no
/// wait.
pub const INSTANCE_STEPS_PER_TURN_MAX: usize = 256;
/// Maximum depth of events that `emit` raises in response to other events.
pub const EMIT_DEPTH_MAX: usize = 16;

const _: () = assert!(
    INSTANCE_STEPS_PER_TURN_MAX <= TURN_STEPS_MAX,
    "one instance fits in a turn"
);

/// Producers that number their events. With the bounds below, what a partition knows of them fits
/// into the first record of a snapshot.
pub const PRODUCERS_MAX: usize = 64;
/// Tracks of all producers: partitions of topics, mostly.
pub const TRACKS_MAX: usize = 4_096;
/// Positions beyond the watermarks that a partition remembers: a source leaves 2,000 at most.
pub const POSITIONS_TAKEN_MAX: usize = 100_000;
/// Bytes of the note of a watermark: the longest name of a topic and two numbers.
pub const NOTE_SIZE_BYTES_MAX: usize = 320;
/// Records set aside that are listed of one producer: enough to see what they have in common.
pub const SET_ASIDE_RECORDS_MAX: usize = 100;
/// Bytes of the place and of the reason of such a record.
pub const SET_ASIDE_TEXT_SIZE_BYTES_MAX: usize = 64;
/// Such records in one advance: some 400 KiB of an entry.
pub const SET_ASIDE_PER_ADVANCE_MAX: usize = 2_000;
