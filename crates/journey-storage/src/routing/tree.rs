//! A partition tree that was opened before the switch to the customer database.

use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard, RwLock};

use super::migration::Attempt;
use super::page::{Cursor, Page};
use crate::engine::{Put, Row, Tree};
use crate::error::StorageError;

/// All handles of one tree share this value, so the switch reaches all of them.
#[derive(Debug)]
pub(super) struct RoutedTree {
    name: String,
    /// Locked during each call, so that no call still uses sled when its keys are destroyed.
    active: RwLock<Arc<dyn Tree>>,
    /// Locked during each write, so that both databases receive the writes in the same order.
    mirror: Mutex<Option<Mirror>>,
}

/// The tree's counterpart in the copy.
#[derive(Debug)]
pub(super) struct Mirror {
    attempt: Arc<Attempt>,
    tree: Arc<dyn Tree>,
    /// The start of the next page. `None` when all rows are copied.
    cursor: Option<Cursor>,
    /// While a page is being read: the keys that were written meanwhile, which the copy must skip.
    written: Option<BTreeSet<Vec<u8>>>,
}

impl RoutedTree {
    pub(super) fn new(in_sled: Arc<dyn Tree>) -> Self {
        Self {
            name: in_sled.name().to_owned(),
            active: RwLock::new(in_sled),
            mirror: Mutex::new(None),
        }
    }

    pub(super) fn lock_writes(&self) -> MutexGuard<'_, Option<Mirror>> {
        self.mirror.lock()
    }

    /// Sends all later writes to the copy too. The existing rows are copied from `cursor` on.
    pub(super) fn start_mirror(&self, attempt: &Arc<Attempt>, cursor: Option<Cursor>) {
        let tree = attempt.run(|copy| copy.tree(&self.name));
        *self.mirror.lock() = tree.map(|tree| Mirror {
            attempt: Arc::clone(attempt),
            tree,
            cursor,
            written: None,
        });
    }

    /// Whether the tree has rows that remain to be copied.
    pub(super) fn is_pending(&self) -> bool {
        (self.mirror.lock().as_ref()).is_some_and(|mirror| mirror.cursor.is_some())
    }

    /// Copies the next page and returns its number of rows. Writers wait only while the page is
    /// written, not while it is read. One thread at a time may call this.
    pub(super) fn copy_page(&self, page_rows: usize) -> usize {
        let page = self.begin_page().map(|it| it.read_page(self, page_rows));
        page.map_or(0, |page| self.finish_page(page))
    }

    /// Starts to record written keys, and returns the start of the next page.
    pub(super) fn begin_page(&self) -> Option<Cursor> {
        let mut mirror = self.mirror.lock();
        let mirror = mirror.as_mut()?;
        let cursor = mirror.cursor.clone()?;
        mirror.written = Some(BTreeSet::new());
        Some(cursor)
    }

    pub(super) fn finish_page(&self, page: Result<Page, StorageError>) -> usize {
        let mut mirror = self.mirror.lock();
        // The tree was removed meanwhile, which may have failed the read.
        let Some(mirror) = mirror.as_mut() else {
            return 0;
        };
        let written = mirror.written.take().unwrap_or_default();
        let copied = mirror.attempt.run(|_| {
            let (rows, next) = page?;
            let unchanged = rows.into_iter().filter(|(key, _)| !written.contains(key));
            let puts: Vec<Put> = unchanged.map(|(key, value)| Put::set(key, value)).collect();
            mirror.tree.put_ordered(&puts)?;
            Ok((puts.len(), next))
        });
        let Some((n_rows, next)) = copied else {
            return 0;
        };
        mirror.cursor = next;
        n_rows
    }

    /// Makes the copy the only tree. Waits for the reads that are in progress.
    pub(super) fn switch_to(&self, mirror: Mirror) {
        *self.active.write() = mirror.tree;
    }

    /// A failure of the copy ends the attempt, and never fails the write.
    fn write(
        &self,
        puts: &[Put],
        write: impl FnOnce(&dyn Tree) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let mut mirror = self.mirror.lock();
        let result = write(self.active.read().as_ref());
        if let Some(mirror) = mirror.as_mut() {
            (mirror.attempt).follow(&result, |_| mirror.tree.put_ordered(puts));
            if let Some(written) = &mut mirror.written {
                written.extend(puts.iter().map(|put| put.key.clone()));
            }
        }
        result
    }
}

impl Tree for RoutedTree {
    fn name(&self) -> &str {
        &self.name
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.active.read().get(key)
    }

    fn put_ordered(&self, puts: &[Put]) -> Result<(), StorageError> {
        self.write(puts, |tree| tree.put_ordered(puts))
    }

    fn apply_atomic(&self, puts: &[Put]) -> Result<(), StorageError> {
        self.write(puts, |tree| tree.apply_atomic(puts))
    }

    fn range(
        &self,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        rows_max: usize,
    ) -> Result<Vec<Row>, StorageError> {
        self.active.read().range(from, to, rows_max)
    }

    fn first_slot_from(&self, from: u16) -> Result<Option<u16>, StorageError> {
        self.active.read().first_slot_from(from)
    }

    fn readable_heads(&self, slot: u16) -> BTreeSet<Vec<u8>> {
        self.active.read().readable_heads(slot)
    }

    fn stores_blocks(&self) -> bool {
        self.active.read().stores_blocks()
    }
}
