//! What experiments and holdouts have added to records and rows.

use std::collections::BTreeMap;

use bytes::Bytes;
use journey_customer::journeys::{
    ArmRef, ArmResults, Ending, EntrySource, ExperimentFact, Instance, InstanceFact, JourneyRecord,
    Participation,
};
use journey_customer::kernel::{CustomerState, FactBody};
use journey_customer::reporting::JourneyCounts;
use journey_types::{DefinitionVersion, InstanceNumber, Lsn};

use super::{at, event, facts, id, instance, key, rows, turn_of};
use crate::{
    PartId, decode_counts, decode_customer, decode_entry, encode_counts, encode_customer,
    encode_entry,
};

fn results() -> BTreeMap<ArmRef, ArmResults> {
    let arm = ArmRef {
        experiment: "greet".to_owned(),
        phase: 7,
        arm: "b".to_owned(),
    };
    let results = ArmResults {
        people: 3,
        goals: BTreeMap::from([("bought".to_owned(), 2)]),
        value_micros: 7_000_000,
        value_squares: -24_500_000_000_000,
        messages: 5,
        withdrawn: 1,
        failed: 0,
        upset: 0,
    };
    BTreeMap::from([(arm, results)])
}

/// One fact of every kind that was added, by name.
pub(super) fn facts() -> Vec<(&'static str, FactBody)> {
    let drawn = FactBody::Experiment(ExperimentFact::ArmDrawn {
        instance: instance(),
        arm: results().into_keys().next().unwrap(),
        is_first: true,
        goals_until: at(2_592_000_500),
    });
    let counted = FactBody::Experiment(ExperimentFact::ResultsCounted {
        journey: id("cart"),
        version: DefinitionVersion::new(2),
        results: results(),
    });
    let ended = FactBody::Instance(InstanceFact::HoldoutEnded {
        instance: instance(),
        ending: Ending::Exited("moved".to_owned()),
        still_enrolled: true,
    });
    let mut entered = facts::entered(EntrySource::Event(event()));
    if let FactBody::Instance(InstanceFact::Entered(entered)) = &mut entered {
        entered.held_out_until = Some(at(2_592_000_500));
    }
    vec![
        ("arm_drawn", drawn),
        ("results_counted", counted),
        ("holdout_ended", ended),
        ("instance_held_out", entered),
    ]
}

fn customer() -> CustomerState {
    let mut state = CustomerState::new(key());
    let instance = Instance {
        held_out: true,
        ..rows::running()
    };
    let part = Participation {
        phase: 7,
        arm: "b".to_owned(),
        instance: InstanceNumber::new(4),
        value_micros: -3_500_000,
        has_failed: false,
        was_upset: false,
    };
    let memory = JourneyRecord {
        newest: Some((instance.number, "held_out")),
        participations: BTreeMap::from([("greet".to_owned(), part)]),
        ..JourneyRecord::default()
    };
    state.journeys.memories.insert(id("cart"), memory);
    state
        .instances
        .insert(instance.number, std::sync::Arc::new(instance));
    state
}

fn counts() -> JourneyCounts {
    JourneyCounts {
        arms: results(),
        n_held_out_ended: 1,
        ..rows::counts()
    }
}

/// Everything by name.
pub(super) fn all() -> Vec<(String, Bytes)> {
    let entries = facts().into_iter();
    let entries = entries.map(|(name, fact)| (name.to_owned(), encode_entry(&turn_of(vec![fact]))));
    let mut all: Vec<_> = entries.collect();
    let written = encode_customer(&customer(), Lsn::new(21), None);
    all.push(("head".to_owned(), written.head));
    let parts = written.parts.into_iter();
    all.extend(parts.map(|(part, bytes)| (row_name(part), bytes)));
    all.push(("counts".to_owned(), encode_counts(&counts())));
    all
}

fn row_name(part: PartId) -> String {
    part.to_string().replace(' ', "_")
}

/// That stored bytes give what they were made of.
pub(super) fn check(stored: &BTreeMap<&str, Vec<u8>>) {
    for (name, fact) in facts() {
        let entry = decode_entry(&stored[name]).unwrap();
        assert_eq!(entry, turn_of(vec![fact]), "{name}");
    }
    let row = |part: PartId, _: Lsn| {
        stored
            .get(row_name(part).as_str())
            .cloned()
            .map(Bytes::from)
    };
    let (state, _) = decode_customer(&stored["head"], row).unwrap();
    assert_eq!(state, customer());
    assert_eq!(decode_counts(&stored["counts"]).unwrap(), counts());
}
