//! Recent events and experiment assignments, which format 4 stores for merges.

use journey_customer::identity::{Assignment, IdentityFact, Merges};
use journey_customer::journeys::Participation;
use journey_customer::kernel::FactBody;
use journey_customer::profile::RecentEvent;
use journey_proto::durable;

use super::identity::through;
use super::{at, event, id, instance, lines, table, turn_of};
use crate::wire::message::Message;
use crate::{decode_entry, encode_entry, stored};

const GOLDEN: &str = include_str!("merges_4.txt");

pub(super) fn facts() -> Vec<FactBody> {
    let facts = [
        IdentityFact::RecentEventsChanged {
            added: Some(event()),
            evicted: vec![0, 2],
        },
        IdentityFact::RecentEventsChanged {
            added: None,
            evicted: vec![0],
        },
        IdentityFact::AssignmentRecorded {
            journey: id("cart"),
            experiment: "greet".to_owned(),
            instance: instance().number,
        },
    ];
    facts.map(FactBody::Identity).into()
}

fn merges() -> Merges {
    let superseded = Participation {
        phase: 7,
        arm: "b".to_owned(),
        instance: instance().number,
        value_micros: 5,
        has_failed: false,
        was_upset: false,
    };
    Merges {
        recent: vec![RecentEvent {
            goals: Vec::new(),
            event: event(),
            received_at: at(1),
            member: Some(id("a")),
        }],
        splits: [at(2), at(3)].into(),
        assignments: vec![Assignment {
            journey: id("cart"),
            experiment: "greet".to_owned(),
            drawn_at: at(4),
            member: Some(id("a")),
            superseded: Some(superseded),
        }],
        ..Merges::default()
    }
}

#[test]
fn merge_records_keep_their_bytes_and_match_the_schema() {
    let entry = turn_of(facts());
    let part = stored::encode(None, |out| merges().write_fields(out));
    let written = table([("facts", encode_entry(&entry)), ("merges", part)]);
    assert!(
        written == GOLDEN,
        "the format of merge records has changed:\n{written}"
    );

    let golden = lines(GOLDEN);
    let again = through::<durable::JournalEntry>(&golden["facts"]);
    assert_eq!(decode_entry(&again).unwrap(), entry);
    let again = through::<durable::Merges>(&golden["merges"]);
    let fields = stored::fields(&again, "Merges", None).unwrap();
    assert_eq!(Merges::read_fields(fields).unwrap(), merges());
}
