//! Limits of the outbound stream.

use std::time::Duration;

/// Maximum number of records in one response. A record has at most about 2 KiB, so a response stays
/// below the 4 MiB that gRPC clients accept by default.
pub const READ_RECORDS_MAX: u32 = 1_000;
/// Maximum wait of a read for new records. It is below the clients' timeout of 30 s.
pub const READ_WAIT_MAX: Duration = Duration::from_secs(20);
/// Interval between polls of a reader that has caught up. Each poll contacts every partition leader.
pub const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Maximum number of archive pages that one partition scans for a read, so that a narrow filter
/// does not block other readers. The reader continues in its next call.
pub(super) const SCANNED_PAGES_MAX: usize = 8;
/// Maximum size of a consumer's name, which is a metric label.
pub(super) const CONSUMER_NAME_SIZE_BYTES_MAX: usize = 64;
/// Number of attempts to change a consumer while other callers change it too.
pub(super) const CHANGE_ATTEMPTS_MAX: usize = 8;
