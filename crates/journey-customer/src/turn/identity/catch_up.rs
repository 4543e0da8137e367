//! After a merge, the instances of each side catch up with the events of the other side.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use journey_types::{CustomerEvent, InstanceNumber, Timestamp};

use crate::effect::FallbackScope;
use crate::identity::fact::IdentityFact;
use crate::identity::{RecentEvent, evicted};
use crate::turn::Turn;

impl Turn<'_> {
    /// Keeps a live event for the journeys of identifiers that are merged later, and evicts old ones.
    pub(in crate::turn) fn keep_for_merge(&mut self, event: &Arc<CustomerEvent>) {
        let is_prepared = self.prepares_for_merges();
        if !is_prepared {
            self.keep_for_awaited(event);
        }
        let is_kept = is_prepared && self.context.catalog.listened_events.contains(&event.name);
        let recent = &self.state.identity.merges.recent;
        if !is_kept && !recent.first().is_some_and(|it| it.is_expired(self.stamp)) {
            return;
        }
        let added = is_kept.then(|| RecentEvent {
            event: Arc::clone(event),
            received_at: self.stamp,
            member: self.state.identity.speaker.clone(),
        });
        let all: Vec<_> = recent.iter().chain(&added).collect();
        let evicted = evicted(&all, self.stamp);
        let added = added.map(|it| it.event);
        self.record(IdentityFact::RecentEventsChanged { added, evicted });
    }

    /// Matches events of the other side against the instances with these numbers, running or ended.
    /// The events start no journey and change neither profile nor history.
    pub(super) fn catch_up(&mut self, numbers: &Range<InstanceNumber>, events: &[RecentEvent]) {
        // An instance that moves here gets the current stamp, but later events still count for it.
        let instances = self.state.instances.values();
        let at_step_since: BTreeMap<InstanceNumber, Timestamp> = instances
            .filter(|it| it.step_entered_at > it.entered_at || it.parent.is_some())
            .map(|it| (it.number, it.step_entered_at))
            .collect();
        for recent in events {
            for number in self.running() {
                let root = self.state.instances.get(&self.root_of(number));
                let is_meant = root.is_some_and(|it| {
                    numbers.contains(&it.number)
                        && recent.follows_entry(it.entered_at, it.entry.event())
                });
                if is_meant {
                    let since = at_step_since.get(&number);
                    let was_at_step = since.is_none_or(|since| *since <= recent.received_at);
                    self.match_recent(number, recent, was_at_step);
                }
            }
            self.match_recent_for_ended(numbers, recent);
            self.match_pending(&recent.event, |it| {
                recent.follows_entry(it.at, it.entry.event())
            });
            self.exit_completed(&recent.event, |request| {
                let follows =
                    |it: &FallbackScope| recent.follows_entry(it.entered_at, it.entry.event());
                numbers.contains(&request.instance) && request.scope.is_some_and(follows)
            });
            if !self.ready.is_empty() {
                self.advance();
            }
        }
    }
}
