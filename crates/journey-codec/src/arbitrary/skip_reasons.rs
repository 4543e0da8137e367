//! Strategies for the skip reasons, and where.

use journey_customer::journeys::{EntryFact, InstanceFact};
use journey_customer::kernel::{FactBody, JourneyPlace, SkipReason, TurnFact, UnmetCondition};
use journey_customer::messaging::{EffectFact, MessageRef};
use journey_customer::reporting::{SkipCount, SkipReasons};
use journey_types::{ContentId, EventName, JourneyId, StepId};
use proptest::collection::{btree_map, vec};
use proptest::option::of;
use proptest::prelude::*;

use super::{customer_key, effect, id, instance_ref, text, timestamp, version};

pub(crate) fn place() -> BoxedStrategy<JourneyPlace> {
    prop_oneof![
        id::<EventName>().prop_map(JourneyPlace::Event),
        Just(JourneyPlace::Enrollment),
        Just(JourneyPlace::Qualified),
        Just(JourneyPlace::Scheduled),
        id::<JourneyId>().prop_map(JourneyPlace::AfterJourney),
        text().prop_map(JourneyPlace::Exit),
        text().prop_map(JourneyPlace::Goal),
        id::<StepId>().prop_map(JourneyPlace::Step),
    ]
    .boxed()
}

fn skip_reason() -> BoxedStrategy<SkipReason> {
    prop_oneof![
        Just(SkipReason::ConditionFalse),
        Just(SkipReason::EventTooOld),
        Just(SkipReason::HistorySaturated),
        text().prop_map(SkipReason::EntryRefused),
        text().prop_map(SkipReason::MessageRefused),
        text().prop_map(SkipReason::NotEvaluated),
        text().prop_map(SkipReason::StepFailed),
        text().prop_map(SkipReason::MessageLost),
        text().prop_map(SkipReason::Parked),
        text().prop_map(SkipReason::ZoneUnknown),
        text().prop_map(SkipReason::GoalValueInvalid),
    ]
    .boxed()
}

pub(super) fn entry_refused() -> BoxedStrategy<FactBody> {
    (id::<JourneyId>(), version(), text(), of(place()), text())
        .prop_map(|(journey, version, reason, place, detail)| {
            FactBody::Entry(EntryFact::Refused {
                journey,
                version,
                reason,
                place,
                detail,
            })
        })
        .boxed()
}

pub(super) fn parked() -> BoxedStrategy<FactBody> {
    (instance_ref(), text(), of(id::<StepId>()))
        .prop_map(|(instance, reason, step)| {
            FactBody::Instance(InstanceFact::Parked {
                instance,
                reason,
                step,
            })
        })
        .boxed()
}

pub(super) fn withdrawn() -> BoxedStrategy<FactBody> {
    let message = (id::<JourneyId>(), version(), id::<ContentId>());
    let message = message.prop_map(|(journey, version, content)| MessageRef {
        journey,
        version,
        content,
    });
    (effect(), text(), any::<bool>(), of(message))
        .prop_map(|(effect, reason, stays, message)| {
            FactBody::Effect(EffectFact::Withdrawn {
                effect,
                reason,
                stays,
                message,
            })
        })
        .boxed()
}

pub(super) fn conditions_unmet() -> BoxedStrategy<FactBody> {
    let condition = (
        id::<JourneyId>(),
        version(),
        place(),
        skip_reason(),
        0_u32..1_000,
    );
    let condition =
        condition.prop_map(
            |(journey, version, place, skip_reason, n_more)| UnmetCondition {
                journey,
                version,
                place,
                skip_reason,
                n_more,
            },
        );
    vec(condition, 0..4)
        .prop_map(|conditions| FactBody::Turn(TurnFact::ConditionsUnmet { conditions }))
        .boxed()
}

/// What was counted at a place, small enough to be added up.
pub(super) fn skip_reasons() -> BoxedStrategy<SkipReasons> {
    let n = || 0_u64..1_000_000;
    let count = (timestamp(), customer_key(), n(), n());
    let count = count.prop_map(|(last_at, customer, n, n_on_last_day)| SkipCount {
        last_at,
        customer,
        n,
        n_on_last_day,
    });
    (btree_map(skip_reason(), count, 0..4), 0_u64..1_000)
        .prop_map(|(kept, n_others)| SkipReasons { kept, n_others })
        .boxed()
}
