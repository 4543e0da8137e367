//! Orders, their attribution and the other facts for reports that stored format 6 adds.

use std::sync::Arc;

use journey_customer::journeys::{EntryFact, InstanceFact};
use journey_customer::kernel::FactBody;
use journey_customer::messaging::{Attribution, ContactFact, Order, Touch};
use journey_proto::durable;
use journey_types::{Currency, EffectKey};

use super::identity::through;
use super::{at, hex, id, instance, turn_of};
use crate::{decode_entry, encode_entry};

pub(super) fn facts() -> Vec<FactBody> {
    let order = Arc::new(Order {
        id: "o".to_owned(),
        occurred_at: at(2),
        value_micros: -3,
        currency: Currency::parse("EUR"),
        member: Some(id("m")),
        attribution: Some(Arc::new(Attribution {
            touch: Touch::Click,
            touched_at: at(1),
            journey: id("j"),
            content: id("c"),
            step: Some(id("s")),
            channel: Some(id("email")),
            arms: Vec::new(),
        })),
    });
    let started = InstanceFact::GoalWindowStarted {
        instance: instance().number,
        goal: "g".to_owned(),
        until: at(4),
    };
    let dropped = EntryFact::DroppedOff {
        journey: id("j"),
        step: id("s"),
    };
    let of_contact = [
        ContactFact::MessageTouched {
            effect: EffectKey::own(7),
            touch: Touch::Open,
            at: at(5),
        },
        ContactFact::OrderRecorded {
            totals: id("t"),
            order: Arc::clone(&order),
        },
        ContactFact::OrderAttributed {
            position: 1,
            order,
            is_removed: true,
        },
        ContactFact::SubscriberCounted {
            totals: id("t"),
            is_lost: true,
            reason: "r".to_owned(),
        },
    ];
    [started.into(), dropped.into()]
        .into_iter()
        .chain(of_contact.map(FactBody::from))
        .collect()
}

#[test]
fn the_facts_of_orders_keep_their_bytes_and_are_read_through_the_generated_code() {
    let turn = turn_of(facts());
    let bytes = encode_entry(&turn);
    let expected = "\
        0112ae01080b10021aa7010aa4010a0b0a0473686f701203632d3110f4d395ffbc3118092a0ab2270708041201\
        6718042a09da27060a016a1201732a09ba27060807100218052a2dc2272a0a017412250a016f10021805220345\
        55522a016d3214080310011a016a2201632a01733205656d61696c2a2eca272b080112250a016f100218052203\
        4555522a016d3214080310011a016a2201632a01733205656d61696c18012a0bd227080a017410011a0172";
    assert_eq!(hex(&bytes), expected);
    let entry = through::<durable::JournalEntry>(&bytes);
    assert_eq!(decode_entry(&entry).unwrap(), turn);
}
