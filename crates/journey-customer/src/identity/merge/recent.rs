//! Recent events of a customer, kept so that they count for the journeys of an identifier that is
//! merged later.
//!
//! All instances of a person have seen all recent events of that person. A merge therefore shows
//! each side only the events of the other side.

use journey_types::Timestamp;

use crate::identity::state::Merges;
use crate::kernel::Measure;
use crate::kernel::limits::{
    RECENT_EVENTS_MAX, RECENT_EVENTS_SIZE_BYTES_MAX, SPLITS_REMEMBERED_MAX,
};
use crate::profile::RecentEvent;

/// The positions of the events that exceed the limits. The most frequent event name is evicted
/// first, so that page views do not displace an order.
pub(super) fn evicted(events: &[&RecentEvent], now: Timestamp) -> Vec<u32> {
    let all = (0..).zip(events.iter().copied());
    let (mut evicted, mut kept): (Vec<_>, Vec<_>) = all.partition(|(_, it)| it.is_expired(now));
    let mut size_bytes: usize = kept.iter().map(|(_, it)| it.size_bytes()).sum();
    while kept.len() > RECENT_EVENTS_MAX || size_bytes > RECENT_EVENTS_SIZE_BYTES_MAX {
        let n_alike = |idx: &usize| {
            let name = &kept[*idx].1.event.name;
            kept.iter().filter(|(_, it)| it.event.name == *name).count()
        };
        // Reversed, because `max_by_key` returns the last of equal elements.
        let oldest = (0..kept.len())
            .rev()
            .max_by_key(n_alike)
            .unwrap_or_default();
        size_bytes -= kept[oldest].1.size_bytes();
        evicted.push(kept.remove(oldest));
    }
    evicted.into_iter().map(|(idx, _)| idx).collect()
}

impl Merges {
    /// The recent events that the instances of the other side of a merge have not seen, oldest
    /// first.
    pub(super) fn unseen_by(&self, other: &Self, now: Timestamp) -> Vec<RecentEvent> {
        let shared_until = self.splits.intersection(&other.splits).max().copied();
        let is_unseen = |it: &&RecentEvent| {
            Some(it.received_at) > shared_until
                && !it.is_expired(now)
                && !other.recent.iter().any(|known| known.is_copy_of(&it.event))
        };
        self.recent.iter().filter(is_unseen).cloned().collect()
    }

    /// Marks the recent events as seen by both sides of a split, in case the two are merged again.
    pub(super) fn record_split(&mut self, now: Timestamp) {
        if let Some(newest) = self.recent.iter().map(|it| it.received_at).max() {
            self.splits.insert(newest.max(now));
        }
    }

    /// Adds the recent events of the other side of a merge.
    pub(super) fn merge_recent(&mut self, other: &mut Self, now: Timestamp) {
        self.recent.append(&mut other.recent);
        self.recent.sort_by_key(|it| it.received_at);
        let events: Vec<_> = self.recent.iter().collect();
        self.evict_recent(&evicted(&events, now));
        self.splits.append(&mut other.splits);
        while self.splits.len() > SPLITS_REMEMBERED_MAX {
            self.splits.pop_first();
        }
    }

    /// Removes the recent events at these positions. Part of `apply`.
    pub(in crate::identity) fn evict_recent(&mut self, positions: &[u32]) {
        let mut all = 0..;
        self.recent
            .retain(|_| all.next().is_some_and(|idx| !positions.contains(&idx)));
    }
}
