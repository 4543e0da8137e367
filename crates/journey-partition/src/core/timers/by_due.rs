//! Armed timers in firing order, with a count per due time. The cost of counting a burst depends on
//! its distinct due times, not on its number of timers.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use journey_types::Timestamp;

use super::Armed;

/// # Invariants
/// `n_at` counts `timers` by due time, and has no zero entries.
#[derive(Debug, Default)]
pub(super) struct ByDue {
    timers: BTreeSet<Armed>,
    n_at: BTreeMap<Timestamp, u64>,
}

impl ByDue {
    pub(super) fn len(&self) -> usize {
        self.timers.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.timers.is_empty()
    }

    pub(super) fn first(&self) -> Option<&Armed> {
        self.timers.first()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Armed> {
        self.timers.iter()
    }

    pub(super) fn last(&self) -> Option<&Armed> {
        self.timers.last()
    }

    /// The due times before `end`, each with its number of timers.
    pub(super) fn counts_before(&self, end: Timestamp) -> impl Iterator<Item = (Timestamp, u64)> {
        self.n_at.range(..end).map(|(due_at, n)| (*due_at, *n))
    }

    pub(super) fn insert(&mut self, timer: Armed) {
        let due_at = timer.0;
        if self.timers.insert(timer) {
            *self.n_at.entry(due_at).or_default() += 1;
        }
    }

    pub(super) fn remove(&mut self, timer: &Armed) {
        // A timer that fires is the first one, which needs no search.
        let is_removed = if self.first() == Some(timer) {
            self.timers.pop_first().is_some()
        } else {
            self.timers.remove(timer)
        };
        if is_removed {
            self.count_out(timer.0);
        }
    }

    pub(super) fn pop_last(&mut self) -> Option<Armed> {
        let last = self.timers.pop_last()?;
        self.count_out(last.0);
        Some(last)
    }

    fn count_out(&mut self, due_at: Timestamp) {
        if let Entry::Occupied(mut n_timers) = self.n_at.entry(due_at) {
            *n_timers.get_mut() -= 1;
            if *n_timers.get() == 0 {
                n_timers.remove();
            }
        }
    }
}
