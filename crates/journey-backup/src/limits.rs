//! Limits of backup files.

use std::time::Duration;

/// Buffered bytes at which a backup file is flushed. Large writes need few system calls, but every
/// partition has such a buffer.
pub const WRITE_SIZE_BYTES: usize = 1024 * 1024;

/// Size of every part of a multipart upload except the last. Cloudflare R2 requires equal parts.
/// S3 allows 10,000 parts, so a partition's file can have 78 GiB.
pub const PART_SIZE_BYTES: usize = 8 * 1024 * 1024;

/// Retries of an S3 request. The AWS SDKs default to two, but here one failure ends a long backup.
pub const S3_RETRIES_MAX: usize = 5;

/// Delay before the first retry. It roughly doubles, so an unreachable service fails in seconds.
pub const S3_BACKOFF_FIRST: Duration = Duration::from_millis(200);

/// Maximum delay between retries, as in the AWS SDKs.
pub const S3_BACKOFF_MAX: Duration = Duration::from_secs(20);

/// Time for which each try of a request is repeated while S3 answers `SlowDown`, which lasts until
/// S3 has scaled the prefix. All tries together wait for three minutes.
pub const S3_SLOW_DOWN_TIME_MAX: Duration = Duration::from_secs(30);

/// Maximum delay between those repetitions, so that a backup continues soon after the throttling.
pub const S3_SLOW_DOWN_BACKOFF_MAX: Duration = Duration::from_secs(2);

/// Time after which a request is not retried. Retries reuse a signature, which lasts 15 minutes.
pub const S3_RETRY_TIME_MAX: Duration = Duration::from_secs(10 * 60);

/// Timeout of a connection with its proxy tunnel and TLS handshake. It allows for lost packets.
pub const S3_CONNECT_MAX: Duration = Duration::from_secs(20);

/// Timeout of a request up to the response headers: twice the time for a part at 1 Mbit/s.
pub const S3_RESPONSE_MAX: Duration = Duration::from_secs(150);

/// Timeout between two pieces of a response body, as in the AWS SDK for Python.
pub const S3_STALL_MAX: Duration = Duration::from_secs(60);

/// Maximum size of an error response that is parsed. The largest ones quote the signed request.
pub const S3_ERROR_SIZE_BYTES_MAX: usize = 64 * 1024;

/// Bytes read from a local backup file at a time, so that a large file is streamed.
pub const READ_SIZE_BYTES: usize = 1024 * 1024;

/// Maximum size of an encrypted record. It fits the largest snapshot record or document, plus the
/// encryption overhead. A reader treats a longer record as corruption.
pub const FRAME_SIZE_BYTES_MAX: usize = 65 * 1024 * 1024;

/// Maximum size of a file that is read into memory in full, such as the manifest. A larger file is
/// never written, and is reported as damaged. A partition takes about 300 bytes of the manifest.
pub const SMALL_FILE_SIZE_BYTES_MAX: usize = 256 * 1024 * 1024;

/// Bytes by which the `keys` file may exceed [`SMALL_FILE_SIZE_BYTES_MAX`] for each customer of the
/// backup, so that all of them can be erased. After a compaction, an erased customer and each of
/// the customer's address records take a few hundred bytes.
pub const KEYS_SIZE_BYTES_PER_CUSTOMER: usize = 2 * 1024;

/// Destroyed keys at which the background job compacts a `keys` file. A compaction reads the whole
/// backup. That many erasures have already read about as many slots.
pub const COMPACTION_KEYS_MIN: usize = 4_096;

/// Destroyed keys above which an erasure compacts the `keys` file itself. At up to 4 KiB each, they
/// would take 256 MiB. The limit is high because an erasure may run within a call with a deadline.
pub const UNCOMPACTED_KEYS_MAX: usize = 65_536;

/// Maximum length of a chain of incremental backups. A restore buffers 2 MiB of each backup, and a
/// damaged backup breaks all later ones. At the limit, the next backup is a full backup. A reader
/// reports a longer chain as damaged.
pub const CHAIN_BACKUPS_MAX: usize = 100;

const _: () = assert!(
    FRAME_SIZE_BYTES_MAX > journey_partition::limits::SNAPSHOT_RECORD_SIZE_BYTES_MAX + 1024,
    "every record of a snapshot fits a frame"
);
