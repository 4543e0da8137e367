//! Merges each part of two customers. The merge of traits, history and consent is commutative.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use journey_expression::zone_of_traits;
use journey_types::{TimeSpan, Value};

use super::holdings::Holdings;
use super::share::{Share, copy_trait};
use crate::journeys::Journeys;
use crate::kernel::limits::{IDENTIFIERS_MAX, QUEUED_ENTRIES_MAX};
use crate::kernel::stored_constants::WINDOW_EVENTS_MAX;
use crate::messaging::run_record;
use crate::messaging::{Contact, DeviceEntry, append_orders, inbox, reservation};
use crate::profile::{ALSO_KNOWN_AS, History, Profile};

/// The longest time between the same local time in two time zones: from UTC+14 to UTC-12.
const ZONE_DIFFERENCE_MAX: TimeSpan = TimeSpan::from_hours(26);

impl Holdings {
    pub(super) fn merge_from(&mut self, mut other: Self) {
        // Not in `merge_profiles`, which `apply` also runs for shares.
        self.profile.remove_older_spellings(&mut other.profile);
        let Self {
            profile,
            history,
            summaries,
            contact,
            mut journeys,
            instances,
            outbox,
            overrides,
            care,
            learning,
            dead_letters: _,
            merges: _,
        } = other;
        let zone_of = |it: &Profile| zone_of_traits(&it.traits).map(str::to_owned);
        let zones = [zone_of(&self.profile), zone_of(&profile)];
        merge_profiles(&mut self.profile, profile);
        match zones.map(|zone| zone == zone_of(&self.profile)) {
            [true, false] => reopen_skipped_runs(&mut journeys, &self.journeys),
            [false, true] => reopen_skipped_runs(&mut self.journeys, &journeys),
            [true, true] | [false, false] => {}
        }
        merge_histories(&mut self.history, history);
        self.summaries.merge_from(&summaries);
        merge_contacts(&mut self.contact, contact);
        merge_journeys(&mut self.journeys, journeys);
        for mut instance in instances {
            let is_secondary = self
                .instances
                .iter()
                .any(|it| it.journey == instance.journey);
            std::sync::Arc::make_mut(&mut instance).is_secondary = is_secondary;
            self.instances.push(instance);
        }
        self.care.merge_from(care);
        self.learning.merge_from(learning);
        self.outbox.extend(outbox);
        self.overrides.pauses.extend(overrides.pauses);
        self.overrides.starts.extend(overrides.starts);
        self.overrides.priorities.extend(overrides.priorities);
    }
}

impl Share {
    pub(super) fn merge_from(&mut self, other: Self) {
        merge_profiles(&mut self.profile, other.profile);
        merge_histories(&mut self.history, other.history);
        self.summaries.merge_from(&other.summaries);
        merge_contacts(&mut self.contact, other.contact);
        self.instances.extend(other.instances);
        self.journeys.extend(other.journeys);
        for membership in other.global_holdout {
            membership.add_to(&mut self.global_holdout);
        }
    }
}

fn merge_profiles(own: &mut Profile, other: Profile) {
    let mut candidates = own.also_known_as();
    for candidate in other.also_known_as() {
        if !candidates.contains(&candidate) && candidates.len() < IDENTIFIERS_MAX {
            candidates.push(candidate);
        }
    }
    for name in other.traits.keys().chain(other.deleted.keys()) {
        // The value breaks timestamp ties, so that the merge order does not matter.
        let age = |profile: &Profile| {
            let deleted_at = profile.deleted.get(name).map(|it| it.deleted_at);
            (
                profile.set_at.get(name).copied().or(deleted_at),
                profile.traits.get(name).map(Value::to_string),
            )
        };
        if age(&other) > age(own) {
            copy_trait(name, &other, own);
        }
    }
    if let Some(Value::List(known)) = own.traits.get_mut(ALSO_KNOWN_AS) {
        *known = candidates;
    }
    own.lifecycle = own.lifecycle.take().or(other.lifecycle);
    merge_max(&mut own.interests, other.interests, |it| {
        (it.told_at, it.weight.to_bits())
    });
}

fn merge_histories(own: &mut History, other: History) {
    merge_maps(own, other, |own, other| {
        own.n_events = own.n_events.saturating_add(other.n_events);
        own.first = own.first.into_iter().chain(other.first).min();
        own.last = own.last.max(other.last);
        own.sum_nanos = own.sum_nanos.saturating_add(other.sum_nanos);
        own.recent.extend(other.recent);
        own.recent.make_contiguous().sort_unstable();
        own.recent
            .drain(..own.recent.len().saturating_sub(WINDOW_EVENTS_MAX));
        own.since = own.since.min(other.since);
    });
}

fn merge_contacts(own: &mut Contact, other: Contact) {
    merge_max(&mut own.consents, other.consents, |it| {
        (it.answered_at, !it.is_granted)
    });
    merge_max(&mut own.suppressed, other.suppressed, |it| it.since);
    merge_max(&mut own.counted, other.counted, |it| it.at);
    merge_max(&mut own.devices, other.devices, DeviceEntry::rank);
    own.messages.extend(other.messages);
    if let Some(history) = &other.history {
        own.merge_history(history);
    }
    inbox::merge_from(&mut own.inbox, other.inbox);
    reservation::merge_from(&mut own.reservations, other.reservations);
    run_record::merge_from(&mut own.run_records, other.run_records);
    append_orders(&mut own.orders, other.orders);
    merge_maps(&mut own.digests, other.digests, |own, other| {
        own.due_at = own.due_at.max(other.due_at);
        own.messages.extend(other.messages);
    });
}

/// The profile of `moved` takes the time zone of `kept`. A run that has passed only in the former
/// zone, and caused no entry there, must still take place for the merged customer.
fn reopen_skipped_runs(moved: &mut Journeys, kept: &Journeys) {
    for (journey, upcoming) in kept.timers.iter() {
        let Some(due_at) = upcoming.due_at else {
            continue;
        };
        let memory = moved.memories.get(journey);
        let has_entry = memory
            .is_some_and(|it| it.has_run_since(due_at.minus(ZONE_DIFFERENCE_MAX)))
            || moved.pending.iter().any(|it| it.journey == *journey);
        if !has_entry
            && let Some(timer) = moved.timers.get_mut(journey)
            && timer.cursor.local_time > upcoming.cursor.local_time
        {
            let year = timer.cursor.year;
            *timer = *upcoming;
            timer.cursor.year = year;
        }
    }
}

fn merge_journeys(own: &mut Journeys, other: Journeys) {
    own.watched_goals.extend(other.watched_goals);
    own.merge_pending(other.pending);
    for (journey, other) in other.timers.iter() {
        own.timers
            .get_or_default(journey.clone())
            .merge_from(*other);
    }
    for (journey, other) in other.memories.iter() {
        let (own, other) = (own.memories.get_or_default(journey.clone()), other.clone());
        if own.newest.is_none() {
            (own.newest, own.outcome) = (other.newest, other.outcome);
        }
        own.scheduled_at = own.scheduled_at.max(other.scheduled_at);
        own.reached_goals.extend(other.reached_goals);
        own.dropped_at.extend(other.dropped_at);
        merge_maps(&mut own.entries, other.entries, |own, other| {
            *own = (own.0.max(other.0), own.1.max(other.1))
        });
        merge_maps(&mut own.participations, other.participations, |_, _| {});
        merge_maps(&mut own.queue, other.queue, |own, other| {
            own.extend(other);
            own.drain(..own.len().saturating_sub(QUEUED_ENTRIES_MAX));
        });
    }
}

fn merge_maps<K: Ord, V>(
    own: &mut BTreeMap<K, V>,
    other: BTreeMap<K, V>,
    unite: impl Fn(&mut V, V),
) {
    for (key, value) in other {
        match own.entry(key) {
            Entry::Occupied(known) => unite(known.into_mut(), value),
            Entry::Vacant(place) => {
                place.insert(value);
            }
        }
    }
}

fn merge_max<K: Ord, V, R: Ord>(
    own: &mut BTreeMap<K, V>,
    other: BTreeMap<K, V>,
    rank: impl Fn(&V) -> R,
) {
    merge_maps(own, other, |own, other| {
        if rank(&other) > rank(own) {
            *own = other;
        }
    });
}
