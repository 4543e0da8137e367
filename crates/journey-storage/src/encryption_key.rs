//! Encrypts and decrypts single values.
//!
//! ```text
//!   marker (1), nonce (12), the value encrypted, tag (16)
//! ```

use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};

use crate::key_tree::Secret;

/// First byte of every encrypted value. No plain one of an encrypted table or log begins with it.
pub const ENCRYPTED: u8 = 3;
const HEADER_SIZE_BYTES: usize = 1 + NONCE_LEN;
/// The bytes that encryption adds to a value.
pub const ENCRYPTION_OVERHEAD_BYTES: usize = HEADER_SIZE_BYTES + 16;

/// One key.
pub struct EncryptionKey(LessSafeKey);

impl EncryptionKey {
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

    /// Encrypts a value with `place` as associated data. Decryption needs the same `place`.
    #[must_use]
    pub fn encrypt(&self, place: &[u8], value: &[u8]) -> Vec<u8> {
        self.encrypt_parts(place, &[value])
    }

    /// Encrypts the concatenation of `parts`.
    pub(crate) fn encrypt_parts(&self, place: &[u8], parts: &[&[u8]]) -> Vec<u8> {
        let mut encrypted = Vec::new();
        self.encrypt_into(place, parts, &mut encrypted);
        encrypted
    }

    /// Encrypts the concatenated parts as [`Self::encrypt`] does, and appends the result to `out`.
    pub fn encrypt_into(&self, place: &[u8], parts: &[&[u8]], out: &mut Vec<u8>) {
        // Each key encrypts so few values that a collision of random nonces is negligible.
        let nonce: [u8; NONCE_LEN] = rand::random();
        let size_bytes: usize = parts.iter().map(|part| part.len()).sum();
        out.reserve(size_bytes + ENCRYPTION_OVERHEAD_BYTES);
        out.push(ENCRYPTED);
        out.extend(nonce);
        let start = out.len();
        parts.iter().for_each(|part| out.extend_from_slice(part));
        let nonce = Nonce::assume_unique_for_key(nonce);
        let payload = &mut out[start..];
        let tag = self
            .0
            .seal_in_place_separate_tag(nonce, Aad::from(place), payload);
        out.extend_from_slice(tag.expect("rows are far below 64 GiB").as_ref());
    }

    /// Reverses [`Self::encrypt`]. Returns `None` if the input is malformed or fails
    /// authentication.
    #[must_use]
    pub fn decrypt(&self, place: &[u8], mut encrypted: Vec<u8>) -> Option<Vec<u8>> {
        let (header, _) = encrypted.split_first_chunk::<HEADER_SIZE_BYTES>()?;
        let (marker, nonce) = header.split_last_chunk()?;
        if marker != [ENCRYPTED] {
            return None;
        }
        let nonce = Nonce::assume_unique_for_key(*nonce);
        let place = Aad::from(place);
        let opened = self
            .0
            .open_within(nonce, place, &mut encrypted, HEADER_SIZE_BYTES..);
        let size_bytes = opened.ok()?.len();
        encrypted.truncate(size_bytes);
        Some(encrypted)
    }
}

impl std::fmt::Debug for EncryptionKey {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("EncryptionKey(…)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn value_opens_only_whole_and_in_its_place() {
        let key = EncryptionKey::new([1; 32]);
        for value in [&b""[..], b"x", &[7; 5_000]] {
            let encrypted = key.encrypt(b"ann", value);
            assert_eq!(encrypted.len(), value.len() + ENCRYPTION_OVERHEAD_BYTES);
            assert_eq!(
                key.decrypt(b"ann", encrypted.clone()).as_deref(),
                Some(value)
            );
            assert_eq!(key.decrypt(b"bob", encrypted.clone()), None);
            assert_eq!(
                EncryptionKey::new([2; 32]).decrypt(b"ann", encrypted.clone()),
                None
            );
            for n_bytes in [0, 1, 12, 13, 28, encrypted.len() - 1] {
                assert_eq!(key.decrypt(b"ann", encrypted[..n_bytes].to_vec()), None);
            }
            for at in [0, 1, 13, encrypted.len() - 1] {
                let mut changed = encrypted.clone();
                changed[at] ^= 1;
                assert_eq!(key.decrypt(b"ann", changed), None);
            }
        }
        assert_ne!(key.encrypt(b"ann", b"x"), key.encrypt(b"ann", b"x"));
    }
}
