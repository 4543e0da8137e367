//! The key with which a receiver deduplicates effects.

use std::borrow::Cow;
use std::fmt::Write as _;

use ring::digest::{SHA256, digest};

use crate::limits::IDEMPOTENCY_KEY_CHARS_MAX;

/// The effect's id, which is visible ASCII; where it is too long, a digest of it.
pub(crate) fn idempotency_key(effect_id: &str) -> Cow<'_, str> {
    if effect_id.len() <= IDEMPOTENCY_KEY_CHARS_MAX {
        return Cow::Borrowed(effect_id);
    }
    Cow::Owned(digest_key("e1", effect_id.as_bytes()))
}

/// A key that consists of a prefix and a digest of the bytes.
pub(crate) fn digest_key(prefix: &str, bytes: &[u8]) -> String {
    let mut key = format!("{prefix}~sha256~");
    for byte in digest(&SHA256, bytes).as_ref() {
        write!(key, "{byte:02x}").expect("writing to a String cannot fail");
    }
    key
}
