//! Branches, trials, habits and sums.

use std::sync::Arc;

use bytes::Bytes;
use journey_customer::insight::{Habit, Learning, LearningFact, Trial};
use journey_customer::journeys::BranchFact;
use journey_customer::kernel::{Count, FactBody};
use journey_customer::reporting::JourneyCounts;
use journey_proto::durable;
use journey_types::{CustomerKey, StoredFormat, Value};

use super::identity::through;
use super::{at, id, instance, turn_of};
use crate::wire::message::Message;
use crate::{decode_counts, decode_entry, encode_counts, encode_entry, stored};

fn learning() -> Learning {
    let trial = Arc::new(Trial {
        id: "d1".to_owned(),
        subject: id("home"),
        arm: "sale".to_owned(),
        shape: 1,
        features: vec![0.0, 2.5],
        propensity: 0.25,
        foreseen: vec![0.5],
        signals: Vec::new(),
        inputs: [("context".to_owned(), Value::Int(3))].into(),
        instance: Some(instance().number),
        rewarded_by: Some(id("paid")),
        closes_at: at(4),
        reward: Some(0.0),
        is_harmed: true,
    });
    let habits = [(
        "hour:9".to_owned(),
        Habit {
            at: at(5),
            sent: 6.0,
            responses: 0.5,
        },
    )]
    .into();
    Learning {
        open: vec![Arc::clone(&trial)],
        taught: [trial].into(),
        habits,
        asked: [("size".to_owned(), at(7))].into(),
        global_holdout: Vec::new(),
        purchases: None,
    }
}

pub(super) fn facts() -> Vec<FactBody> {
    let trial = || learning().open.remove(0);
    vec![
        BranchFact::Forked {
            branch: instance(),
            parent: instance().number.next(),
            step: id("wait"),
        }
        .into(),
        BranchFact::Joined {
            branch: instance(),
            left: Some(id("wait")),
            was_parked: true,
        }
        .into(),
        LearningFact::Opened {
            trial: trial(),
            reason: "why".to_owned(),
        }
        .into(),
        LearningFact::Marked {
            id: "d1".to_owned(),
            reward: Some(1.0),
            is_harmed: true,
        }
        .into(),
        LearningFact::Closed(trial()).into(),
        LearningFact::Unlearned(trial()).into(),
        LearningFact::HabitSet {
            name: "hour:9".to_owned(),
            habit: learning().habits.remove("hour:9"),
        }
        .into(),
        LearningFact::Asked("size".to_owned()).into(),
    ]
}

pub(super) fn part() -> Bytes {
    stored::encode(None, |out| learning().write_fields(out))
}

/// Counted, so that the order and the rounding of terms are kept too.
pub(super) fn counts() -> Bytes {
    let (mut counts, customer) = (
        JourneyCounts::default(),
        CustomerKey {
            workspace: id("shop"),
            customer: id("ann"),
        },
    );
    counts.record(
        Count::Trial(&learning().open[0], -1),
        &customer,
        at(8),
        StoredFormat::NEWEST,
    );
    encode_counts(&counts)
}

#[test]
fn the_schema_says_the_same() {
    let entry = turn_of(facts());
    assert_eq!(
        decode_entry(&through::<durable::JournalEntry>(&encode_entry(&entry))).unwrap(),
        entry
    );
    let again = through::<durable::Learning>(&part());
    assert_eq!(
        Learning::read_fields(stored::fields(&again, "Learning", None).unwrap()).unwrap(),
        learning()
    );
    assert_eq!(
        encode_counts(&decode_counts(&through::<durable::JourneyCounts>(&counts())).unwrap()),
        counts()
    );
}
