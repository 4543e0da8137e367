//! Paces flushes and compactions, so that they take neither a whole core nor the disk from events.
//!
//! A lower thread priority does not free the core. Linux then leaves a core to the low-priority thread
//! and queues the other threads on the remaining cores.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use lsm_tree::compaction::filter::Context;
use lsm_tree::compaction::{CompactionFilter, Factory, ItemAccessor, Verdict};
use lsm_tree::file::{BLOBS_FOLDER, TABLES_FOLDER};

use super::limits::{PACED_REST, PACED_ROWS, PACED_WORK, RESTS_PER_SYNC};

/// The pace of a database's background work. Clones share it.
#[derive(Debug, Clone, Default)]
pub(super) struct Pace(Arc<State>);

#[derive(Debug, Default)]
struct State {
    is_urgent: AtomicBool,
    is_closing: AtomicBool,
}

impl Pace {
    /// Urgent work does not rest, because writers wait for it or soon will.
    pub(super) fn set_urgent(&self, is_urgent: bool) {
        self.0.is_urgent.store(is_urgent, Ordering::Relaxed);
    }

    /// Ends all rests, and makes the running compaction fail. The next open deletes its unfinished
    /// files.
    pub(super) fn close(&self) {
        self.0.is_closing.store(true, Ordering::Relaxed);
    }

    pub(super) fn may_rest(&self) -> bool {
        !self.0.is_urgent.load(Ordering::Relaxed) && !self.is_closing()
    }

    fn is_closing(&self) -> bool {
        self.0.is_closing.load(Ordering::Relaxed)
    }

    /// The pace of the column in this directory.
    pub(super) fn of_column(&self, path: &Path) -> ColumnPace {
        ColumnPace {
            pace: self.clone(),
            path: path.to_owned(),
        }
    }
}

/// Starts the flushes and compactions of one column.
#[derive(Debug, Clone)]
pub(super) struct ColumnPace {
    pace: Pace,
    path: PathBuf,
}

impl ColumnPace {
    pub(super) fn start(&self) -> PacedWork {
        PacedWork {
            column: self.clone(),
            n_rows: 0,
            n_rests: 0,
            rested_at: now(),
        }
    }
}

/// One flush or compaction.
pub(super) struct PacedWork {
    column: ColumnPace,
    n_rows: u64,
    n_rests: u64,
    rested_at: Instant,
}

impl PacedWork {
    /// Counts a row, and rests if a rest is due.
    pub(super) fn count_row(&mut self) -> io::Result<()> {
        self.n_rows += 1;
        if self.n_rows.is_multiple_of(PACED_ROWS)
            && self.column.pace.may_rest()
            && now() - self.rested_at >= PACED_WORK
        {
            self.n_rests += 1;
            if self.n_rests.is_multiple_of(RESTS_PER_SYNC) {
                sync_newest(&self.column.path.join(BLOBS_FOLDER))?;
                sync_newest(&self.column.path.join(TABLES_FOLDER))?;
            }
            std::thread::sleep(PACED_REST);
            self.rested_at = now();
        }
        Ok(())
    }
}

/// Syncs the files that a flush and a compaction may be writing. `lsm-tree` numbers its files, and
/// syncs each one only when it is complete.
fn sync_newest(directory: &Path) -> io::Result<()> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let numbers = entries.filter_map(|it| it.file_name().to_str()?.parse().ok());
    let mut numbers: Vec<u64> = numbers.collect();
    numbers.sort_unstable();
    let newest = numbers.iter().rev().take(2);
    // A compaction may have deleted a file since.
    let mut files = newest.flat_map(|number| File::open(directory.join(number.to_string())));
    files.try_for_each(|file| file.sync_data())
}

#[expect(clippy::disallowed_methods, reason = "it only measures work")]
fn now() -> Instant {
    Instant::now()
}

impl Factory for ColumnPace {
    fn name(&self) -> &str {
        "pace"
    }

    fn make_filter(&self, _: &Context) -> Box<dyn CompactionFilter> {
        Box::new(self.start())
    }
}

/// A compaction filter that keeps every row, and fails once the database is closing.
impl CompactionFilter for PacedWork {
    fn filter_item(&mut self, _: ItemAccessor<'_>, _: &Context) -> lsm_tree::Result<Verdict> {
        self.count_row()?;
        if self.column.pace.is_closing() {
            Err(io::Error::other("the database is closing").into())
        } else {
            Ok(Verdict::Keep)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::limits::{FLUSHES_URGENT, JOURNAL_UNSYNCED_BYTES_MAX, Sizes};
    use super::super::store::Store;
    use super::*;
    use crate::engine::Put;

    /// Whether work that began `PACED_WORK` ago rests within the next `PACED_ROWS` rows.
    fn rests(pace: &Pace) -> bool {
        let mut work = pace.of_column(Path::new("missing")).start();
        work.rested_at -= PACED_WORK;
        let began = now();
        (0..PACED_ROWS).for_each(|_| work.count_row().unwrap());
        work.rested_at >= began + PACED_REST
    }

    #[test]
    fn work_rests_unless_it_is_urgent_or_the_database_is_closing() {
        let pace = Pace::default();
        assert!(rests(&pace));
        pace.set_urgent(true);
        assert!(!rests(&pace));
        pace.set_urgent(false);
        assert!(rests(&pace));
        pace.close();
        assert!(!rests(&pace));
    }

    #[test]
    fn the_journal_is_synced_in_small_parts() {
        let directory = tempfile::tempdir().unwrap();
        let store = Store::open(directory.path().to_owned(), 1_024, Sizes::DEFAULT).unwrap();
        let puts = [Put::set("key", vec![0; 10_000])];
        let mut most_bytes = 0;
        while store.journal.end() < 3 * JOURNAL_UNSYNCED_BYTES_MAX {
            store.writer().write(1, &puts).unwrap();
            most_bytes = most_bytes.max(store.journal.unsynced_bytes());
        }
        let expected = JOURNAL_UNSYNCED_BYTES_MAX..JOURNAL_UNSYNCED_BYTES_MAX + 11_000;
        assert!(expected.contains(&most_bytes), "{most_bytes}");
    }

    #[test]
    fn work_is_urgent_before_writers_have_to_wait() {
        const KIB: u64 = 1024;
        let directory = tempfile::tempdir().unwrap();
        let sizes = Sizes {
            memtable_bytes: 100 * KIB,
            ..Sizes::DEFAULT
        };
        // This store has no background threads.
        let store = Store::open(directory.path().to_owned(), KIB, sizes).unwrap();
        let write_kib = |n_kib| {
            for _ in 0..n_kib {
                let puts = [Put::set("key", vec![0; 1_024])];
                store.writer().write(1, &puts).unwrap();
            }
        };
        write_kib(80);
        assert!(store.pace.may_rest(), "nothing waits for a flush");
        write_kib(30);
        assert!(store.pace.may_rest(), "the next memtable is almost empty");
        write_kib(50);
        assert!(!store.pace.may_rest(), "the next memtable is half full");

        for n_flushes in 1..=FLUSHES_URGENT {
            store.flush(0).unwrap();
            write_kib(1);
            assert_eq!(store.pace.may_rest(), n_flushes < FLUSHES_URGENT);
            store.writer().rotate().unwrap();
        }
    }
}
