//! Strategies for standing conditions.

use std::collections::BTreeMap;

use journey_customer::journeys::{
    ConditionFact, Conditions, InstanceFact, PendingEntry, PendingFact,
};
use journey_customer::kernel::FactBody;
use journey_types::{ConditionId, CustomerKey, JourneyId, Timestamp};
use proptest::collection::{btree_map, btree_set, vec};
use proptest::option::of;
use proptest::prelude::*;

use super::{customer_event, entrance, id, instance_ref, span, text, timestamp, version};

pub(super) fn condition_id() -> impl Strategy<Value = ConditionId> {
    any::<u64>().prop_map(ConditionId::new)
}

fn looks() -> impl Strategy<Value = BTreeMap<ConditionId, Timestamp>> {
    btree_map(condition_id(), timestamp(), 0..3)
}

pub(super) fn standing() -> BoxedStrategy<Conditions> {
    (btree_set(condition_id(), 0..4), looks(), any::<u32>())
        .prop_map(|(met, rechecks, operation)| Conditions {
            met,
            rechecks,
            operation,
        })
        .boxed()
}

pub(super) fn operations() -> BoxedStrategy<FactBody> {
    let moved = (instance_ref(), any::<u32>(), span()).prop_map(|(instance, operation, by)| {
        FactBody::Instance(InstanceFact::WaitMoved {
            instance,
            operation,
            by,
        })
    });
    let followed = any::<u32>();
    let followed =
        followed.prop_map(|up_to| FactBody::Conditions(ConditionFact::OperationsApplied { up_to }));
    prop_oneof![moved, followed].boxed()
}

pub(super) fn reviewed() -> BoxedStrategy<FactBody> {
    let ids = || vec(condition_id(), 0..3);
    (ids(), ids(), looks(), ids())
        .prop_map(|(begun, ended, rechecks, settled)| {
            FactBody::Conditions(ConditionFact::Reviewed {
                begun,
                ended,
                rechecks,
                settled,
            })
        })
        .boxed()
}

pub(super) fn pending_entries(key: CustomerKey) -> BoxedStrategy<Vec<PendingEntry>> {
    let events = vec(customer_event(key.clone()), 0..2);
    let parts = (
        id::<JourneyId>(),
        of(text()),
        entrance(key),
        timestamp(),
        any::<u32>(),
        events,
        id(),
    );
    let pending =
        parts.prop_map(
            |(journey, key, entry, at, n_endings, events, identifier)| PendingEntry {
                journey,
                key,
                entry,
                at,
                n_endings,
                events,
                identifier,
            },
        );
    vec(pending, 0..3).boxed()
}

pub(super) fn pending_fact(key: CustomerKey) -> BoxedStrategy<FactBody> {
    let added = (
        id::<JourneyId>(),
        of(text()),
        entrance(key.clone()),
        any::<u32>(),
    );
    prop_oneof![
        added.prop_map(|(journey, key, entry, n_endings)| PendingFact::Added {
            journey,
            key,
            entry,
            n_endings
        }),
        (id(), version(), id()).prop_map(|(journey, version, event)| PendingFact::EventDropped {
            journey,
            version,
            event
        }),
        any::<u32>().prop_map(|position| PendingFact::Removed { position }),
        (any::<u32>(), customer_event(key))
            .prop_map(|(position, event)| PendingFact::EventBuffered { position, event }),
        (id::<JourneyId>(), version())
            .prop_map(|(journey, version)| PendingFact::FailureReported { journey, version }),
    ]
    .prop_map(|fact| FactBody::Conditions(ConditionFact::Pending(fact)))
    .boxed()
}
