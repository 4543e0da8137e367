//! What facts and counts have added to tell the skip reasons.

use std::collections::BTreeMap;

use bytes::Bytes;
use journey_customer::journeys::{EntryFact, InstanceFact};
use journey_customer::kernel::{FactBody, JourneyPlace, SkipReason, TurnFact, UnmetCondition};
use journey_customer::messaging::{EffectFact, MessageRef};
use journey_customer::reporting::{JourneyCounts, SkipCount, SkipReasons};
use journey_types::{DefinitionVersion, EffectKey};

use super::{at, id, instance, key, rows, turn_of};
use crate::{decode_counts, decode_entry, encode_counts, encode_entry};

fn every_place() -> [JourneyPlace; 5] {
    [
        JourneyPlace::Event(id("cart_added")),
        JourneyPlace::Enrollment,
        JourneyPlace::Exit("left".to_owned()),
        JourneyPlace::Goal("bought".to_owned()),
        JourneyPlace::Step(id("wait")),
    ]
}

fn every_skip_reason() -> [SkipReason; 9] {
    [
        SkipReason::ConditionFalse,
        SkipReason::EventTooOld,
        SkipReason::HistorySaturated,
        SkipReason::EntryRefused("min_gap".to_owned()),
        SkipReason::MessageRefused("unreachable".to_owned()),
        SkipReason::NotEvaluated("no `plan`".to_owned()),
        SkipReason::StepFailed("busy".to_owned()),
        SkipReason::MessageLost("busy".to_owned()),
        SkipReason::Parked("busy".to_owned()),
    ]
}

/// One fact of every kind that was added, by name.
pub(super) fn facts() -> Vec<(&'static str, FactBody)> {
    let places = every_place().into_iter().cycle();
    let conditions = every_skip_reason().into_iter().zip(places);
    let conditions = conditions.map(|(skip_reason, place)| UnmetCondition {
        journey: id("cart"),
        version: DefinitionVersion::new(2),
        place,
        n_more: u32::from(skip_reason == SkipReason::ConditionFalse),
        skip_reason,
    });
    let unmet = FactBody::Turn(TurnFact::ConditionsUnmet {
        conditions: conditions.collect(),
    });
    let refused = FactBody::Entry(EntryFact::Refused {
        journey: id("cart"),
        version: DefinitionVersion::new(2),
        reason: "key_invalid".to_owned(),
        place: Some(JourneyPlace::Event(id("cart_added"))),
        detail: "null is no key".to_owned(),
    });
    let parked = FactBody::Instance(InstanceFact::Parked {
        instance: instance(),
        reason: "no such content".to_owned(),
        step: Some(id("wait")),
    });
    let withdrawn = FactBody::Effect(EffectFact::Withdrawn {
        effect: EffectKey::own(6),
        reason: "left".to_owned(),
        stays: false,
        message: Some(MessageRef {
            journey: id("cart"),
            version: DefinitionVersion::new(2),
            content: id("cart/reminder"),
        }),
    });
    let zone_unknown = FactBody::Turn(TurnFact::ConditionsUnmet {
        conditions: vec![UnmetCondition {
            journey: id("cart"),
            version: DefinitionVersion::new(2),
            place: JourneyPlace::Step(id("wait")),
            skip_reason: SkipReason::ZoneUnknown("Mars/Base".to_owned()),
            n_more: 0,
        }],
    });
    vec![
        ("conditions_unmet", unmet),
        ("entry_refused_with_place", refused),
        ("instance_parked_at_step", parked),
        ("message_withdrawn", withdrawn),
        ("zone_unknown", zone_unknown),
    ]
}

fn counts(n_on_last_day: u64) -> JourneyCounts {
    let count = |n| SkipCount {
        last_at: at(90),
        customer: key(),
        n,
        n_on_last_day,
    };
    let kept = every_skip_reason().into_iter().zip((1..).map(count));
    let skip_reasons = SkipReasons {
        kept: kept.collect(),
        n_others: 4,
    };
    let entered_by = every_place().into_iter().zip(1..);
    JourneyCounts {
        withdrawn: BTreeMap::from([(id("cart/reminder"), 2)]),
        entered_by: entered_by.collect(),
        skip_reasons: BTreeMap::from([(JourneyPlace::Step(id("wait")), skip_reasons)]),
        ..rows::counts()
    }
}

/// Everything by name.
pub(super) fn all() -> Vec<(&'static str, Bytes)> {
    let facts = facts().into_iter();
    let mut all: Vec<_> = facts
        .map(|(name, fact)| (name, encode_entry(&turn_of(vec![fact]))))
        .collect();
    all.push(("counts", encode_counts(&counts(0))));
    all.push(("counts_of_a_day", encode_counts(&counts(1))));
    all
}

/// That stored bytes give what they were made of.
pub(super) fn check(stored: &BTreeMap<&str, Vec<u8>>) {
    for (name, fact) in facts() {
        let entry = turn_of(vec![fact]);
        assert_eq!(decode_entry(&stored[name]).unwrap(), entry, "{name}");
    }
    assert_eq!(decode_counts(&stored["counts"]).unwrap(), counts(0));
    let of_a_day = decode_counts(&stored["counts_of_a_day"]);
    assert_eq!(of_a_day.unwrap(), counts(1));
}
