//! Send claims and changed addresses, which stored format 5 adds.

use journey_customer::messaging::{
    AddressBook, AddressChange, AddressLookup, AddressRecord, Restrictions, SendClaim,
};
use journey_proto::durable;
use journey_types::AddressId;

use super::devices::expect_same_through;
use super::{at, hex, id};
use crate::stored;
use crate::wire::message::Message as _;

#[test]
fn claims_and_replacements_are_read_through_the_generated_code() {
    let (address, claim) = (AddressId::new([7; 10]), SendClaim { send: 1, sender: 2 });
    let change = AddressChange::Claim(claim);
    let bytes = hex(&stored::encode(None, |out| change.write_fields(out)));
    assert!(bytes.contains("420408011002"), "{bytes}");
    expect_same_through::<durable::AddressChange, _>(&change);
    expect_same_through::<durable::AddressChange, _>(&AddressChange::OptOut {
        scopes: Vec::new(),
        at: at(6),
        unless_shared: true,
    });
    let lookup = AddressLookup {
        claim: Some(claim),
        ..AddressLookup::default()
    };
    expect_same_through::<durable::AddressBook, _>(&AddressBook {
        current: [(address, lookup)].into(),
        former: Vec::new(),
        replacements: vec![address],
        ..AddressBook::default()
    });
    expect_same_through::<durable::AddressRecord, _>(&AddressRecord {
        workspace: id("shop"),
        address: None,
        restrictions: Restrictions::default(),
        keywords: Vec::new(),
        claims: vec![claim],
        chunk: None,
        joins_holders: false,
        erased_at: None,
    });
}
