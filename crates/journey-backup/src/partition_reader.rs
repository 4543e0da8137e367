//! Merges a partition's files from a chain of backups. The newest record of each customer wins.
//!
//! ```text
//!   newest    start   ann      cid   counts  end      ─► start of the newest
//!   before    start      bob   cid   …                ─► ann, bob, cid: the newest record of each
//!   full      start   ann bob        …                ─► counts and end of the newest: the hash is of all of them
//! ```
//!
//! All files have the same order and are read together, so only one slot is in memory. The
//! tombstone of an erased customer is stored under a pseudonym in the same slot. It hides the
//! customer's records in earlier backups.

use std::collections::BTreeMap;

use bytes::Bytes;
use journey_partition::{SnapshotPlace, SnapshotRecord};
use journey_types::ClusterKey;

use crate::BackupError;
use crate::file_reader::FileReader;
use crate::frames::FrameKind;
use crate::writer::end_of;

/// The snapshot of a partition, record by record.
pub struct PartitionReader {
    cluster_key: ClusterKey,
    /// The newest first.
    layers: Vec<Layer>,
    /// The tombstones of later erasures. The files have no record of a customer who is newer.
    tombstones: BTreeMap<SnapshotPlace, Bytes>,
    has_begun: bool,
    /// The remaining records of the current slot.
    slot: BTreeMap<SnapshotPlace, Bytes>,
    n_customers: u64,
}

/// The file of one backup.
struct Layer {
    file: FileReader,
    is_newest: bool,
    /// The next customer, or `None` after the last one.
    customer: Option<(SnapshotPlace, Bytes)>,
    /// Whether an erasure has replaced that record.
    is_replaced: bool,
    /// The first record after the customers. Set only for the newest backup.
    behind: Option<SnapshotRecord>,
}

impl std::fmt::Debug for PartitionReader {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "PartitionReader({} files)", self.layers.len())
    }
}

impl PartitionReader {
    pub(crate) fn new(
        cluster_key: ClusterKey,
        newest_first: Vec<FileReader>,
        tombstones: BTreeMap<SnapshotPlace, Bytes>,
    ) -> Self {
        assert!(!newest_first.is_empty(), "a backup has itself");
        let layers = newest_first.into_iter().enumerate();
        let layers = layers.map(|(number, file)| Layer {
            file,
            is_newest: number == 0,
            customer: None,
            is_replaced: false,
            behind: None,
        });
        Self {
            cluster_key,
            layers: layers.collect(),
            tombstones,
            has_begun: false,
            slot: BTreeMap::new(),
            n_customers: 0,
        }
    }

    /// Returns the next record, or `None` after all files have been verified.
    ///
    /// # Errors
    /// When a file is damaged or cannot be read.
    ///
    /// # Cancel safety
    /// Not safe: a record may be lost.
    pub async fn next_record(&mut self) -> Result<Option<SnapshotRecord>, BackupError> {
        let mut record = self.next_of_layers().await?;
        match &mut record {
            Some(SnapshotRecord::Customer(_)) => self.n_customers += 1,
            Some(SnapshotRecord::Start(bytes)) if self.is_erased_from() => {
                let start = SnapshotRecord::with_erasures(bytes.clone());
                *bytes = start.map_err(|reason| self.damaged(reason))?;
            }
            // An erasure invalidates the hash and the count. Checksums still protect the files.
            Some(SnapshotRecord::End(end)) if self.is_erased_from() => {
                (end.hash_version, end.n_customers) = (0, self.n_customers);
            }
            Some(_) | None => {}
        }
        Ok(record)
    }

    /// Whether a customer was erased from any file. The totals and counts may still include them.
    #[must_use]
    pub fn is_erased_from(&self) -> bool {
        self.layers.iter().any(|it| it.file.is_erased_from())
    }

    async fn next_of_layers(&mut self) -> Result<Option<SnapshotRecord>, BackupError> {
        if !self.is_erased_from()
            && let [only] = self.layers.as_mut_slice()
        {
            return only.next_record().await;
        }
        if !self.has_begun {
            self.has_begun = true;
            return self.begin().await.map(Some);
        }
        if self.slot.is_empty() {
            self.read_slot().await?;
        }
        if let Some((_, bytes)) = self.slot.pop_first() {
            return Ok(Some(SnapshotRecord::Customer(bytes)));
        }
        let newest = &mut self.layers[0];
        match newest.behind.take() {
            Some(record) => Ok(Some(record)),
            None => newest.next_record().await,
        }
    }

    /// Reads the customers of the next slot that has any.
    async fn read_slot(&mut self) -> Result<(), BackupError> {
        let places = self.layers.iter().filter_map(Layer::place);
        let places = places.chain(self.tombstones.keys().next());
        let next = places.map(SnapshotPlace::slot).min();
        for layer in &mut self.layers {
            let mut found = BTreeMap::new();
            while let Some((place, bytes)) =
                layer.customer.take_if(|(it, _)| Some(it.slot()) == next)
            {
                // A tombstone takes the place of that of an earlier erasure.
                if layer.is_replaced || !found.contains_key(&place) {
                    found.insert(place, bytes);
                }
                layer.advance(&self.cluster_key).await?;
            }
            found.retain(|place, _| {
                !self.slot.contains_key(place)
                    && !self
                        .slot
                        .contains_key(&place.of_pseudonym(&self.cluster_key))
            });
            self.slot.append(&mut found);
        }
        while let Some(entry) = self.tombstones.first_entry()
            && Some(entry.key().slot()) == next
        {
            let (place, tombstone) = entry.remove_entry();
            self.slot.entry(place).or_insert(tombstone);
        }
        Ok(())
    }

    /// Reads each file up to its first customer, and returns the newest file's start record.
    async fn begin(&mut self) -> Result<SnapshotRecord, BackupError> {
        let mut first = None;
        for layer in &mut self.layers {
            let start = layer.next_record().await?;
            let is_start = matches!(start, Some(SnapshotRecord::Start(_)));
            let start = start.filter(|_| is_start);
            let lacks = || {
                layer
                    .file
                    .damaged("does not begin with its first record".to_owned())
            };
            let start = start.ok_or_else(lacks)?;
            first.get_or_insert(start);
            layer.advance(&self.cluster_key).await?;
        }
        Ok(first.expect("a backup has itself"))
    }

    /// Returns an error that reports the newest file as damaged.
    #[must_use]
    pub fn damaged(&self, reason: String) -> BackupError {
        self.layers[0].file.damaged(reason)
    }
}

impl Layer {
    fn place(&self) -> Option<&SnapshotPlace> {
        self.customer.as_ref().map(|(place, _)| place)
    }

    /// Advances to the next customer. A base backup is read to its end to verify it, but its
    /// outdated counts and hash are discarded.
    async fn advance(&mut self, cluster_key: &ClusterKey) -> Result<(), BackupError> {
        loop {
            match self.next_record().await? {
                Some(SnapshotRecord::Customer(bytes)) => {
                    let place = SnapshotPlace::of(cluster_key, &bytes);
                    let place = place.map_err(|reason| self.file.damaged(reason))?;
                    self.customer = Some((place, bytes));
                    return Ok(());
                }
                Some(record) if self.is_newest => {
                    self.behind = Some(record);
                    return Ok(());
                }
                Some(_) => {}
                None => return Ok(()),
            }
        }
    }

    async fn next_record(&mut self) -> Result<Option<SnapshotRecord>, BackupError> {
        let Some((kind, value)) = self.file.next_frame().await? else {
            return Ok(None);
        };
        self.is_replaced = kind == FrameKind::Replaced;
        let record = match kind {
            FrameKind::Start => SnapshotRecord::Start(value.into()),
            FrameKind::Customer | FrameKind::Replaced => SnapshotRecord::Customer(value.into()),
            FrameKind::Series => SnapshotRecord::Series(value.into()),
            FrameKind::Counts => SnapshotRecord::Counts(value.into()),
            FrameKind::Examples => match self.file.next_frame().await? {
                Some((FrameKind::Counts, bare)) if value.is_empty() => {
                    SnapshotRecord::Counts(bare.into())
                }
                Some((FrameKind::Counts, _)) => SnapshotRecord::Counts(value.into()),
                Some(_) | None => {
                    return Err(self.file.damaged("has examples without counts".to_owned()));
                }
            },
            FrameKind::End => match end_of(&value) {
                Some(end) => SnapshotRecord::End(end),
                None => {
                    let reason = "has an unreadable end record";
                    return Err(self.file.damaged(reason.to_owned()));
                }
            },
            FrameKind::Cluster | FrameKind::Document | FrameKind::Audit | FrameKind::Image => {
                return Err(self.file.damaged("contains no partition".to_owned()));
            }
        };
        Ok(Some(record))
    }
}
