//! The manifest of a backup. It is not encrypted and contains no personal data.

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;

use journey_types::{BackupMark, PartitionId, SlotMap, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use crate::BackupError;
use crate::limits::{KEYS_SIZE_BYTES_PER_CUSTOMER, SMALL_FILE_SIZE_BYTES_MAX};

/// The file name of the manifest.
pub(crate) const MANIFEST: &str = "manifest.json";

/// How far a backup's date may be ahead of the clock. Correct clocks differ by much less.
const DATE_AHEAD_MAX: TimeSpan = TimeSpan::from_secs(300);

/// Whether a backup's start time is so far after `now` that one of the two clocks was wrong.
#[must_use]
pub fn is_future_date(began_at: Timestamp, now: Timestamp) -> bool {
    began_at > now.plus(DATE_AHEAD_MAX)
}

/// The name of a backup and of its directory: the start time and the mark.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct BackupName(String);

impl BackupName {
    /// Returns the name for a start time and a mark.
    #[must_use]
    pub fn new(began_at: Timestamp, mark: BackupMark) -> Self {
        // To the second: `20261220T151807Z`.
        let seconds = Timestamp::from_unix_ms(began_at.unix_ms().div_euclid(1_000) * 1_000);
        let time: String = seconds.to_string().replace(['-', ':'], "");
        Self(format!("{time}-{mark}"))
    }

    /// The name of the directory that contains a cluster's restore log.
    pub(crate) fn of_restore_log(cluster_id: u64) -> Self {
        Self(format!("log-{cluster_id:016x}"))
    }

    /// Returns the name as a string.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The time, and then the mark as a number.
    fn sort_key(&self) -> (&str, usize, &str) {
        let (time, mark) = self.0.split_at(self.0.find('-').unwrap_or(self.0.len()));
        (time, mark.len(), mark)
    }
}

/// From the oldest to the newest, also within one second.
impl Ord for BackupName {
    fn cmp(&self, other: &Self) -> Ordering {
        self.sort_key().cmp(&other.sort_key())
    }
}

impl PartialOrd for BackupName {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl FromStr for BackupName {
    type Err = BackupError;

    fn from_str(text: &str) -> Result<Self, BackupError> {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || c == '-';
        if !text.is_empty() && text.chars().all(is_plain) {
            return Ok(Self(text.to_owned()));
        }
        Err(BackupError::Location {
            text: text.to_owned(),
            reason: "names of backups look like 20261220T151807Z-482".to_owned(),
        })
    }
}

impl fmt::Display for BackupName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// Describes a complete backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// The version of the backup file format.
    pub format: u32,
    /// The name of the backup.
    pub name: BackupName,
    /// The cluster's id, hexadecimal.
    pub cluster: String,
    /// The cluster's incarnation.
    pub incarnation: u32,
    /// The backup mark that every partition has journaled.
    pub mark: u64,
    /// The start time. The backup contains everything that was acknowledged earlier.
    pub began_at: String,
    /// The base of an incremental backup, which contains only the customers that had a turn since
    /// the base. `None` for a full backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base: Option<BackupName>,
    /// The time at which the last data file was written.
    pub finished_at: String,
    /// The release that wrote it.
    pub release: String,
    /// The active stored format: no older release can serve it.
    pub stored_format: u32,
    /// The fingerprint of the key file.
    pub key: String,
    /// Each partition, in order.
    pub partitions: Vec<MarkedPartition>,
    /// The partition of each slot, if a resize has changed it. See [`Self::slot_map`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(with = "crate::slot_runs")]
    pub slots: Option<SlotMap>,
    /// Its files, except the keys, the manifest and the slot indexes.
    pub files: Vec<BackupFile>,
}

/// A partition at the backup's mark.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MarkedPartition {
    /// The partition ID.
    pub partition: u32,
    /// The entry of its journal that carries the mark.
    pub entry: u64,
    /// A lower bound for the timestamps of turns after the mark, in Unix milliseconds.
    pub later_turns_from_ms: i64,
    /// The number of customers, including those that are stored in base backups.
    pub customers: u64,
    /// The canonical hash of its state, hexadecimal.
    pub state_hash: String,
}

/// A file of a backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupFile {
    /// The file name.
    pub name: String,
    /// The file size.
    pub size_bytes: u64,
    /// The SHA-256 of its bytes, hexadecimal.
    pub sha256: String,
}

impl Manifest {
    /// The format that this release writes, and the latest that it reads.
    pub const FORMAT: u32 = 1;

    /// Bytes of all files.
    #[must_use]
    pub fn size_bytes(&self) -> u64 {
        self.files.iter().map(|file| file.size_bytes).sum()
    }

    /// Customers of all partitions.
    #[must_use]
    pub fn customers(&self) -> u64 {
        self.partitions.iter().map(|it| it.customers).sum()
    }

    /// Whether the backup's start time is a [future date](is_future_date).
    #[must_use]
    pub fn has_future_date(&self, now: Timestamp) -> bool {
        Timestamp::parse(&self.began_at).is_some_and(|began_at| is_future_date(began_at, now))
    }

    /// The size above which the `keys` file is reported as damaged.
    pub(crate) fn keys_size_bytes_max(&self) -> usize {
        let n_customers = usize::try_from(self.customers()).unwrap_or(usize::MAX);
        let size_bytes = n_customers.saturating_mul(KEYS_SIZE_BYTES_PER_CUSTOMER);
        size_bytes.saturating_add(SMALL_FILE_SIZE_BYTES_MAX)
    }

    /// The partition whose file contains each slot.
    #[must_use]
    pub fn slot_map(&self) -> SlotMap {
        let n_partitions = u32::try_from(self.partitions.len()).unwrap_or(1);
        let founded = || SlotMap::founded(n_partitions);
        self.slots.clone().unwrap_or_else(founded)
    }

    /// The time from which the backup may lack the turns of a partition, in Unix milliseconds.
    pub(crate) fn later_turns_from_ms(&self, partition: PartitionId) -> i64 {
        let marked = self.partitions.get(partition.get() as usize);
        marked.map_or(i64::MAX, |marked| marked.later_turns_from_ms)
    }

    pub(crate) fn read(name: &BackupName, bytes: &[u8]) -> Result<Self, BackupError> {
        /// The part of a manifest that all formats share.
        #[derive(Deserialize)]
        struct Format {
            format: u32,
        }
        let damaged = |error: serde_json::Error| BackupError::Damaged {
            name: name.to_string(),
            file: MANIFEST.to_owned(),
            reason: format!("cannot be parsed: {error}"),
        };
        let Format { format } = serde_json::from_slice(bytes).map_err(damaged)?;
        if format > Self::FORMAT {
            return Err(BackupError::NewerFormat {
                name: name.to_string(),
                found: format,
                supported: Self::FORMAT,
            });
        }
        serde_json::from_slice(bytes).map_err(damaged)
    }
}

#[cfg(test)]
pub(crate) mod tests;
