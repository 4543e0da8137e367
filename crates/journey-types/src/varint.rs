//! Unsigned LEB128 varints and zigzag encoding, as in protobuf.
//!
//! Each byte holds seven bits, the lowest first. The high bit is set if more bytes follow.

/// Maximum size of an encoded `u64`.
const SIZE_BYTES_MAX: usize = 10;

/// The reason why bytes do not start with a varint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum VarintError {
    /// No final byte was found.
    #[error("truncated varint")]
    Truncated,
    /// The value does not fit into a `u64`.
    #[error("varint exceeds 64 bits")]
    Overflow,
}

/// Appends the shortest encoding of `value`.
#[inline]
pub fn push_varint(bytes: &mut Vec<u8>, mut value: u64) {
    // Most values take one byte, so pushing is faster than copying a slice of unknown length.
    while value >= 0x80 {
        bytes.push((value & 0x7f) as u8 | 0x80);
        value >>= 7;
    }
    bytes.push((value & 0x7f) as u8);
}

/// Replaces the reserved byte at `length_at` with a varint of the number of bytes that follow it.
#[inline]
pub fn fill_length_prefix(bytes: &mut Vec<u8>, length_at: usize) {
    match u8::try_from(bytes.len() - length_at - 1) {
        Ok(length @ ..0x80) => bytes[length_at] = length,
        Ok(_) | Err(_) => fill_long_length_prefix(bytes, length_at),
    }
}

fn fill_long_length_prefix(bytes: &mut Vec<u8>, length_at: usize) {
    let end = bytes.len();
    push_varint(bytes, (end - length_at - 1) as u64);
    // The last byte of the length replaces the reserved byte. The others move in front of it.
    bytes.swap_remove(length_at);
    let n_others = bytes.len() - end;
    bytes[length_at..].rotate_right(n_others);
}

/// Decodes the varint at the start of `bytes` and advances past it.
///
/// # Errors
///
/// Fails if the varint is truncated or exceeds 64 bits. `bytes` is then unchanged.
#[inline]
pub fn take_varint(bytes: &mut &[u8]) -> Result<u64, VarintError> {
    let mut value = 0_u64;
    for (byte_idx, byte) in bytes.iter().copied().enumerate().take(SIZE_BYTES_MAX) {
        let bits = u64::from(byte & 0x7f);
        if byte_idx == SIZE_BYTES_MAX - 1 && bits > 1 {
            return Err(VarintError::Overflow);
        }
        value |= bits << (7 * byte_idx);
        if byte < 0x80 {
            *bytes = &bytes[byte_idx + 1..];
            return Ok(value);
        }
    }
    Err(VarintError::Truncated)
}

/// Like [`take_varint`], but accepts only the shortest encoding of a value.
#[inline]
pub fn take_canonical_varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut rest = *bytes;
    let value = take_varint(&mut rest).ok()?;
    let size_bytes = bytes.len() - rest.len();
    if size_bytes > 1 && bytes[size_bytes - 1] == 0 {
        return None;
    }
    *bytes = rest;
    Some(value)
}

/// Maps a signed value to an unsigned one, so that values near zero have short varints.
#[inline]
#[must_use]
pub const fn zigzag(value: i64) -> u64 {
    ((value << 1) ^ (value >> 63)).cast_unsigned()
}

/// The inverse of [`zigzag`].
#[inline]
#[must_use]
pub const fn unzigzag(value: u64) -> i64 {
    (value >> 1).cast_signed() ^ -((value & 1).cast_signed())
}

#[cfg(test)]
mod tests;
