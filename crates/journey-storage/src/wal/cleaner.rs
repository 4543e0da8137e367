//! Reclaims the space of removed rows on a background thread, so that no acknowledgment waits for
//! it.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};

use super::frame::{Change, Frame, Unplaced};
use super::segment::{self, Segment};
use super::store::Store;
use crate::error::StorageError;
use crate::files::{io_error, remove_file};

/// The thread, which ends when this is dropped.
#[derive(Debug)]
pub(super) struct Cleaner {
    thread: Option<JoinHandle<()>>,
    is_ending: Arc<AtomicBool>,
}

impl Cleaner {
    pub(super) fn spawn(store: Arc<Store>) -> Result<Self, StorageError> {
        let is_ending = Arc::new(AtomicBool::new(false));
        let not_started = io_error("starting the log cleaner thread", &store.options.path);
        let ends = Arc::clone(&is_ending);
        let thread = thread::Builder::new().name("log-cleaner".to_owned());
        let thread = thread.spawn(move || run(&store, &ends));
        Ok(Self {
            thread: Some(thread.map_err(not_started)?),
            is_ending,
        })
    }

    pub(super) fn wake(&self) {
        self.thread.iter().for_each(|it| it.thread().unpark());
    }
}

impl Drop for Cleaner {
    fn drop(&mut self) {
        self.is_ending.store(true, Ordering::Release);
        self.wake();
        if self.thread.take().is_some_and(|it| it.join().is_err()) {
            tracing::error!("log cleaner did not exit cleanly");
        }
    }
}

fn run(store: &Store, is_ending: &AtomicBool) {
    while !is_ending.load(Ordering::Acquire) {
        let Some(oldest) = store.segment_to_clean() else {
            thread::park();
            continue;
        };
        // The next write reports the failure.
        if store.unless_failed(|| clean(store, oldest)).is_err() {
            return;
        }
    }
}

/// Rewrites the live rows of the oldest segment, then deletes it.
pub(super) fn clean(store: &Store, oldest: Range<u64>) -> Result<(), StorageError> {
    move_rows(store, oldest.start)?;
    {
        let mut writer = store.writer.lock();
        for name in store.tree_names() {
            store.append(&mut writer, Unplaced::tree_made(&name))?;
        }
        store.append(&mut writer, Unplaced::begins_at(oldest.end))?;
    }
    // The writes that replace its rows must be durable before it is deleted.
    store.flush()?;
    store.contents.lock().leave_segment(oldest.start);
    remove_file(&segment::path(&store.options.path, oldest.start))
}

fn move_rows(store: &Store, start: u64) -> Result<(), StorageError> {
    let is_in_use = || store.contents.lock().used_of(start) > 0;
    let mut segment = Segment::default();
    if is_in_use() {
        segment.load(&store.options.path, start)?;
    }
    while is_in_use() {
        match segment.next_frame()? {
            Some((Frame::Rows { tree, changes }, _)) => move_changes(store, tree, changes)?,
            Some((Frame::TreeRemoved(_) | Frame::BeginsAt(_), _)) => {}
            None => return Err(segment.damaged("live rows are unreadable".to_owned())),
        }
    }
    Ok(())
}

fn move_changes(
    store: &Store,
    tree: &str,
    mut changes: Vec<Change<'_>>,
) -> Result<(), StorageError> {
    // The lock keeps a row from changing between the liveness check and the copy.
    let mut writer = store.writer.lock();
    let contents = store.contents.lock();
    changes.retain(|(key, value)| value.is_some_and(|(_, at)| contents.is_in_use(tree, key, at)));
    drop(contents);
    if changes.is_empty() {
        return Ok(());
    }
    let rows = changes.iter();
    let rows = rows.map(|(key, value)| (*key, value.map(|(value, _)| value)));
    store.append(&mut writer, Unplaced::rows(tree, rows))
}
