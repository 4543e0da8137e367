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
use std::sync::atomic::{AtomicU32, Ordering};

use journey_types::take_varint;
use lsm_tree::{AbstractTree as _, AnyTree, InternalValue, ValueType};
use parking_lot::RwLock;

use super::column::NEWEST;
use super::limits::{PAGE_CACHE_DIVISOR, PREFETCHES_PER_MISS};
use super::page_cache::{self, Preload, Preloader};
use crate::engine::ValueAddress;

/// Size of the header that precedes the key and the value in a blob file.
const BLOB_HEADER_SIZE_BYTES: u64 = 38;

/// The blob files of a column.
#[derive(Debug, Default)]
pub(super) struct BlobFiles {
    open: RwLock<Arc<OpenFiles>>,
    preloader: Preloader,
    n_prefetches_left: AtomicU32,
}

#[derive(Debug, Default)]
struct OpenFiles {
    /// A process never reuses an ID, and a file never changes.
    by_id: BTreeMap<u64, Arc<File>>,
    /// Present while the column fits in the page cache.
    preload: Option<Preload>,
}

impl BlobFiles {
    /// Opens the tree's new files and closes the others. The caller serializes the calls.
    pub(super) fn follow(&self, tree: &AnyTree) {
        let version = tree.current_version();
        let previous = Arc::clone(&self.open.read());
        // The values of a file that fails to open are read by key.
        let by_id = version.blob_files.iter().filter_map(|blob_file| {
            let open = || File::open(blob_file.path()).ok().map(Arc::new);
            let file = previous.by_id.get(&blob_file.id()).cloned();
            Some((blob_file.id(), file.or_else(open)?))
        });
        let by_id: BTreeMap<_, _> = by_id.collect();
        let size_bytes = tree.disk_space();
        let fits =
            !by_id.is_empty() && size_bytes <= page_cache::capacity_bytes() / PAGE_CACHE_DIVISOR;
        // The tables come first, because they are small and hold the addresses.
        let tables = version.iter_tables().map(|table| table.path.to_path_buf());
        let blobs = version.blob_files.iter().map(|it| it.path().to_owned());
        let paths = tables.chain(blobs).collect();
        let preload = fits.then_some(Preload { paths, size_bytes });
        *self.open.write() = Arc::new(OpenFiles { by_id, preload });
    }

    /// Returns `None` if compaction has moved the value or the read fails.
    pub(super) fn read(&self, address: ValueAddress) -> Option<Vec<u8>> {
        let files = Arc::clone(&self.open.read());
        let file = files.by_id.get(&u64::from(address.file))?;
        let mut value = vec![0; address.size_bytes.get() as usize];
        let offset = address.offset.into();
        let is_cached = page_cache::read_cached(file, &mut value, offset);
        if is_cached == Some(false) {
            (self.n_prefetches_left).store(PREFETCHES_PER_MISS, Ordering::Relaxed);
            if let Some(preload) = &files.preload {
                self.preloader.count_miss(preload);
            }
        }
        if is_cached != Some(true) {
            file.read_exact_at(&mut value, offset).ok()?;
        }
        Some(value)
    }

    /// Starts to load the values into the page cache, if a read has missed it recently. Their disk
    /// reads then overlap.
    pub(super) fn prefetch(&self, addresses: &mut dyn Iterator<Item = ValueAddress>) {
        let n_left = self.n_prefetches_left.load(Ordering::Relaxed);
        if n_left == 0 {
            return;
        }
        let (files, mut n_started) = (Arc::clone(&self.open.read()), 0);
        for address in addresses {
            if let Some(file) = files.by_id.get(&u64::from(address.file)) {
                page_cache::start_loading(file, address.offset.into(), address.size_bytes.into());
            }
            n_started += 1;
        }
        // A lost update only changes how long prefetching continues.
        (self.n_prefetches_left).store(n_left.saturating_sub(n_started), Ordering::Relaxed);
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

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::super::page_cache::tests::write_uncached;
    use super::*;

    fn address(offset: u32) -> ValueAddress {
        ValueAddress {
            file: 1,
            offset,
            size_bytes: NonZeroU32::new(1_000).unwrap(),
        }
    }

    fn uncached(directory: &tempfile::TempDir) -> (BlobFiles, Vec<u8>) {
        let path = directory.path().join("blobs");
        let (bytes, files) = (write_uncached(&path), BlobFiles::default());
        *files.open.write() = Arc::new(OpenFiles {
            by_id: [(1, Arc::new(File::open(&path).unwrap()))].into(),
            preload: None,
        });
        (files, bytes)
    }

    #[test]
    fn a_read_returns_the_same_bytes_from_disk_and_from_the_page_cache() {
        let directory = tempfile::tempdir().unwrap();
        let (files, bytes) = uncached(&directory);
        // The third read starts in a cached page and ends in the next one.
        for offset in [5_000, 5_000, 8 * 1024 - 500, 799_000] {
            let value = files.read(address(offset)).unwrap();
            assert_eq!(value, bytes[offset as usize..][..1_000]);
        }
        assert_eq!(files.read(address(799_001)), None);
    }

    #[test]
    fn prefetching_runs_only_for_a_while_after_a_miss() {
        let directory = tempfile::tempdir().unwrap();
        let (files, _) = uncached(&directory);
        let n_prefetched = || {
            let mut n_taken = 0;
            for _ in 0..PREFETCHES_PER_MISS {
                let addresses = [address(0), address(400_000)].into_iter();
                files.prefetch(&mut addresses.inspect(|_| n_taken += 1));
            }
            n_taken
        };
        assert_eq!(n_prefetched(), 0);
        // A short read counts as a miss, also on a file system that has everything in memory.
        files.read(address(799_001));
        let file = Arc::clone(&files.open.read().by_id[&1]);
        let reports_misses = page_cache::read_cached(&file, &mut [0], 0).is_some();
        assert_eq!(
            n_prefetched(),
            PREFETCHES_PER_MISS * u32::from(reports_misses)
        );
    }
}
