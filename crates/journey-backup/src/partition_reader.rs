//! A partition out of a backup and those that it goes on from: of each customer the newest record.
//!
//! ```text
//!   newest    start   ann      cid   counts  end      ─► start of the newest
//!   before    start      bob   cid   …                ─► ann, bob, cid: each from the newest that has her
//!   full      start   ann bob        …                ─► counts and end of the newest: the hash is of all of them
//! ```
//!
//! All of them are read at once, in the one order that customers have in every snapshot, so that
//! however many there are, the customers of one slot are in memory. Who is erased lies under her
//! pseudonym in the same slot, and puts out what earlier backups have under her id.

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
    /// What is left of the slot that was read last.
    slot: BTreeMap<SnapshotPlace, Bytes>,
    n_customers: u64,
}

/// The file of one backup.
struct Layer {
    file: FileReader,
    is_newest: bool,
    /// The next customer, until there is none any more.
    customer: Option<(SnapshotPlace, Bytes)>,
    /// Whether that one is not what was written.
    is_replaced: bool,
    /// Of the newest: the first record behind its customers.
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

    /// The next record; `None` behind the last, when every file was as it was written.
    ///
    /// # Errors
    /// When one was not.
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
            // They are of a state that nobody may have any more; seals and checksums vouch for the rest.
            Some(SnapshotRecord::End(end)) if self.is_erased_from() => {
                (end.hash_version, end.n_customers) = (0, self.n_customers);
            }
            Some(_) | None => {}
        }
        Ok(record)
    }

    fn is_erased_from(&self) -> bool {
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
                layer.go_on(&self.cluster_key).await?;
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

    /// Reads up to the first customer of each; answers with the first record of the newest.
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
            layer.go_on(&self.cluster_key).await?;
        }
        Ok(first.expect("a backup has itself"))
    }

    /// The records of the newest file are not what they should be.
    #[must_use]
    pub fn damaged(&self, reason: String) -> BackupError {
        self.layers[0].file.damaged(reason)
    }
}

impl Layer {
    fn place(&self) -> Option<&SnapshotPlace> {
        self.customer.as_ref().map(|(place, _)| place)
    }

    /// Goes to the next customer. Of an earlier backup everything behind its customers is read too,
    /// since only then it is known to be whole, and let go: counts and hash are of their time.
    async fn go_on(&mut self, cluster_key: &ClusterKey) -> Result<(), BackupError> {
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
            FrameKind::Cluster | FrameKind::Document | FrameKind::Audit => {
                return Err(self.file.damaged("contains no partition".to_owned()));
            }
        };
        Ok(Some(record))
    }
}
