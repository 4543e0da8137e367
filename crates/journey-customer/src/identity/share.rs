//! What came to a person under one identifier. The person is all shares united, so a split is exact.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{CustomerId, InstanceNumber, JourneyId};

use super::{Holdings, Member};
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::{
    AddressFact, Contact, ContactFact, CustomerState, FactBody, History, HistoryFact, InstanceFact,
    Outbox, Profile, ProfileFact,
};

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
                ..Contact::default()
            },
            instances: running.chain(sending).chain(watched).collect(),
            journeys: holdings.journeys.memories.keys().cloned().collect(),
            keeps_senders: false,
        }
    }

    /// It and those of the members, united.
    pub(super) fn sum(mut self, members: &BTreeMap<CustomerId, Member>) -> Self {
        let shares = members.values().filter_map(|it| it.share.as_deref());
        shares.for_each(|share| self.unite(share.clone()));
        self
    }
}

/// Adds what a fact has just done to the person to the share of whoever speaks. Part of `apply`.
pub(crate) fn attribute(state: &mut CustomerState, fact: &FactBody) {
    // Looked at first: a change would make the part.
    if state.identity.merges.own.is_none() {
        return;
    }
    let identity = &mut *state.identity;
    if let FactBody::History(HistoryFact::AggregatesForgotten { aggregates }) = fact {
        identity
            .merges
            .shares()
            .for_each(|it| it.history.retain(|id, _| !aggregates.contains(id)));
    } else if let FactBody::Contact(ContactFact::SuppressionLifted { channel })
    | FactBody::Address(AddressFact::SuppressionMigrated { channel }) = fact
    {
        identity
            .merges
            .shares()
            .for_each(|it| drop(it.contact.suppressed.remove(channel)));
    }
    let Some(share) = identity.merges.share_of(identity.speaker.as_ref()) else {
        return;
    };
    if let FactBody::Profile(fact) = fact {
        copy_change(fact, &state.profile, &mut share.profile);
    } else if let FactBody::History(fact) = fact
        && let Some((occurred_at, feeds)) = fact.feeds()
    {
        for feed in feeds {
            share
                .history
                .entry(feed.aggregate)
                .or_default()
                .feed(occurred_at, feed, state.stamp);
        }
    } else if let FactBody::Contact(
        ContactFact::ConsentAnswered { scope, answer }
        | ContactFact::AnswerKeptForSplit { scope, answer },
    ) = fact
    {
        share.contact.remember(scope, *answer);
    } else if let FactBody::Contact(ContactFact::AddressSuppressed { channel, .. }) = fact {
        copy(
            channel,
            &state.contact.suppressed,
            &mut share.contact.suppressed,
        );
    } else if let FactBody::Instance(InstanceFact::Entered(entered)) = fact {
        let keeps_senders = share.keeps_senders;
        let is_sending = |number| {
            state
                .outbox
                .values()
                .any(|row| row.position.instance == number)
                || (keeps_senders && has_messages(&state.contact, &state.outbox, number))
        };
        share
            .instances
            .retain(|it| state.instances.contains_key(it) || is_sending(*it));
        share.instances.insert(entered.instance);
        share.journeys.insert(entered.journey.clone());
    }
}

/// Whether the instance has a digest item or a message status.
fn has_messages(contact: &Contact, outbox: &Outbox, number: InstanceNumber) -> bool {
    let waiting = contact.digests.values().flat_map(|it| &it.messages);
    let mut items = waiting.chain(outbox.values().flat_map(|it| it.digest_items()));
    contact.messages.values().any(|it| it.instance == number)
        || items.any(|it| it.instance.number == number)
}

fn copy_change(fact: &ProfileFact, from: &Profile, to: &mut Profile) {
    match fact {
        ProfileFact::TraitChanged { name, .. } => copy_trait(name, from, to),
        ProfileFact::TraitsSetAgain { names, .. } | ProfileFact::TraitsToldBy { names, .. } => {
            names.iter().for_each(|name| copy_trait(name, from, to));
        }
        ProfileFact::InterestTold { name, .. } => copy(name, &from.interests, &mut to.interests),
        ProfileFact::LifecycleChanged { stage } => to.lifecycle.clone_from(stage),
    }
}

/// Makes a trait as it is in another profile, be it there or removed.
pub(super) fn copy_trait(name: &String, from: &Profile, to: &mut Profile) {
    copy(name, &from.traits, &mut to.traits);
    copy(name, &from.set_at, &mut to.set_at);
    copy(name, &from.deleted, &mut to.deleted);
    copy(name, &from.sources, &mut to.sources);
}

fn copy<K: Ord + Clone, V: Clone>(key: &K, from: &BTreeMap<K, V>, to: &mut BTreeMap<K, V>) {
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
            + (1 + self.journeys.len()) * RECORD_SIZE_BYTES
    }
}
