//! Sealing one value under one key, and opening it again.
//!
//! ```text
//!   sealed (1), nonce (12), the value encrypted, tag (16)
//! ```

use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};

use crate::key_tree::Secret;

/// First byte of every sealed value. No plain one of a sealed table or log begins with it.
pub const SEALED: u8 = 3;
const HEADER_SIZE_BYTES: usize = 1 + NONCE_LEN;
/// What a value grows by when it is sealed.
pub const SEAL_SIZE_BYTES: usize = HEADER_SIZE_BYTES + 16;

/// One key.
pub struct SealingKey(LessSafeKey);

impl SealingKey {
    /// The key of a secret.
    #[must_use]
    pub fn new(secret: Secret) -> Self {
        let key = UnboundKey::new(&AES_256_GCM, &secret);
        Self(LessSafeKey::new(key.expect("a secret has 32 bytes")))
    }

    /// Creates a random key that is never stored. Data encrypted with it becomes unreadable when
    /// the key is dropped or the process ends.
    #[must_use]
    pub fn ephemeral() -> Self {
        Self::new(rand::random())
    }

    /// The value sealed; it opens only where it is read for the same place.
    #[must_use]
    pub fn seal(&self, place: &[u8], value: &[u8]) -> Vec<u8> {
        self.seal_parts(place, &[value])
    }

    /// The same of a value in parts.
    pub(crate) fn seal_parts(&self, place: &[u8], parts: &[&[u8]]) -> Vec<u8> {
        // Drawn anew each time: of one key, so few values are sealed that no two nonces meet.
        let nonce: [u8; NONCE_LEN] = rand::random();
        let size_bytes: usize = parts.iter().map(|part| part.len()).sum();
        let mut sealed = Vec::with_capacity(size_bytes + SEAL_SIZE_BYTES);
        sealed.push(SEALED);
        sealed.extend(nonce);
        parts.iter().for_each(|part| sealed.extend_from_slice(part));
        let nonce = Nonce::assume_unique_for_key(nonce);
        let encrypted = &mut sealed[HEADER_SIZE_BYTES..];
        let tag = self
            .0
            .seal_in_place_separate_tag(nonce, Aad::from(place), encrypted);
        sealed.extend_from_slice(tag.expect("rows are far below 64 GiB").as_ref());
        sealed
    }

    /// The value of what [`Self::seal`] gave; `None` for anything else.
    #[must_use]
    pub fn open(&self, place: &[u8], mut sealed: Vec<u8>) -> Option<Vec<u8>> {
        let (header, _) = sealed.split_first_chunk::<HEADER_SIZE_BYTES>()?;
        let (marker, nonce) = header.split_last_chunk()?;
        if marker != [SEALED] {
            return None;
        }
        let nonce = Nonce::assume_unique_for_key(*nonce);
        let place = Aad::from(place);
        let opened = self
            .0
            .open_within(nonce, place, &mut sealed, HEADER_SIZE_BYTES..);
        let size_bytes = opened.ok()?.len();
        sealed.truncate(size_bytes);
        Some(sealed)
    }
}

impl std::fmt::Debug for SealingKey {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("SealingKey(…)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn value_opens_only_whole_and_in_its_place() {
        let key = SealingKey::new([1; 32]);
        for value in [&b""[..], b"x", &[7; 5_000]] {
            let sealed = key.seal(b"ann", value);
            assert_eq!(sealed.len(), value.len() + SEAL_SIZE_BYTES);
            assert_eq!(key.open(b"ann", sealed.clone()).as_deref(), Some(value));
            assert_eq!(key.open(b"bob", sealed.clone()), None);
            assert_eq!(SealingKey::new([2; 32]).open(b"ann", sealed.clone()), None);
            for n_bytes in [0, 1, 12, 13, 28, sealed.len() - 1] {
                assert_eq!(key.open(b"ann", sealed[..n_bytes].to_vec()), None);
            }
            for at in [0, 1, 13, sealed.len() - 1] {
                let mut changed = sealed.clone();
                changed[at] ^= 1;
                assert_eq!(key.open(b"ann", changed), None);
            }
        }
        assert_ne!(key.seal(b"ann", b"x"), key.seal(b"ann", b"x"));
    }
}
