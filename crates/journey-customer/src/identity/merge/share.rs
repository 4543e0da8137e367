//! The data that a person received under one identifier. The person is the union of all shares, so
//! a split is exact.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{CustomerId, InstanceNumber, JourneyId};

use super::holdings::Holdings;
use crate::identity::state::Member;
use crate::insight::{HoldoutMembership, Learning};
use crate::journeys::{Journeys, Overrides};
use crate::kernel::{Measure, Part, RECORD_SIZE_BYTES};
use crate::messaging::{Contact, Outbox};
use crate::profile::{EventSummaries, History, Profile};

/// One identifier's part of a person.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Share {
    /// The profile data that the identifier set.
    pub profile: Profile,
    /// The aggregates of the identifier's events.
    pub history: History,
    /// Event summaries.
    pub summaries: Part<EventSummaries>,
    /// The identifier's consent answers and suppressions.
    pub contact: Contact,
    /// The instances that it began.
    pub instances: BTreeSet<InstanceNumber>,
    /// The journeys that it ever entered.
    pub journeys: BTreeSet<JourneyId>,
    /// Whether `instances` keeps an ended instance while anything refers to it, and not only an
    /// effect, so that a split leaves none of its data behind. Set from stored format 4 on.
    pub keeps_ended: bool,
    /// Its memberships and conversions in the global holdout.
    pub global_holdout: Vec<HoldoutMembership>,
}

impl Share {
    /// The single share of a person who has no other shares.
    pub(super) fn of(holdings: &Holdings) -> Self {
        let running = holdings.instances.iter().map(|it| it.number);
        let referenced = referenced_instances(
            &holdings.outbox,
            &holdings.contact,
            &holdings.journeys,
            &holdings.overrides,
            &holdings.learning,
        );
        Self {
            profile: holdings.profile.clone(),
            history: holdings.history.clone(),
            summaries: holdings.summaries.clone(),
            contact: Contact {
                consents: holdings.contact.consents.clone(),
                suppressed: holdings.contact.suppressed.clone(),
                devices: holdings.contact.devices.clone(),
                ..Contact::default()
            },
            instances: running.chain(referenced).collect(),
            journeys: holdings.journeys.memories.keys().cloned().collect(),
            keeps_ended: false,
            global_holdout: holdings.learning.global_holdout.clone(),
        }
    }

    /// The union of this share and the members' shares.
    pub(super) fn sum(mut self, members: &BTreeMap<CustomerId, Member>) -> Self {
        let shares = members.values().filter_map(|it| it.share.as_deref());
        shares.for_each(|share| self.merge_from(share.clone()));
        self
    }
}

/// The instances of all records that can outlive their instance. `Holdings::move_instances` moves
/// or removes these records.
pub(in crate::identity) fn referenced_instances(
    outbox: &Outbox,
    contact: &Contact,
    journeys: &Journeys,
    overrides: &Overrides,
    learning: &Learning,
) -> BTreeSet<InstanceNumber> {
    let waiting = contact.digests.values().flat_map(|it| &it.messages);
    let digest_items = waiting.chain(outbox.values().flat_map(|it| it.digest_items()));
    let effects = outbox.values().map(|it| it.position.instance);
    effects
        .chain(digest_items.map(|it| it.instance.number))
        .chain(contact.messages.values().map(|it| it.instance))
        .chain(journeys.watched_goals.iter().map(|it| it.instance))
        .chain(overrides.pauses.keys().copied())
        .chain(overrides.savepoints.keys().map(|(instance, _)| *instance))
        .chain(learning.open.iter().filter_map(|it| it.instance))
        .collect()
}

/// Copies a trait, or its removal, from another profile.
pub(in crate::identity) fn copy_trait(name: &String, from: &Profile, to: &mut Profile) {
    copy(name, &from.traits, &mut to.traits);
    copy(name, &from.set_at, &mut to.set_at);
    copy(name, &from.deleted, &mut to.deleted);
    copy(name, &from.sources, &mut to.sources);
}

pub(in crate::identity) fn copy<K: Ord + Clone, V: Clone>(
    key: &K,
    from: &BTreeMap<K, V>,
    to: &mut BTreeMap<K, V>,
) {
    match from.get(key) {
        Some(value) => to.insert(key.clone(), value.clone()),
        None => to.remove(key),
    };
}

impl Measure for Share {
    fn size_bytes(&self) -> usize {
        self.profile.size_bytes()
            + self.history.size_bytes()
            + self.summaries.size_bytes()
            + self.contact.size_bytes()
            + self.global_holdout.size_bytes()
            + (1 + self.journeys.len()) * RECORD_SIZE_BYTES
    }
}
