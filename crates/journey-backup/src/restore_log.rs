//! The restore log: the refusals, merges, erasures and token revocations that a restore or a
//! recovery must not undo.
//!
//! The log is a directory beside the backups, with one encrypted file for each partition and one
//! for the tokens. Each write replaces a whole file.

mod slots;

use std::collections::BTreeMap;
use std::ops::Range;

use journey_storage::EncryptionKey;
use journey_types::PartitionId;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub use self::slots::LoggedOptOuts;
use crate::writer::partition_file;
use crate::{BackupError, BackupKey, BackupName, Store};

const TOKENS: &str = "tokens";

/// The log of one partition.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionLog {
    /// The file has all opt-outs that were acknowledged before this time, in Unix milliseconds.
    pub opt_outs_up_to_ms: i64,
    /// The backups reflect all erasures that were acknowledged before this time.
    pub erasures_up_to_ms: i64,
    /// The opt-outs that the oldest backup may lack.
    pub opt_outs: Vec<OptOut>,
    /// The other changes that the oldest backup may lack.
    #[serde(default)]
    pub changes: Vec<Change>,
    /// The slots that the partition serves. The two times above apply to these slots.
    pub slots: Vec<Range<u16>>,
    /// The slots that have left the partition, until the file of their new partition covers them.
    /// Each has the time up to which this file is complete for it.
    pub moved_slots: BTreeMap<u16, i64>,
    /// The number of partitions that the writer knew. A restore reads at least so many files.
    pub n_partitions: u32,
}

/// An explicit opt-out that is in effect.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct OptOut {
    /// The slot of the customer who has the opt-out. A merged ID may hash to another slot.
    pub slot: u16,
    /// The customer's workspace.
    pub workspace: String,
    /// The customer's ID.
    pub customer: String,
    /// `None` means every purpose except `service`.
    pub purpose: Option<String>,
    /// `None` means every channel.
    pub channel: Option<String>,
    /// The time of the customer's answer, in Unix milliseconds.
    pub answered_at_ms: i64,
    /// The cluster had recorded the opt-out by this time, so later backups contain it.
    pub recorded_by_ms: i64,
}

/// A change other than a customer's opt-out.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Change {
    /// The slot of `subject`.
    pub slot: u16,
    /// The workspace of the customer or address.
    pub workspace: String,
    /// The ID of a customer or an address. For an erasure, the customer's pseudonym.
    pub subject: String,
    /// What has changed.
    pub kind: ChangeKind,
    /// The time of the change, in Unix milliseconds.
    pub at_ms: i64,
    /// The cluster had recorded the change by this time, so later backups contain it.
    pub recorded_by_ms: i64,
}

/// The kinds of [`Change`]. A channel or purpose of `None` means all.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(
    missing_docs,
    reason = "the fields are those of the stored restrictions"
)]
pub enum ChangeKind {
    /// The customer was erased.
    Erasure,
    /// The customer was merged into another one.
    Merge { into: String },
    /// The address was suppressed. Its text is absent after an erasure.
    Suppression {
        address: Option<String>,
        channel: Option<String>,
        reason: String,
    },
    /// The owner of the address opted out.
    AddressOptOut {
        purpose: Option<String>,
        channel: Option<String>,
    },
}

/// The API tokens that were valid at one time. All other tokens from before that time are revoked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenLog {
    /// The time, in Unix milliseconds.
    pub up_to_ms: i64,
    /// The IDs of the tokens.
    pub valid: Vec<String>,
    /// The users' records by email address, so that no earlier password or role returns.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub users: BTreeMap<String, String>,
}

/// Reads and writes the restore log of one cluster.
#[derive(Debug, Clone)]
pub struct RestoreLog {
    store: Store,
    key: BackupKey,
    /// It has no manifest, so no release lists it as a backup.
    directory: BackupName,
}

impl RestoreLog {
    /// Opens the log of a cluster. Nothing is read yet.
    #[must_use]
    pub fn new(store: Store, key: BackupKey, cluster_id: u64) -> Self {
        Self {
            store,
            key,
            directory: BackupName::of_restore_log(cluster_id),
        }
    }

    /// Replaces the file of a partition.
    ///
    /// # Errors
    /// When the location cannot be written.
    pub async fn write_partition(
        &self,
        partition: PartitionId,
        log: &PartitionLog,
    ) -> Result<(), BackupError> {
        let file = partition_file(partition);
        let bytes = self.encrypt(&file, log);
        self.store.publish(&self.directory, &file, bytes).await
    }

    /// Empties the file of a partition, if there is one. A restore then counts it as missing.
    ///
    /// # Errors
    /// When the location cannot be read or written.
    pub async fn clear_partition(&self, partition: PartitionId) -> Result<(), BackupError> {
        let file = partition_file(partition);
        if self
            .store
            .read_small(&self.directory, &file)
            .await?
            .is_none()
        {
            return Ok(());
        }
        self.write_partition(partition, &PartitionLog::default())
            .await
    }

    /// Replaces the file of the tokens.
    ///
    /// # Errors
    /// When the location cannot be written.
    pub async fn write_tokens(&self, log: &TokenLog) -> Result<(), BackupError> {
        let bytes = self.encrypt(TOKENS, log);
        self.store.publish(&self.directory, TOKENS, bytes).await
    }

    /// Reads the file of a partition, if there is one.
    ///
    /// # Errors
    /// When the file is unreadable, damaged or encrypted with another key.
    pub async fn partition(
        &self,
        partition: PartitionId,
    ) -> Result<Option<PartitionLog>, BackupError> {
        self.read(&partition_file(partition)).await
    }

    /// Reads the file of the tokens, if there is one.
    ///
    /// # Errors
    /// As [`Self::partition`].
    pub async fn tokens(&self) -> Result<Option<TokenLog>, BackupError> {
        self.read(TOKENS).await
    }

    /// Deletes the log's old versions in a versioned bucket. They can name erased customers.
    ///
    /// # Errors
    /// If the bucket keeps a version.
    pub async fn delete_old_versions(&self) -> Result<(), BackupError> {
        self.store.delete_old_versions(&self.directory, "").await
    }

    fn encrypt(&self, file: &str, value: &impl Serialize) -> Vec<u8> {
        let key = EncryptionKey::new(*self.key.secret());
        let json = serde_json::to_vec(value).expect("texts and numbers can be serialized");
        key.encrypt(&self.path(file), &json)
    }

    /// The encryption authenticates the path, so that one file cannot stand in for another.
    fn path(&self, file: &str) -> Vec<u8> {
        format!("{}/{file}", self.directory).into_bytes()
    }

    async fn read<T: DeserializeOwned>(&self, file: &str) -> Result<Option<T>, BackupError> {
        let Some(encrypted) = self.store.read_small(&self.directory, file).await? else {
            return Ok(None);
        };
        let damaged = |reason: String| BackupError::Damaged {
            name: self.directory.to_string(),
            file: file.to_owned(),
            reason,
        };
        let bytes = EncryptionKey::new(*self.key.secret()).decrypt(&self.path(file), encrypted);
        let bytes = bytes.ok_or_else(|| damaged("cannot be decrypted".to_owned()))?;
        let parsed = serde_json::from_slice(&bytes).map(Some);
        parsed.map_err(|error| damaged(format!("cannot be parsed: {error}")))
    }
}

#[cfg(test)]
mod tests;
