//! Limits that several layers share.

use crate::time::TimeSpan;

/// Maximum size of a workspace, customer, source or event ID. It fits a URL or an email address,
/// and two IDs stay well below the size limit of a storage key. A longer ID is rejected.
pub const ID_SIZE_BYTES_MAX: usize = 256;
/// Maximum size of the ID of a journey, step or content document. A longer ID is rejected.
pub const AUTHORED_ID_SIZE_BYTES_MAX: usize = 64;
/// Maximum size of an event name. A longer name is rejected.
pub const EVENT_NAME_SIZE_BYTES_MAX: usize = 128;
/// Maximum size of the name of the operator who pauses or stops a journey: one line with a person
/// and a ticket. A longer name is truncated.
pub const INSTRUCTOR_SIZE_BYTES_MAX: usize = 128;
/// The highest priority of a journey. A larger value fails validation.
pub const PRIORITY_MAX: u8 = 100;
/// Maximum encoded size of one event's properties: a wholesale order of 1,000 items. A larger event
/// is rejected with `properties_too_large`.
pub const PROPERTIES_SIZE_BYTES_MAX: usize = 128 * 1024;
/// Maximum nesting depth of a value: deep enough for any real payload, and shallow enough that
/// recursion cannot overflow the stack. A deeper event is rejected with `properties_too_deep`.
pub const VALUE_DEPTH_MAX: usize = 32;
/// Maximum nesting depth that the JSON parser accepts, so that its recursion cannot overflow the
/// stack. Deeper text is a parse error. The caller rejects a value deeper than [`VALUE_DEPTH_MAX`]
/// with its own, more specific error.
pub const JSON_DEPTH_MAX: usize = 128;
/// How far an event's `occurred_at` can be ahead of its arrival, to tolerate wrong clocks. An event
/// further in the future is rejected.
pub const OCCURRED_AHEAD_MAX: TimeSpan = TimeSpan::from_hours(24);
/// Maximum delay in a journey: ten years. A step that computes a later due time fails.
pub const DELAY_MAX: TimeSpan = TimeSpan::from_days(3_653);
/// The deduplication window: how long an accepted event ID is remembered, by turn timestamp. After
/// it, the same ID is accepted as a new event.
pub const DEDUPE_WINDOW: TimeSpan = TimeSpan::from_days(7);
/// Maximum number of one customer's event IDs in the deduplication window. No ID in the window may
/// be forgotten, so further events are rejected with `HOT_CUSTOMER`.
pub const DEDUPE_IDS_MAX: usize = 65_536;
/// Maximum number of concurrent instances per customer, including parallel branches. A further
/// entry is skipped with `too_many_instances`, and a step that would start further branches fails.
pub const INSTANCES_PER_CUSTOMER_MAX: usize = 1_000;
/// Maximum size of one customer's state, not counting its remembered event IDs. An event or
/// enrollment that would exceed it is rejected. Timers and outcomes cannot be rejected, so the
/// instances that they would advance are parked.
pub const CUSTOMER_STATE_SIZE_BYTES_MAX: usize = 1024 * 1024;
/// Maximum size of one instance's `vars`, which count toward the customer's state. A step that
/// would exceed it fails.
pub const VARS_SIZE_BYTES_MAX: usize = 16 * 1024;
/// Maximum number of commands in one customer's mailbox, not counting claims. Further commands are
/// rejected with `HOT_CUSTOMER`.
pub const CUSTOMER_MAILBOX_MAX: usize = 64;
/// Maximum size of one turn's facts, so that they fit in a log entry. The remaining work continues
/// in another turn at the same timestamp.
pub const TURN_SIZE_BYTES_MAX: usize = 1024 * 1024;
/// Maximum number of steps in one turn, so that one customer cannot block its partition. The
/// remaining work continues in another turn.
pub const TURN_STEPS_MAX: usize = 4_096;
/// Maximum number of steps of one instance in one turn. It interrupts infinite loops that have no
/// wait. The instance continues in another turn.
pub const INSTANCE_STEPS_PER_TURN_MAX: usize = 256;
/// Maximum depth of events that raise events, and of journeys that start journeys. It ends cycles:
/// a step that would go deeper fails.
pub const EMIT_DEPTH_MAX: usize = 16;

const _: () = assert!(
    INSTANCE_STEPS_PER_TURN_MAX <= TURN_STEPS_MAX,
    "one instance fits in a turn"
);

/// Maximum number of producers that number their events. With the limits below, a partition's
/// producer state fits in the first record of a snapshot. A further producer is rejected.
pub const PRODUCERS_MAX: usize = 64;
/// Maximum number of source partitions across all producers, mostly Kafka partitions. A watermark
/// advance that would add more is rejected.
pub const SOURCE_PARTITIONS_MAX: usize = 4_096;
/// Maximum number of positions beyond the watermarks that a partition remembers. A built-in source
/// leaves at most 2,000. Further numbered events are rejected until a watermark advances.
pub const POSITIONS_TAKEN_MAX: usize = 100_000;
/// Maximum size of a watermark's note: the longest topic name and two numbers. An advance with a
/// longer note is rejected.
pub const NOTE_SIZE_BYTES_MAX: usize = 320;
/// Maximum number of rejected source records that are listed per producer: enough to see what they
/// have in common. The oldest is evicted first.
pub const REJECTED_RECORDS_MAX: usize = 100;
/// Maximum size of a rejected record's location and of its reason. An advance with a longer text is
/// rejected.
pub const REJECTED_TEXT_SIZE_BYTES_MAX: usize = 64;
/// Maximum number of rejected records in one watermark advance: about 400 KiB of a log entry. A
/// larger advance is rejected.
pub const REJECTED_PER_ADVANCE_MAX: usize = 2_000;
/// Default quota of a workspace's images, including hidden ones. A further image is rejected.
pub const WORKSPACE_IMAGES_DEFAULT: u64 = 2_000;
/// Default quota of the total size of a workspace's images and waiting attachments. The default
/// number of images cannot fill it. A file that would exceed it is rejected.
pub const WORKSPACE_FILES_SIZE_BYTES_DEFAULT: u64 = 4 * 1024 * 1024 * 1024;
