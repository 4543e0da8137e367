//! Escapes keys so that sled never sees four consecutive 0xff bytes.
//!
//! sled's reverse scan reaches the previous page by seeking `… x-1 ff ff ff ff`. If keys sort
//! between that and the current page, as "never due" timers or numbers near a power of two do, it
//! panics after a million attempts. A 0x00 is therefore inserted after every third consecutive
//! 0xff, which preserves key order. Nothing scans in reverse today, but the escaping is part of the
//! stored format and keeps such scans possible.

use std::borrow::Cow;
use std::ops::Bound;

const RUN: usize = 3;

/// The key as sled stores it; nearly always the key itself.
pub(super) fn encode(key: &[u8]) -> Cow<'_, [u8]> {
    if !has_run(key) {
        return Cow::Borrowed(key);
    }
    let mut encoded = Vec::with_capacity(key.len() + key.len() / RUN);
    let mut n_ff = 0;
    for byte in key {
        encoded.push(*byte);
        n_ff = if *byte == 0xff { n_ff + 1 } else { 0 };
        if n_ff == RUN {
            encoded.push(0);
            n_ff = 0;
        }
    }
    Cow::Owned(encoded)
}

/// The key that was encoded.
pub(super) fn decode(encoded: &[u8]) -> Vec<u8> {
    if !has_run(encoded) {
        return encoded.to_vec();
    }
    let mut key = Vec::with_capacity(encoded.len());
    let mut n_ff = 0;
    for byte in encoded {
        if n_ff == RUN {
            n_ff = 0;
            continue;
        }
        key.push(*byte);
        n_ff = if *byte == 0xff { n_ff + 1 } else { 0 };
    }
    key
}

/// A bound on keys as a bound on what sled stores.
pub(super) fn encode_bound(bound: Bound<&[u8]>) -> Bound<Cow<'_, [u8]>> {
    bound.map(encode)
}

fn has_run(key: &[u8]) -> bool {
    key.windows(RUN).any(|window| window == [0xff; RUN])
}

#[cfg(test)]
mod tests;
