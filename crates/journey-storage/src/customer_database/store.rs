//! The read and write paths: one journal in front of two columns.
//!
//! The sequence number of a change is its frame's journal position plus its index in the frame. A
//! later change therefore wins, also within a frame, and replay assigns the same numbers again.

use std::fs::File;
use std::ops::{Bound, Range};
use std::path::PathBuf;
use std::sync::Arc;

use lsm_tree::{AbstractTree as _, Cache, Guard as _};
use parking_lot::{Mutex, MutexGuard};

use super::background::Background;
use super::blob_files;
use super::column::{Column, Kind, NEWEST, Shared};
use super::frame::{self, TREE_ID_SIZE_BYTES};
use super::journal::{Journal, witness_path};
use super::limits::{
    FLUSHES_URGENT, JOURNAL_UNSYNCED_BYTES_MAX, REMOVAL_PAGE_ROWS, Sizes, UNMERGED_FLUSHES_MAX,
};
use super::pace::Pace;
use crate::customer_row::HASHED;
use crate::engine::{Put, Row, ValueAddress};
use crate::error::StorageError;
use crate::files::{create_directory, lock_directory};
use crate::limits::KEY_SIZE_BYTES_MAX;
use crate::tables::Table;

/// The first byte of the keys in the column of blocks.
pub(crate) const BLOCK_TABLE: u8 = Table::Customer.byte() | HASHED;

#[derive(Debug)]
pub(super) struct Store {
    pub(super) path: PathBuf,
    pub(super) sizes: Sizes,
    pub(super) journal: Journal,
    pub(super) background: Background,
    pub(super) pace: Pace,
    blocks: Column,
    rows: Column,
    writing: Mutex<()>,
    _lock: File,
}

/// The exclusive right to write.
pub(super) struct Writer<'a> {
    store: &'a Store,
    _guard: MutexGuard<'a, ()>,
}

impl Store {
    pub(super) fn open(
        path: PathBuf,
        cache_bytes: u64,
        sizes: Sizes,
    ) -> Result<Self, StorageError> {
        create_directory(&path)?;
        let lock = lock_directory(&path)?;
        let is_new = !witness_path(&path).exists();
        let shared = Shared {
            cache: Arc::new(Cache::with_capacity_bytes(cache_bytes)),
            sizes,
            pace: Pace::default(),
        };
        let blocks = Column::open(&path, Kind::Blocks, &shared, is_new)?;
        let rows = Column::open(&path, Kind::Rows, &shared, is_new)?;
        // A crash between the two flushes leaves the columns at different positions.
        let columns = [(Kind::Blocks, &blocks), (Kind::Rows, &rows)];
        let flushed = [blocks.flushed_position(), rows.flushed_position()];
        if is_new && flushed != [0, 0] {
            let path = witness_path(&path);
            return Err(StorageError::MissingFile { path });
        } else if is_new {
            Journal::create(&path)?;
        }
        let journal = Journal::open(&path, flushed[0].min(flushed[1]), |position, frame| {
            let behind = columns.iter().zip(flushed).filter(|it| it.1 <= position);
            let mut behind = behind.map(|(column, _)| column);
            behind.try_for_each(|(kind, column)| apply(column, *kind, position, frame))
        })?;
        Ok(Self {
            background: Background::new(&path),
            path,
            sizes,
            journal,
            pace: shared.pace,
            blocks,
            rows,
            writing: Mutex::new(()),
            _lock: lock,
        })
    }

    pub(super) const fn columns(&self) -> [&Column; 2] {
        [&self.blocks, &self.rows]
    }

    pub(super) fn writer(&self) -> Writer<'_> {
        Writer {
            store: self,
            _guard: self.writing.lock(),
        }
    }

    pub(super) fn sync(&self) -> Result<(), StorageError> {
        self.background.check()?;
        let synced = self.journal.sync();
        synced.inspect_err(|error| self.background.fail(error))
    }

    /// Writes the memtables that were rotated at this journal position to tables.
    pub(super) fn flush(&self, position: u64) -> Result<(), StorageError> {
        self.columns().into_iter().try_for_each(Column::flush)?;
        self.journal.remove_before(position)?;
        self.background.finish_flush();
        Ok(())
    }

    fn memtable_bytes(&self) -> u64 {
        self.blocks.memtable_bytes() + self.rows.memtable_bytes()
    }

    /// Whether writers would soon wait for a paced flush or compaction.
    fn is_behind(&self) -> bool {
        let has_many_flushes = |column: &Column| column.unmerged_flushes() >= FLUSHES_URGENT;
        self.memtable_bytes() >= self.sizes.memtable_bytes / 2 && self.background.is_flushing()
            || self.columns().into_iter().any(has_many_flushes)
    }

    pub(super) fn size_bytes(&self) -> Result<u64, StorageError> {
        Ok(self.journal.size_bytes()? + self.blocks.size_bytes() + self.rows.size_bytes())
    }

    pub(super) fn get(&self, tree: u32, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        let key = stored_key(tree, key);
        let column = match kind_of(&key) {
            Kind::Blocks => &self.blocks,
            Kind::Rows => &self.rows,
        };
        let value = column.with("reading", |view| view.get(&key, NEWEST))?;
        Ok(value.map(|value| value.to_vec()))
    }

    pub(super) fn locate(
        &self,
        tree: u32,
        keys: Range<&[u8]>,
        found: &mut dyn FnMut(&[u8], ValueAddress),
    ) -> Result<(), StorageError> {
        let keys = stored_key(tree, keys.start)..stored_key(tree, keys.end);
        if keys.is_empty() {
            return Ok(());
        }
        self.blocks.with("scanning", |view| {
            blob_files::locate(view, &keys, |key, address| {
                found(&key[TREE_ID_SIZE_BYTES..], address);
            })
        })
    }

    pub(super) fn get_at(&self, address: ValueAddress) -> Option<Vec<u8>> {
        self.blocks.blob_files.read(address)
    }

    pub(super) fn range(
        &self,
        tree: u32,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        rows_max: usize,
    ) -> Result<Vec<Row>, StorageError> {
        let mut rows = Vec::new();
        for (column, keys) in self.parts(tree, from, to) {
            if rows.len() == rows_max {
                break;
            }
            column.with("scanning", |view| {
                for row in view.range(keys, NEWEST, None).take(rows_max - rows.len()) {
                    let (key, value) = row.into_inner()?;
                    rows.push((key[TREE_ID_SIZE_BYTES..].to_vec(), value.to_vec()));
                }
                Ok(())
            })?;
        }
        Ok(rows)
    }

    /// Removes all rows of a tree that has no other writer. It reads no blob file.
    pub(super) fn remove_rows(&self, tree: u32) -> Result<(), StorageError> {
        let mut n_removed = 0;
        for (column, mut keys) in self.parts(tree, Bound::Unbounded, Bound::Unbounded) {
            loop {
                let removals: Vec<Put> = column.with("scanning", |view| {
                    let page = view.range(keys.clone(), NEWEST, None);
                    let page = page.take(REMOVAL_PAGE_ROWS);
                    page.map(|row| Ok(Put::remove(&row.key()?[TREE_ID_SIZE_BYTES..])))
                        .collect()
                })?;
                let Some(last) = removals.last() else { break };
                keys.start = stored_key(tree, &last.key);
                n_removed += removals.len();
                self.writer().write(tree, &removals)?;
            }
        }
        // Compaction reclaims space only for tombstones that were flushed.
        if n_removed >= REMOVAL_PAGE_ROWS {
            self.writer().rotate()?;
        }
        Ok(())
    }

    /// Splits a range of a tree into non-empty ranges of stored keys, in key order.
    fn parts(
        &self,
        tree: u32,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
    ) -> impl Iterator<Item = (&Column, Range<Vec<u8>>)> + use<'_> {
        let at = |key: &[u8]| stored_key(tree, key);
        let after = |key: &[u8]| [at(key), vec![0]].concat();
        let start = match from {
            Bound::Included(key) => at(key),
            Bound::Excluded(key) => after(key),
            Bound::Unbounded => at(&[]),
        };
        let end = match to {
            Bound::Included(key) => after(key),
            Bound::Excluded(key) => at(key),
            Bound::Unbounded => stored_key(tree + 1, &[]),
        };
        let clamp = |table: u8| at(&[table]).max(start.clone()).min(end.clone());
        let (blocks_start, blocks_end) = (clamp(BLOCK_TABLE), clamp(BLOCK_TABLE + 1));
        let parts = [
            (&self.rows, start..blocks_start.clone()),
            (&self.blocks, blocks_start..blocks_end.clone()),
            (&self.rows, blocks_end..end),
        ];
        parts.into_iter().filter(|(_, keys)| !keys.is_empty())
    }
}

impl Writer<'_> {
    /// Writes all changes or none. The caller has checked their sizes.
    pub(super) fn write(&self, tree: u32, puts: &[Put]) -> Result<(), StorageError> {
        let store = self.store;
        store.background.check()?;
        if puts.is_empty() {
            return Ok(());
        }
        if store.memtable_bytes() >= store.sizes.memtable_bytes {
            self.rotate()?;
        } else if store.journal.unsynced_bytes() >= JOURNAL_UNSYNCED_BYTES_MAX {
            store.sync()?;
        }
        store.pace.set_urgent(store.is_behind());
        let position = store.journal.end();
        let frame = frame::encode(tree, puts, position);
        (store.journal.append(&frame))
            .and_then(|()| apply(&store.blocks, Kind::Blocks, position, &frame))
            .and_then(|()| apply(&store.rows, Kind::Rows, position, &frame))
            .inspect_err(|error| store.background.fail(error))
    }

    /// Starts new memtables and a new journal file. Waits if flushes or compactions are behind.
    pub(super) fn rotate(&self) -> Result<(), StorageError> {
        let store = self.store;
        let columns = store.columns();
        if store.memtable_bytes() == 0 {
            return Ok(());
        }
        store.pace.set_urgent(true);
        let has_room = |column: &&Column| column.unmerged_flushes() < UNMERGED_FLUSHES_MAX;
        (store.background).wait_for_room(|| columns.iter().all(has_room))?;
        let position = store.journal.end();
        // After a crash, one column may already be flushed to this position.
        let mut behind = columns.iter().filter(|it| it.flushed_position() < position);
        (store.journal.start_file())
            .and_then(|()| behind.try_for_each(|column| column.rotate(position)))
            .inspect_err(|error| store.background.fail(error))?;
        store.background.request_flush(position);
        Ok(())
    }
}

/// Inserts the column's share of a frame into its memtable.
fn apply(column: &Column, kind: Kind, position: u64, frame: &[u8]) -> Result<(), StorageError> {
    column.with("writing", |view| {
        let changes = (position..).zip(frame::changes(frame));
        for (number, (key, value)) in changes.filter(|(_, (key, _))| kind_of(key) == kind) {
            match value {
                Some(value) => view.insert(key, value, number),
                None => view.remove(key, number),
            };
        }
        Ok(())
    })
}

fn kind_of(stored_key: &[u8]) -> Kind {
    match stored_key.get(TREE_ID_SIZE_BYTES) {
        Some(&BLOCK_TABLE) => Kind::Blocks,
        _ => Kind::Rows,
    }
}

/// A reader may pass a key of any length. Cutting it after the maximum size changes no comparison.
fn stored_key(tree: u32, key: &[u8]) -> Vec<u8> {
    let key = &key[..key.len().min(KEY_SIZE_BYTES_MAX + 1)];
    [&tree.to_be_bytes(), key].concat()
}
