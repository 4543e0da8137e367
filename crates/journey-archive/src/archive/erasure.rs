//! Takes the events of erased customers out: each segment that holds one is written anew under another
//! key, and the old key is overwritten.

use std::fs::{self, File};

use journey_partition::Erasures;
use journey_storage::sync_directory;
use journey_types::Lsn;

use super::Archive;
use crate::error::{ArchiveError, failed};
use crate::segment::{Phase, Segment, SegmentFile, replace, shred};

/// Says how many erasures of the partition no segment knows of any more.
const MARK: &str = "erasures";

/// A segment while it is written anew.
const DRAFT: &str = "draft";

impl Archive {
    /// How many erasures of its partition it has carried out.
    #[must_use]
    pub fn n_erasures(&self) -> u64 {
        let text = fs::read_to_string(self.directory.join(MARK)).unwrap_or_default();
        text.parse().unwrap_or_default()
    }

    /// Removes the events of erased people. Reads all of the archive, and asks `goes_on` before each segment.
    /// The replica's checkpoint index must lie behind their erasures.
    ///
    /// # Errors
    /// When the disk fails, or a segment is damaged.
    pub fn erase(&self, erased: &Erasures, goes_on: impl Fn() -> bool) -> Result<(), ArchiveError> {
        self.sync()?;
        let contents = self.contents.lock();
        let (starts, n_inserted): (Vec<Lsn>, _) = (
            contents.segments.keys().copied().collect(),
            contents.n_inserted,
        );
        drop(contents);
        for start in starts {
            if !goes_on() {
                return Ok(());
            }
            if self.holds_any(start, erased)? {
                self.write_anew(start, erased)?;
            }
        }
        let (contents, mark) = (self.contents.lock(), self.directory.join(MARK));
        if contents.n_inserted == n_inserted && !contents.is_removed {
            let written = fs::create_dir_all(&self.directory)
                .and_then(|()| fs::write(&mark, erased.n.to_string()));
            written.map_err(failed("writing", &mark))?;
        }
        Ok(())
    }

    pub(super) fn unmark_erasures(&self) -> Result<(), ArchiveError> {
        let mark = self.directory.join(MARK);
        if mark.exists() {
            fs::remove_file(&mark).map_err(failed("removing", &mark))?;
            sync_directory(&self.directory)?;
        }
        Ok(())
    }

    /// `None` where it has expired meanwhile.
    fn open_segment(&self, start: Lsn) -> Result<Option<SegmentFile>, ArchiveError> {
        let contents = self.contents.lock();
        contents
            .segments
            .get(&start)
            .map(|it| SegmentFile::open(it, &self.key))
            .transpose()
    }

    fn holds_any(&self, start: Lsn, erased: &Erasures) -> Result<bool, ArchiveError> {
        let Some(file) = self.open_segment(start)? else {
            return Ok(false);
        };
        for block in file.blocks()? {
            if file.read(&[block])?.without(erased)?.records.len() < block.plain_size_bytes as usize
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn write_anew(&self, start: Lsn, erased: &Erasures) -> Result<(), ArchiveError> {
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
        let (path, blocks) = (self.directory.join(DRAFT), file.blocks()?);
        shred(&path)?;
        let mut draft =
            Segment::create_at(path.clone(), blocks[0].from, blocks[0].to.stamp, &self.key)?;
        for block in blocks {
            draft.append(&file.read(&[block])?.without(erased)?, &self.key)?;
        }
        File::open(&path)
            .and_then(|it| it.sync_data())
            .map_err(failed("syncing", &path))?;
        let _only = self.syncing.lock();
        let mut contents = self.contents.lock();
        let Some(segment) = contents.segments.get_mut(&start) else {
            return shred(&path);
        };
        let old = replace(&segment.path, &path)?;
        (segment.size_bytes, segment.synced_size_bytes) = (draft.size_bytes, draft.size_bytes);
        drop(contents);
        old.overwrite_secret()
    }
}
