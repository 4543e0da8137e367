//! Joins by address, which stored format 6 adds.

use journey_customer::identity::{Link, Member};
use journey_customer::kernel::{Join, RelayBody, RelayMessage};
use journey_customer::messaging::{
    AddressBook, AddressChange, AddressLookup, AddressRecord, AddressStatus, Restrictions,
};
use journey_proto::durable;
use journey_types::{AddressId, Sequence};

use super::devices::expect_same_through;
use super::{at, id};

const ADDRESS: AddressId = AddressId::new([7; 10]);
const LINK: Sequence = Sequence::new(3);

#[test]
fn the_state_of_a_join_is_read_through_the_generated_code() {
    expect_same_through::<durable::AddressBook, _>(&AddressBook {
        from_browser: Some(ADDRESS),
        proved: Some(AddressId::new([8; 10])),
        may_rejoin: true,
        ..AddressBook::default()
    });
    expect_same_through::<durable::AddressRecord, _>(&AddressRecord {
        workspace: id("shop"),
        address: None,
        restrictions: Restrictions::default(),
        keywords: Vec::new(),
        claims: Vec::new(),
        chunk: None,
        joins_holders: true,
        erased_at: Some(at(4)),
    });
    expect_same_through::<durable::Link, _>(&Link {
        to: id("ann"),
        number: LINK,
        since: at(1),
        login_at: at(1),
        is_leaving: false,
        is_by_address: true,
    });
    expect_same_through::<durable::Member, _>(&Member {
        via: id("ann"),
        link: LINK,
        since: at(1),
        has_past: true,
        is_former: false,
        share: None,
        unproved_address: Some(ADDRESS),
    });
}

#[test]
fn the_messages_of_a_join_are_read_through_the_generated_code() {
    expect_same_through::<durable::AddressChange, _>(&AddressChange::EraseOwner);
    let bodies = [
        RelayBody::FindOwner,
        RelayBody::FromAddress(Box::new(AddressStatus {
            id: ADDRESS,
            workspace: id("shop"),
            acknowledges: LINK,
            lookup: AddressLookup::default(),
            same_person: vec![id("ann")],
            erased_at: Some(at(4)),
            recalls_claims: false,
        })),
        RelayBody::Join(Join {
            named: id("ann"),
            with: id("email:ann@x.org"),
            login_at: None,
            is_asked: false,
            size_bytes: 0,
            old_age: None,
            address: Some(ADDRESS),
        }),
        RelayBody::Merge {
            member: id("email:ann@x.org"),
            via: id("ann"),
            link: LINK,
            transfer: None,
            old_age: None,
            address: Some(ADDRESS),
        },
        RelayBody::Detach {
            link: LINK,
            may_rejoin: true,
        },
    ];
    for body in bodies {
        expect_same_through::<durable::RelayMessage, _>(&RelayMessage::request(&id("ann"), body));
    }
}
