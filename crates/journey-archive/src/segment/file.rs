//! The bytes of a segment.
//!
//! ```text
//!   file    format line, the segment's secret encrypted under the node's key, blocks
//!   block   encrypted size (4), plain size (4), last index (8), its stamp (8), events: deflated, then encrypted
//! ```
//!
//! Events of many customers share a block, or there would be nothing to compress. So the key is the
//! segment's, drawn at random and kept nowhere else: once the start of its file is overwritten, none
//! of it can be read from freed blocks of the disk. To erase somebody is to write the segments that
//! hold her anew and to [`shred`] the old ones.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read as _};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::{Buf as _, BufMut as _};
use flate2::Compression;
use flate2::bufread::{DeflateDecoder, DeflateEncoder};
use journey_partition::JournalPosition;
use journey_storage::{ENCRYPTION_OVERHEAD_BYTES, EncryptionKey, sync_directory};
use journey_types::{Lsn, Timestamp};

use super::{ArchiveKeys, Segment};
use crate::error::{ArchiveError, failed};
use crate::limits::PAGE_SIZE_BYTES;
use crate::page::Page;

const FORMAT: &[u8] = b"journeyd archive 1\n";
const HEADER_SIZE_BYTES: usize = FORMAT.len() + ENCRYPTION_OVERHEAD_BYTES + 32;
const BLOCK_HEAD_SIZE_BYTES: usize = 24;

/// A segment as it was when it was opened, whatever is appended, renamed or removed meanwhile.
#[derive(Debug)]
pub(crate) struct SegmentFile {
    pub(super) segment: Segment,
    file: File,
    pub(super) key: EncryptionKey,
    /// The end of the encrypted secret. It identifies the file, because a rewritten segment keeps
    /// its name but gets a new secret.
    id: u128,
}

/// A block that was read, from which the next read can continue without scanning earlier blocks.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Bookmark {
    file_id: u128,
    block: Block,
}

/// The blocks of a file as of one read, so that a backward read scans their heads only once.
#[derive(Debug, Clone)]
pub(crate) struct BlockList {
    file_id: u128,
    pub(crate) blocks: Arc<[Block]>,
}

/// Where a block lies, and what its head says.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Block {
    pub(super) offset: u64,
    encrypted_size_bytes: u32,
    pub(crate) plain_size_bytes: u32,
    pub(crate) from: JournalPosition,
    pub(crate) to: JournalPosition,
}

impl Block {
    pub(super) fn end(&self) -> u64 {
        self.offset + BLOCK_HEAD_SIZE_BYTES as u64 + u64::from(self.encrypted_size_bytes)
    }

    fn head(&self) -> Vec<u8> {
        let mut head = Vec::with_capacity(BLOCK_HEAD_SIZE_BYTES);
        head.put_u32(self.encrypted_size_bytes);
        head.put_u32(self.plain_size_bytes);
        head.put_u64(self.to.lsn.get());
        head.put_i64(self.to.stamp.unix_ms());
        head
    }

    /// The data that is authenticated beside the events: its head, and the block before it.
    pub(super) fn place(&self) -> Vec<u8> {
        let mut place = self.head();
        place.put_u64(self.from.lsn.get());
        place
    }
}

impl SegmentFile {
    /// Writes a file without blocks, and gives its size.
    pub(super) fn create(path: &Path, node_key: &EncryptionKey) -> Result<u64, ArchiveError> {
        let secret: [u8; 32] = rand::random();
        let header = [FORMAT, &node_key.encrypt(FORMAT, &secret)].concat();
        fs::write(path, header).map_err(failed("creating", path))?;
        Ok(HEADER_SIZE_BYTES as u64)
    }

    pub(crate) fn open(segment: &Segment, keys: &ArchiveKeys) -> Result<Self, ArchiveError> {
        let file = open(&segment.path)?;
        let header = read_at(&file, segment, 0, HEADER_SIZE_BYTES)?;
        let encrypted = header.strip_prefix(FORMAT);
        let secret = encrypted.and_then(|encrypted| keys.node.decrypt(FORMAT, encrypted.to_vec()));
        let secret = secret.and_then(|secret| secret.try_into().ok());
        Ok(Self {
            key: EncryptionKey::new(secret.ok_or_else(|| damaged(segment))?),
            segment: segment.clone(),
            file,
            id: (&header[HEADER_SIZE_BYTES - size_of::<u128>()..]).get_u128(),
        })
    }

    /// Writes a page as the next block.
    pub(super) fn append(&self, page: &Page) -> Result<Block, ArchiveError> {
        let mut deflated = Vec::with_capacity(page.records.len());
        let mut encoder = DeflateEncoder::new(page.records.as_slice(), Compression::fast());
        let read = encoder.read_to_end(&mut deflated);
        read.map_err(failed("writing", &self.segment.path))?;
        let size = |size_bytes| u32::try_from(size_bytes).expect("entries are far below 4 GiB");
        let block = Block {
            offset: self.segment.size_bytes,
            encrypted_size_bytes: size(deflated.len() + ENCRYPTION_OVERHEAD_BYTES),
            plain_size_bytes: size(page.records.len()),
            from: page.from,
            to: page.to,
        };
        self.write_block(block, &deflated)
    }

    /// Encrypts a block and writes it at the end of the file.
    pub(super) fn write_block(&self, block: Block, deflated: &[u8]) -> Result<Block, ArchiveError> {
        let offset = self.segment.size_bytes;
        let bytes = [block.head(), self.key.encrypt(&block.place(), deflated)].concat();
        let written = self.file.write_all_at(&bytes, offset);
        written.map_err(failed("writing", &self.segment.path))?;
        Ok(Block { offset, ..block })
    }

    /// All its blocks.
    pub(crate) fn blocks(&self) -> Result<Vec<Block>, ArchiveError> {
        let blocks = self.heads()?;
        match blocks.last() {
            Some(last) if last.to == self.segment.to => Ok(blocks),
            Some(_) | None => Err(damaged(&self.segment)),
        }
    }

    /// At least the blocks up to the entry `through`. Returns `known` if it has them.
    pub(crate) fn blocks_through(
        &self,
        through: Lsn,
        known: Option<BlockList>,
    ) -> Result<BlockList, ArchiveError> {
        let reaches = |list: &BlockList| list.blocks.last().is_some_and(|it| it.to.lsn >= through);
        match known.filter(|list| list.file_id == self.id && reaches(list)) {
            Some(known) => Ok(known),
            None => Ok(BlockList {
                file_id: self.id,
                blocks: self.blocks()?.into(),
            }),
        }
    }

    /// The blocks of the first page that has entries after `after` and no earlier than `since`.
    /// Moves the bookmark to the last of them.
    pub(crate) fn next_blocks(
        &self,
        after: Lsn,
        since: Timestamp,
        bookmark: &mut Option<Bookmark>,
    ) -> Result<Vec<Block>, ArchiveError> {
        let usable = bookmark.filter(|it| it.file_id == self.id && it.block.to.lsn <= after);
        let mut last = usable.map(|it| it.block);
        let (mut blocks, mut size_bytes) = (Vec::new(), 0);
        while size_bytes < PAGE_SIZE_BYTES && last.is_none_or(|it| it.to != self.segment.to) {
            let block = self.head_after(last.as_ref())?;
            let block = block.ok_or_else(|| damaged(&self.segment))?;
            if !blocks.is_empty() || block.to.lsn > after && block.to.stamp >= since {
                size_bytes += block.plain_size_bytes as usize;
                blocks.push(block);
            }
            last = Some(block);
        }
        let file_id = self.id;
        *bookmark = last.map(|block| Bookmark { file_id, block });
        Ok(blocks)
    }

    /// The events of blocks that follow one another, at least one.
    pub(crate) fn read(&self, blocks: &[Block]) -> Result<Page, ArchiveError> {
        let first = blocks.first().ok_or_else(|| damaged(&self.segment))?;
        let mut page = Page::empty_at(first.from);
        for block in blocks {
            let deflated = self.decrypt(block)?;
            let read = DeflateDecoder::new(deflated.as_slice()).read_to_end(&mut page.records);
            read.map_err(|_| damaged(&self.segment))?;
            page.to = block.to;
        }
        Ok(page)
    }

    /// Ends the file before the first block that is not whole, and gives those that are left.
    pub(super) fn cut_torn_tail(self) -> Result<Vec<Block>, ArchiveError> {
        let mut whole = Vec::new();
        for block in self.heads()? {
            match self.decrypt(&block) {
                Ok(_) => whole.push(block),
                Err(ArchiveError::Damaged { .. }) => break,
                Err(error) => return Err(error),
            }
        }
        let end = whole.last().map_or(HEADER_SIZE_BYTES as u64, Block::end);
        let cut = self.file.set_len(end);
        cut.map_err(failed("cutting", &self.segment.path))?;
        Ok(whole)
    }

    /// The blocks as far as their heads make sense.
    fn heads(&self) -> Result<Vec<Block>, ArchiveError> {
        let mut blocks = Vec::new();
        while let Some(block) = self.head_after(blocks.last())? {
            blocks.push(block);
        }
        Ok(blocks)
    }

    /// The block after `previous`, or the first block. `None` if no valid head is there.
    fn head_after(&self, previous: Option<&Block>) -> Result<Option<Block>, ArchiveError> {
        let first = (HEADER_SIZE_BYTES as u64, self.segment.from);
        let (offset, from) = previous.map_or(first, |it| (it.end(), it.to));
        if offset + BLOCK_HEAD_SIZE_BYTES as u64 > self.segment.size_bytes {
            return Ok(None);
        }
        let head = read_at(&self.file, &self.segment, offset, BLOCK_HEAD_SIZE_BYTES)?;
        let mut head = head.as_slice();
        let block = Block {
            offset,
            encrypted_size_bytes: head.get_u32(),
            plain_size_bytes: head.get_u32(),
            from,
            to: JournalPosition {
                lsn: Lsn::new(head.get_u64()),
                stamp: Timestamp::from_unix_ms(head.get_i64()),
            },
        };
        let is_valid = block.end() <= self.segment.size_bytes && block.to.lsn > from.lsn;
        Ok(is_valid.then_some(block))
    }

    pub(super) fn decrypt(&self, block: &Block) -> Result<Vec<u8>, ArchiveError> {
        let offset = block.offset + BLOCK_HEAD_SIZE_BYTES as u64;
        let size_bytes = block.encrypted_size_bytes as usize;
        let encrypted = read_at(&self.file, &self.segment, offset, size_bytes)?;
        let opened = self.key.decrypt(&block.place(), encrypted);
        opened.ok_or_else(|| damaged(&self.segment))
    }
}

/// Removes a segment's file and overwrites its secret. In that order, so that a crash leaves no
/// segment that does not open.
pub(crate) fn shred(path: &Path) -> Result<(), ArchiveError> {
    if !path.exists() {
        return Ok(());
    }
    let file = open(path)?;
    fs::remove_file(path).map_err(failed("removing", path))?;
    UnlinkedFile {
        file,
        path: path.to_owned(),
    }
    .overwrite_secret()
}

/// Puts another file in the place of a segment's.
pub(crate) fn replace(path: &Path, by: &Path) -> Result<UnlinkedFile, ArchiveError> {
    let file = open(path)?;
    fs::rename(by, path).map_err(failed("replacing", path))?;
    Ok(UnlinkedFile {
        file,
        path: path.to_owned(),
    })
}

/// A segment's file that has no name any more.
pub(crate) struct UnlinkedFile {
    file: File,
    path: PathBuf,
}

impl UnlinkedFile {
    pub(crate) fn overwrite_secret(&self) -> Result<(), ArchiveError> {
        let Self { file, path } = self;
        path.parent().map(sync_directory).transpose()?;
        file.write_all_at(&[0; HEADER_SIZE_BYTES], 0)
            .and_then(|()| file.sync_data())
            .map_err(failed("overwriting", path))
    }
}

fn open(path: &Path) -> Result<File, ArchiveError> {
    let opened = OpenOptions::new().read(true).write(true).open(path);
    opened.map_err(failed("opening", path))
}

fn read_at(
    file: &File,
    segment: &Segment,
    offset: u64,
    size_bytes: usize,
) -> Result<Vec<u8>, ArchiveError> {
    let mut bytes = vec![0; size_bytes];
    match file.read_exact_at(&mut bytes, offset) {
        Ok(()) => Ok(bytes),
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Err(damaged(segment)),
        Err(error) => Err(failed("reading", &segment.path)(error)),
    }
}

fn damaged(segment: &Segment) -> ArchiveError {
    let path = segment.path.clone();
    ArchiveError::Damaged { path }
}
