//! Limits of backup files.

/// Buffered bytes at which a backup file is flushed. Large writes need few system calls on a disk.
/// In a bucket, each write is one part of a multipart upload, which allows 10,000 parts.
pub const WRITE_SIZE_BYTES: usize = 8 * 1024 * 1024;

/// Bytes read from a local backup file at a time, so that a large file is streamed.
pub const READ_SIZE_BYTES: usize = 1024 * 1024;

/// Maximum size of an encrypted record. It fits the largest snapshot record or document, plus the
/// encryption overhead. A reader treats a longer record as corruption.
pub const FRAME_SIZE_BYTES_MAX: usize = 65 * 1024 * 1024;

/// Maximum size of the manifest and of the `keys` file, which are read into memory in full. A
/// larger file is reported as damaged. A partition takes about 300 bytes of the manifest. An erased
/// customer takes at most 4 KiB of `keys`, and a customer who was once merged with an erased
/// customer takes their full size.
pub const SMALL_FILE_SIZE_BYTES_MAX: usize = 256 * 1024 * 1024;

/// Maximum length of a chain of incremental backups. A restore buffers 2 MiB of each backup, and a
/// damaged backup breaks all later ones. At the limit, the next backup is a full backup. A reader
/// reports a longer chain as damaged.
pub const CHAIN_BACKUPS_MAX: usize = 100;

const _: () = assert!(
    FRAME_SIZE_BYTES_MAX > journey_partition::limits::SNAPSHOT_RECORD_SIZE_BYTES_MAX + 1024,
    "every record of a snapshot fits a frame"
);
