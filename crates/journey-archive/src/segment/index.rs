//! The customers of a closed segment, in buckets by hash. An erasure reads one bucket per customer
//! to skip the segment, regardless of the segment's size.
//!
//! ```text
//!   file     number of buckets (4), offset of each bucket and of the end (4 each), buckets
//!   bucket   hashes (4 each): encrypted
//! ```
//!
//! A bucket is encrypted with the segment's key, which a rewrite destroys. It is authenticated with
//! its number, the number of buckets and the segment's extent. A bucket that is torn, misplaced or
//! stale therefore does not decrypt, and the block filters are used instead. For this reason the
//! file is never synced, and earlier releases can ignore it.

use std::collections::BTreeSet;
use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use bytes::BufMut as _;
use journey_types::{ClusterKey, Lsn};

use super::SegmentFile;
use super::filter::{self, Filter, ShortHash, Wanted};
use crate::error::ArchiveError;
use crate::limits::INDEX_BUCKET_CUSTOMERS;

pub(super) const EXTENSION: &str = "index";

/// The size of the number of buckets, and of each offset.
const NUMBER_SIZE_BYTES: usize = size_of::<u32>();

impl SegmentFile {
    /// Returns the contents of the index file. Decodes only the blocks that have no valid filter.
    /// Returns `None` if the customer of a record cannot be determined.
    pub(crate) fn build_index(&self, key: &ClusterKey) -> Result<Option<Vec<u8>>, ArchiveError> {
        let mut hashes = Vec::<ShortHash>::new();
        for (block, mut filter) in self.filtered_blocks()? {
            if filter.is_none() {
                filter = Filter::of(&self.read(&[block])?, key);
            }
            let Some(filter) = filter else {
                return Ok(None);
            };
            hashes.extend(filter.0);
        }
        hashes.sort_unstable_by_key(|hash| u32::from_ne_bytes(*hash));
        hashes.dedup();
        Ok(Some(self.encode_index(&hashes)))
    }

    /// Whether the segment certainly has no event of these customers. Reads each bucket at most
    /// once. Returns `None` if the index is missing or invalid.
    pub(crate) fn index_excludes(&self, wanted: &Wanted) -> Option<bool> {
        let index = File::open(path_beside(&self.segment.path, self.segment.from.lsn)).ok()?;
        let n_buckets = read_number(&index, 0).filter(|it| *it > 0)?;
        let mut checked = BTreeSet::new();
        for hash in &wanted.0 {
            let bucket = bucket_of(*hash, n_buckets);
            if checked.insert(bucket)
                && !self
                    .read_bucket(&index, bucket, n_buckets)?
                    .excludes(wanted)
            {
                return Some(false);
            }
            if checked.len() == n_buckets as usize {
                break;
            }
        }
        Some(true)
    }

    fn encode_index(&self, hashes: &[ShortHash]) -> Vec<u8> {
        let number = |value: usize| u32::try_from(value).expect("an index is far below 4 GiB");
        let n_buckets = number(hashes.len().div_ceil(INDEX_BUCKET_CUSTOMERS).max(1));
        let mut buckets = vec![Vec::<u8>::new(); n_buckets as usize];
        for hash in hashes {
            buckets[bucket_of(*hash, n_buckets) as usize].extend_from_slice(hash);
        }
        let table_size_bytes = (buckets.len() + 2) * NUMBER_SIZE_BYTES;
        let (mut index, mut encrypted) = (Vec::<u8>::new(), Vec::<u8>::new());
        index.put_u32(n_buckets);
        index.put_u32(number(table_size_bytes));
        for (bucket, plain) in (0..n_buckets).zip(&buckets) {
            let place = self.bucket_place(bucket, n_buckets);
            encrypted.extend(self.key.encrypt(&place, plain));
            index.put_u32(number(table_size_bytes + encrypted.len()));
        }
        index.extend(encrypted);
        index
    }

    fn read_bucket(&self, index: &File, bucket: u32, n_buckets: u32) -> Option<Filter> {
        let start = read_number(index, u64::from(bucket) + 1)?;
        let end = read_number(index, u64::from(bucket) + 2)?;
        // A damaged offset must not cause a huge allocation.
        if u64::from(end) > self.segment.index_size_bytes {
            return None;
        }
        let mut encrypted = vec![0; end.checked_sub(start)? as usize];
        index.read_exact_at(&mut encrypted, start.into()).ok()?;
        let place = self.bucket_place(bucket, n_buckets);
        let hashes = self.key.decrypt(&place, encrypted)?;
        Some(Filter(hashes.as_chunks().0.to_vec()))
    }

    /// The data that is authenticated with a bucket. It includes the extent, because a crash can
    /// undo the closing of a segment, which then grows under the same key.
    fn bucket_place(&self, bucket: u32, n_buckets: u32) -> Vec<u8> {
        let mut place = EXTENSION.as_bytes().to_vec();
        place.put_u32(bucket);
        place.put_u32(n_buckets);
        place.put_u64(self.segment.from.lsn.get());
        place.put_u64(self.segment.to.lsn.get());
        place.put_u64(self.segment.size_bytes);
        place
    }
}

/// The index file of the segment that starts after `from`.
pub(super) fn path_beside(segment: &Path, from: Lsn) -> PathBuf {
    filter::path_beside(segment, from).with_extension(EXTENSION)
}

const fn bucket_of(hash: ShortHash, n_buckets: u32) -> u32 {
    u32::from_be_bytes(hash) % n_buckets
}

/// Reads one of the numbers at the start of the file.
fn read_number(index: &File, position: u64) -> Option<u32> {
    let mut bytes = [0; NUMBER_SIZE_BYTES];
    let offset = position * NUMBER_SIZE_BYTES as u64;
    index.read_exact_at(&mut bytes, offset).ok()?;
    Some(u32::from_be_bytes(bytes))
}
