//! Caches rows read beyond the end of a page. A slot is stored in hash order, so each page would
//! otherwise read the whole slot again.

use std::collections::BTreeMap;
use std::ops::Bound;

use parking_lot::Mutex;

use crate::engine::{Put, Row};
use crate::keys::Bounds;
use crate::limits::TREES_READ_AHEAD_MAX;

/// Rows of one slot that were read and not asked for yet.
#[derive(Debug)]
pub(super) struct ReadAhead {
    /// The key of the last row returned.
    pub(super) behind: Vec<u8>,
    /// The end of the range that was asked for.
    pub(super) to: Bound<Vec<u8>>,
    /// The common prefix of their stored keys.
    pub(super) lead: Vec<u8>,
    /// In order.
    pub(super) rows: Vec<Row>,
}

/// A database's read-ahead cache, with at most one slot per tree.
#[derive(Debug, Default)]
pub(super) struct ReadAheads(Mutex<BTreeMap<String, OfTree>>);

#[derive(Debug, Default)]
struct OfTree {
    /// Counts writes, so that rows read before a write are not cached.
    n_writes: u64,
    ahead: Option<ReadAhead>,
}

impl ReadAheads {
    /// Returns the write count to pass to `keep`, and the cached rows if `range` continues their
    /// scan.
    pub(super) fn take(&self, tree: &str, range: Bounds<'_>) -> (u64, Option<ReadAhead>) {
        let (from, to) = range;
        let mut trees = self.0.lock();
        let Some(of_tree) = trees.get_mut(tree) else {
            return (0, None);
        };
        let goes_on = |ahead: &mut ReadAhead| {
            let is_there = from == Bound::Excluded(ahead.behind.as_slice());
            is_there && to == ahead.to.as_ref().map(Vec::as_slice)
        };
        (of_tree.n_writes, of_tree.ahead.take_if(goes_on))
    }

    /// Keeps what was read, unless the tree was written since.
    pub(super) fn keep(&self, tree: &str, n_writes: u64, ahead: ReadAhead) {
        let mut trees = self.0.lock();
        if trees.values().filter(|it| it.ahead.is_some()).count() >= TREES_READ_AHEAD_MAX {
            trees.values_mut().for_each(|it| it.ahead = None);
        }
        let of_tree = trees.entry(tree.to_owned()).or_default();
        if of_tree.n_writes == n_writes {
            of_tree.ahead = Some(ahead);
        }
    }

    /// Invalidates the affected rows. Call it after each write.
    pub(super) fn written(&self, tree: &str, puts: &[Put]) {
        let mut trees = self.0.lock();
        let of_tree = trees.entry(tree.to_owned()).or_default();
        of_tree.n_writes += 1;
        of_tree
            .ahead
            .take_if(|ahead| puts.iter().any(|put| put.key.starts_with(&ahead.lead)));
    }

    /// To be called once a tree is removed.
    pub(super) fn removed(&self, tree: &str) {
        let mut trees = self.0.lock();
        let of_tree = trees.entry(tree.to_owned()).or_default();
        of_tree.n_writes += 1;
        of_tree.ahead = None;
    }
}
