//! Bounds of backups, each with its reason.

/// Bytes that are gathered before they are written: few calls on a disk, and on a bucket one part,
/// of which there may be 10,000.
pub const WRITE_SIZE_BYTES: usize = 8 * 1024 * 1024;

/// Bytes read at a time.
pub const READ_SIZE_BYTES: usize = 1024 * 1024;

/// The longest sealed record: the longest of a snapshot, or a document, with room for the seal.
pub const FRAME_SIZE_BYTES_MAX: usize = 65 * 1024 * 1024;

/// The longest manifest and the longest file of keys: they are read whole. A partition takes about
/// 300 bytes of the one, a forgotten customer at most 4 KiB of the other, and one who had
/// been one with her as much as he has.
pub const SMALL_FILE_SIZE_BYTES_MAX: usize = 256 * 1024 * 1024;

/// Backups that read together at most, each going on from the one before: a restore has 2 MiB of
/// each in hand, and one that is damaged takes all behind it along.
pub const CHAIN_BACKUPS_MAX: usize = 100;

const _: () = assert!(
    FRAME_SIZE_BYTES_MAX > journey_partition::limits::SNAPSHOT_RECORD_SIZE_BYTES_MAX + 1024,
    "every record of a snapshot fits a frame"
);
