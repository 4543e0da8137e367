//! Splits a snapshot stream into records and reassembles it, for storage outside a replica.

use bytes::Bytes;
use journey_codec::{decode_checkpoint, encode_checkpoint};
use journey_types::{
    BackupMark, CatalogRevision, ClusterKey, CustomerKey, Lsn, PartitionId, Slot, Timestamp,
};
use xxhash_rust::xxh3::Xxh3;

use super::wire::{Header, Record, RecordReader, SnapshotChunk, Trailer};
use crate::limits::SNAPSHOT_CHUNK_SIZE_BYTES_MAX;
use crate::replica::place::Place;
use crate::replica::rows::customer_of_whole;

/// One record of a snapshot. Its bytes are opaque, and a store must return them unchanged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SnapshotRecord {
    /// The first record: the partition, the entry and the control state.
    Start(Bytes),
    /// All data of one customer. Customers are ordered by slot, then by key.
    Customer(Bytes),
    /// The hourly counters of one journey and day.
    Series(Bytes),
    /// The counts of one version of a journey.
    Counts(Bytes),
    /// The last record.
    End(SnapshotEnd),
}

/// The content of a snapshot's last record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SnapshotEnd {
    /// The number of customers in the snapshot.
    pub n_customers: u64,
    /// The canonical hash of the partition's state.
    pub state_hash: u128,
    /// Hashes are compared only within one version.
    pub hash_version: u32,
    /// A lower bound on the timestamps of turns after the snapshot. A customer without a turn since
    /// this time is unchanged.
    pub later_turns_from: Timestamp,
}

/// The content of a snapshot's first record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SnapshotStart {
    /// The snapshot's partition.
    pub partition: PartitionId,
    /// The entry at which the snapshot is exact.
    pub at: Lsn,
    /// The latest timestamp in the snapshot.
    pub stamp: Timestamp,
    /// The catalog revision that the partition has adopted.
    pub catalog_revision: CatalogRevision,
    /// The latest backup mark that the partition has applied.
    pub backup_mark: BackupMark,
    /// The number of customers in the partition, without address records.
    pub n_customers: u64,
    /// Whether the partition lacks customers that damage has destroyed.
    pub is_damaged: bool,
}

/// A customer's sort key, which is the same in every snapshot of a cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SnapshotPlace(Place);

impl SnapshotPlace {
    /// Returns the sort key of a customer record.
    ///
    /// # Errors
    /// When the record cannot be decoded.
    pub fn of(cluster_key: &ClusterKey, bytes: &Bytes) -> Result<Self, String> {
        let customer = SnapshotRecord::customer_of(bytes)?;
        Ok(Self(Place::of(cluster_key, &customer)))
    }

    /// The customer's slot.
    #[must_use]
    pub const fn slot(&self) -> Slot {
        self.0.slot
    }

    /// The sort key of the customer's tombstone, which is in the same slot.
    #[must_use]
    pub fn of_pseudonym(&self, cluster_key: &ClusterKey) -> Self {
        Self(Place::of(
            cluster_key,
            &self.0.customer.pseudonym(cluster_key),
        ))
    }
}

impl SnapshotRecord {
    /// Decodes a start record.
    ///
    /// # Errors
    /// When the record cannot be decoded, or is of another kind.
    pub fn start(&self) -> Result<SnapshotStart, String> {
        let Self::Start(bytes) = self else {
            return Err("it does not begin with its first record".to_owned());
        };
        let header = header_of(bytes.clone())?;
        let (control, _) =
            decode_checkpoint(&header.checkpoint).map_err(|error| error.to_string())?;
        Ok(SnapshotStart {
            partition: header.partition,
            at: header.at,
            stamp: control.stamp,
            catalog_revision: control.catalog_revision,
            backup_mark: control.backup_mark,
            n_customers: control.n_customers,
            is_damaged: !control.moves.damaged.is_empty(),
        })
    }

    /// Replaces the consensus blob of a start record. Returns other records unchanged.
    ///
    /// # Errors
    /// When the record cannot be decoded.
    pub fn with_consensus(self, consensus: &Bytes) -> Result<Self, String> {
        let Self::Start(bytes) = self else {
            return Ok(self);
        };
        let mut header = header_of(bytes)?;
        let (control, _) =
            decode_checkpoint(&header.checkpoint).map_err(|error| error.to_string())?;
        header.checkpoint = encode_checkpoint(&control, Some(consensus));
        Ok(Self::Start(header.body()))
    }

    /// Returns the customer key of a customer record.
    ///
    /// # Errors
    /// When the record cannot be decoded.
    pub fn customer_of(bytes: &Bytes) -> Result<CustomerKey, String> {
        customer_of_whole(bytes.clone())
    }
}

/// Splits a stream into records, regardless of chunk boundaries.
#[derive(Debug, Default)]
pub struct SnapshotRecords(RecordReader);

impl SnapshotRecords {
    /// Appends the next bytes of the stream.
    pub fn push(&mut self, bytes: &[u8]) {
        self.0.push(bytes);
    }

    /// Returns the next record, or `None` if more bytes are needed.
    ///
    /// # Errors
    /// When the record is invalid, or the stream's size or hash differs from its trailer.
    pub fn next_record(&mut self) -> Result<Option<SnapshotRecord>, String> {
        let Some((kind, body)) = self.0.next_raw()? else {
            return Ok(None);
        };
        Ok(Some(match kind {
            Record::HEADER => SnapshotRecord::Start(body),
            Record::CUSTOMER => SnapshotRecord::Customer(body),
            Record::SERIES => SnapshotRecord::Series(body),
            Record::COUNTS => SnapshotRecord::Counts(body),
            kind => match Record::read(kind, body)? {
                Record::Trailer(trailer) => {
                    let (size_bytes, bytes_hash) = self.0.passed();
                    if (size_bytes, bytes_hash) != (trailer.size_bytes, trailer.bytes_hash) {
                        return Err("its bytes differ from those that were sent".to_owned());
                    }
                    SnapshotRecord::End(SnapshotEnd {
                        n_customers: trailer.n_customers,
                        state_hash: trailer.state_hash,
                        hash_version: trailer.hash_version,
                        later_turns_from: trailer.later_turns_from,
                    })
                }
                Record::Header(_)
                | Record::Customer(_)
                | Record::Series(..)
                | Record::Counts(..) => {
                    return Err("its records are out of order".to_owned());
                }
            },
        }))
    }
}

/// Assembles records into a stream for a [`super::SnapshotReceiver`].
#[derive(Debug, Default)]
pub struct SnapshotAssembler {
    buffer: Vec<u8>,
    written: Hash,
    n_customers: u64,
    n_counts: u64,
    n_bytes_out: u64,
}

/// The number of bytes written, and their hash.
#[derive(Default)]
struct Hash(u64, Xxh3);

impl std::fmt::Debug for Hash {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "Hash({} bytes)", self.0)
    }
}

impl SnapshotAssembler {
    /// Adds a record. Returns a chunk if the buffer is full or the record is the last.
    pub fn push(&mut self, record: SnapshotRecord) -> Option<SnapshotChunk> {
        let (kind, body) = match record {
            SnapshotRecord::Start(body) => (Record::HEADER, body),
            SnapshotRecord::Customer(body) => {
                self.n_customers += 1;
                (Record::CUSTOMER, body)
            }
            SnapshotRecord::Series(body) => (Record::SERIES, body),
            SnapshotRecord::Counts(body) => {
                self.n_counts += 1;
                (Record::COUNTS, body)
            }
            SnapshotRecord::End(end) => {
                let trailer = Record::Trailer(Trailer {
                    n_customers: self.n_customers,
                    n_counts: self.n_counts,
                    size_bytes: self.written.0,
                    bytes_hash: self.written.1.digest128(),
                    state_hash: end.state_hash,
                    hash_version: end.hash_version,
                    later_turns_from: end.later_turns_from,
                });
                trailer.write(&mut self.buffer);
                return Some(self.chunk(true));
            }
        };
        let before = self.buffer.len();
        Record::write_raw(kind, &body, &mut self.buffer);
        let added = &self.buffer[before..];
        self.written.0 += added.len() as u64;
        self.written.1.update(added);
        (self.buffer.len() >= SNAPSHOT_CHUNK_SIZE_BYTES_MAX).then(|| self.chunk(false))
    }

    fn chunk(&mut self, is_last: bool) -> SnapshotChunk {
        let bytes = Bytes::from(std::mem::take(&mut self.buffer));
        let offset = self.n_bytes_out;
        self.n_bytes_out += bytes.len() as u64;
        SnapshotChunk {
            offset,
            bytes,
            is_last,
        }
    }
}

/// Decodes the body of a start record.
pub(super) fn header_of(bytes: Bytes) -> Result<Header, String> {
    match Record::read(Record::HEADER, bytes)? {
        Record::Header(header) => Ok(header),
        Record::Customer(_) | Record::Series(..) | Record::Counts(..) | Record::Trailer(_) => {
            Err("its first record is of the wrong kind".to_owned())
        }
    }
}
