//! Reading an archive page by page, forwards and backwards. Readers go by indexes of the journal,
//! which are the same on every replica.

use journey_types::{Lsn, Timestamp};

use super::Archive;
use crate::error::ArchiveError;
use crate::limits::PAGE_SIZE_BYTES;
use crate::page::Page;
use crate::segment::{Block, SegmentFile};

/// What a read found.
#[derive(Debug)]
pub struct Reading {
    /// `None` where nothing is left of what was asked for.
    pub page: Option<Page>,
    /// Where something is missing behind the entry at which it began: from when on nothing is.
    pub complete_since: Option<Timestamp>,
}

impl Archive {
    /// The first page of the entries behind `after`, up to and with `through`. Passes over gaps, and
    /// over blocks whose events were all received before `since`.
    ///
    /// # Errors
    /// A failing disk, or a damaged segment.
    pub fn read(
        &self,
        after: Lsn,
        through: Lsn,
        since: Timestamp,
    ) -> Result<Reading, ArchiveError> {
        let mut contents = self.contents.lock();
        if through > contents.unwritten.from.lsn {
            self.write_unwritten(&mut contents)?;
        }
        let mut reading = Reading {
            page: None,
            complete_since: contents.complete_since(after),
        };
        let mut segments = contents.segments.range(..through).map(|(_, it)| it);
        let Some(segment) = segments.find(|it| it.to.lsn > after && it.to.stamp >= since) else {
            return Ok(reading);
        };
        let file = SegmentFile::open(segment, &self.key)?;
        let mut bookmark = contents.bookmark;
        drop(contents);
        let page = file.read(&file.next_blocks(after, since, &mut bookmark)?)?;
        self.contents.lock().bookmark = bookmark;
        reading.page = Some(page.cut(after, through)?).filter(|it| it.from.lsn < it.to.lsn);
        Ok(reading)
    }

    /// From when on about the newest so many bytes of its files reach.
    #[must_use]
    pub fn newest_since(&self, size_bytes: u64) -> Timestamp {
        let mut newer_bytes = 0;
        let contents = self.contents.lock();
        let last = contents.segments.values().rev().find(|it| {
            newer_bytes += it.size_bytes;
            newer_bytes > size_bytes
        });
        last.map_or(Timestamp::EPOCH, |it| it.from.stamp)
    }

    /// The page that ends with that entry; `None` where the archive lacks it.
    ///
    /// # Errors
    /// As [`Self::read`].
    pub fn read_back(&self, through: Lsn) -> Result<Option<Page>, ArchiveError> {
        let mut contents = self.contents.lock();
        if through > contents.unwritten.from.lsn {
            self.write_unwritten(&mut contents)?;
        }
        let last = contents.segments.range(..through).next_back();
        let Some((_, segment)) = last.filter(|(_, it)| it.to.lsn >= through) else {
            return Ok(None);
        };
        let file = SegmentFile::open(segment, &self.key)?;
        let known = contents.block_list.take();
        drop(contents);
        let list = file.blocks_through(through, known)?;
        self.contents.lock().block_list = Some(list.clone());
        let blocks = &list.blocks[..list.blocks.partition_point(|it| it.from.lsn < through)];
        let page = file.read(&blocks[blocks.len() - n_of_page(blocks.iter().rev())..])?;
        page.cut(Lsn::default(), through).map(Some)
    }
}

/// How many of these blocks make a page.
fn n_of_page<'b>(blocks: impl Iterator<Item = &'b Block>) -> usize {
    let mut size_bytes = 0;
    let has_room = |block: &&Block| {
        let has_room = size_bytes < PAGE_SIZE_BYTES;
        size_bytes += block.plain_size_bytes as usize;
        has_room
    };
    blocks.take_while(has_room).count()
}
