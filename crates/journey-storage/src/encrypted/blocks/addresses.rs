//! The file addresses of a slot's blocks. A read by address skips the lookup in the database's
//! tree, which costs more than reading, decrypting and decompressing the block.

use parking_lot::Mutex;

use super::slot::{BLOCK, SlotStore};
use crate::engine::ValueAddress;
use crate::error::StorageError;
use crate::limits::{BLOB_SIZE_BYTES_MIN, READS_BY_KEY_PER_LOCATE};

/// Shared by all indexes of a slot that have the same first block. A block never changes, so an
/// old address returns either the right block or nothing.
#[derive(Debug, Default)]
pub(super) struct BlockAddresses(Mutex<Known>);

#[derive(Debug, Default)]
struct Known {
    /// By the block's offset from the first block.
    addresses: Vec<Option<ValueAddress>>,
    /// Counts the reads of large blocks whose address was unknown or outdated.
    n_reads_by_key: u32,
}

impl BlockAddresses {
    fn known(&self, offset: u32) -> Option<ValueAddress> {
        *self.0.lock().addresses.get(offset as usize)?
    }

    /// Reads the block at `offset` among the `n_blocks` from number `first`. The caller must
    /// authenticate it.
    pub(super) fn read(
        &self,
        store: SlotStore<'_>,
        first: u64,
        n_blocks: u32,
        offset: u32,
    ) -> Result<Option<Vec<u8>>, StorageError> {
        if let Some(block) = self.known(offset).and_then(|it| store.tree.get_at(it)) {
            return Ok(Some(block));
        }
        let key_at = |offset: u32| store.stored_key(BLOCK, first + u64::from(offset));
        let block = store.tree.get(&key_at(offset))?;
        let size_bytes = block.as_ref().map_or(0, Vec::len);
        if size_bytes >= BLOB_SIZE_BYTES_MIN as usize && self.count_read_by_key() {
            let mut addresses = vec![None; n_blocks as usize];
            let mut found = |key: &[u8], address: ValueAddress| {
                let number = key.last_chunk().copied().map(u64::from_be_bytes);
                let offset = number.and_then(|it| usize::try_from(it.checked_sub(first)?).ok());
                if let Some(known) = offset.and_then(|offset| addresses.get_mut(offset)) {
                    *known = Some(address);
                }
            };
            (store.tree).locate(&key_at(0), &key_at(n_blocks), &mut found)?;
            self.0.lock().addresses = addresses;
        }
        Ok(block)
    }

    /// Returns whether the addresses should be looked up now.
    fn count_read_by_key(&self) -> bool {
        let mut known = self.0.lock();
        known.n_reads_by_key = (known.n_reads_by_key + 1) % READS_BY_KEY_PER_LOCATE;
        known.n_reads_by_key == 0 || known.addresses.is_empty()
    }
}
