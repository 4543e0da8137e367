//! What came to a person under one identifier. The person is all shares united, so a split is exact.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{CustomerId, InstanceNumber, JourneyId};

use super::{Holdings, Member};
use crate::contact::Contact;
use crate::experiment::global_holdout::HoldoutMembership;
use crate::history::History;
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::profile::Profile;

/// One identifier's part of a person.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Share {
    /// What it told.
    pub profile: Profile,
    /// What it did.
    pub history: History,
    /// Its answers about consent, and its addresses that are no use.
    pub contact: Contact,
    /// The instances that it began.
    pub instances: BTreeSet<InstanceNumber>,
    /// The journeys that it ever entered.
    pub journeys: BTreeSet<JourneyId>,
    /// Whether `instances` keeps an ended instance while it has a digest item or a message status,
    /// so that a split can move those. Set from stored format 4 on.
    pub keeps_senders: bool,
    /// Its memberships and conversions in the global holdout.
    pub global_holdout: Vec<HoldoutMembership>,
}

impl Share {
    /// Of somebody who has no other.
    pub(super) fn of(holdings: &Holdings) -> Self {
        let running = holdings.instances.iter().map(|it| it.number);
        let sending = holdings.outbox.values().map(|row| row.position.instance);
        let digests = holdings
            .contact
            .digests
            .values()
            .flat_map(|it| &it.messages);
        let items = digests.chain(holdings.outbox.values().flat_map(|it| it.digest_items()));
        let tracked = holdings.contact.messages.values().map(|it| it.instance);
        let sending = sending
            .chain(items.map(|it| it.instance.number))
            .chain(tracked);
        let watched = holdings.journeys.watched_goals.iter().map(|it| it.instance);
        Self {
            profile: holdings.profile.clone(),
            history: holdings.history.clone(),
            contact: Contact {
                consents: holdings.contact.consents.clone(),
                suppressed: holdings.contact.suppressed.clone(),
                devices: holdings.contact.devices.clone(),
                ..Contact::default()
            },
            instances: running.chain(sending).chain(watched).collect(),
            journeys: holdings.journeys.memories.keys().cloned().collect(),
            keeps_senders: false,
            global_holdout: holdings.learning.global_holdout.clone(),
        }
    }

    /// It and those of the members, united.
    pub(super) fn sum(mut self, members: &BTreeMap<CustomerId, Member>) -> Self {
        let shares = members.values().filter_map(|it| it.share.as_deref());
        shares.for_each(|share| self.unite(share.clone()));
        self
    }
}

/// Makes a trait as it is in another profile, be it there or removed.
pub(super) fn copy_trait(name: &String, from: &Profile, to: &mut Profile) {
    copy(name, &from.traits, &mut to.traits);
    copy(name, &from.set_at, &mut to.set_at);
    copy(name, &from.deleted, &mut to.deleted);
    copy(name, &from.sources, &mut to.sources);
}

pub(super) fn copy<K: Ord + Clone, V: Clone>(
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
            + self.contact.size_bytes()
            + self.global_holdout.size_bytes()
            + (1 + self.journeys.len()) * RECORD_SIZE_BYTES
    }
}
