//! Limits of the relay. Each lane has its own capacity.

use std::time::Duration;

/// Maximum number of messages in one batch: as many as an ingest request has events.
pub(super) const BATCH_MESSAGES_MAX: usize = 1_000;

/// Size at which a lane takes no further senders: about 30,000 address lookups, which fill a batch
/// of messages and a batch of receipts for each of 16 partitions.
pub(super) const OUTBOX_SIZE_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Estimated memory of a delivery in an outbox beyond its encoded messages.
pub(super) const DELIVERY_OVERHEAD_BYTES: usize = 384;

/// How long a delivery can wait in an outbox: as long as one call can take. It is then dropped, so
/// that an unavailable partition does not fill the outbox and no outdated copy arrives much later.
pub(super) const DELIVERY_WAIT_MAX: Duration = journey_node::limits::READ_MAX;

/// Maximum number of concurrent calls for deliveries that a batch could not make. It is enough to
/// fill the log entries of a node's partitions.
pub(super) const SINGLE_CALLS_MAX: usize = 512;

/// Pause between two recoveries of a partition's address lookups: about one leader election.
pub(super) const RECOVERY_PAUSE: Duration = Duration::from_secs(3);
