//! One entry as rows: a short one is one row, a long one a head row that names its chunks.
//!
//! Chunks are written before their head and deleted after it, so a head has all its chunks after
//! any crash. Orphaned chunks are never read.
//!
//! An entry is compressed, and encrypted under a key of its own, which is destroyed when the entry
//! is purged.

use bytes::Bytes;
use journey_storage::{ENCRYPTED, EncryptionKeys, Put, Row};
use openraft::EntryPayload;

use super::keys::{self, EntryKey};
use crate::GroupId;
use crate::limits::{ENTRY_SIZE_BYTES_MAX, LOG_VALUE_SIZE_BYTES_MAX};
use crate::raft_types::Entry;
use crate::record::{self, FORMAT, RecordFault};

/// First byte of the head row of an entry in chunks.
const CHUNKED: u8 = 2;
/// Maximum allocation for an entry, regardless of the size in its head row.
const ENTRY_ROWS_SIZE_BYTES_MAX: usize = ENTRY_SIZE_BYTES_MAX + 1_024;
const _: () = assert!(
    CHUNKED != FORMAT && CHUNKED != ENCRYPTED && FORMAT != ENCRYPTED,
    "a head must tell the forms apart"
);

/// An entry's size in the log. It is kept in memory, so that reads and purges can be planned
/// without I/O.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct EntrySize {
    bytes: u32,
    /// The number of rows in addition to the head row.
    n_chunks: u16,
}

impl EntrySize {
    fn of(entry: &Entry, stored_size_bytes: usize) -> Self {
        let carried = match &entry.payload {
            EntryPayload::Normal(proposal) => proposal.0.bytes.len(),
            EntryPayload::Blank | EntryPayload::Membership(_) => 0,
        };
        Self {
            bytes: u32::try_from(carried.max(stored_size_bytes)).unwrap_or(u32::MAX),
            n_chunks: n_chunks(stored_size_bytes),
        }
    }

    /// The uncompressed size, which determines the cost of memory, messages and replay.
    pub(super) fn bytes(self) -> u64 {
        u64::from(self.bytes)
    }

    /// Keys of all rows of the entry, the head first.
    pub(super) fn keys(self, group: GroupId, index: u64) -> impl Iterator<Item = Vec<u8>> {
        let chunks = (0..self.n_chunks).map(move |chunk| keys::chunk(group, index, chunk));
        std::iter::once(keys::entry(group, index)).chain(chunks)
    }
}

/// Encodes the entry into rows, in the order in which they must be written; `None` if its key was
/// destroyed, because an entry of that index was purged.
pub(super) fn encode(
    group: GroupId,
    entry: &Entry,
    keys: &EncryptionKeys,
    puts: &mut Vec<Put>,
) -> Option<EntrySize> {
    let index = entry.log_id.index();
    let key = keys.log_entry(group.get(), index)?;
    let record = record::encode_entry_compressed(entry);
    let value = key.encrypt(&keys::entry(group, index), &record);
    let size = EntrySize::of(entry, value.len());
    if size.n_chunks == 0 {
        puts.push(Put {
            key: keys::entry(group, index),
            value: Some(value),
        });
        return Some(size);
    }
    for (number, part) in (0..size.n_chunks).zip(value.chunks(LOG_VALUE_SIZE_BYTES_MAX)) {
        puts.push(Put {
            key: keys::chunk(group, index, number),
            value: Some(part.to_vec()),
        });
    }
    let mut head = vec![CHUNKED];
    let length = u32::try_from(value.len()).expect("an entry has at most 2 MiB and a header");
    head.extend_from_slice(&length.to_be_bytes());
    head.extend_from_slice(&crc32c::crc32c(&value).to_be_bytes());
    puts.push(Put {
        key: keys::entry(group, index),
        value: Some(head),
    });
    Some(size)
}

/// Reassembles entries from rows in key order, skipping orphaned rows.
#[derive(Debug)]
pub(super) struct Assembler<'a> {
    group: GroupId,
    keys: &'a EncryptionKeys,
    open: Option<OpenEntry>,
}

/// A head whose chunks are being read.
#[derive(Debug)]
struct OpenEntry {
    index: u64,
    size: u32,
    checksum: u32,
    value: Vec<u8>,
}

/// The index of an unreadable entry, and the cause.
pub(super) type Fault = (u64, RecordFault);

/// The classification of a row.
#[derive(Debug)]
pub(super) enum RowMeaning {
    /// The last row of an entry.
    Entry {
        entry: Entry,
        size: EntrySize,
        /// `false` if an earlier release wrote the entry.
        is_encrypted: bool,
    },
    /// A row of an entry whose last row comes later.
    Part,
    /// A chunk orphaned by a crash, or an entry whose key was destroyed. Never read.
    Leftover { index: u64 },
}

impl<'a> Assembler<'a> {
    pub(super) const fn new(group: GroupId, keys: &'a EncryptionKeys) -> Self {
        Self {
            group,
            keys,
            open: None,
        }
    }

    /// Takes the next row.
    ///
    /// # Errors
    /// The index of the entry that is unreadable, and why.
    pub(super) fn push(&mut self, row: Row) -> Result<RowMeaning, Fault> {
        let (key, value) = row;
        let Some(key) = keys::parse_entry(&key) else {
            return Err(damaged(
                0,
                format!("a key of {} bytes is not an entry key", key.len()),
            ));
        };
        match key {
            EntryKey::Head { index } => {
                self.finished()?;
                self.push_head(index, value)
            }
            EntryKey::Chunk { index, chunk } => self.push_chunk(index, chunk, &value),
        }
    }

    /// Checks that no entry waits for chunks.
    ///
    /// # Errors
    /// As [`Assembler::push`].
    pub(super) fn finished(&self) -> Result<(), Fault> {
        self.open.as_ref().map_or(Ok(()), |open| {
            Err(damaged(open.index, "some of its chunks are missing"))
        })
    }

    fn push_head(&mut self, index: u64, value: Vec<u8>) -> Result<RowMeaning, Fault> {
        if value.first() != Some(&CHUNKED) {
            return self.decode(index, value);
        }
        let (Some(size), Some(checksum)) = (u32_at(&value, 1), u32_at(&value, 5)) else {
            return Err(damaged(index, "its header is too short"));
        };
        self.open = Some(OpenEntry {
            index,
            size,
            checksum,
            value: Vec::with_capacity((size as usize).min(ENTRY_ROWS_SIZE_BYTES_MAX)),
        });
        Ok(RowMeaning::Part)
    }

    fn push_chunk(&mut self, index: u64, chunk: u16, value: &[u8]) -> Result<RowMeaning, Fault> {
        let Some(open) = self.open.as_mut().filter(|open| open.index == index) else {
            self.finished()?;
            return Ok(RowMeaning::Leftover { index });
        };
        if open.value.len() != usize::from(chunk) * LOG_VALUE_SIZE_BYTES_MAX {
            return Err(damaged(index, format!("its chunk {chunk} is out of order")));
        }
        open.value.extend_from_slice(value);
        if open.value.len() < open.size as usize {
            return Ok(RowMeaning::Part);
        }
        let open = self.open.take().expect("checked above");
        if open.value.len() != open.size as usize || crc32c::crc32c(&open.value) != open.checksum {
            return Err(damaged(index, "its checksum does not match"));
        }
        self.decode(index, open.value)
    }

    fn decode(&self, index: u64, value: Vec<u8>) -> Result<RowMeaning, Fault> {
        let stored_size_bytes = value.len();
        let is_encrypted = value.first() == Some(&ENCRYPTED);
        let value = if is_encrypted {
            let Some(key) = self.keys.log_entry(self.group.get(), index) else {
                return Ok(RowMeaning::Leftover { index });
            };
            let opened = key.decrypt(&keys::entry(self.group, index), value);
            opened.ok_or_else(|| damaged(index, "its checksum does not match"))?
        } else {
            value
        };
        let entry = record::decode_entry(Bytes::from(value)).map_err(|fault| (index, fault))?;
        if entry.log_id.index() != index {
            let found = entry.log_id.index();
            return Err(damaged(index, format!("its row contains entry {found}")));
        }
        Ok(RowMeaning::Entry {
            size: EntrySize::of(&entry, stored_size_bytes),
            entry,
            is_encrypted,
        })
    }
}

fn damaged(index: u64, reason: impl Into<String>) -> Fault {
    (index, RecordFault::Damaged(reason.into()))
}

fn n_chunks(size_bytes: usize) -> u16 {
    if size_bytes <= LOG_VALUE_SIZE_BYTES_MAX {
        return 0;
    }
    u16::try_from(size_bytes.div_ceil(LOG_VALUE_SIZE_BYTES_MAX))
        .expect("entries have at most 2 MiB, checked where they are proposed")
}

fn u32_at(value: &[u8], at: usize) -> Option<u32> {
    let (number, _) = value.get(at..)?.split_first_chunk::<4>()?;
    Some(u32::from_be_bytes(*number))
}
