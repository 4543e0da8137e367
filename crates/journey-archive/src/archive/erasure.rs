//! Takes the events of erased customers out: each segment that holds one is written anew under another
//! key, and the old key is overwritten.

use std::fs::{self, File};
use std::path::Path;
use std::sync::atomic::Ordering;

use journey_partition::{ErasedEvents, Erasures};
use journey_storage::sync_directory;
use journey_types::Lsn;

use super::Archive;
use crate::error::{ArchiveError, failed};
use crate::segment::{Phase, Segment, SegmentFile, Wanted, replace, shred};

/// Says how many erasures of the partition no segment knows of any more.
const MARK: &str = "erasures";

/// A segment while it is written anew.
const DRAFT: &str = "draft";

pub(super) fn read_mark(directory: &Path) -> u64 {
    let text = fs::read_to_string(directory.join(MARK)).unwrap_or_default();
    text.parse().unwrap_or_default()
}

impl Archive {
    /// How many erasures of its partition it has carried out.
    #[must_use]
    pub fn n_erasures(&self) -> u64 {
        self.n_erasures.load(Ordering::Acquire)
    }

    /// Removes the events of erased people. Skips the segments whose index has none of them, and
    /// decodes only the blocks whose filters match or are missing. Calls `goes_on` before each
    /// segment. The replica's checkpoint index must be past their erasures. Does nothing if `erased`
    /// starts after [`Self::n_erasures`].
    ///
    /// # Errors
    /// When the disk fails, or a segment is damaged.
    pub fn erase(&self, erased: &Erasures, goes_on: impl Fn() -> bool) -> Result<(), ArchiveError> {
        let n_inserted = self.n_inserted();
        if self.n_erasures() < erased.after || !self.erase_events(&erased.events(), goes_on)? {
            return Ok(());
        }
        let (contents, mark) = (self.contents.lock(), self.directory.join(MARK));
        if contents.n_inserted == n_inserted && !contents.is_removed {
            let written = fs::create_dir_all(&self.directory)
                .and_then(|()| fs::write(&mark, erased.n.to_string()));
            written.map_err(failed("writing", &mark))?;
            self.n_erasures.store(erased.n, Ordering::Release);
        }
        Ok(())
    }

    /// Removes events as [`Self::erase`] does, but records no progress. Returns `false` if
    /// `goes_on` has stopped it.
    ///
    /// # Errors
    /// As [`Self::erase`].
    pub fn erase_events(
        &self,
        erased: &ErasedEvents,
        goes_on: impl Fn() -> bool,
    ) -> Result<bool, ArchiveError> {
        let _only = self.erasing.lock();
        self.sync()?;
        let wanted = Wanted::of(erased);
        if wanted.is_empty() {
            return Ok(true);
        }
        let starts: Vec<Lsn> = self.contents.lock().segments.keys().copied().collect();
        for start in starts {
            if !goes_on() {
                return Ok(false);
            }
            if self.holds_any(start, erased, &wanted)? {
                self.write_anew(start, erased, &wanted)?;
            }
        }
        self.n_erasure_passes.fetch_add(1, Ordering::Release);
        Ok(true)
    }

    /// A number that changes whenever events may have been erased.
    #[must_use]
    pub fn n_erasure_passes(&self) -> u64 {
        self.n_erasure_passes.load(Ordering::Acquire)
    }

    /// The number of pages that were fetched from other replicas.
    pub(crate) fn n_inserted(&self) -> u64 {
        self.contents.lock().n_inserted
    }

    pub(super) fn unmark_erasures(&self) -> Result<(), ArchiveError> {
        self.n_erasures.store(0, Ordering::Release);
        let mark = self.directory.join(MARK);
        if mark.exists() {
            fs::remove_file(&mark).map_err(failed("removing", &mark))?;
            sync_directory(&self.directory)?;
        }
        Ok(())
    }

    /// `None` where it has expired meanwhile.
    pub(super) fn open_segment(&self, start: Lsn) -> Result<Option<SegmentFile>, ArchiveError> {
        let contents = self.contents.lock();
        contents
            .segments
            .get(&start)
            .map(|it| SegmentFile::open(it, &self.key))
            .transpose()
    }

    fn holds_any(
        &self,
        start: Lsn,
        erased: &ErasedEvents,
        wanted: &Wanted,
    ) -> Result<bool, ArchiveError> {
        let Some(file) = self.open_segment(start)? else {
            return Ok(false);
        };
        match file.index_excludes(wanted) {
            Some(true) => return Ok(false),
            Some(false) => {}
            None => self.contents.lock().request_index(start),
        }
        for (block, filter) in file.filtered_blocks()? {
            if filter.is_some_and(|it| it.excludes(wanted)) {
                continue;
            }
            if file.read(&[block])?.without(erased)?.records.len() < block.plain_size_bytes as usize
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn write_anew(
        &self,
        start: Lsn,
        erased: &ErasedEvents,
        wanted: &Wanted,
    ) -> Result<(), ArchiveError> {
        if let Some(growing) = self
            .contents
            .lock()
            .segments
            .get_mut(&start)
            .filter(|it| it.phase != Phase::Closed)
        {
            growing.phase = Phase::Full;
        }
        self.sync()?;
        let Some(file) = self.open_segment(start)? else {
            return Ok(());
        };
        let (path, blocks) = (self.directory.join(DRAFT), file.filtered_blocks()?);
        shred(&path)?;
        // The draft overwrites the segment's filters. After a crash, the whole segment is read.
        let (first, _) = blocks[0];
        let mut draft = Segment::create_at(path.clone(), first.from, first.to.stamp, &self.key)?;
        for (block, filter) in blocks {
            match filter.filter(|it| it.excludes(wanted)) {
                Some(filter) => draft.copy(&file, block, &filter, &self.key)?,
                None => draft.append(&file.read(&[block])?.without(erased)?, &self.key)?,
            }
        }
        File::open(&path)
            .and_then(|it| it.sync_data())
            .map_err(failed("syncing", &path))?;
        let _only = self.syncing.lock();
        let mut contents = self.contents.lock();
        let Some(segment) = contents.segments.get_mut(&start) else {
            return draft.shred();
        };
        segment.remove_index()?;
        let old = replace(&segment.path, &path)?;
        (segment.size_bytes, segment.synced_size_bytes) = (draft.size_bytes, draft.size_bytes);
        segment.filters_size_bytes = draft.filters_size_bytes;
        contents.request_index(start);
        drop(contents);
        old.overwrite_secret()
    }
}

#[cfg(test)]
mod tests;
