//! The stored age of an old event agrees with its schema.

use std::collections::BTreeMap;

use journey_customer::kernel::{FactBody, Join, PausedTurn, RelayBody, RelayMessage, TurnFact};
use journey_proto::durable;
use journey_types::{Sequence, TimeSpan};

use super::identity::through;
use super::{at, id, turn_of};
use crate::wire::message::Message;
use crate::{decode_entry, encode_entry, stored};

const AGE: TimeSpan = TimeSpan::from_days(4);

#[test]
fn a_paused_turn_keeps_the_age() {
    let entry = turn_of(vec![FactBody::Turn(TurnFact::Paused {
        round: 1,
        events: Vec::new(),
        positions: Vec::new(),
        usage: BTreeMap::new(),
        depth: 0,
        old_age: Some(AGE),
    })]);
    let again = through::<durable::JournalEntry>(&encode_entry(&entry));
    assert_eq!(decode_entry(&again).unwrap(), entry);

    let paused = PausedTurn {
        stamp: at(1),
        round: 1,
        events: Vec::new(),
        positions: Vec::new(),
        usage: BTreeMap::new(),
        depth: 0,
        old_age: Some(AGE),
    };
    let bytes = stored::encode(None, |out| paused.write_fields(out));
    let again = through::<durable::PausedTurn>(&bytes);
    let fields = stored::fields(&again, "PausedTurn", None).unwrap();
    assert_eq!(PausedTurn::read_fields(fields).unwrap(), paused);
}

#[test]
fn a_join_and_a_merge_keep_the_age() {
    let join = RelayBody::Join(Join {
        named: id("a"),
        with: id("b"),
        login_at: None,
        is_asked: false,
        size_bytes: 0,
        address: None,
        old_age: Some(AGE),
    });
    let merge = RelayBody::Merge {
        member: id("a"),
        via: id("b"),
        link: Sequence::new(1),
        transfer: None,
        address: None,
        old_age: Some(AGE),
    };
    for body in [join, merge] {
        let message = RelayMessage::request(&id("a"), body);
        let bytes = stored::encode(None, |out| message.write_fields(out));
        let again = through::<durable::RelayMessage>(&bytes);
        let fields = stored::fields(&again, "RelayMessage", None).unwrap();
        assert_eq!(RelayMessage::read_fields(fields).unwrap(), message);
    }
}
