//! Reads timers in the order of their due times.
//!
//! A timer's *index time* (`filed_at`) can be earlier than its due time. Postponing a distant timer
//! does not move its index row, because that would cost as much as the event's own row each time.
//! The head row has the due time. A paged read reindexes each timer that it passes at its due time.
//! In the range that has been read, index rows always move with their timers.
//!
//! ```text
//!   index rows ──────┬─► by index time ─► buffered until the scan reaches the due time ─► page
//!   dirty customers ─┘         └─► in a paged read: reindexed at the due time
//! ```

use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::Arc;

use journey_storage::keys::prefix_bounds;
use journey_storage::tables::timer_key;
use journey_storage::{IndexPlace, Scan, Table};
use journey_types::{CustomerKey, Timestamp};

use super::place::Place;
use super::reads::merged;
use super::rows::HeadIndex;
use super::{Replica, SharedReplica};
use crate::error::PartitionError;
use crate::limits::{TIMER_HORIZON_AHEAD_MIN, TIMER_ROWS_MOVE_WITHIN, TIMERS_FILED_AT_ONCE};

/// A customer and the instant its earliest timer is due.
type Armed = (Timestamp, IndexPlace);

/// A page of timers, ordered by due time.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TimerPage {
    /// The timers, up to the requested number.
    pub timers: Vec<(Timestamp, IndexPlace)>,
    /// Whether timers may be due later than was requested. It has no meaning if the page is full.
    pub may_have_later: bool,
}

/// The progress of paged timer reads.
///
/// # Invariants
/// A timer's index time equals its due time if it is indexed at or before `last`, or before `at`.
/// The same holds exactly at `at`, unless that is the time of `last`.
#[derive(Debug, Clone)]
pub(super) struct ReadThrough {
    at: Timestamp,
    last: Option<Armed>,
}

/// A timer with its index position, ordered by that position.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Filed {
    filed: Armed,
    due_at: Timestamp,
}

/// The result of a timer scan.
#[derive(Debug, Default)]
struct Scanned {
    page: TimerPage,
    /// Customers whose timers are indexed before their due time.
    early: Vec<CustomerKey>,
    /// The last index position that was visited in the requested range.
    last: Option<Armed>,
}

/// The range and limits of a timer scan.
#[derive(Debug, Clone, Copy)]
struct Wanted<'a> {
    from: Option<&'a Armed>,
    before: Timestamp,
    n_max: usize,
    early_max: usize,
}

/// Writes the index rows of one slot's timers that have come near. Returns whether to call again.
///
/// # Errors
/// When the replica is stopped. Damage is recorded, and the replica keeps running as after a scrub.
/// Any other failure to read or write rows stops it.
pub fn index_approaching_timers(replica: &SharedReplica) -> Result<bool, PartitionError> {
    // Keeps a snapshot from replacing the rows meanwhile.
    let writer = Arc::clone(&replica.lock().writer);
    let _only = writer.lock();
    let (rows, needed) = {
        let replica = replica.lock();
        replica.check_running()?;
        (replica.rows.clone(), replica.timer_horizon_needed())
    };
    let moved = rows.move_timer_horizon(needed);
    moved.map_err(|error| {
        let mut replica = replica.lock();
        if !error.is_damage() {
            return replica.halt(error);
        }
        replica.damage.note(&error);
        error
    })
}

impl Replica {
    /// Whether [`index_approaching_timers`] has work.
    #[must_use]
    pub fn has_unindexed_timers(&self) -> bool {
        self.rows.timer_horizon() < self.timer_horizon_needed()
    }

    /// Does one step of indexing the timers up to `until`. Returns whether to call again.
    pub(crate) fn index_timers(&self, until: Timestamp) -> Result<bool, PartitionError> {
        self.check_running()?;
        self.rows.move_timer_horizon(until)
    }

    pub(super) const fn timer_horizon_needed(&self) -> Timestamp {
        self.control.stamp.plus(TIMER_HORIZON_AHEAD_MIN)
    }

    /// Returns up to `n_max` customers in the order of their earliest timers, starting after `from`
    /// and due at or before `before`.
    ///
    /// If `before` is beyond the timer horizon, the call reads all head rows and moves the horizon
    /// permanently.
    ///
    /// # Errors
    /// When the replica is stopped or rows cannot be read.
    pub fn timers_due(
        &self,
        from: Option<&(Timestamp, IndexPlace)>,
        before: Timestamp,
        n_max: usize,
    ) -> Result<Vec<(Timestamp, IndexPlace)>, PartitionError> {
        while self.index_timers(before)? {}
        let scanned = self.scan_timers(Wanted {
            from,
            before,
            n_max,
            early_max: usize::MAX,
        });
        Ok(scanned?.page.timers)
    }

    /// As [`Self::timers_due`], for a caller that continues after each page and never goes back.
    /// All timers up to the end of the page are reindexed at their due time.
    ///
    /// Returns `None` after a bounded step of indexing or reindexing, so that the replica is not
    /// locked for long. The caller must then call again.
    ///
    /// # Errors
    /// When the replica is stopped or rows cannot be read or written.
    pub fn page_of_timers(
        &mut self,
        from: Option<&(Timestamp, IndexPlace)>,
        before: Timestamp,
        n_max: usize,
    ) -> Result<Option<TimerPage>, PartitionError> {
        if self.index_timers(before)? {
            return Ok(None);
        }
        let scanned = self.scan_timers(Wanted {
            from,
            before,
            n_max,
            early_max: TIMERS_FILED_AT_ONCE,
        })?;
        if !scanned.early.is_empty() {
            for customer in &scanned.early {
                let place = Place::of(&self.cluster_key, customer);
                self.file_timer(&place)?;
            }
            return Ok(None);
        }
        let is_full = scanned.page.timers.len() >= n_max;
        let full_through = scanned.page.timers.last().filter(|_| is_full).cloned();
        let (at, last) = match full_through {
            Some(last) => (last.0, Some(last)),
            None => (before, scanned.last),
        };
        self.timers_read = Some(match self.timers_read.take() {
            None => ReadThrough { at, last },
            Some(read) => ReadThrough {
                at: read.at.max(at),
                last: read.last.max(last),
            },
        });
        Ok(Some(scanned.page))
    }

    /// Timers that are indexed after this time keep their index time when they are postponed. The
    /// limit also applies without a reader, so that a new reader has few timers to reindex.
    pub(super) fn timers_far_from(&self) -> Timestamp {
        let far = self.control.stamp.plus(TIMER_ROWS_MOVE_WITHIN);
        self.timers_read
            .as_ref()
            .map_or(far, |read| far.max(read.at))
    }

    /// Reindexes a written customer's timer at its due time, if a paged read passed the timer row
    /// during the write.
    pub(super) fn file_written_timer(
        &mut self,
        place: &Place,
        index: &HeadIndex,
    ) -> Result<(), PartitionError> {
        let read = self.timers_read.as_ref();
        let was_passed = read.is_some_and(|read| index.filed_at <= Some(read.at));
        if index.is_filed_early() && was_passed && !self.cache.is_dirty(place) {
            self.file_timer(place)?;
        }
        Ok(())
    }

    /// Reindexes a timer at its due time, in memory or in rows.
    fn file_timer(&mut self, place: &Place) -> Result<(), PartitionError> {
        if !self.cache.file_dirty(place)
            && let Some(index) = self.rows.file_timer(place)?
        {
            self.cache.filed(place, index);
        }
        Ok(())
    }

    fn scan_timers(&self, wanted: Wanted<'_>) -> Result<Scanned, PartitionError> {
        let read = self
            .timers_read
            .as_ref()
            .and_then(|read| read.last.as_ref());
        // Beyond the range that has been read, a timer may be indexed before `from` but due after
        // it.
        let start = wanted.from.and_then(|from| Some(from.min(read?)));
        let mut scanned = Scanned::default();
        scanned.page.may_have_later = self.rows.timer_horizon() < Timestamp::MAX;
        let mut waiting = BTreeSet::new();
        for filed in self.filed_timers(start) {
            let Filed { filed, due_at } = filed?;
            if filed.0 > wanted.before {
                scanned.page.may_have_later = true;
                break;
            }
            if filed.0 < due_at {
                scanned.early.push(filed.1.customer.clone());
            }
            let timer = (due_at, filed.1.clone());
            if due_at > wanted.before {
                scanned.page.may_have_later = true;
            } else if wanted.from.is_none_or(|from| timer > *from) {
                waiting.insert(timer);
                if waiting.len() > wanted.n_max {
                    waiting.pop_last();
                }
            }
            // Timers later in the index cannot be due before this position.
            scanned.release(&mut waiting, Some(&filed), wanted.n_max);
            scanned.last = Some(filed);
            if scanned.page.timers.len() >= wanted.n_max || scanned.early.len() >= wanted.early_max
            {
                return Ok(scanned);
            }
        }
        scanned.release(&mut waiting, None, wanted.n_max);
        Ok(scanned)
    }

    /// The timers after `start`, in index order.
    fn filed_timers<'a>(
        &'a self,
        start: Option<&'a Armed>,
    ) -> impl Iterator<Item = Result<Filed, PartitionError>> {
        let from = match start {
            Some((filed_at, place)) => Bound::Excluded(timer_key(*filed_at, place)),
            None => Bound::Included(Table::Timer.key().finish()),
        };
        let (_, end) = prefix_bounds(&Table::Timer.key().finish());
        let tree = self.rows.tree();
        let rows = Scan::new(tree, from, end).map(|row| {
            let (key, _) = row?;
            let mut reader = Table::Timer
                .read(&key)
                .map_err(|bad| bad.in_tree(tree.name()))?;
            let parts = reader
                .timestamp()
                .and_then(|filed_at| Ok((filed_at, reader.index_place()?)));
            let filed = parts.map_err(|bad| bad.in_tree(tree.name()))?;
            Ok((key, filed))
        });
        let rows = self.settled_rows(
            rows,
            |(_, place)| &place.customer,
            |filed, index| {
                let due_at = index.due_at.filter(|_| index.filed_at == Some(filed.0))?;
                Some(Filed { filed, due_at })
            },
        );
        let dirty = self.cache.due_after(start);
        let all = merged(rows, dirty.map(|(filed, due_at)| Filed { filed, due_at }));
        all.filter(|it| {
            it.as_ref()
                .map_or(true, |it| self.lists(&it.filed.1.customer))
        })
    }
}

impl Scanned {
    /// Moves the buffered timers that are due up to the scan's position into the page, until it is
    /// full.
    fn release(&mut self, waiting: &mut BTreeSet<Armed>, scan: Option<&Armed>, n_max: usize) {
        while self.page.timers.len() < n_max
            && waiting
                .first()
                .is_some_and(|timer| scan.is_none_or(|scan| timer <= scan))
        {
            self.page.timers.extend(waiting.pop_first());
        }
    }
}
