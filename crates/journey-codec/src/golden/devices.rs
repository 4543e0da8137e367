//! Push devices, which stored format 4 adds.

use std::sync::Arc;

use journey_customer::kernel::FactBody;
use journey_customer::messaging::{
    AddressChange, AddressFact, AddressRecord, Contact, ContactFact, DeviceEntry, Restrictions,
};
use journey_proto::durable;
use journey_types::{AddressId, Device, WebPushKeys};

use super::identity::through;
use super::{at, hex, id, key, turn_of};
use crate::wire::message::Message;
use crate::{decode_entry, encode_entry, stored};

const ID: AddressId = AddressId::new([7; 10]);

fn entry() -> DeviceEntry {
    let device = Device {
        id: ID,
        channel: id("push"),
        token: "t".to_owned(),
        keys: Some(WebPushKeys {
            p256dh: [4; 65],
            auth: [5; 16],
        }),
        platform: "web".to_owned(),
        reached_by: Some("m".to_owned()),
    };
    DeviceEntry {
        changed_at: at(5),
        device: Some(Arc::new(device)),
    }
}

pub(super) fn facts() -> Vec<FactBody> {
    let (entry, note, tag) = (Some(entry()), Some("n".to_owned()), "m".to_owned());
    let record = AddressRecord {
        workspace: id("shop"),
        address: None,
        keywords: Vec::new(),
        claims: Vec::new(),
        chunk: None,
        joins_holders: false,
        erased_at: None,
        restrictions: Restrictions {
            registered_at: Some(at(5)),
            ..Restrictions::default()
        },
    };
    vec![
        ContactFact::DeviceSet {
            id: ID,
            entry,
            note,
        }
        .into(),
        ContactFact::DeviceReached { id: ID, tag }.into(),
        AddressFact::RecordSet(record).into(),
    ]
}

pub(super) fn expect_same_through<
    G: prost::Message + Default,
    T: Message + PartialEq + std::fmt::Debug,
>(
    value: &T,
) {
    let bytes = through::<G>(&stored::encode(Some(&key()), |out| value.write_fields(out)));
    let read = T::read_fields(stored::fields(&bytes, T::NAME, Some(&key())).unwrap());
    assert_eq!(&read.unwrap(), value);
}

#[test]
fn devices_keep_their_bytes_and_are_read_through_the_generated_code() {
    let turn = turn_of(facts());
    let bytes = encode_entry(&turn);
    let (id, p256dh, auth) = ("07".repeat(10), "04".repeat(65), "05".repeat(16));
    let device = format!("0a0a{id}1204707573681a017422550a41{p256dh}1210{auth}2a0377656232016d");
    assert!(hex(&bytes).contains(&device), "{}", hex(&bytes));
    let stored = through::<durable::JournalEntry>(&bytes);
    assert_eq!(decode_entry(&stored).unwrap(), turn);
    expect_same_through::<durable::Contact, _>(&Contact {
        devices: [(ID, entry())].into(),
        ..Contact::default()
    });
    expect_same_through::<durable::AddressChange, _>(&AddressChange::RegisterDevice { at: at(5) });
}
