//! The customers of each block, as hashes, so that an erasure decodes only the blocks that match.
//!
//! ```text
//!   file    entries
//!   entry   offset of the block (8), encrypted size (4), hashes (4 each): encrypted
//! ```
//!
//! An entry is encrypted with the segment's key and authenticated with its block's head. An entry
//! that is missing, torn or left over from another file therefore does not decrypt, and the block
//! is read instead. For this reason the file is never synced, and earlier releases can ignore it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, OpenOptions};
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use bytes::BufMut as _;
use journey_partition::{ErasedEvents, Erasures};
use journey_types::{ClusterKey, Lsn, WorkspaceId};
use prost::encoding::{WireType, decode_key, decode_varint};

use super::{Block, Segment, SegmentFile, index};
use crate::error::{ArchiveError, failed};
use crate::page::Page;

const EXTENSION: &str = "customers";

/// Field numbers of `StoredEvent`, and of `CustomerEvent` and `CustomerKey` in `journal.proto`.
const EVENT_FIELD: u32 = 6;
const CUSTOMER_FIELD: u32 = 8;
const WORKSPACE_FIELD: u32 = 1;
const ID_FIELD: u32 = 2;

/// The first bytes of [`Erasures::hash_of`]. A block has about a thousand customers, so one erased
/// customer matches about one block in four million by chance.
pub(super) type ShortHash = [u8; 4];

fn shorten(hash: u64) -> ShortHash {
    let [short @ .., _, _, _, _] = hash.to_be_bytes();
    short
}

/// The customers whose events an erasure may remove.
#[derive(Debug)]
pub(crate) struct Wanted(pub(super) BTreeSet<ShortHash>);

impl Wanted {
    pub(crate) fn of(erased: &ErasedEvents) -> Self {
        Self(erased.by_hash.keys().copied().map(shorten).collect())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// The customers of one block, or of one bucket of an index.
#[derive(Debug, Default)]
pub(crate) struct Filter(pub(super) Vec<ShortHash>);

impl Filter {
    /// Returns `None` if the customer of a record cannot be determined.
    pub(super) fn of(page: &Page, key: &ClusterKey) -> Option<Self> {
        let (mut hashes, mut rest) = (Vec::new(), page.records.as_slice());
        let default_workspace = WorkspaceId::default_workspace();
        while !rest.is_empty() {
            let event = field(take_delimited(&mut rest)?, EVENT_FIELD)?;
            let event = event.strip_prefix(&[journey_codec::FORMAT_VERSION])?;
            let customer = field(event, CUSTOMER_FIELD)?;
            let id = field(customer, ID_FIELD).filter(|id| !id.is_empty())?;
            let workspace = match field(customer, WORKSPACE_FIELD)? {
                [] => default_workspace.as_str().as_bytes(),
                workspace => workspace,
            };
            hashes.push(shorten(Erasures::hash_of(key, workspace, id)));
        }
        hashes.sort_unstable_by_key(|hash| u32::from_ne_bytes(*hash));
        hashes.dedup();
        Some(Self(hashes))
    }

    /// Whether the filter contains none of these customers.
    pub(crate) fn excludes(&self, wanted: &Wanted) -> bool {
        !self.0.iter().any(|hash| wanted.0.contains(hash))
    }
}

/// Borrows a length-delimited protobuf field, which is empty if it is absent. Decoding whole events
/// would slow down the applier.
fn field(mut message: &[u8], number: u32) -> Option<&[u8]> {
    while !message.is_empty() {
        let (found, wire_type) = decode_key(&mut message).ok()?;
        if wire_type == WireType::Varint {
            decode_varint(&mut message).ok()?;
        } else if wire_type == WireType::LengthDelimited {
            let value = take_delimited(&mut message)?;
            if found == number {
                return Some(value);
            }
        } else {
            return None;
        }
    }
    Some(&[])
}

fn take_delimited<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let size_bytes = usize::try_from(decode_varint(bytes).ok()?).ok()?;
    let (value, rest) = bytes.split_at_checked(size_bytes)?;
    *bytes = rest;
    Some(value)
}

impl SegmentFile {
    /// Writes the filter of a block, and returns the size of the filter file.
    pub(super) fn append_filter(
        &self,
        block: &Block,
        filter: &Filter,
    ) -> Result<u64, ArchiveError> {
        let encrypted = self.key.encrypt(&place(block), filter.0.as_flattened());
        let mut entry = Vec::new();
        entry.put_u64(block.offset);
        entry.put_u32(u32::try_from(encrypted.len()).expect("a filter is smaller than its block"));
        entry.extend(encrypted);
        let (path, end) = (self.filters_path(), self.segment.filters_size_bytes);
        let mut options = OpenOptions::new();
        let file = options.write(true).create(true).truncate(end == 0);
        let written = file.open(&path).and_then(|it| it.write_all_at(&entry, end));
        written.map_err(failed("writing", &path))?;
        Ok(end + entry.len() as u64)
    }

    /// All blocks, each with its filter if it has a valid one.
    pub(crate) fn filtered_blocks(&self) -> Result<Vec<(Block, Option<Filter>)>, ArchiveError> {
        let bytes = fs::read(self.filters_path()).unwrap_or_default();
        let mut rest = bytes.as_slice();
        let entries: BTreeMap<_, _> = std::iter::from_fn(|| take_entry(&mut rest)).collect();
        let filter_of = |block: &Block| {
            if block.plain_size_bytes == 0 {
                return Some(Filter::default());
            }
            let encrypted = entries.get(&block.offset)?.to_vec();
            let hashes = self.key.decrypt(&place(block), encrypted)?;
            Some(Filter(hashes.as_chunks().0.to_vec()))
        };
        let blocks = self.blocks()?.into_iter();
        Ok(blocks.map(|block| (block, filter_of(&block))).collect())
    }

    fn filters_path(&self) -> PathBuf {
        path_beside(&self.segment.path, self.segment.from.lsn)
    }
}

fn take_entry<'a>(bytes: &mut &'a [u8]) -> Option<(u64, &'a [u8])> {
    let (offset, rest) = bytes.split_first_chunk()?;
    let (size_bytes, rest) = rest.split_first_chunk()?;
    let (encrypted, rest) = rest.split_at_checked(u32::from_be_bytes(*size_bytes) as usize)?;
    *bytes = rest;
    Some((u64::from_be_bytes(*offset), encrypted))
}

/// The data that is authenticated with the filter of a block.
fn place(block: &Block) -> Vec<u8> {
    [EXTENSION.as_bytes(), &block.place()].concat()
}

/// The filter file of the segment that starts after `from`.
pub(super) fn path_beside(segment: &Path, from: Lsn) -> PathBuf {
    segment.with_file_name(format!("{:013}.{EXTENSION}", from.get()))
}

pub(super) fn remove(path: &Path) -> Result<(), ArchiveError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.map_err(failed("removing", path)),
    }
}

/// Removes the filter and index files without a segment, which a crash or an earlier release leaves.
pub(crate) fn remove_orphaned_files(
    directory: &Path,
    segments: &BTreeMap<Lsn, Segment>,
) -> Result<(), ArchiveError> {
    let used = segments.values().flat_map(|it| {
        let (path, from) = (&it.path, it.from.lsn);
        [path_beside(path, from), index::path_beside(path, from)]
    });
    let used: BTreeSet<PathBuf> = used.collect();
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    entries
        .map(|entry| entry.path())
        .filter(|path| {
            let extension = path.extension().unwrap_or_default();
            (extension == EXTENSION || extension == index::EXTENSION) && !used.contains(path)
        })
        .try_for_each(|path| remove(&path))
}
