//! Maps each key of a tree to the location of its value.
//!
//! A log of single events has millions of rows, so they are kept in leaves of two allocations each:
//! some 30 bytes a row, a third of what a plain map takes.

use std::collections::BTreeMap;
use std::ops::{Bound, RangeBounds};

use crate::keys::Bounds;

/// Maximum rows per leaf, which bounds the rows that a change shifts.
const LEAF_ROWS_MAX: usize = 64;

/// A value's location in the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Location {
    pub(super) position: u64,
    pub(super) size_bytes: u32,
}

/// An ordered map of keys to locations.
///
/// # Invariants
/// The keys of a leaf are its name or above, and below the name of the next. No leaf is empty.
#[derive(Debug, Default)]
pub(super) struct Index {
    leaves: BTreeMap<Vec<u8>, Leaf>,
}

#[derive(Debug, Default)]
struct Leaf {
    /// The concatenated keys, in order.
    keys: Vec<u8>,
    rows: Vec<LeafRow>,
}

/// A location, and where its key begins in the leaf; flat, so that nothing is padded.
#[derive(Debug, Clone, Copy)]
struct LeafRow {
    position: u64,
    size_bytes: u32,
    key_start: u32,
}

impl Index {
    /// Returns the key's previous location.
    pub(super) fn insert(&mut self, key: &[u8], location: Location) -> Option<Location> {
        let Some((_, leaf)) = self.leaves.range_mut::<[u8], _>(up_to(key)).next_back() else {
            let leaf = self.leaves.entry(key.to_vec()).or_default();
            leaf.insert(0, key, location);
            return None;
        };
        let (at, before) = match leaf.find(key) {
            Ok(at) => (at, Some(leaf.remove(at))),
            Err(at) => (at, None),
        };
        leaf.insert(at, key, location);
        if leaf.rows.len() > LEAF_ROWS_MAX {
            // Split after the new row, so that sequential inserts fill their leaves.
            let upper = leaf.split_off((at + 1).min(LEAF_ROWS_MAX));
            self.leaves.insert(upper.key(0).to_vec(), upper);
        }
        before
    }

    /// Returns the removed key's location.
    pub(super) fn remove(&mut self, key: &[u8]) -> Option<Location> {
        let (name, leaf) = self.leaves.range_mut::<[u8], _>(up_to(key)).next_back()?;
        let removed = leaf.remove(leaf.find(key).ok()?);
        if leaf.rows.is_empty() {
            let name = name.clone();
            self.leaves.remove(&name);
        }
        Some(removed)
    }

    pub(super) fn get(&self, key: &[u8]) -> Option<Location> {
        let (_, leaf) = self.leaves.range::<[u8], _>(up_to(key)).next_back()?;
        Some(leaf.rows[leaf.find(key).ok()?].location())
    }

    /// The rows between the bounds, in order.
    pub(super) fn range<'a>(
        &'a self,
        bounds: Bounds<'a>,
    ) -> impl Iterator<Item = (&'a [u8], Location)> {
        let (from, to) = bounds;
        let first = match from {
            Bound::Included(key) | Bound::Excluded(key) => {
                self.leaves.range::<[u8], _>(up_to(key)).next_back()
            }
            Bound::Unbounded => None,
        };
        let first = first.map_or(Bound::Unbounded, |(name, _)| Bound::Included(&name[..]));
        let leaves = self.leaves.range::<[u8], _>((first, Bound::Unbounded));
        let is_within =
            |bounds: Bounds<'_>, key: &[u8]| RangeBounds::<[u8]>::contains(&bounds, key);
        leaves
            .flat_map(|(_, leaf)| leaf.iter())
            .skip_while(move |(key, _)| !is_within((from, Bound::Unbounded), key))
            .take_while(move |(key, _)| is_within((Bound::Unbounded, to), key))
    }
}

const fn up_to(key: &[u8]) -> Bounds<'_> {
    (Bound::Unbounded, Bound::Included(key))
}

impl LeafRow {
    const fn location(self) -> Location {
        Location {
            position: self.position,
            size_bytes: self.size_bytes,
        }
    }
}

impl Leaf {
    fn key_start(&self, at: usize) -> usize {
        let row = self.rows.get(at);
        row.map_or(self.keys.len(), |row| row.key_start as usize)
    }

    fn key(&self, at: usize) -> &[u8] {
        &self.keys[self.key_start(at)..self.key_start(at + 1)]
    }

    fn iter(&self) -> impl Iterator<Item = (&[u8], Location)> {
        let rows = self.rows.iter().enumerate();
        rows.map(|(at, row)| (self.key(at), row.location()))
    }

    /// The key's position, or else its insertion point.
    fn find(&self, key: &[u8]) -> Result<usize, usize> {
        let (mut low, mut high) = (0, self.rows.len());
        while low < high {
            let middle = low.midpoint(high);
            match self.key(middle).cmp(key) {
                std::cmp::Ordering::Less => low = middle + 1,
                std::cmp::Ordering::Equal => return Ok(middle),
                std::cmp::Ordering::Greater => high = middle,
            }
        }
        Err(low)
    }

    fn insert(&mut self, at: usize, key: &[u8], location: Location) {
        let start = self.key_start(at);
        self.keys.splice(start..start, key.iter().copied());
        for row in &mut self.rows[at..] {
            row.key_start += narrow(key.len());
        }
        let row = LeafRow {
            position: location.position,
            size_bytes: location.size_bytes,
            key_start: narrow(start),
        };
        self.rows.insert(at, row);
    }

    fn remove(&mut self, at: usize) -> Location {
        let (start, end) = (self.key_start(at), self.key_start(at + 1));
        self.keys.drain(start..end);
        let removed = self.rows.remove(at);
        for row in &mut self.rows[at..] {
            row.key_start -= narrow(end - start);
        }
        removed.location()
    }

    fn split_off(&mut self, at: usize) -> Self {
        let start = self.key_start(at);
        let mut upper = Self {
            keys: self.keys.split_off(start),
            rows: self.rows.split_off(at),
        };
        for row in &mut upper.rows {
            row.key_start -= narrow(start);
        }
        // Copy, because shrinking an allocation may free no memory.
        (self.keys, self.rows) = (self.keys.clone(), self.rows.clone());
        upper
    }
}

fn narrow(size_bytes: usize) -> u32 {
    u32::try_from(size_bytes).expect("a leaf holds few keys, and they are short")
}

#[cfg(test)]
mod tests;
