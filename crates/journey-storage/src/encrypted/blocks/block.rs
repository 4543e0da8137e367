//! The stored form of a block and of an index row, before encryption.
//!
//! ```text
//!   block      LZ4 of: key length (2), key, value length (2), value, … for each row
//!   index row  number of rows (2), the fingerprint (4) of each row, … for each block
//! ```
//!
//! Numbers are big-endian. A key omits the table and the slot. The value length `0xffff` marks a
//! removed row.

use crate::limits::BLOCK_SIZE_BYTES_TARGET;

const REMOVED: u16 = u16::MAX;

/// A head row, or its removal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Change<'a> {
    pub(super) key: &'a [u8],
    pub(super) value: Option<&'a [u8]>,
}

/// Compresses as many of the first changes as fill one block, and returns their number too.
pub(super) fn compress(changes: &[Change<'_>]) -> (Vec<u8>, usize) {
    let mut plain = Vec::with_capacity(2 * BLOCK_SIZE_BYTES_TARGET);
    let mut n_changes = 0;
    while let Some(Change { key, value }) = changes.get(n_changes)
        && plain.len() < BLOCK_SIZE_BYTES_TARGET
    {
        plain.extend(length(key.len()).to_be_bytes());
        plain.extend_from_slice(key);
        plain.extend(value.map_or(REMOVED, |it| length(it.len())).to_be_bytes());
        plain.extend_from_slice(value.unwrap_or_default());
        n_changes += 1;
    }
    let compressed = lz4::block::compress(&plain, None, true);
    let compressed = compressed.expect("a block is far below the size limit of LZ4");
    (compressed, n_changes)
}

/// Reverses [`compress`]. The input must have been authenticated, because it states its own size.
pub(super) fn decompress(compressed: &[u8]) -> Option<Vec<u8>> {
    lz4::block::decompress(compressed, None).ok()
}

/// Calls `visit` with each change of a decompressed block, oldest first. Returns `None` if the
/// block is malformed.
pub(super) fn read<'a>(mut plain: &'a [u8], mut visit: impl FnMut(Change<'a>)) -> Option<()> {
    while !plain.is_empty() {
        let size_bytes = take_length(&mut plain)?;
        let key = plain.split_off(..usize::from(size_bytes))?;
        let value = match take_length(&mut plain)? {
            REMOVED => None,
            size_bytes => Some(plain.split_off(..usize::from(size_bytes))?),
        };
        visit(Change { key, value });
    }
    Some(())
}

/// Appends the fingerprints of one block to an index row.
pub(super) fn push_fingerprints(index_row: &mut Vec<u8>, fingerprints: &[u32]) {
    index_row.extend(length(fingerprints.len()).to_be_bytes());
    index_row.extend(fingerprints.iter().flat_map(|it| it.to_be_bytes()));
}

/// Takes the fingerprints of one block off the front of an index row.
pub(super) fn take_fingerprints<'a>(
    index_row: &mut &'a [u8],
) -> Option<impl Iterator<Item = u32> + use<'a>> {
    let n_rows = usize::from(take_length(index_row)?);
    let (fingerprints, _) = index_row
        .split_off(..n_rows * size_of::<u32>())?
        .as_chunks();
    Some(fingerprints.iter().map(|it| u32::from_be_bytes(*it)))
}

fn length(length: usize) -> u16 {
    let length = u16::try_from(length).ok().filter(|it| *it != REMOVED);
    length.expect("the sizes of keys and values were checked")
}

fn take_length(bytes: &mut &[u8]) -> Option<u16> {
    let (length, rest) = bytes.split_first_chunk()?;
    *bytes = rest;
    Some(u16::from_be_bytes(*length))
}
