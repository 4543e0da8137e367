//! The limits of the live event view and of rejected events, each with its reason.

use std::time::Duration;

use journey_types::TimeSpan;
use journey_types::limits::DEDUPE_WINDOW;

const KIB: usize = 1024;
const MIB: usize = 1024 * KIB;

/// How long a rejected event is stored. Within the deduplication window, a replay is a duplicate if
/// the sender has meanwhile resent the event.
pub(super) const RETENTION: TimeSpan = DEDUPE_WINDOW;

/// Maximum size of one sender's rejected events on a node: about 10,000 events of 1 KiB.
pub(super) const SENDER_SIZE_BYTES_MAX: usize = 16 * MIB;

/// Size of all rejected events above which a sender can only replace its own. They are also held in
/// memory.
pub(super) const NODE_SIZE_BYTES_MAX: usize = 128 * MIB;

/// Size that a sender can use even on a full node, so that other senders cannot block it.
pub(super) const SENDER_SIZE_BYTES_MIN: usize = 256 * KIB;

/// Size at which a file is complete. Each change rewrites a whole file.
pub(super) const FILE_SIZE_BYTES: usize = 128 * KIB;

/// The memory of a record beyond its encoded size: its structs and their allocations.
pub(super) const RECORD_OVERHEAD_BYTES: usize = 640;

/// Maximum size of an event's properties as JSON: twice the limit of their encoded form.
pub(super) const PROPERTIES_SIZE_BYTES_MAX: usize =
    2 * journey_types::limits::PROPERTIES_SIZE_BYTES_MAX;

/// Maximum size of a payload. It is only read by people, and its start shows what was sent.
pub(super) const PAYLOAD_SIZE_BYTES_MAX: usize = 8 * KIB;

/// Maximum size of a message, an id or a name. Valid ids and names are shorter.
pub(super) const TEXT_SIZE_BYTES_MAX: usize = KIB;

/// Maximum number of filters in use on a node. Each batch is checked against all of them.
pub(super) const FILTERS_MAX: usize = 64;

/// How long a filter stays in use without a call. Viewers call about once a second.
pub(super) const FILTER_LEASE: Duration = Duration::from_secs(10);

/// Maximum number of events that a node records per second for one filter. Nobody reads more.
pub(super) const LIVE_EVENTS_PER_SECOND_MAX: u32 = 100;

/// Maximum size of the events that a node holds for one filter: several seconds at the full rate.
pub(super) const LIVE_SIZE_BYTES_MAX: usize = MIB;

/// Number of events that a node returns to a viewer without a cursor: one screen.
pub(super) const LIVE_EVENTS_FIRST: usize = 50;

/// How long a new event is withheld. By then, an event for a merged id has reached its customer.
pub(super) const LIVE_DELAY: Duration = Duration::from_millis(300);

/// Maximum number of journey entries that a node remembers for viewers, at about 100 bytes each.
pub(super) const ENTRIES_MAX: usize = 32_768;

/// Maximum number of customers in one erasure check, so that the leader answers within a second.
pub(super) const ERASURE_CHECKS_PER_CALL_MAX: usize = 1_000;

/// Addresses of one record that are checked for erasures. Each takes a read, and a profile has few.
pub(super) const ADDRESSES_PER_RECORD_MAX: usize = 8;
