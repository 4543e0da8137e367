//! Dirty customers as the index rows will have them: by their timers, by what they have set aside,
//! and those with open effects.

use std::collections::BTreeSet;
use std::ops::Bound;

use journey_codec::Outline;
use journey_storage::IndexPlace;
use journey_types::{CustomerKey, Slot, Timestamp};

use super::cached_customer::CachedCustomer;
use super::dirty::in_order;
use super::table::{CacheIdx, Table};

/// # Invariants
/// They hold exactly what the dirty customers say, `due` those with far timers at an earlier instant
/// maybe.
#[derive(Debug, Default)]
pub(super) struct DirtyIndexes {
    /// Nearly every customer stands here, so none does by its key: those of one instant and slot are
    /// put in order when they are read.
    due: BTreeSet<(Timestamp, Option<Slot>, CacheIdx)>,
    incidents: BTreeSet<(Timestamp, CustomerKey)>,
    open: BTreeSet<IndexPlace>,
}

impl DirtyIndexes {
    /// Moves a dirty customer among the timers.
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

    /// Moves it in the other indexes from what one outline says to what another does.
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

    /// Those that are filed behind that place, in order, each with the instant at which it is due.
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

    /// Those with an incident behind the given one, oldest first.
    pub(super) fn incidents_after(
        &self,
        after: Option<&(Timestamp, CustomerKey)>,
    ) -> impl Iterator<Item = &(Timestamp, CustomerKey)> {
        let after = after.map_or(Bound::Unbounded, Bound::Excluded);
        self.incidents.range((after, Bound::Unbounded))
    }

    /// Those with open effects behind the given one.
    pub(super) fn open_after(
        &self,
        after: Option<&IndexPlace>,
    ) -> impl Iterator<Item = &IndexPlace> {
        let after = after.map_or(Bound::Unbounded, Bound::Excluded);
        self.open.range((after, Bound::Unbounded))
    }
}
