//! The encoding of one atomic write in the journal.
//!
//! ```text
//!   frame    crc32 (4), length of the changes (8), changes
//!   change   length of the key (2), length of the value or ffffffff (4), key, value
//!   key      ID of the tree (4), the caller's key
//! ```
//!
//! Numbers are big-endian. The checksum also covers the frame's position in the journal.

use crate::engine::Put;

const HEADER_SIZE_BYTES: usize = 4 + 8;
/// The value length that marks a removal.
const REMOVAL: u32 = u32::MAX;

/// Size of the tree ID at the start of a stored key.
pub(super) const TREE_ID_SIZE_BYTES: usize = 4;

/// Encodes changes whose sizes were checked.
pub(super) fn encode(tree: u32, puts: &[Put], position: u64) -> Vec<u8> {
    let value_size = |put: &Put| put.value.as_ref().map_or(0, Vec::len);
    let size = |put: &Put| 2 + 4 + TREE_ID_SIZE_BYTES + put.key.len() + value_size(put);
    let size_bytes: usize = puts.iter().map(size).sum();
    let mut frame = Vec::with_capacity(HEADER_SIZE_BYTES + size_bytes);
    frame.extend([0; 4]);
    frame.extend((size_bytes as u64).to_be_bytes());
    for Put { key, value } in puts {
        let key_size = u16::try_from(TREE_ID_SIZE_BYTES + key.len()).expect("a checked size");
        let value_size = value.as_ref().map_or(REMOVAL, |value| {
            u32::try_from(value.len()).expect("a checked size")
        });
        frame.extend(key_size.to_be_bytes());
        frame.extend(value_size.to_be_bytes());
        frame.extend(tree.to_be_bytes());
        frame.extend_from_slice(key);
        frame.extend_from_slice(value.as_deref().unwrap_or_default());
    }
    let checksum = checksum(&frame, position);
    frame[..4].copy_from_slice(&checksum);
    frame
}

/// Returns the frame at the start of `bytes`, or `None` if it is incomplete or corrupt.
pub(super) fn first(bytes: &[u8], position: u64) -> Option<&[u8]> {
    unchecked_first(bytes).filter(|frame| frame[..4] == checksum(frame, position))
}

fn unchecked_first(bytes: &[u8]) -> Option<&[u8]> {
    let size_bytes = u64::from_be_bytes(*bytes.get(4..)?.first_chunk()?);
    let size_bytes = usize::try_from(size_bytes).ok()?;
    bytes.get(..size_bytes.checked_add(HEADER_SIZE_BYTES)?)
}

/// Corrects one flipped bit in the frame at the start of `bytes`. Returns whether the frame is then
/// valid.
pub(super) fn correct(bytes: &mut [u8], position: u64) -> bool {
    let flip = |bytes: &mut [u8], bit: usize| bytes[bit / 8] ^= 1 << (bit % 8);
    let in_header = 0..8 * HEADER_SIZE_BYTES.min(bytes.len());
    let located = unchecked_first(bytes).and_then(|frame| flipped_bit(frame, position));
    located.into_iter().chain(in_header).any(|bit| {
        flip(bytes, bit);
        let is_valid = first(bytes, position).is_some();
        if !is_valid {
            flip(bytes, bit);
        }
        is_valid
    })
}

/// A CRC is linear, so the difference of the checksums depends only on the distance of the flipped
/// bit from the end.
fn flipped_bit(frame: &[u8], position: u64) -> Option<usize> {
    const POLYNOMIAL: u32 = 0xedb8_8320;
    let stored = u32::from_be_bytes(*frame.first_chunk()?);
    let difference = stored ^ u32::from_be_bytes(checksum(frame, position));
    let mut of_bit = 1_u32;
    (8 * HEADER_SIZE_BYTES..8 * frame.len()).rev().find(|_| {
        of_bit = (of_bit >> 1) ^ (POLYNOMIAL * (of_bit & 1));
        of_bit == difference
    })
}

/// Returns the stored keys of a valid frame with their values, in the order of the write.
pub(super) fn changes(frame: &[u8]) -> impl Iterator<Item = (&[u8], Option<&[u8]>)> {
    let mut rest = &frame[HEADER_SIZE_BYTES..];
    std::iter::from_fn(move || {
        let key_size = u16::from_be_bytes(*rest.split_off(..2)?.first_chunk()?);
        let value_size = u32::from_be_bytes(*rest.split_off(..4)?.first_chunk()?);
        let key = rest.split_off(..usize::from(key_size))?;
        match value_size {
            REMOVAL => Some((key, None)),
            size => Some((key, Some(rest.split_off(..size as usize)?))),
        }
    })
}

fn checksum(frame: &[u8], position: u64) -> [u8; 4] {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&position.to_be_bytes());
    hasher.update(&frame[4..]);
    hasher.finalize().to_be_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_one_flipped_bit_is_corrected_and_two_are_not() {
        let frame = encode(7, &[Put::set("key", [3; 40]), Put::remove("old")], 99);
        let journal = [&frame[..], &frame].concat();
        for bit in 0..8 * frame.len() {
            let mut bytes = journal.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            assert!(correct(&mut bytes, 99) && bytes == journal, "{bit}");
            bytes[bit / 8] ^= 0b101;
            assert!(!correct(&mut bytes, 99), "{bit}");
        }
    }
}
