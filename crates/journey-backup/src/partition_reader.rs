//! A partition out of a backup and those that it goes on from: of each customer the newest record.
//!
//! ```text
//!   newest    start   ann      cid   counts  end      ─► start of the newest
//!   before    start      bob   cid   …                ─► ann, bob, cid: each from the newest that has her
//!   full      start   ann bob        …                ─► counts and end of the newest: the hash is of all of them
//! ```
//!
//! All of them are read at once, in the one order that customers have in every snapshot, so that
//! however many there are, one record of each is in memory.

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
    has_begun: bool,
}

/// The file of one backup.
struct Layer {
    file: FileReader,
    is_newest: bool,
    /// The next customer, until there is none any more.
    customer: Option<(SnapshotPlace, Bytes)>,
    /// Of the newest: the first record behind its customers.
    behind: Option<SnapshotRecord>,
}

impl std::fmt::Debug for PartitionReader {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "PartitionReader({} files)", self.layers.len())
    }
}

impl PartitionReader {
    pub(crate) fn new(cluster_key: ClusterKey, newest_first: Vec<FileReader>) -> Self {
        assert!(!newest_first.is_empty(), "a backup has itself");
        let layers = newest_first.into_iter().enumerate();
        let layers = layers.map(|(number, file)| Layer {
            file,
            is_newest: number == 0,
            customer: None,
            behind: None,
        });
        Self {
            cluster_key,
            layers: layers.collect(),
            has_begun: false,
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
        if let Some(SnapshotRecord::End(end)) = &mut record
            && self.layers.iter().any(|it| it.file.has_tombstones())
        {
            // The hash is of a state that nobody may have any more; seals and checksums vouch for the rest.
            end.hash_version = 0;
        }
        Ok(record)
    }

    async fn next_of_layers(&mut self) -> Result<Option<SnapshotRecord>, BackupError> {
        if let [only] = self.layers.as_mut_slice() {
            return only.next_record().await;
        }
        if !self.has_begun {
            self.has_begun = true;
            return self.begin().await.map(Some);
        }
        let places = self.layers.iter().filter_map(Layer::place);
        let Some(next) = places.min().cloned() else {
            let newest = &mut self.layers[0];
            return match newest.behind.take() {
                Some(record) => Ok(Some(record)),
                None => newest.next_record().await,
            };
        };
        let mut newest = None;
        for layer in &mut self.layers {
            if layer.place() == Some(&next) {
                let found = layer.customer.take();
                newest = newest.or(found.map(|(_, bytes)| SnapshotRecord::Customer(bytes)));
                layer.go_on(&self.cluster_key).await?;
            }
        }
        Ok(newest)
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
        let record = match kind {
            FrameKind::Start => SnapshotRecord::Start(value.into()),
            FrameKind::Customer => SnapshotRecord::Customer(value.into()),
            FrameKind::Counts => SnapshotRecord::Counts(value.into()),
            FrameKind::End => match end_of(&value) {
                Some(end) => SnapshotRecord::End(end),
                None => {
                    let reason = "has an end that does not read";
                    return Err(self.file.damaged(reason.to_owned()));
                }
            },
            FrameKind::Cluster | FrameKind::Document | FrameKind::Audit => {
                return Err(self.file.damaged("holds no partition".to_owned()));
            }
        };
        Ok(Some(record))
    }
}
