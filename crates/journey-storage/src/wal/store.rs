//! An open write-ahead log: what its engine, its trees and its cleaner share.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::sync::OnceLock;

use parking_lot::Mutex;

use super::contents::{Contents, TreeId};
use super::frame::{self, Unplaced};
use super::writer::Writer;
use super::{WalOptions, segment};
use crate::engine::{Put, Row};
use crate::error::StorageError;
use crate::files::io_error;
use crate::keys::Bounds;
use crate::limits::KEY_SIZE_BYTES_MAX;
use crate::witness::Witness;

/// Locks are taken in the order of the fields.
#[derive(Debug)]
pub(super) struct Store {
    pub(super) options: WalOptions,
    /// Held throughout a flush, because only one of two concurrent fsyncs would report a failure.
    witness: Mutex<Witness>,
    /// Serializes all changes to rows.
    pub(super) writer: Mutex<Writer>,
    pub(super) contents: Mutex<Contents>,
    /// The failure that ended all writes. The disk's state is unknown after it.
    failure: OnceLock<String>,
    _lock: File,
}

impl Store {
    pub(super) fn new(
        options: WalOptions,
        witness: Witness,
        lock: File,
        writer: Writer,
        contents: Contents,
    ) -> Self {
        Self {
            options,
            witness: Mutex::new(witness),
            writer: Mutex::new(writer),
            contents: Mutex::new(contents),
            failure: OnceLock::new(),
            _lock: lock,
        }
    }

    pub(super) fn open_tree(&self, name: &str) -> Result<TreeId, StorageError> {
        if name.len() > KEY_SIZE_BYTES_MAX {
            return Err(self.refused("opening a tree", "its name exceeds the key size limit"));
        }
        let mut writer = self.writer.lock();
        if self.contents.lock().tree_id(name).is_none() {
            self.append(&mut writer, Unplaced::tree_made(name))?;
        }
        Ok(self.contents.lock().tree_id(name).expect("it was made"))
    }

    pub(super) fn remove_tree(&self, name: &str) -> Result<bool, StorageError> {
        let mut writer = self.writer.lock();
        let is_there = self.contents.lock().tree_id(name).is_some();
        if is_there {
            self.append(&mut writer, Unplaced::tree_removed(name))?;
        }
        Ok(is_there)
    }

    pub(super) fn tree_names(&self) -> Vec<String> {
        self.contents.lock().tree_names()
    }

    /// Writes the changes as one frame.
    pub(super) fn put(&self, tree: &TreeId, puts: &[Put]) -> Result<(), StorageError> {
        let changes = puts.iter().map(|put| (&put.key[..], put.value.as_deref()));
        let frame = Unplaced::rows(&tree.name, changes);
        let mut writer = self.writer.lock();
        if self.contents.lock().index(tree).is_none() {
            return Err(self.removed(tree));
        }
        self.append(&mut writer, frame)
    }

    pub(super) fn append(&self, writer: &mut Writer, frame: Unplaced) -> Result<(), StorageError> {
        self.unless_failed(|| {
            if writer.segment_size_bytes() >= self.options.segment_size_bytes {
                writer.begin_segment(&self.options.path)?;
                self.contents.lock().enter_segment(writer.end());
            }
            let position = writer.end();
            let bytes = frame.placed_at(position);
            writer.append(&bytes)?;
            let frame = frame::read(&bytes, position).expect("it was made here");
            self.contents.lock().take(frame, writer.end());
            Ok(())
        })
    }

    pub(super) fn flush(&self) -> Result<(), StorageError> {
        let mut witness = self.witness.lock();
        let (file, end) = {
            let writer = self.writer.lock();
            (writer.file(), writer.end())
        };
        self.unless_failed(|| {
            file.sync()?;
            // A writer that starts a new segment syncs the old one, and may have received the fsync
            // error instead of this call.
            drop(self.writer.lock());
            self.unless_failed(|| witness.note(end.cast_signed()))
        })
    }

    /// Runs a write unless an earlier one has failed. A failure is permanent.
    pub(super) fn unless_failed(
        &self,
        write: impl FnOnce() -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        if let Some(reason) = self.failure.get() {
            return Err(StorageError::WritesEnded {
                path: self.options.path.clone(),
                reason: reason.clone(),
            });
        }
        write().inspect_err(|error| {
            self.failure
                .get_or_init(|| journey_types::with_sources(error));
        })
    }

    pub(super) fn range(
        &self,
        tree: &TreeId,
        bounds: Bounds<'_>,
        rows_max: usize,
    ) -> Result<Vec<Row>, StorageError> {
        let path = |start| segment::path(&self.options.path, start);
        // Open the files under the lock, so that the cleaner cannot delete them first. Read without
        // it.
        let (mut files, mut found) = (BTreeMap::new(), Vec::new());
        let contents = self.contents.lock();
        let index = contents.index(tree).ok_or_else(|| self.removed(tree))?;
        for (key, location) in index.range(bounds).take(rows_max) {
            let start = contents.segment_of(location);
            if let Entry::Vacant(entry) = files.entry(start) {
                entry.insert(File::open(path(start)).map_err(io_error("opening", &path(start)))?);
            }
            found.push((key.to_vec(), start, location));
        }
        drop(contents);
        let rows = found.into_iter().map(|(key, start, location)| {
            let mut value = vec![0; location.size_bytes as usize];
            let read = files[&start].read_exact_at(&mut value, location.position - start);
            read.map_err(|error| io_error("reading", &path(start))(error))?;
            Ok((key, value))
        });
        rows.collect()
    }

    pub(super) fn size_bytes(&self) -> u64 {
        self.contents.lock().size_bytes()
    }

    pub(super) fn segment_to_clean(&self) -> Option<Range<u64>> {
        let size_bytes = self.options.segment_size_bytes;
        self.contents.lock().segment_to_clean(size_bytes)
    }

    fn removed(&self, tree: &TreeId) -> StorageError {
        self.refused(&format!("using tree {}", tree.name), "it was removed")
    }

    fn refused(&self, attempt: &str, reason: &str) -> StorageError {
        let path = self.options.path.display();
        StorageError::engine(format!("{attempt} of {path}"), reason)
    }
}
