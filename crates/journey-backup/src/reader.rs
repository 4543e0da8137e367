//! Reads a backup together with its bases.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use journey_partition::SnapshotPlace;
use journey_storage::{BackupAddress, BackupKeys};
use journey_types::{ClusterKey, PartitionId};

use crate::cluster_state::ClusterRecords;
use crate::file_reader::FileReader;
use crate::frames::FrameKind;
use crate::limits::CHAIN_BACKUPS_MAX;
use crate::manifest::MANIFEST;
use crate::slot_index::{SlotIndex, SlotSpan, index_file};
use crate::store::Download;
use crate::writer::{CLUSTER, KEYS, partition_file};
use crate::{BackupError, BackupFile, BackupKey, BackupName, Manifest, PartitionReader, Store};

/// An open backup with its chain of bases, back to a full backup.
#[derive(Debug)]
pub struct BackupReader {
    store: Store,
    /// The newest first.
    chain: Vec<OpenBackup>,
}

/// One backup with its keys.
#[derive(Debug)]
pub(crate) struct OpenBackup {
    manifest: Manifest,
    pub(crate) keys: Arc<BackupKeys>,
}

impl BackupReader {
    /// Opens a backup, by default the newest.
    ///
    /// # Errors
    /// When the backup or a base is missing, or needs another key.
    ///
    /// # Cancel safety
    /// Safe: it only reads.
    pub async fn open(
        store: Store,
        name: Option<&BackupName>,
        key: &BackupKey,
    ) -> Result<Self, BackupError> {
        let manifest = match name {
            Some(name) => store.manifest(name).await?,
            None => store.list().await?.pop(),
        };
        let manifest = manifest.ok_or_else(|| BackupError::NotFound {
            place: store.location().to_string(),
            name: name.map(ToString::to_string).unwrap_or_default(),
        })?;
        let mut chain = vec![OpenBackup::open(&store, manifest, key).await?];
        while let Some(base) = chain[chain.len() - 1].manifest.base.clone() {
            let name = chain[0].manifest.name.to_string();
            if chain.len() >= CHAIN_BACKUPS_MAX {
                return Err(BackupError::Damaged {
                    name,
                    file: MANIFEST.to_owned(),
                    reason: format!("is based on a chain of more than {CHAIN_BACKUPS_MAX} backups"),
                });
            }
            let manifest = store.manifest(&base).await?;
            let manifest = manifest.ok_or_else(|| BackupError::BaseMissing {
                place: store.location().to_string(),
                name,
                base: base.to_string(),
            })?;
            chain.push(OpenBackup::open(&store, manifest, key).await?);
        }
        Ok(Self { store, chain })
    }

    /// Returns the backup's manifest.
    #[must_use]
    pub fn manifest(&self) -> &Manifest {
        &self.newest().manifest
    }

    /// Reads the cluster's metadata.
    ///
    /// # Errors
    /// When the file is damaged.
    ///
    /// # Cancel safety
    /// Safe: it only reads.
    pub async fn cluster(&self) -> Result<ClusterRecords, BackupError> {
        let mut file = self.newest().open_file(&self.store, CLUSTER).await?;
        let (mut state, mut documents, mut audit) = (None, Vec::new(), Vec::new());
        let mut images = Vec::new();
        while let Some((kind, value)) = file.next_frame().await? {
            let read = match kind {
                FrameKind::Cluster => serde_json::from_slice(&value).map(|it| state = Some(it)),
                FrameKind::Document => serde_json::from_slice(&value).map(|it| documents.push(it)),
                FrameKind::Audit => serde_json::from_slice(&value).map(|it| audit.push(it)),
                FrameKind::Image => serde_json::from_slice(&value).map(|it| images.push(it)),
                FrameKind::End => Ok(()),
                FrameKind::Start
                | FrameKind::Customer
                | FrameKind::Replaced
                | FrameKind::Counts
                | FrameKind::Series
                | FrameKind::Examples => {
                    return Err(file.damaged("contains records of a partition".to_owned()));
                }
            };
            read.map_err(|error| file.damaged(format!("cannot be parsed: {error}")))?;
        }
        let state = state.ok_or_else(|| file.damaged("does not name the cluster".to_owned()))?;
        Ok(ClusterRecords {
            state,
            documents,
            audit,
            images,
        })
    }

    /// Opens the snapshot of a partition of the cluster with that key.
    ///
    /// # Errors
    /// When a file of the partition cannot be opened.
    ///
    /// # Cancel safety
    /// Safe: it only reads.
    pub async fn partition(
        &self,
        partition: PartitionId,
        cluster_key: ClusterKey,
    ) -> Result<PartitionReader, BackupError> {
        let mut files = Vec::new();
        for backup in &self.chain {
            let name = partition_file(partition);
            files.push(backup.open_file(&self.store, &name).await?);
        }
        let OpenBackup { manifest, keys } = self.newest();
        let slots = manifest.slot_map();
        let mut tombstones = BTreeMap::new();
        for record in keys.tombstones().map(Bytes::copy_from_slice) {
            let place = SnapshotPlace::of(&cluster_key, &record);
            let place = place.map_err(|reason| files[0].damaged(reason))?;
            if slots.partition_of(place.slot()) == partition {
                tombstones.insert(place, record);
            }
        }
        Ok(PartitionReader::new(cluster_key, files, tombstones))
    }

    /// Whether a customer was erased from any partition of the backup.
    #[must_use]
    pub fn is_erased_from(&self) -> bool {
        let mut chain = self.chain.iter();
        chain.any(|backup| backup.keys.tombstones().next().is_some())
    }

    fn newest(&self) -> &OpenBackup {
        &self.chain[0]
    }
}

impl OpenBackup {
    pub(crate) async fn open(
        store: &Store,
        manifest: Manifest,
        key: &BackupKey,
    ) -> Result<Self, BackupError> {
        if manifest.key != key.fingerprint() {
            return Err(BackupError::OtherKey {
                name: manifest.name.to_string(),
                wanted: manifest.key,
                given: key.fingerprint(),
            });
        }
        let size_bytes_max = manifest.keys_size_bytes_max();
        let keys = Arc::new(read_keys(store, &manifest.name, key, size_bytes_max).await?);
        Ok(Self { manifest, keys })
    }

    pub(crate) async fn open_file(
        &self,
        store: &Store,
        name: &str,
    ) -> Result<FileReader, BackupError> {
        let expected = self.file(name)?;
        let download = store.read(&self.manifest.name, name).await?;
        self.reader(expected, download)
    }

    /// Reads all partitions, and returns the address of each record that has a key of its own.
    pub(crate) async fn addresses(&self, store: &Store) -> Result<Vec<BackupAddress>, BackupError> {
        let mut addresses = Vec::new();
        for marked in &self.manifest.partitions {
            let name = partition_file(PartitionId::new(marked.partition));
            let file = self.open_file(store, &name).await?;
            file.read_addresses(&mut addresses).await?;
        }
        Ok(addresses)
    }

    /// Opens one span of a partition's file.
    pub(crate) async fn open_span(
        &self,
        store: &Store,
        name: &str,
        span: &SlotSpan,
    ) -> Result<FileReader, BackupError> {
        let expected = self.file(name)?;
        let download = store
            .read_range(&self.manifest.name, name, span.bytes.clone())
            .await?;
        Ok(self.reader(expected, download)?.within(span))
    }

    /// Returns the index of a partition's file, if the backup has a valid one.
    pub(crate) async fn slot_index(
        &self,
        store: &Store,
        name: &str,
    ) -> Result<Option<SlotIndex>, BackupError> {
        let file = self.file(name)?;
        let bytes = store
            .read_small(&self.manifest.name, &index_file(name))
            .await?;
        Ok(bytes.and_then(|bytes| SlotIndex::decrypt(&self.keys, file, bytes)))
    }

    fn file(&self, name: &str) -> Result<&BackupFile, BackupError> {
        let file = self.manifest.files.iter().find(|file| file.name == name);
        file.ok_or_else(|| self.damaged(MANIFEST, &format!("lacks {name}")))
    }

    fn reader(
        &self,
        expected: &BackupFile,
        download: Option<Download>,
    ) -> Result<FileReader, BackupError> {
        let download = download.ok_or_else(|| self.damaged(&expected.name, "is missing"))?;
        let backup = &self.manifest.name;
        Ok(FileReader::new(backup, expected, download, &self.keys))
    }

    fn damaged(&self, file: &str, reason: &str) -> BackupError {
        BackupError::Damaged {
            name: self.manifest.name.to_string(),
            file: file.to_owned(),
            reason: reason.to_owned(),
        }
    }
}

/// Reads and decrypts the `keys` file of a backup.
pub(crate) async fn read_keys(
    store: &Store,
    name: &BackupName,
    key: &BackupKey,
    size_bytes_max: usize,
) -> Result<BackupKeys, BackupError> {
    let download = store.read(name, KEYS).await?;
    let download = download.ok_or_else(|| damaged_keys(name, "is missing"))?;
    decrypt_keys(name, key, download.whole(name, KEYS, size_bytes_max).await?)
}

pub(crate) fn decrypt_keys(
    name: &BackupName,
    key: &BackupKey,
    encrypted: Vec<u8>,
) -> Result<BackupKeys, BackupError> {
    let keys = BackupKeys::decrypt(key.secret(), encrypted);
    keys.ok_or_else(|| damaged_keys(name, "cannot be decrypted"))
}

fn damaged_keys(name: &BackupName, reason: &str) -> BackupError {
    BackupError::Damaged {
        name: name.to_string(),
        file: KEYS.to_owned(),
        reason: reason.to_owned(),
    }
}
