//! Reads values from blob files by address, without a lookup in the LSM tree.
//!
//! `lsm-tree` has no such call, so this module decodes its references to blob files. The version of
//! `lsm-tree` is pinned, and a test compares both ways to read.

use std::collections::BTreeMap;
use std::fs::File;
use std::num::NonZeroU32;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::sync::Arc;

use journey_types::take_varint;
use lsm_tree::{AbstractTree as _, AnyTree, InternalValue, ValueType};
use parking_lot::RwLock;

use super::column::NEWEST;
use crate::engine::ValueAddress;

/// Size of the header that precedes the key and the value in a blob file.
const BLOB_HEADER_SIZE_BYTES: u64 = 38;

/// The open blob files of a column, by ID. A process never reuses an ID, and a file never changes.
#[derive(Debug, Default)]
pub(super) struct BlobFiles(RwLock<BTreeMap<u64, Arc<File>>>);

impl BlobFiles {
    /// Opens the tree's new files and closes the others. The caller serializes the calls.
    pub(super) fn follow(&self, tree: &AnyTree) {
        let version = tree.current_version();
        let previous = self.0.read().clone();
        // The values of a file that fails to open are read by key.
        let by_id = version.blob_files.iter().filter_map(|blob_file| {
            let open = || File::open(blob_file.path()).ok().map(Arc::new);
            let file = previous.get(&blob_file.id()).cloned();
            Some((blob_file.id(), file.or_else(open)?))
        });
        let by_id = by_id.collect();
        *self.0.write() = by_id;
    }

    /// Returns `None` if compaction has moved the value or the read fails.
    pub(super) fn read(&self, address: ValueAddress) -> Option<Vec<u8>> {
        let file = Arc::clone(self.0.read().get(&u64::from(address.file))?);
        let mut value = vec![0; address.size_bytes.get() as usize];
        file.read_exact_at(&mut value, address.offset.into()).ok()?;
        Some(value)
    }
}

/// Calls `found` with each key in the range whose value is in a blob file.
pub(super) fn locate(
    tree: &AnyTree,
    keys: &Range<Vec<u8>>,
    mut found: impl FnMut(&[u8], ValueAddress),
) -> lsm_tree::Result<()> {
    let version = tree.get_version_history_lock().latest_version();
    for entry in lsm_tree::Tree::create_internal_range::<Vec<u8>, _>(version, keys, NEWEST, None) {
        let entry = entry?;
        if let Some(address) = address_in(&entry) {
            found(&entry.key.user_key, address);
        }
    }
    Ok(())
}

fn address_in(entry: &InternalValue) -> Option<ValueAddress> {
    if entry.key.value_type != ValueType::Indirection {
        return None;
    }
    let mut reference: &[u8] = &entry.value;
    let mut next = || take_varint(&mut reference).ok();
    let (start, file, size_bytes) = (next()?, next()?, next()?);
    let offset = start.checked_add(BLOB_HEADER_SIZE_BYTES + entry.key.user_key.len() as u64)?;
    Some(ValueAddress {
        file: file.try_into().ok()?,
        offset: offset.try_into().ok()?,
        size_bytes: NonZeroU32::new(size_bytes.try_into().ok()?)?,
    })
}
