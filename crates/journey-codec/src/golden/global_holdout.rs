//! The facts, memberships and sums of the global holdout.

use journey_customer::insight::{HoldoutMembership, HoldoutPeriod, Learning};
use journey_customer::journeys::ExperimentFact;
use journey_customer::kernel::{Count, FactBody};
use journey_customer::reporting::JourneyCounts;
use journey_proto::durable;
use journey_types::{CustomerKey, StoredFormat, Timestamp};

use super::identity::through;
use super::{at, hex, id, turn_of};
use crate::wire::Writer;
use crate::wire::message::Message;
use crate::{decode_counts, decode_entry, encode_counts, encode_entry, stored};

fn membership() -> HoldoutMembership {
    HoldoutMembership {
        period: HoldoutPeriod {
            name: "q".to_owned(),
            share: 500,
            deleted_at: Some(Timestamp::from_unix_ms(1)),
        },
        is_held_out: true,
        joined_at: Timestamp::from_unix_ms(2),
        goals: ["g".to_owned()].into(),
        value_micros: -3,
        has_invalid_value: true,
    }
}

pub(super) fn facts() -> Vec<FactBody> {
    let counted = ExperimentFact::GlobalHoldoutCounted {
        before: vec![membership()],
        after: vec![membership()],
    };
    let recorded = ExperimentFact::GlobalHoldoutRecorded(membership());
    vec![recorded.into(), counted.into()]
}

#[test]
fn the_facts_keep_their_bytes() {
    const MEMBERSHIP: &str = "0a080a017110f40318011001180222016728053001";
    let written = facts().into_iter().map(|fact| {
        let mut out = Writer::new(None);
        fact.write_fields(&mut out);
        hex(&out.into_bytes())
    });
    let expected = [
        format!("820f15{MEMBERSHIP}"),
        format!("8a0f2e0a15{MEMBERSHIP}1215{MEMBERSHIP}"),
    ];
    assert_eq!(written.collect::<Vec<_>>(), expected);
}

#[test]
fn the_schema_agrees_with_the_codec() {
    let entry = turn_of(facts());
    let again = through::<durable::JournalEntry>(&encode_entry(&entry));
    assert_eq!(decode_entry(&again).unwrap(), entry);

    let learning = Learning {
        global_holdout: vec![membership()],
        ..Learning::default()
    };
    let part = stored::encode(None, |out| learning.write_fields(out));
    let again = through::<durable::Learning>(&part);
    let fields = stored::fields(&again, "Learning", None).unwrap();
    assert_eq!(Learning::read_fields(fields).unwrap(), learning);

    let customer = CustomerKey {
        workspace: id("shop"),
        customer: id("ann"),
    };
    let (before, mut counts) = ([membership()], JourneyCounts::default());
    let subtracted = Count::GlobalHoldout {
        before: &before,
        after: &[],
    };
    counts.record(subtracted, &customer, at(8), StoredFormat::NEWEST);
    let again = through::<durable::JourneyCounts>(&encode_counts(&counts));
    assert_eq!(decode_counts(&again).unwrap(), counts);
}
