//! The wire format of a snapshot: a sequence of records, split into chunks at arbitrary offsets.
//!
//! ```text
//!   record    kind (1), length (4), body
//!   header    format (1), partition (4), entry (8), checkpoint row's value    first
//!   customer  as in `rows/whole.rs`                                           in head row order
//!   series    day (4), ID length (2), journey ID, counters (since format 4)   in key order
//!   counts    version (4), ID length (2), journey ID, counts                  in key order
//!   trailer   customers (8), counts records (8), preceding bytes (8),         last
//!             their hash (16), state hash (16), hash version (4),
//!             earliest timestamp of later turns (8), hash of these fields (8)
//! ```

use bytes::{Buf as _, Bytes};
use journey_types::report::UtcDay;
use journey_types::{DefinitionVersion, JourneyId, Lsn, PartitionId, Timestamp};
use xxhash_rust::xxh3::{Xxh3, xxh3_64};

use crate::limits::SNAPSHOT_RECORD_SIZE_BYTES_MAX;
use crate::replica::counts::CountsKey;
use crate::replica::rows::DayKey;

const FORMAT_VERSION: u8 = 1;
const LEAD_SIZE_BYTES: usize = 1 + 4;

/// A piece of a snapshot, at most [`crate::limits::SNAPSHOT_CHUNK_SIZE_BYTES_MAX`] long.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SnapshotChunk {
    /// The byte offset in the snapshot, used to detect lost, duplicated or reordered chunks.
    pub offset: u64,
    /// The bytes.
    pub bytes: Bytes,
    /// Whether this is the last chunk.
    pub is_last: bool,
}

/// The first record of a snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Header {
    pub(super) partition: PartitionId,
    pub(super) at: Lsn,
    /// The control state and the consensus blob, encoded as in the checkpoint row.
    pub(super) checkpoint: Bytes,
}

impl Header {
    /// Encodes the record's body.
    pub(super) fn body(&self) -> Bytes {
        let mut body = vec![FORMAT_VERSION];
        body.extend(self.partition.get().to_be_bytes());
        body.extend(self.at.get().to_be_bytes());
        body.extend_from_slice(&self.checkpoint);
        body.into()
    }
}

/// The last record of a snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Trailer {
    pub(super) n_customers: u64,
    pub(super) n_counts: u64,
    pub(super) size_bytes: u64,
    /// The hash of all bytes before the trailer. It also covers data that the state hash omits,
    /// such as the consensus blob.
    pub(super) bytes_hash: u128,
    pub(super) state_hash: u128,
    /// The version of the state hash. A release with another version verifies only the bytes.
    pub(super) hash_version: u32,
    /// A lower bound on the timestamps of turns after the snapshot. Earlier releases omit it.
    pub(super) later_turns_from: Timestamp,
}

/// One record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Record {
    Header(Header),
    Customer(Bytes),
    Series(DayKey, Bytes),
    Counts(CountsKey, Bytes),
    Trailer(Trailer),
}

impl Record {
    pub(super) const HEADER: u8 = 1;
    pub(super) const CUSTOMER: u8 = 2;
    pub(super) const COUNTS: u8 = 3;
    const TRAILER: u8 = 4;
    pub(super) const SERIES: u8 = 5;

    /// Appends the encoded record.
    pub(super) fn write(&self, out: &mut Vec<u8>) {
        let start = out.len();
        out.extend([self.kind(), 0, 0, 0, 0]);
        match self {
            Self::Header(header) => out.extend(header.body()),
            Self::Customer(bytes) => out.extend_from_slice(bytes),
            Self::Series((journey, day), bytes) => write_of_journey(journey, day.0, bytes, out),
            Self::Counts((journey, version), bytes) => {
                write_of_journey(journey, version.get(), bytes, out);
            }
            Self::Trailer(trailer) => {
                out.extend(trailer.n_customers.to_be_bytes());
                out.extend(trailer.n_counts.to_be_bytes());
                out.extend(trailer.size_bytes.to_be_bytes());
                out.extend(trailer.bytes_hash.to_be_bytes());
                out.extend(trailer.state_hash.to_be_bytes());
                out.extend(trailer.hash_version.to_be_bytes());
                out.extend(trailer.later_turns_from.unix_ms().to_be_bytes());
                let hash = xxh3_64(&out[start + LEAD_SIZE_BYTES..]);
                out.extend(hash.to_be_bytes());
            }
        }
        let length = u32::try_from(out.len() - start - LEAD_SIZE_BYTES);
        let length = length.expect("a customer has a few MiB at most");
        out[start + 1..start + LEAD_SIZE_BYTES].copy_from_slice(&length.to_be_bytes());
    }

    const fn kind(&self) -> u8 {
        match self {
            Self::Header(_) => Self::HEADER,
            Self::Customer(_) => Self::CUSTOMER,
            Self::Series(..) => Self::SERIES,
            Self::Counts(..) => Self::COUNTS,
            Self::Trailer(_) => Self::TRAILER,
        }
    }

    /// Appends a record whose body is already encoded.
    pub(super) fn write_raw(kind: u8, body: &[u8], out: &mut Vec<u8>) {
        let length = u32::try_from(body.len()).expect("a customer has a few MiB at most");
        out.push(kind);
        out.extend(length.to_be_bytes());
        out.extend_from_slice(body);
    }

    pub(super) fn read(kind: u8, mut body: Bytes) -> Result<Self, String> {
        let cut = |_| "a record is truncated".to_owned();
        match kind {
            Self::HEADER => {
                let format = body.try_get_u8().map_err(cut)?;
                if format != FORMAT_VERSION {
                    return Err(format!(
                        "it has format {format}, and this release reads format {FORMAT_VERSION}"
                    ));
                }
                Ok(Self::Header(Header {
                    partition: PartitionId::new(body.try_get_u32().map_err(cut)?),
                    at: Lsn::new(body.try_get_u64().map_err(cut)?),
                    checkpoint: body,
                }))
            }
            Self::CUSTOMER => Ok(Self::Customer(body)),
            Self::SERIES => {
                let (journey, day) = take_journey(&mut body)?;
                Ok(Self::Series((journey, UtcDay(day)), body))
            }
            Self::COUNTS => {
                let (journey, version) = take_journey(&mut body)?;
                let key = (journey, DefinitionVersion::new(version));
                Ok(Self::Counts(key, body))
            }
            Self::TRAILER => {
                let whole = body.clone();
                let mut trailer = Trailer {
                    n_customers: body.try_get_u64().map_err(cut)?,
                    n_counts: body.try_get_u64().map_err(cut)?,
                    size_bytes: body.try_get_u64().map_err(cut)?,
                    bytes_hash: body.try_get_u128().map_err(cut)?,
                    state_hash: body.try_get_u128().map_err(cut)?,
                    hash_version: body.try_get_u32().map_err(cut)?,
                    later_turns_from: Timestamp::EPOCH,
                };
                // Earlier releases end here.
                if !body.is_empty() {
                    let later_turns_from = body.try_get_i64().map_err(cut)?;
                    trailer.later_turns_from = Timestamp::from_unix_ms(later_turns_from);
                    let hashed = &whole[..whole.len() - body.len()];
                    if body.try_get_u64().map_err(cut)? != xxh3_64(hashed) {
                        return Err("its last record is not the one that was sent".to_owned());
                    }
                }
                Ok(Self::Trailer(trailer))
            }
            kind => Err(format!("it contains a record of the unknown kind {kind}")),
        }
    }
}

fn write_of_journey(journey: &JourneyId, number: u32, bytes: &[u8], out: &mut Vec<u8>) {
    out.extend(number.to_be_bytes());
    let length = u16::try_from(journey.as_str().len());
    out.extend(length.expect("ids are short").to_be_bytes());
    out.extend_from_slice(journey.as_str().as_bytes());
    out.extend_from_slice(bytes);
}

/// Takes the journey and the version or day from the start of a record.
fn take_journey(body: &mut Bytes) -> Result<(JourneyId, u32), String> {
    let cut = |_| "a record is truncated".to_owned();
    let number = body.try_get_u32().map_err(cut)?;
    let length = usize::from(body.try_get_u16().map_err(cut)?);
    if body.len() < length {
        return Err("a record is truncated".to_owned());
    }
    let journey = body.split_to(length);
    let journey = std::str::from_utf8(&journey).map_err(|error| error.to_string())?;
    let journey = JourneyId::new(journey).map_err(|error| error.to_string())?;
    Ok((journey, number))
}

/// Reassembles records, regardless of chunk boundaries.
#[derive(Default)]
pub(super) struct RecordReader {
    /// At most one record and one chunk.
    buffer: Vec<u8>,
    /// Where the next record begins.
    start: usize,
    n_bytes: u64,
    hash: Xxh3,
}

impl RecordReader {
    pub(super) fn push(&mut self, bytes: &[u8]) {
        self.buffer.drain(..self.start);
        self.start = 0;
        self.buffer.extend_from_slice(bytes);
    }

    /// The next whole record.
    pub(super) fn next(&mut self) -> Result<Option<Record>, String> {
        let raw = self.next_raw()?;
        raw.map(|(kind, body)| Record::read(kind, body)).transpose()
    }

    /// The kind and the bytes of the next whole record.
    pub(super) fn next_raw(&mut self) -> Result<Option<(u8, Bytes)>, String> {
        let rest = &self.buffer[self.start..];
        let Some((lead, body)) = rest.split_first_chunk::<LEAD_SIZE_BYTES>() else {
            return Ok(None);
        };
        let [kind, length @ ..] = *lead;
        let length = u32::from_be_bytes(length) as usize;
        if length > SNAPSHOT_RECORD_SIZE_BYTES_MAX {
            return Err(format!(
                "it contains a record of {length} bytes, above the limit of \
                 {SNAPSHOT_RECORD_SIZE_BYTES_MAX}"
            ));
        }
        let Some(body) = body.get(..length) else {
            return Ok(None);
        };
        let body = Bytes::copy_from_slice(body);
        let size_bytes = LEAD_SIZE_BYTES + length;
        if kind != Record::TRAILER {
            self.n_bytes += size_bytes as u64;
            self.hash.update(&rest[..size_bytes]);
        }
        self.start += size_bytes;
        Ok(Some((kind, body)))
    }

    /// How many bytes of records came before the trailer, and their hash.
    pub(super) fn passed(&self) -> (u64, u128) {
        (self.n_bytes, self.hash.digest128())
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.start == self.buffer.len()
    }
}

impl std::fmt::Debug for RecordReader {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "RecordReader({} bytes)", self.n_bytes)
    }
}
