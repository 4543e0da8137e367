//! A hasher for keys that are already customer hashes. Their low bits are the slot, and so vary
//! little within a partition.

use std::hash::Hasher;

/// Mixes the bits of an existing hash.
#[derive(Debug, Default)]
pub(crate) struct OwnHash(u64);

impl Hasher for OwnHash {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.0 = self.0.rotate_left(8) ^ u64::from(*byte);
        }
    }

    fn write_u64(&mut self, hash: u64) {
        self.0 = spread(hash);
    }
}

/// Mixes a customer's hash for use in a hash table. The low bits are the slot, and a partition has
/// few slots.
pub(crate) const fn spread(hash: u64) -> u64 {
    hash ^ (hash >> 32)
}
