//! What a backup says of itself: readable without a key, and nothing in it is anybody's.

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;

use journey_types::{BackupMark, PartitionId, SlotMap, Timestamp};
use serde::{Deserialize, Serialize};

use crate::BackupError;
use crate::limits::{KEYS_SIZE_BYTES_PER_CUSTOMER, SMALL_FILE_SIZE_BYTES_MAX};

/// Its name among the files of a backup.
pub(crate) const MANIFEST: &str = "manifest.json";

/// The name of a backup, which is that of its directory: when it began, and its mark.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct BackupName(String);

impl BackupName {
    /// The name of the backup that begins then, with that mark.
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

    /// As text.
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

/// What a backup says of itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// How its files are written.
    pub format: u32,
    /// Its name.
    pub name: BackupName,
    /// The cluster's id, hexadecimal.
    pub cluster: String,
    /// Which incarnation of the cluster it is of.
    pub incarnation: u32,
    /// Its mark.
    pub mark: u64,
    /// When it began: everything acknowledged before is in it.
    pub began_at: String,
    /// The backup that it goes on from: it holds only customers that had a turn since, and does not
    /// read without that one. `None` where it holds all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base: Option<BackupName>,
    /// When its last file was written.
    pub finished_at: String,
    /// The release that wrote it.
    pub release: String,
    /// The active stored format: no older release can serve it.
    pub stored_format: u32,
    /// Names the key that it was encrypted with.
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
    /// Which.
    pub partition: u32,
    /// The entry of its journal that carries the mark.
    pub entry: u64,
    /// No turn behind the mark is stamped earlier, UTC milliseconds.
    pub later_turns_from_ms: i64,
    /// How many customers it has, with those that lie in earlier backups.
    pub customers: u64,
    /// The canonical hash of its state, hexadecimal.
    pub state_hash: String,
}

/// A file of a backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupFile {
    /// Its name.
    pub name: String,
    /// How long it is.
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
        /// What every format has.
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
