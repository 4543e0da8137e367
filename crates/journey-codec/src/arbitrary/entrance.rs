//! Strategies for what instances enter by.

use std::sync::Arc;

use journey_customer::journeys::{
    EndedJourney, Enrollment, EntrySource, InstanceEntered, InstanceFact,
};
use journey_customer::kernel::FactBody;
use journey_types::{CustomerKey, EnrollmentId, JourneyId, StepId};
use proptest::collection::btree_map;
use proptest::option::of;
use proptest::prelude::*;

use super::{customer_event, id, instance_ref, span, text, timestamp, values};

pub(crate) fn enrollment() -> BoxedStrategy<Arc<Enrollment>> {
    (id::<JourneyId>(), id::<EnrollmentId>(), values())
        .prop_map(|(journey, id, input)| Arc::new(Enrollment { journey, id, input }))
        .boxed()
}

pub(crate) fn entrance(key: CustomerKey) -> BoxedStrategy<EntrySource> {
    prop_oneof![
        3 => customer_event(key).prop_map(EntrySource::Event),
        1 => enrollment().prop_map(EntrySource::Enrolled),
        1 => Just(EntrySource::Qualified),
        1 => timestamp().prop_map(EntrySource::Scheduled),
        1 => (id::<JourneyId>(), text())
            .prop_map(|(journey, outcome)| Arc::new(EndedJourney { journey, outcome }))
            .prop_map(EntrySource::AfterJourney),
    ]
    .boxed()
}

pub(super) fn instance_entered(key: CustomerKey) -> BoxedStrategy<FactBody> {
    (
        instance_ref(),
        of(text()),
        id::<StepId>(),
        entrance(key),
        btree_map(text(), of(timestamp()), 0..3),
        (
            of(timestamp()),
            any::<bool>(),
            any::<u32>(),
            span(),
            of(timestamp()),
        ),
    )
        .prop_map(|(of, key, step, entry, goals, last)| {
            let (remembered_until, is_secondary, n_endings, paused_total, held_out_until) = last;
            FactBody::Instance(InstanceFact::Entered(Box::new(InstanceEntered {
                instance: of.number,
                journey: of.journey,
                version: of.version,
                key,
                step,
                entry,
                goals,
                remembered_until,
                is_secondary,
                n_endings,
                paused_total,
                held_out_until,
            })))
        })
        .boxed()
}
