//! In-memory indexes of the dirty customers' timers, incidents and open effects. They correspond to
//! the index rows that the checkpointer will write.

use std::collections::BTreeSet;
use std::ops::Bound;

use journey_codec::Outline;
use journey_storage::IndexPlace;
use journey_types::{CustomerKey, Slot, Timestamp};

use super::cached_customer::CachedCustomer;
use super::dirty::in_order;
use super::table::{CacheIdx, Table};

/// # Invariants
/// The indexes match the dirty customers exactly, except that `due` may list a distant timer before
/// its due time.
#[derive(Debug, Default)]
pub(super) struct DirtyIndexes {
    /// Almost every customer has a timer, so this index omits customer keys to save memory.
    /// Customers with the same time and slot are sorted when they are read.
    due: BTreeSet<(Timestamp, Option<Slot>, CacheIdx)>,
    incidents: BTreeSet<(Timestamp, CustomerKey)>,
    open: BTreeSet<IndexPlace>,
}

impl DirtyIndexes {
    /// Sets a dirty customer's time in the timer index. `None` removes it from the index.
    pub(super) fn file(
        &mut self,
        idx: CacheIdx,
        cached: &mut CachedCustomer,
        to: Option<Timestamp>,
    ) {
        let slot = Some(cached.slot());
        let Some(unwritten) = cached.unwritten.as_mut().filter(|it| it.filed_at != to) else {
            return;
        };
        if let Some(from) = std::mem::replace(&mut unwritten.filed_at, to) {
            self.due.remove(&(from, slot, idx));
        }
        self.due.extend(to.map(|to| (to, slot, idx)));
    }

    /// Updates the indexes of incidents and open effects for a change of the customer's outline.
    pub(super) fn follow(&mut self, cached: &CachedCustomer, from: &Outline, to: &Outline) {
        if from.incident_since != to.incident_since {
            let key_at = |since| (since, cached.body.key());
            if let Some(since) = from.incident_since {
                self.incidents.remove(&key_at(since));
            }
            self.incidents.extend(to.incident_since.map(key_at));
        }
        if from.has_open_effects != to.has_open_effects {
            let place = IndexPlace::new(cached.slot(), cached.body.key());
            if to.has_open_effects {
                self.open.insert(place);
            } else {
                self.open.remove(&place);
            }
        }
    }

    /// The customers after the given position in the timer index, in order, each with its due time.
    pub(super) fn due_after<'a>(
        &'a self,
        after: Option<&'a (Timestamp, IndexPlace)>,
        table: &'a Table,
    ) -> impl Iterator<Item = ((Timestamp, IndexPlace), Timestamp)> {
        let from = after.map_or(Bound::Unbounded, |(filed_at, place)| {
            Bound::Included((*filed_at, place.slot(), CacheIdx::FIRST))
        });
        let mut filed = self.due.range((from, Bound::Unbounded)).peekable();
        let groups = std::iter::from_fn(move || {
            let &(filed_at, slot, first) = filed.next()?;
            let is_of_group = |(at, of, _): &&(_, _, _)| (*at, *of) == (filed_at, slot);
            let others = std::iter::from_fn(|| filed.next_if(is_of_group).map(|it| it.2));
            let group: Vec<_> = std::iter::once(first).chain(others).collect();
            let group = in_order(&group, table).into_iter();
            Some(group.map(move |idx| (filed_at, table.get(idx))))
        });
        groups.flatten().filter_map(move |(filed_at, cached)| {
            let filed = (filed_at, IndexPlace::new(cached.slot(), cached.body.key()));
            let is_behind = after.is_none_or(|after| filed > *after);
            Some((filed, cached.body.outline().wake_at.filter(|_| is_behind)?))
        })
    }

    /// The customers with an incident, starting after `after`, oldest first.
    pub(super) fn incidents_after(
        &self,
        after: Option<&(Timestamp, CustomerKey)>,
    ) -> impl Iterator<Item = &(Timestamp, CustomerKey)> {
        let after = after.map_or(Bound::Unbounded, Bound::Excluded);
        self.incidents.range((after, Bound::Unbounded))
    }

    /// The customers with open effects, starting after `after`.
    pub(super) fn open_after(
        &self,
        after: Option<&IndexPlace>,
    ) -> impl Iterator<Item = &IndexPlace> {
        let after = after.map_or(Bound::Unbounded, Bound::Excluded);
        self.open.range((after, Bound::Unbounded))
    }
}
