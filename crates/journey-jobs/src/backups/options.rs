//! The backup settings of a node.

use std::path::PathBuf;
use std::time::Duration;

use journey_backup::S3Options;

/// The destination, the key and the schedule of backups.
#[derive(Debug, Clone)]
pub struct BackupOptions {
    /// The default destination: a directory or a bucket.
    pub to: Option<String>,
    /// The file with the encryption key.
    pub key_file: Option<PathBuf>,
    /// The interval between scheduled backups. `None` turns the schedule off.
    pub every: Option<Duration>,
    /// The interval between full backups. `None` makes every backup a full one.
    pub full_every: Option<Duration>,
    /// The number of backups that the schedule keeps.
    pub keep: u32,
    /// The connection to buckets.
    pub s3: S3Options,
}
