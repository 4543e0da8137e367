//! Emotions, struggles and intents.

use bytes::Bytes;
use journey_customer::insight::{
    Care, CareCounts, CareFact, CurvePoint, DetectorHit, Emotion, Episode, Evidence, IntentScore,
    Level, NextMove, StepCare, Struggles, SurveyCounts, UnscoredReason,
};
use journey_customer::kernel::FactBody;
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
    let sighting = DetectorHit {
        at: at(2),
        about: "bill".to_owned(),
        channel: "chat".to_owned(),
    };
    Care {
        unscored_texts: Vec::new(),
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
            recheck_at: Some(at(7)),
            ..Struggles::default()
        },
        sightings: (Detector::ALL.into_iter().filter(|it| !it.has_follow_ups()))
            .map(|it| (it, [sighting.clone()].into()))
            .collect(),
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
        CareFact::StruggleReported {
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

/// The facts about texts, which stored format 4 adds.
pub(super) fn text_facts() -> Vec<FactBody> {
    let occurred_at = at(3);
    let reasons = [
        UnscoredReason::NoScorer,
        UnscoredReason::Imported,
        UnscoredReason::BacklogFull,
        UnscoredReason::Declined,
        UnscoredReason::InvalidResult,
        UnscoredReason::Failed,
        UnscoredReason::Expired,
    ];
    let unscored = reasons.map(|reason| CareFact::TextUnscored {
        occurred_at,
        reason,
        detail: "why".to_owned(),
    });
    let queued = CareFact::TextQueued {
        instance: instance().number,
        occurred_at,
    };
    let facts = [queued, CareFact::TextScored { occurred_at }].into_iter();
    facts.chain(unscored).map(FactBody::Care).collect()
}

#[test]
fn texts_are_read_through_the_generated_code() {
    let entry = turn_of(text_facts());
    let again = through::<durable::JournalEntry>(&encode_entry(&entry));
    assert_eq!(decode_entry(&again).unwrap(), entry);
    let care = Care {
        unscored_texts: vec![at(3), at(3), at(4)],
        ..Care::default()
    };
    let again = through::<durable::Care>(&stored::encode(None, |out| care.write_fields(out)));
    let fields = stored::fields(&again, "Care", None).unwrap();
    assert_eq!(Care::read_fields(fields).unwrap(), care);
}

pub(super) fn part() -> Bytes {
    stored::encode(None, |out| care().write_fields(out))
}

#[test]
fn the_schema_says_the_same() {
    let pause = FactBody::Care(CareFact::StruggleReported {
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

#[test]
fn the_schema_has_the_struggle_fields_of_format_4() {
    let mut struggles = care().struggles;
    let evidence = struggles.evidence[0].clone();
    let evidence = Detector::ALL.map(|detector| Evidence {
        detector,
        ..evidence.clone()
    });
    struggles.evidence = evidence.into();
    struggles.last_error = Some(journey_customer::insight::LastError {
        event: id("payment_failed"),
        at: at(1),
        journeys: [id("cart")].into(),
        support_until: Some(at(2)),
        exit_due_at: Some(at(3)),
    });
    struggles
        .cases
        .push(journey_customer::insight::OutcomeCase {
            outcome: "cancelled".to_owned(),
            shape: 4,
            closes_at: at(5),
            signals: ["event:seen".to_owned()].into(),
            risk_per_mille: 600,
            is_decided: true,
        });
    let entry = turn_of(vec![FactBody::Care(CareFact::StrugglesSet(
        struggles.into(),
    ))]);
    let again = through::<durable::JournalEntry>(&encode_entry(&entry));
    assert_eq!(decode_entry(&again).unwrap(), entry);
}
