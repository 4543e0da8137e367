//! What one write is in a file. A frame counts as a whole or not at all.
//!
//! ```text
//!   frame    crc32c (4), length of the body (4), body
//!   body     01 tree, changes         rows are written or removed; the tree is there from now on
//!            02 tree                  the tree goes
//!            03 position (8)          no segment before this one is needed any more
//!   tree     length (2), name
//!   change   length of the key (2), length of the value or ffffffff (4), key, value
//! ```
//!
//! Numbers are big-endian. The checksum covers the frame's position too, so that it reads nowhere
//! else.

use super::index::Location;
use crate::engine::Put;
use crate::limits::WAL_FRAME_SIZE_BYTES_TARGET;

const HEAD_SIZE_BYTES: usize = 4 + 4;
/// What a change takes beside its key and its value.
const CHANGE_OVERHEAD_BYTES: usize = 2 + 4;
/// In the place of a value's length.
const REMOVED: u32 = u32::MAX;

const ROWS: u8 = 1;
const TREE_REMOVED: u8 = 2;
const BEGINS_AT: u8 = 3;

/// What a frame says.
#[derive(Debug)]
pub(super) enum Frame<'a> {
    Rows {
        tree: &'a str,
        changes: Vec<Change<'a>>,
    },
    TreeRemoved(&'a str),
    BeginsAt(u64),
}

/// A key, with its value and where that lies unless it is removed.
pub(super) type Change<'a> = (&'a [u8], Option<(&'a [u8], Location)>);

/// A frame that has no place yet.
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

    /// Its bytes, to lie at that position.
    pub(super) fn placed_at(self, position: u64) -> Vec<u8> {
        let mut bytes = self.0;
        let (head, body) = bytes.split_at_mut(HEAD_SIZE_BYTES);
        head[..4].copy_from_slice(&checksum(position, body).to_be_bytes());
        head[4..].copy_from_slice(&length::<u32>(body).to_be_bytes());
        bytes
    }
}

/// What a row takes at most: in a frame of its own.
pub(super) fn size_alone_bytes(tree: &str, key: &[u8], location: Location) -> u64 {
    (tree_size_bytes(tree) + size_of(key, None)) as u64 + u64::from(location.size_bytes)
}

/// The changes in portions of a frame each.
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

/// The frame with which these bytes at that position begin, if it is whole and was written there.
pub(super) fn whole(bytes: &[u8], position: u64) -> Option<&[u8]> {
    let mut rest = bytes;
    let found = u32::from_be_bytes(take(&mut rest)?);
    let size_bytes = u32::from_be_bytes(take(&mut rest)?) as usize;
    let body = rest.get(..size_bytes).filter(|body| !body.is_empty())?;
    (checksum(position, body) == found).then(|| &bytes[..HEAD_SIZE_BYTES + size_bytes])
}

/// What a whole frame at that position says; `None` where it is nothing that this release writes.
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

/// Of bytes that end at that position.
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

/// Of a frame up to its first change.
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
