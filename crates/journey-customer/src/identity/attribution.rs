//! Records which merged identifier a fact belongs to, as part of `apply`.

use journey_types::{InstanceNumber, JourneyId};

use super::merge::share::{copy, copy_trait, referenced_instances};
use crate::insight::CareFact;
use crate::journeys::{ExperimentFact, InstanceFact};
use crate::kernel::{CustomerState, FactBody};
use crate::messaging::{AddressFact, ContactFact};
use crate::profile::{HistoryFact, Profile, ProfileFact};

/// Copies a fact's change to the share of the identifier that caused it. Part of `apply`.
pub(crate) fn attribute(state: &mut CustomerState, fact: &FactBody) {
    // Checked first, because mutable access would allocate the part.
    if state.identity.merges.own.is_none() {
        return;
    }
    if let Some((instance, journey)) = new_instance(fact) {
        return attribute_instance(state, instance, journey);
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
    } else if let FactBody::Contact(ContactFact::DeviceSet { id, .. }) = fact {
        // A split leaves the device with the identifier that registered it last.
        identity
            .merges
            .shares()
            .for_each(|it| drop(it.contact.devices.remove(id)));
    }
    let Some(share) = identity.merges.share_of(identity.speaker.as_ref()) else {
        return;
    };
    if let FactBody::Profile(fact) = fact {
        copy_change(fact, &state.profile, &mut share.profile);
    } else if let FactBody::History(fact) = fact {
        fact.summarize(&mut share.summaries, state.stamp);
        let (occurred_at, feeds) = fact.feeds().unwrap_or_default();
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
    } else if let FactBody::Contact(ContactFact::DeviceSet { id, .. }) = fact {
        copy(id, &state.contact.devices, &mut share.contact.devices);
    } else if let FactBody::Experiment(ExperimentFact::GlobalHoldoutRecorded(added)) = fact {
        added.record_in(&mut share.global_holdout);
    }
}

/// Adds a new instance to the share, and removes the ended ones that a split no longer needs.
fn attribute_instance(
    state: &mut CustomerState,
    instance: InstanceNumber,
    journey: Option<&JourneyId>,
) {
    let identity = &mut *state.identity;
    let Some(share) = identity.merges.share_of(identity.speaker.as_ref()) else {
        return;
    };
    let referenced = if share.keeps_ended {
        referenced_instances(
            &state.outbox,
            &state.contact,
            &state.journeys,
            &state.overrides,
            &state.learning,
        )
    } else {
        state
            .outbox
            .values()
            .map(|it| it.position.instance)
            .collect()
    };
    share
        .instances
        .retain(|it| state.instances.contains_key(it) || referenced.contains(it));
    share.instances.insert(instance);
    share.journeys.extend(journey.cloned());
}

/// The instance number that an entry, a transactional request or a scoring call takes, and the
/// journey of an entry.
fn new_instance(fact: &FactBody) -> Option<(InstanceNumber, Option<&JourneyId>)> {
    if let FactBody::Instance(InstanceFact::Entered(entered)) = fact {
        Some((entered.instance, Some(&entered.journey)))
    } else if let FactBody::Contact(ContactFact::SendAccepted { instance, .. })
    | FactBody::Care(CareFact::TextQueued { instance, .. }) = fact
    {
        Some((*instance, None))
    } else {
        None
    }
}

fn copy_change(fact: &ProfileFact, from: &Profile, to: &mut Profile) {
    match fact {
        ProfileFact::TraitChanged { name, .. } => copy_trait(name, from, to),
        ProfileFact::TraitsSetAgain { names, .. } | ProfileFact::TraitsSourceSet { names, .. } => {
            names.iter().for_each(|name| copy_trait(name, from, to));
        }
        ProfileFact::InterestUpdated { name, .. } => copy(name, &from.interests, &mut to.interests),
        ProfileFact::LifecycleChanged { stage } => to.lifecycle.clone_from(stage),
    }
}
