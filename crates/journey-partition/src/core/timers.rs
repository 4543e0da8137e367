//! The leader's bounded heap of armed timers, with at most one per customer.
//!
//! The heap holds exactly the timers up to a horizon. Later timers are only in storage. Workspaces
//! fire round-robin.
//!
//! - Above the cap, the workspace with the most timers loses its latest one, and that workspace's
//!   own horizon drops to its last remaining timer.
//! - If the horizon has passed, or is near while the heap is less than half full, more timers are
//!   loaded. The horizon advances to at most a week ahead, because later timers need no memory yet.
//! - If a workspace is behind the global horizon and has few timers left, its next timers are
//!   loaded, up to the global horizon.

mod by_customer;
mod by_due;

use std::collections::{BTreeMap, BTreeSet};

use journey_storage::IndexPlace;
use journey_types::{ClusterKey, CustomerKey, HistogramCounts, Timestamp, WorkspaceId};

use self::by_customer::ByCustomer;
use self::by_due::ByDue;
use crate::core::counters::{LATENESS_BOUNDS_MS, lateness_ms};
use crate::core::limits::{
    TIMER_PAGES_PER_LOAD_MAX, TIMERS_AHEAD_MAX, TIMERS_AHEAD_MIN, TIMERS_LOADED_AT_ONCE,
};
use crate::error::PartitionError;
use crate::prefetch::Upcoming;
use crate::reader::CommittedReader;

/// The due time of a customer's earliest timer, and the customer. Sorts like the replica's rows.
type Armed = (Timestamp, IndexPlace);

/// The bound up to which the heap, or one workspace in it, is complete.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Horizon {
    /// Nothing was loaded yet.
    Nothing,
    /// Up to and including this timer.
    Through(Armed),
    /// Every armed timer is in the heap. For a workspace, every timer up to the global horizon.
    Everything,
}

impl Horizon {
    fn covers(&self, timer: &Armed) -> bool {
        match self {
            Self::Nothing => false,
            Self::Through(last) => timer <= last,
            Self::Everything => true,
        }
    }

    /// The cursor for the next page.
    const fn end(&self) -> Option<&Armed> {
        match self {
            Self::Through(pair) => Some(pair),
            Self::Nothing | Self::Everything => None,
        }
    }
}

/// The timers of one workspace.
#[derive(Debug)]
struct Due {
    by_due: ByDue,
    horizon: Horizon,
}

/// Customers ordered by the due time of their earliest timer.
///
/// # Invariants
/// `workspaces` and `by_customer` hold the same timers. They include every armed timer within both
/// the global horizon and its workspace's horizon, except for customers with a turn in flight.
#[derive(Debug)]
pub(crate) struct TimerHeap {
    /// Determines each customer's position in the index.
    cluster_key: ClusterKey,
    workspaces: BTreeMap<WorkspaceId, Due>,
    by_customer: ByCustomer,
    horizon: Horizon,
    /// The round-robin cursor: the workspace whose timer fired last.
    last_fired: Option<WorkspaceId>,
    /// Customers whose due timer is postponed. They are in neither `workspaces` nor `by_customer`.
    /// The horizon is based on due times and does not apply to them.
    postponed: BTreeSet<(Timestamp, CustomerKey)>,
    timers_max: usize,
    /// The latest stamp seen. The horizon is at most a week after it.
    stamp: Timestamp,
}

impl TimerHeap {
    pub(crate) fn with_cap(cluster_key: ClusterKey, timers_max: usize) -> Self {
        Self {
            cluster_key,
            workspaces: BTreeMap::new(),
            by_customer: ByCustomer::new(cluster_key),
            horizon: Horizon::Nothing,
            last_fired: None,
            postponed: BTreeSet::new(),
            timers_max,
            stamp: Timestamp::EPOCH,
        }
    }

    /// Clears the heap, as at the end of a session.
    pub(crate) fn clear(&mut self) {
        self.workspaces.clear();
        self.by_customer.clear();
        self.postponed.clear();
        self.horizon = Horizon::Nothing;
    }

    pub(crate) fn len(&self) -> usize {
        self.by_customer.len() + self.postponed.len()
    }

    /// Postpones a due timer until after `until`. Above the cap, the timer postponed furthest is
    /// dropped until the next session. Only a bug in `decide` causes a postponement.
    pub(crate) fn postpone(&mut self, customer: &CustomerKey, until: Timestamp) {
        self.take(customer);
        self.postponed.insert((until, customer.clone()));
        if self.postponed.len() > self.timers_max {
            self.postponed.pop_last();
        }
    }

    /// Sets a customer's earliest timer; `None` disarms it.
    pub(crate) fn arm(&mut self, customer: &CustomerKey, due_at: Option<Timestamp>) {
        // Most timers are far away, and need no place in the index.
        let is_near = |due_at: &Timestamp| self.horizon.end().is_none_or(|end| *due_at <= end.0);
        let Some(due_at) = due_at.filter(is_near) else {
            self.take(customer);
            return;
        };
        let armed_at = self.by_customer.due_at(customer);
        if armed_at == Some(due_at) {
            return;
        }
        let timer = (due_at, IndexPlace::of(&self.cluster_key, customer));
        if armed_at.is_some() && due_at <= self.far() && self.covers(&timer) {
            self.move_armed(customer, timer);
            return;
        }
        if armed_at.is_some() || !self.postponed.is_empty() {
            self.take(customer);
        }
        if self.horizon == Horizon::Everything && timer.0 > self.far() {
            // All other timers are earlier, so the heap is complete up to this horizon.
            self.horizon = Horizon::Through((self.far(), timer.1.clone()));
        }
        if self.covers(&timer) {
            self.insert(timer);
        }
    }

    /// The latest possible horizon.
    fn far(&self) -> Timestamp {
        self.stamp.plus(TIMERS_AHEAD_MAX)
    }

    /// Reschedules a timer within the heap, as nearly every turn does.
    fn move_armed(&mut self, customer: &CustomerKey, timer: Armed) {
        let due = self.workspaces.get_mut(&customer.workspace);
        let due = due.expect("a timer in the heap has its workspace there");
        let held = self.by_customer.insert(timer.clone());
        due.by_due
            .remove(&held.expect("both indexes hold the same timers"));
        due.by_due.insert(timer);
    }

    /// The next customer with a timer due strictly before `stamp`: round-robin across workspaces,
    /// and earliest first within each.
    pub(crate) fn next_due(&mut self, stamp: Timestamp) -> Option<CustomerKey> {
        let first = |(_, due): (&WorkspaceId, &Due)| {
            let first = due.by_due.first().filter(|(due_at, _)| *due_at < stamp);
            first.map(|(due_at, place)| (*due_at, place.customer.clone()))
        };
        let last = self.last_fired.clone();
        let is_behind = |workspace: &WorkspaceId| last.as_ref().is_none_or(|l| workspace > l);
        let mut behind = self.workspaces.iter().filter(|(w, _)| is_behind(w));
        let next = behind.find_map(first);
        let next = next.or_else(|| self.workspaces.iter().find_map(first));
        let postponed = self.postponed.first();
        let postponed = postponed.filter(|(until, _)| *until < stamp);
        if let Some((until, customer)) = postponed
            && next.as_ref().is_none_or(|(due_at, _)| until < due_at)
        {
            return Some(customer.clone());
        }
        let (_, customer) = next?;
        self.last_fired = Some(customer.workspace.clone());
        Some(customer)
    }

    /// Prefetches a workspace's next due timers, and returns their customers.
    pub(crate) fn prefetch(&self, workspace: &WorkspaceId, stamp: Timestamp) -> Upcoming<'_> {
        let due = self.workspaces.get(workspace).into_iter();
        let timers = due.flat_map(|due| due.by_due.iter());
        self.by_customer
            .prefetch(timers.take_while(|(due_at, _)| *due_at < stamp))
    }

    /// A lower bound on the number of due timers: those of each workspace's earliest instant.
    pub(crate) fn n_due_first(&self, stamp: Timestamp) -> usize {
        let first = |due: &Due| due.by_due.counts_before(stamp).next();
        let counts = self.workspaces.values().filter_map(first);
        counts.filter_map(|(_, n)| usize::try_from(n).ok()).sum()
    }

    /// When the earliest timer is due.
    pub(crate) fn next_due_at(&self) -> Option<Timestamp> {
        let first = self
            .workspaces
            .values()
            .filter_map(|due| due.by_due.first());
        let first = first.map(|(due_at, _)| *due_at);
        let postponed = self.postponed.first().map(|(until, _)| *until);
        first.chain(postponed).min()
    }

    /// When to load more timers even if none is due. `None` if all timers are in memory, or before
    /// the first load.
    pub(crate) fn loads_at(&self) -> Option<Timestamp> {
        match &self.horizon {
            Horizon::Through((through, _)) => Some(through.minus(TIMERS_AHEAD_MIN)),
            Horizon::Nothing | Horizon::Everything => None,
        }
    }

    /// The ages of the timers that are due strictly before the stamp.
    pub(crate) fn overdue(&self, stamp: Timestamp) -> HistogramCounts {
        let mut ages = HistogramCounts::new(LATENESS_BOUNDS_MS);
        for due in self.workspaces.values() {
            for (due_at, n_timers) in due.by_due.counts_before(stamp) {
                ages.record_many(lateness_ms(stamp.since(due_at)), n_timers);
            }
        }
        ages
    }

    /// Removes a customer's timer, for example because it fires.
    pub(crate) fn take(&mut self, customer: &CustomerKey) {
        if let Some(timer) = self.by_customer.remove(customer)
            && let Some(due) = self.workspaces.get_mut(&customer.workspace)
        {
            due.by_due.remove(&timer);
            if due.by_due.is_empty() && due.horizon == Horizon::Everything {
                self.workspaces.remove(&customer.workspace);
            }
        }
        if !self.postponed.is_empty() {
            self.postponed
                .retain(|(_, postponed)| postponed != customer);
        }
    }

    /// Records the latest stamp.
    pub(crate) fn look(&mut self, stamp: Timestamp) {
        self.stamp = self.stamp.max(stamp);
    }

    /// Whether more timers should be loaded.
    pub(crate) fn wants_more(&self, stamp: Timestamp) -> bool {
        self.wants_beyond_horizon(stamp) || self.hungry().is_some()
    }

    /// Loads the next pages of timers. Skips customers that match `is_ahead`, because their timers
    /// are armed when their turn is applied.
    pub(crate) fn load(
        &mut self,
        reader: &dyn CommittedReader,
        stamp: Timestamp,
        is_ahead: &dyn Fn(&CustomerKey) -> bool,
    ) -> Result<(), PartitionError> {
        for _ in 0..TIMER_PAGES_PER_LOAD_MAX {
            if let Some(workspace) = self.hungry() {
                self.load_workspace(&workspace, reader, is_ahead)?;
            } else if self.wants_beyond_horizon(stamp) {
                self.load_beyond_horizon(reader, is_ahead)?;
            } else {
                break;
            }
        }
        Ok(())
    }

    fn page_max(&self) -> usize {
        TIMERS_LOADED_AT_ONCE.min(self.timers_max)
    }

    /// Whether to advance the horizon: if it is near and the heap has room, or if it has passed,
    /// because the due timers of every workspace must be loaded.
    fn wants_beyond_horizon(&self, stamp: Timestamp) -> bool {
        match &self.horizon {
            Horizon::Everything => false,
            Horizon::Nothing => true,
            Horizon::Through((through, _)) => {
                let is_near = *through < stamp.plus(TIMERS_AHEAD_MIN);
                *through < stamp || is_near && self.by_customer.len() < self.timers_max / 2
            }
        }
    }

    /// A workspace that is behind the horizon and has less than half of its share left.
    fn hungry(&self) -> Option<WorkspaceId> {
        let half_share = (self.timers_max / (2 * self.workspaces.len().max(1))).max(1);
        let mut behind = self.workspaces.iter();
        let hungry = behind
            .find(|(_, due)| due.horizon != Horizon::Everything && due.by_due.len() < half_share);
        hungry.map(|(workspace, _)| workspace.clone())
    }

    fn load_beyond_horizon(
        &mut self,
        reader: &dyn CommittedReader,
        is_ahead: &dyn Fn(&CustomerKey) -> bool,
    ) -> Result<(), PartitionError> {
        let n_max = self.page_max();
        let far = self.far();
        // After a long stop, the index is behind. Commands run between its steps.
        if reader.index_timers(far)? {
            return Ok(());
        }
        let page = reader.timers_after(self.horizon.end(), far, n_max)?;
        self.horizon = match page.timers.last() {
            Some(last) if page.timers.len() == n_max => Horizon::Through(last.clone()),
            // The timers that are due exactly at `far` come with the next page.
            _ if page.may_have_later => Horizon::Through((far, IndexPlace::before_slots())),
            _ => Horizon::Everything,
        };
        for timer in page.timers {
            if !is_ahead(&timer.1.customer) && self.covers(&timer) {
                // The replica's timer may be newer than the one in the heap, so it wins.
                self.take(&timer.1.customer);
                self.insert(timer);
            }
        }
        Ok(())
    }

    /// Loads one page of timers for a lagging workspace, up to the global horizon.
    fn load_workspace(
        &mut self,
        workspace: &WorkspaceId,
        reader: &dyn CommittedReader,
        is_ahead: &dyn Fn(&CustomerKey) -> bool,
    ) -> Result<(), PartitionError> {
        let Some(due) = self.workspaces.get(workspace) else {
            return Ok(());
        };
        let n_max = self.page_max();
        let before = match &self.horizon {
            Horizon::Nothing => return Ok(()),
            Horizon::Through((through, _)) => *through,
            Horizon::Everything => Timestamp::MAX,
        };
        let mut page = reader
            .timers_after(due.horizon.end(), before, n_max)?
            .timers;
        let n_rows = page.len();
        page.retain(|timer| self.horizon.covers(timer));
        let reaches_horizon = page.len() < n_rows || n_rows < n_max;
        let end = match page.last() {
            Some(last) if !reaches_horizon => Horizon::Through(last.clone()),
            Some(_) | None => Horizon::Everything,
        };
        self.set_horizon(workspace, end);
        for timer in page {
            let customer = &timer.1.customer;
            let is_its = customer.workspace == *workspace;
            if is_its && !is_ahead(customer) && self.covers(&timer) {
                self.take(&timer.1.customer);
                self.insert(timer);
            }
        }
        Ok(())
    }

    fn set_horizon(&mut self, workspace: &WorkspaceId, horizon: Horizon) {
        let Some(due) = self.workspaces.get_mut(workspace) else {
            return;
        };
        due.horizon = horizon;
        if due.by_due.is_empty() && due.horizon == Horizon::Everything {
            self.workspaces.remove(workspace);
        }
    }

    fn covers(&self, timer: &Armed) -> bool {
        let of_workspace = self.workspaces.get(&timer.1.customer.workspace);
        self.horizon.covers(timer) && of_workspace.is_none_or(|due| due.horizon.covers(timer))
    }

    fn insert(&mut self, timer: Armed) {
        let workspace = timer.1.customer.workspace.clone();
        let due = self.workspaces.entry(workspace).or_insert_with(|| Due {
            by_due: ByDue::default(),
            horizon: Horizon::Everything,
        });
        due.by_due.insert(timer.clone());
        self.by_customer.insert(timer);
        if self.by_customer.len() > self.timers_max {
            self.evict_largest();
        }
    }

    /// Evicts the latest timer of the workspace with the most timers. It remains in storage.
    fn evict_largest(&mut self) {
        let largest = self.workspaces.values_mut();
        let Some(due) = largest.max_by_key(|due| due.by_due.len()) else {
            return;
        };
        if let Some((_, place)) = due.by_due.pop_last() {
            self.by_customer.remove(&place.customer);
        }
        due.horizon = match due.by_due.last() {
            Some(last) => Horizon::Through(last.clone()),
            None => Horizon::Nothing,
        };
    }
}

#[cfg(test)]
mod tests;
