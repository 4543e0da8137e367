//! The hash functions that derive a secret of the key tree from its parent.

use blake3::platform::{Platform, words_from_le_bytes_32};
use blake3::{BLOCK_LEN, IncrementCounter};
use sha2::{Digest as _, Sha256};

use super::{BITS_PER_LEVEL, Secret};

/// Separates these hashes from other uses of BLAKE3. It is not secret.
const BLAKE3_CONTEXT: &[u8; 32] = b"journeyd backup key derivation 1";
/// The flags of a keyed hash of one block: `CHUNK_START`, `CHUNK_END`, `ROOT` and `KEYED_HASH` in
/// the BLAKE3 specification.
const BLAKE3_FLAGS: u8 = 1 | 2 | 8 | 16;
/// Blocks that are hashed in one call. It is a multiple of the lanes of every instruction set.
const BLAKE3_LANES: usize = 16;

/// The function that derives a secret from its parent. Stored data depends on its output.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum KeyHash {
    Sha256,
    /// BLAKE3, which is several times as fast on a processor without SHA instructions.
    Blake3,
}

impl KeyHash {
    /// Derives a child's secret. Only the lowest bits of `place` select the child.
    pub(super) fn child(self, parent: &Secret, place: u64) -> Secret {
        match self {
            Self::Sha256 => Sha256::digest(input::<33>(parent, place)).into(),
            Self::Blake3 => {
                blake3::keyed_hash(BLAKE3_CONTEXT, &input::<BLOCK_LEN>(parent, place)).into()
            }
        }
    }

    /// As [`Self::child`] for each secret and its place, but faster than separate calls.
    pub(super) fn replace_with_children(
        self,
        secrets: &mut [Secret],
        mut places: impl Iterator<Item = u64>,
    ) {
        if self == Self::Sha256 {
            for (secret, place) in secrets.iter_mut().zip(places) {
                *secret = self.child(secret, place);
            }
            return;
        }
        let (platform, key) = (platform(), words_from_le_bytes_32(BLAKE3_CONTEXT));
        let mut blocks = [[0; BLOCK_LEN]; BLAKE3_LANES];
        for group in secrets.chunks_mut(BLAKE3_LANES) {
            for ((secret, block), place) in group.iter().zip(&mut blocks).zip(&mut places) {
                *block = input(secret, place);
            }
            let inputs = &blocks.each_ref()[..group.len()];
            let (counter, out) = (IncrementCounter::No, group.as_flattened_mut());
            platform.hash_many(inputs, &key, 0, counter, BLAKE3_FLAGS, 0, 0, out);
        }
    }
}

/// Prefers AVX2 to AVX-512, which lowers the clock rate of some processors for all other work.
fn platform() -> Platform {
    #[cfg(target_arch = "x86_64")]
    if let Some(avx2) = Platform::avx2() {
        return avx2;
    }
    Platform::detect()
}

/// The parent's secret, followed by the child's number in every remaining byte.
fn input<const N: usize>(parent: &Secret, place: u64) -> [u8; N] {
    let [.., place] = place.to_be_bytes();
    let mut input = [place & ((1 << BITS_PER_LEVEL) - 1); N];
    input[..parent.len()].copy_from_slice(parent);
    input
}
