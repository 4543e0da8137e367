//! The state that results from the frames: the trees, their rows and each segment's live bytes.
//! Writes and recovery both build it frame by frame.

use std::collections::BTreeMap;
use std::ops::{Bound, Range};

use super::frame::{Frame, size_alone_bytes};
use super::index::{Index, Location};
use crate::limits::{WAL_CLEANED_BELOW_PART, WAL_SPARE_SEGMENTS};

/// Identifies a tree, as distinct from a later tree with the same name.
#[derive(Debug, Clone)]
pub(super) struct TreeId {
    pub(super) name: String,
    number: u64,
}

/// # Invariants
/// Every location lies in one of the segments, which follow one another without a gap up to `end`.
#[derive(Debug, Default)]
pub(super) struct Contents {
    trees: BTreeMap<String, (u64, Index)>,
    n_trees_made: u64,
    usage: Usage,
    /// Where the oldest segment that is needed begins.
    begins_at: u64,
    /// The end position of the last frame.
    end: u64,
}

/// Live bytes. Each row counts with its maximum size after relocation, so that cleaning terminates.
#[derive(Debug, Default)]
struct Usage {
    /// By segment start position.
    by_segment: BTreeMap<u64, u64>,
    in_all: u64,
}

impl Contents {
    /// Records that the next frames belong to the segment at `start`.
    pub(super) fn enter_segment(&mut self, start: u64) {
        self.usage.by_segment.entry(start).or_default();
        self.end = start;
    }

    /// Applies the next frame, which ends at `end`.
    pub(super) fn take(&mut self, frame: Frame<'_>, end: u64) {
        self.end = end;
        match frame {
            Frame::Rows { tree, changes } => {
                if !self.trees.contains_key(tree) {
                    self.n_trees_made += 1;
                    let made = (self.n_trees_made, Index::default());
                    self.trees.insert(tree.to_owned(), made);
                }
                let (_, index) = self.trees.get_mut(tree).expect("it was made above");
                for (key, value) in changes {
                    let before = match value {
                        Some((_, location)) => {
                            self.usage.add(tree, key, location);
                            index.insert(key, location)
                        }
                        None => index.remove(key),
                    };
                    if let Some(before) = before {
                        self.usage.subtract(tree, key, before);
                    }
                }
            }
            Frame::TreeRemoved(tree) => {
                let (_, index) = self.trees.remove(tree).unwrap_or_default();
                for (key, location) in index.range((Bound::Unbounded, Bound::Unbounded)) {
                    self.usage.subtract(tree, key, location);
                }
            }
            Frame::BeginsAt(position) => self.begins_at = position,
        }
    }

    pub(super) fn tree_names(&self) -> Vec<String> {
        self.trees.keys().cloned().collect()
    }

    pub(super) fn tree_id(&self, name: &str) -> Option<TreeId> {
        let (name, (number, _)) = self.trees.get_key_value(name)?;
        Some(TreeId {
            name: name.clone(),
            number: *number,
        })
    }

    /// `None` once the tree was removed.
    pub(super) fn index(&self, tree: &TreeId) -> Option<&Index> {
        let (number, index) = self.trees.get(&tree.name)?;
        (*number == tree.number).then_some(index)
    }

    /// Whether the key's current value is at `location`.
    pub(super) fn is_in_use(&self, tree: &str, key: &[u8], location: Location) -> bool {
        self.trees.get(tree).and_then(|(_, index)| index.get(key)) == Some(location)
    }

    /// Where the segment with that value begins.
    pub(super) fn segment_of(&self, location: Location) -> u64 {
        let found = self.usage.by_segment.range(..location.position).next_back();
        *found.expect("every location lies in a segment").0
    }

    pub(super) const fn begins_at(&self) -> u64 {
        self.begins_at
    }

    pub(super) const fn end(&self) -> u64 {
        self.end
    }

    /// The total size of all frames.
    pub(super) fn size_bytes(&self) -> u64 {
        let first = self.usage.by_segment.keys().next();
        first.map_or(0, |first| self.end - first)
    }

    /// Live bytes of the segment at `start`.
    pub(super) fn used_of(&self, start: u64) -> u64 {
        self.usage.by_segment.get(&start).copied().unwrap_or(0)
    }

    /// The oldest segment, if it has little live data or over half of the log is garbage. Only the
    /// oldest is ever deleted, because a later one may hold the tombstone of an older row.
    pub(super) fn segment_to_clean(&self, segment_size_bytes: u64) -> Option<Range<u64>> {
        let mut segments = self.usage.by_segment.iter();
        let ((start, used), (end, _)) = (segments.next()?, segments.next()?);
        let is_cheap = *used <= (end - start) / WAL_CLEANED_BELOW_PART;
        let size_bytes_max = 2 * self.usage.in_all + WAL_SPARE_SEGMENTS * segment_size_bytes;
        (is_cheap || self.size_bytes() > size_bytes_max).then_some(*start..*end)
    }

    /// Forgets the oldest segment.
    pub(super) fn leave_segment(&mut self, start: u64) {
        let left = self.usage.by_segment.pop_first();
        assert_eq!(left, Some((start, 0)), "only what is unused goes");
    }
}

impl Usage {
    fn add(&mut self, tree: &str, key: &[u8], location: Location) {
        let size_bytes = size_alone_bytes(tree, key, location);
        *self.of_segment(location) += size_bytes;
        self.in_all += size_bytes;
    }

    fn subtract(&mut self, tree: &str, key: &[u8], location: Location) {
        let size_bytes = size_alone_bytes(tree, key, location);
        *self.of_segment(location) -= size_bytes;
        self.in_all -= size_bytes;
    }

    /// A value follows its frame's header, so an empty one can have the next segment's start
    /// position.
    fn of_segment(&mut self, location: Location) -> &mut u64 {
        let found = self.by_segment.range_mut(..location.position).next_back();
        found.expect("every location lies in a segment").1
    }
}
