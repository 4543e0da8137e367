//! The archive of one replica: how it is opened, written and made durable.
//!
//! It knows up to which entry it reaches, so what is applied again after a crash is not taken twice;
//! and it is synced before the replica's checkpoint index moves, so what a crash tears off is
//! applied again.

mod erasure;
mod following;
mod gaps;
mod indexing;
mod reading;
mod retention;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU64;

use journey_codec::Batch;
use journey_partition::{ArchiveSink, JournalPosition};
use journey_storage::{create_directory, sync_directory};
use journey_types::{Lsn, with_sources};
use parking_lot::Mutex;

pub use self::following::NextRange;
pub use self::gaps::Gap;
pub use self::reading::Reading;
pub use self::retention::Retention;
use crate::error::{ArchiveError, failed};
use crate::limits::BLOCK_SIZE_BYTES;
use crate::page::Page;
use crate::segment::{ArchiveKeys, BlockList, Bookmark, Phase, Segment, remove_orphaned_files};

/// The data that an archive stores.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ArchiveKind {
    /// Accepted events.
    Events,
    /// The records of the outbound stream.
    Stream,
}

/// The events that one replica has applied or fetched.
#[derive(Debug)]
pub struct Archive {
    kind: ArchiveKind,
    directory: PathBuf,
    key: ArchiveKeys,
    retention: Retention,
    contents: Mutex<Contents>,
    /// The erasure steps that it has carried out, as its mark file records them.
    n_erasures: AtomicU64,
    /// The passes that have removed the events of customers, including those that have moved away.
    n_erasure_passes: AtomicU64,
    /// Held by an erasure pass, because all passes use the same draft file. Also held while a
    /// segment is indexed, so that the segment is not rewritten meanwhile.
    erasing: Mutex<()>,
    /// Held while files are synced, renamed or removed: the applier never waits for that.
    syncing: Mutex<()>,
}

/// # Invariants
/// No segment is empty, no two overlap, and none reaches beyond where `unwritten` begins.
#[derive(Debug)]
struct Contents {
    /// By the index behind which each begins.
    segments: BTreeMap<Lsn, Segment>,
    /// The closed segments that are waiting for an index. Some may have expired since.
    unindexed: BTreeSet<Lsn>,
    unwritten: Page,
    /// Nothing up to here is worth fetching.
    expired_through: JournalPosition,
    /// Other replicas were asked for the gaps up to here.
    asked_through: Lsn,
    /// Its replica is gone: whoever still holds it writes nothing.
    is_removed: bool,
    /// Pages taken from other replicas, which may not have erased anybody yet.
    n_inserted: u64,
    /// Where the last forward read ended.
    bookmark: Option<Bookmark>,
    /// The blocks of the segment that was last read backward.
    block_list: Option<BlockList>,
}

impl Archive {
    /// Opens that of a replica which goes on behind `checkpoint`.
    pub(crate) fn open(
        kind: ArchiveKind,
        directory: PathBuf,
        key: ArchiveKeys,
        retention: Retention,
        checkpoint: JournalPosition,
    ) -> Result<Self, ArchiveError> {
        let mut segments = BTreeMap::new();
        for mut segment in segments_in(&directory)? {
            if segment.phase != Phase::Closed {
                segment.recover(&key)?;
            }
            // What begins behind the checkpoint index is applied again, and may follow one that is
            // torn.
            if segment.from.lsn >= checkpoint.lsn.min(segment.to.lsn) {
                segment.shred()?;
            } else {
                segments.insert(segment.from.lsn, segment);
            }
        }
        remove_orphaned_files(&directory, &segments)?;
        let end = segments.values().next_back().map(|last| last.to);
        let end = end
            .filter(|end| end.lsn > checkpoint.lsn)
            .unwrap_or(checkpoint);
        // An existing index is not read here. An erasure queues its segment if it is invalid.
        let unindexed = segments
            .values()
            .filter(|it| it.phase == Phase::Closed && it.index_size_bytes == 0)
            .map(|it| it.from.lsn)
            .collect();
        let archive = Self {
            kind,
            n_erasures: AtomicU64::new(erasure::read_mark(&directory)),
            directory,
            key,
            retention,
            contents: Mutex::new(Contents {
                segments,
                unindexed,
                unwritten: Page::empty_at(end),
                expired_through: JournalPosition::START,
                asked_through: Lsn::default(),
                is_removed: false,
                n_inserted: 0,
                bookmark: None,
                block_list: None,
            }),
            n_erasure_passes: AtomicU64::new(0),
            erasing: Mutex::new(()),
            syncing: Mutex::new(()),
        };
        if checkpoint.lsn == Lsn::default() {
            // The mark is that of an earlier replica. This one may apply erased events again.
            archive.unmark_erasures()?;
        }
        Ok(archive)
    }

    /// The last entry that it has taken.
    #[must_use]
    pub fn end(&self) -> Lsn {
        self.contents.lock().unwritten.to.lsn
    }

    /// Makes everything durable that it has taken.
    ///
    /// # Errors
    /// A failing disk.
    pub fn sync(&self) -> Result<(), ArchiveError> {
        let _only = self.syncing.lock();
        let mut contents = self.contents.lock();
        self.write_unwritten(&mut contents)?;
        let is_due =
            |it: &&Segment| it.synced_size_bytes < it.size_bytes || it.phase == Phase::Full;
        let due: Vec<Segment> = contents.segments.values().filter(is_due).cloned().collect();
        drop(contents);
        for seen in due {
            let synced = File::open(&seen.path).and_then(|file| file.sync_data());
            synced.map_err(failed("syncing", &seen.path))?;
            if seen.synced_size_bytes == 0 {
                sync_directory(&self.directory)?;
            }
            let mut contents = self.contents.lock();
            if let Some(segment) = contents.segments.get_mut(&seen.from.lsn) {
                segment.synced_size_bytes = seen.size_bytes;
                if seen.phase == Phase::Full {
                    segment.close()?;
                    contents.request_index(seen.from.lsn);
                }
            }
        }
        Ok(())
    }

    /// Lets go of its files, which are about to be removed.
    pub(crate) fn abandon(&self) {
        let _only = self.syncing.lock();
        let mut contents = self.contents.lock();
        contents.is_removed = true;
        contents.segments.clear();
    }

    fn write_unwritten(&self, contents: &mut Contents) -> Result<(), ArchiveError> {
        let next = Page::empty_at(contents.unwritten.to);
        let page = std::mem::replace(&mut contents.unwritten, next);
        if let Err(error) = self.write(contents, &page) {
            contents.unwritten = page;
            return Err(error);
        }
        // The next page grows as large: it takes the room, unless one long entry has made that.
        contents.unwritten.records = page.records;
        contents.unwritten.records.clear();
        contents.unwritten.records.shrink_to(2 * BLOCK_SIZE_BYTES);
        Ok(())
    }

    /// Appends a page to the segment that ends where it begins, or begins one with it.
    fn write(&self, contents: &mut Contents, page: &Page) -> Result<(), ArchiveError> {
        if page.from.lsn >= page.to.lsn || contents.is_removed {
            return Ok(());
        }
        let before = contents.segments.range(..page.from.lsn).next_back();
        let mut segment = match before {
            Some((_, it))
                if it.to.lsn == page.from.lsn && matches!(it.phase, Phase::Growing(_)) =>
            {
                it.clone()
            }
            Some(_) | None => {
                create_directory(&self.directory)?;
                Segment::create(&self.directory, page, &self.key)?
            }
        };
        segment.append(page, &self.key)?;
        self.end_if_full(&mut segment, page.to.stamp);
        contents.segments.insert(segment.from.lsn, segment);
        Ok(())
    }
}

impl ArchiveSink for Archive {
    fn take(&self, position: JournalPosition, batch: Option<&Batch>) -> Result<(), String> {
        let mut contents = self.contents.lock();
        let end = contents.unwritten.to.lsn;
        if position.lsn <= end {
            return Ok(());
        }
        assert!(
            position.lsn == end.next(),
            "entry {} after {end}",
            position.lsn
        );
        contents.unwritten.to = position;
        match (self.kind, batch) {
            (ArchiveKind::Events, Some(batch)) => contents.unwritten.push_events(batch),
            (ArchiveKind::Stream, Some(batch)) => contents.unwritten.push_stream_records(batch),
            (_, None) => {}
        }
        if contents.unwritten.records.len() < BLOCK_SIZE_BYTES {
            return Ok(());
        }
        self.write_unwritten(&mut contents).map_err(words)
    }

    fn skip_to(&self, position: JournalPosition) -> Result<(), String> {
        let mut contents = self.contents.lock();
        if position.lsn > contents.unwritten.to.lsn {
            self.write_unwritten(&mut contents).map_err(words)?;
            contents.unwritten = Page::empty_at(position);
        }
        Ok(())
    }

    fn make_durable(&self) -> Result<(), String> {
        self.sync().map_err(words)
    }
}

/// The segments of a directory, by their names alone.
pub(crate) fn segments_in(directory: &Path) -> Result<Vec<Segment>, ArchiveError> {
    let mut segments = Vec::new();
    if directory.exists() {
        let failed = failed("listing", directory);
        for entry in fs::read_dir(directory).map_err(&failed)? {
            let entry = entry.map_err(&failed)?;
            let size_bytes = entry.metadata().map_err(&failed)?.len();
            segments.extend(Segment::named(entry.path(), size_bytes));
        }
    }
    Ok(segments)
}

fn words(error: ArchiveError) -> String {
    with_sources(&error)
}

#[cfg(test)]
mod tests;
