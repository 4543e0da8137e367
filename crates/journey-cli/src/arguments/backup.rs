//! `journeyctl backup …`

use std::path::PathBuf;

use clap::Subcommand;
use journey_backup::{BackupName, Location};

/// The backup commands.
#[derive(Debug, Subcommand)]
pub enum BackupCommand {
    /// Create an online backup of all acknowledged data.
    ///
    /// A directory is a path on the machine of the node that journeyctl connects to. To create a
    /// cluster from a backup, use `journeyd restore`.
    #[command(after_help = "Examples:
  journeyctl backup create
  journeyctl backup create --to s3://backups/journeyd --incremental")]
    Create {
        /// Directory or `s3://bucket/prefix` [default: `backup.to` in the node's configuration].
        #[arg(long, value_name = "LOCATION")]
        to: Option<Location>,
        /// Write only the changes since the last backup at that location.
        ///
        /// An incremental backup cannot be restored without the previous backup. If there is none,
        /// a full backup is written.
        #[arg(long)]
        incremental: bool,
    },
    /// List the completed backups at a location, oldest first.
    #[command(after_help = "Examples:
  journeyctl backup list
  journeyctl backup list /var/backups/journeyd")]
    List {
        /// Directory or `s3://bucket/prefix` to read directly, without a node [default: ask the
        /// node for the backups at its `backup.to`].
        #[arg(value_name = "LOCATION")]
        place: Option<Location>,
    },
    /// Check that a backup can be restored; needs no node.
    ///
    /// Reads the backup as a restore does, and checks every checksum, record and partition hash.
    #[command(after_help = "Examples:
  journeyctl backup verify /var/backups/journeyd --key-file backup.key")]
    Verify {
        /// Directory or `s3://bucket/prefix` that contains the backup.
        #[arg(value_name = "LOCATION")]
        place: Location,
        /// Backup name [default: the newest].
        #[arg(long, value_name = "NAME")]
        backup: Option<BackupName>,
        /// File that contains the backup's encryption key.
        #[arg(long, value_name = "FILE")]
        key_file: PathBuf,
    },
    /// Generate an encryption key for backups.
    ///
    /// Anyone who has the key can read the backups. Without the key, they cannot be restored.
    #[command(after_help = "Examples:
  journeyctl backup new-key /etc/journeyd/backup.key")]
    NewKey {
        /// New file to write. Set it as `backup.key-file` on the nodes, and keep a copy elsewhere.
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
}
