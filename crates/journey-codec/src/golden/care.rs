//! Emotions, struggles and intents.

use bytes::Bytes;
use journey_customer::{
    Care, CareCounts, CareFact, CurvePoint, Emotion, Episode, Evidence, FactBody, IntentScore,
    Level, NextMove, Sighting, StepCare, Struggles, SurveyCounts,
};
use journey_model::Detector;
use journey_proto::durable;
use journey_types::TimeSpan;

use super::identity::through;
use super::{at, id, instance, turn_of};
use crate::wire::message::Message;
use crate::{decode_entry, encode_entry, stored};

const EMOTION: Emotion = Emotion {
    valence: Level(-1),
    trust: Level(2),
    effort: Level(3),
    urgency: Level(4),
};

fn care() -> Care {
    let sighting = Sighting {
        at: at(2),
        about: "bill".to_owned(),
        channel: "chat".to_owned(),
    };
    Care {
        curve: [CurvePoint {
            at: at(1),
            signal: "csat".to_owned(),
            source: id("app"),
            confidence: Level(5),
            change: EMOTION,
            emotion: Emotion::default(),
        }]
        .into(),
        struggles: Struggles {
            evidence: vec![Evidence {
                at: at(3),
                detector: Detector::ErrorCodes,
                about: "paid".to_owned(),
                weight: Level(6),
                journeys: [id("cart")].into(),
            }],
            episodes: vec![Episode {
                journey: Some(id("cart")),
                since: at(4),
                next_move: Some(id("chat")),
            }],
            contagions: [((id("cart"), Level(7)), at(5))].into(),
            progress_due_at: Some(at(6)),
            look_at: Some(at(7)),
        },
        sightings: Detector::ALL
            .map(|it| (it, [sighting.clone()].into()))
            .into(),
        intents: [(
            "buy".to_owned(),
            IntentScore {
                score: Level(8),
                evidence: [(at(8), id("seen"))].into(),
            },
        )]
        .into(),
    }
}

pub(super) fn facts() -> Vec<FactBody> {
    let (care, detector) = (care(), Detector::RageClicks);
    let counts = CareCounts {
        steps: [(
            id("wait"),
            StepCare {
                n_signals: 1,
                sum: EMOTION,
                n_struggles: 2,
                surveys: [(
                    "csat".to_owned(),
                    SurveyCounts {
                        n_answers: 2,
                        sum: 600,
                        n_expecting: 1,
                        gap_sum: -300,
                    },
                )]
                .into(),
            },
        )]
        .into(),
        next_moves: [(
            String::new(),
            NextMove {
                n_recovered: 3,
                n_faded: 4,
            },
        )]
        .into(),
    };
    let facts = [
        CareFact::Felt(care.curve[0].clone().into()),
        CareFact::Sighted {
            detector,
            sighting: care.sightings[&detector][0].clone(),
        },
        CareFact::Dwelt {
            page: "cart".to_owned(),
            span: TimeSpan::from_secs(9),
        },
        CareFact::StrugglesSet(care.struggles.into()),
        CareFact::StruggleTold {
            has_begun: true,
            words: "why".to_owned(),
            pauses: None,
        },
        CareFact::IntentSet {
            name: "buy".to_owned(),
            intent: care.intents.get("buy").cloned(),
        },
        CareFact::Counted {
            journey: id("cart"),
            version: instance().version,
            counts,
        },
    ];
    facts.map(FactBody::Care).into()
}

pub(super) fn part() -> Bytes {
    stored::encode(None, |out| care().write_fields(out))
}

#[test]
fn the_schema_says_the_same() {
    let pause = FactBody::Care(CareFact::StruggleTold {
        has_begun: true,
        words: "why".to_owned(),
        pauses: Some(instance().number),
    });
    let entry = turn_of([facts(), vec![pause]].concat());
    assert_eq!(
        decode_entry(&through::<durable::JournalEntry>(&encode_entry(&entry))).unwrap(),
        entry
    );
    let again = through::<durable::Care>(&part());
    assert_eq!(
        Care::read_fields(stored::fields(&again, "Care", None).unwrap()).unwrap(),
        care()
    );
}
