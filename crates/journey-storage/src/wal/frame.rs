//! The encoding of one write. A frame is atomic.
//!
//! ```text
//!   frame    crc32c (4), length of the body (4), body
//!   body     01 tree, changes         rows are written or removed; creates the tree if needed
//!            02 tree                  the tree is removed
//!            03 position (8)          no segment before this one is needed any more
//!   tree     length (2), name
//!   change   length of the key (2), length of the value or ffffffff (4), key, value
//! ```
//!
//! Numbers are big-endian. The checksum covers the frame's position too, so that the frame is
//! invalid at any other position.

use super::index::Location;
use crate::engine::Put;
use crate::limits::WAL_FRAME_SIZE_BYTES_TARGET;

const HEAD_SIZE_BYTES: usize = 4 + 4;
/// A change's size without its key and value.
const CHANGE_OVERHEAD_BYTES: usize = 2 + 4;
/// The value length that marks a removal.
const REMOVED: u32 = u32::MAX;

const ROWS: u8 = 1;
const TREE_REMOVED: u8 = 2;
const BEGINS_AT: u8 = 3;

/// A decoded frame.
#[derive(Debug)]
pub(super) enum Frame<'a> {
    Rows {
        tree: &'a str,
        changes: Vec<Change<'a>>,
    },
    TreeRemoved(&'a str),
    BeginsAt(u64),
}

/// A key with its value and the value's location, or with `None` for a removal.
pub(super) type Change<'a> = (&'a [u8], Option<(&'a [u8], Location)>);

/// An encoded frame without a position yet.
pub(super) struct Unplaced(Vec<u8>);

impl Unplaced {
    /// Names, keys and values are within their limits.
    pub(super) fn rows<'a>(
        tree: &str,
        changes: impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)> + Clone,
    ) -> Self {
        let size_bytes: usize = changes
            .clone()
            .map(|(key, value)| size_of(key, value))
            .sum();
        let mut frame = Self::of_tree(ROWS, tree, size_bytes);
        for (key, value) in changes {
            frame.0.extend(length::<u16>(key).to_be_bytes());
            frame.0.extend(value.map_or(REMOVED, length).to_be_bytes());
            frame.0.extend_from_slice(key);
            frame.0.extend_from_slice(value.unwrap_or_default());
        }
        frame
    }

    pub(super) fn tree_made(tree: &str) -> Self {
        Self::of_tree(ROWS, tree, 0)
    }

    pub(super) fn tree_removed(tree: &str) -> Self {
        Self::of_tree(TREE_REMOVED, tree, 0)
    }

    pub(super) fn begins_at(position: u64) -> Self {
        Self(
            [
                &[0; HEAD_SIZE_BYTES][..],
                &[BEGINS_AT],
                &position.to_be_bytes(),
            ]
            .concat(),
        )
    }

    fn of_tree(kind: u8, tree: &str, more_bytes: usize) -> Self {
        let mut bytes = Vec::with_capacity(tree_size_bytes(tree) + more_bytes);
        bytes.extend([0; HEAD_SIZE_BYTES]);
        bytes.push(kind);
        bytes.extend(length::<u16>(tree.as_bytes()).to_be_bytes());
        bytes.extend_from_slice(tree.as_bytes());
        Self(bytes)
    }

    /// Completes the frame for that position.
    pub(super) fn placed_at(self, position: u64) -> Vec<u8> {
        let mut bytes = self.0;
        let (head, body) = bytes.split_at_mut(HEAD_SIZE_BYTES);
        head[..4].copy_from_slice(&checksum(position, body).to_be_bytes());
        head[4..].copy_from_slice(&length::<u32>(body).to_be_bytes());
        bytes
    }
}

/// A row's maximum stored size, which it has in a frame of its own.
pub(super) fn size_alone_bytes(tree: &str, key: &[u8], location: Location) -> u64 {
    (tree_size_bytes(tree) + size_of(key, None)) as u64 + u64::from(location.size_bytes)
}

/// Splits the changes into batches of one frame each.
pub(super) fn portions(mut puts: &[Put]) -> impl Iterator<Item = &[Put]> {
    std::iter::from_fn(move || {
        let mut size_bytes = 0;
        let fitting = puts.iter().take_while(|put| {
            let fits = size_bytes < WAL_FRAME_SIZE_BYTES_TARGET;
            size_bytes += size_of(&put.key, put.value.as_deref());
            fits
        });
        let portion;
        (portion, puts) = puts.split_at(fitting.count());
        (!portion.is_empty()).then_some(portion)
    })
}

/// The frame at the start of `bytes`, if it is complete and its checksum matches `position`.
pub(super) fn whole(bytes: &[u8], position: u64) -> Option<&[u8]> {
    let mut rest = bytes;
    let found = u32::from_be_bytes(take(&mut rest)?);
    let size_bytes = u32::from_be_bytes(take(&mut rest)?) as usize;
    let body = rest.get(..size_bytes).filter(|body| !body.is_empty())?;
    (checksum(position, body) == found).then(|| &bytes[..HEAD_SIZE_BYTES + size_bytes])
}

/// Decodes a complete frame. Returns `None` if its format is unknown.
pub(super) fn read(frame: &[u8], position: u64) -> Option<Frame<'_>> {
    let (kind, mut rest) = frame.get(HEAD_SIZE_BYTES..)?.split_first()?;
    if *kind == BEGINS_AT {
        return Some(Frame::BeginsAt(u64::from_be_bytes(rest.try_into().ok()?)));
    }
    let size_bytes = usize::from(u16::from_be_bytes(take(&mut rest)?));
    let tree = std::str::from_utf8(rest.split_off(..size_bytes)?).ok()?;
    match *kind {
        ROWS => {
            let changes = read_changes(rest, position + frame.len() as u64)?;
            Some(Frame::Rows { tree, changes })
        }
        TREE_REMOVED => Some(Frame::TreeRemoved(tree)),
        _ => None,
    }
}

/// Decodes changes from bytes that end at position `end`.
fn read_changes(mut rest: &[u8], end: u64) -> Option<Vec<Change<'_>>> {
    let mut changes = Vec::new();
    while !rest.is_empty() {
        let key_size_bytes = usize::from(u16::from_be_bytes(take(&mut rest)?));
        let size_bytes = u32::from_be_bytes(take(&mut rest)?);
        let key = rest.split_off(..key_size_bytes)?;
        let location = Location {
            position: end - rest.len() as u64,
            size_bytes,
        };
        let value = match size_bytes {
            REMOVED => None,
            _ => Some((rest.split_off(..size_bytes as usize)?, location)),
        };
        changes.push((key, value));
    }
    Some(changes)
}

fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    bytes.split_off(..N)?.try_into().ok()
}

/// A frame's size up to its first change.
const fn tree_size_bytes(tree: &str) -> usize {
    HEAD_SIZE_BYTES + 1 + 2 + tree.len()
}

fn size_of(key: &[u8], value: Option<&[u8]>) -> usize {
    CHANGE_OVERHEAD_BYTES + key.len() + value.map_or(0, <[u8]>::len)
}

fn length<T: TryFrom<usize>>(bytes: &[u8]) -> T {
    let length = T::try_from(bytes.len()).ok();
    length.expect("sizes are checked before anything is written")
}

fn checksum(position: u64, body: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c(&position.to_be_bytes()), body)
}
