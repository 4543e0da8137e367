//! Rendering at the claim and delegated send claims, which stored format 6 adds.

use journey_customer::kernel::FactBody;
use journey_customer::messaging::{
    AddressChange, AddressFact, AddressLookup, EffectFact, Holder, Rendering, SendClaim,
};
use journey_proto::durable;
use journey_types::{AddressId, ContentVersion, EffectKey, Value};

use super::devices::expect_same_through;
use super::identity::through;
use super::{at, hex, turn_of};
use crate::wire::message::Message;
use crate::{decode_entry, encode_entry, stored};

fn bytes_of(message: &impl Message) -> String {
    hex(&stored::encode(None, |out| message.write_fields(out)))
}

pub(super) fn send_claimed() -> FactBody {
    FactBody::Address(AddressFact::SendClaimed {
        address: AddressId::new([7; 10]),
        claim: SendClaim { send: 1, sender: 2 },
    })
}

#[test]
fn a_claim_has_its_rendering() {
    let rendering = Rendering {
        content_version: ContentVersion::new(3),
        locale: Some("de".to_owned()),
        rendered: [("a".to_owned(), "b".to_owned())].into(),
        traits: [("c".to_owned(), Value::Bool(true))].into(),
    };
    let bytes = bytes_of(&rendering);
    assert!(bytes.contains("0803120264651a060a0161120162"), "{bytes}");
    expect_same_through::<durable::Rendering, _>(&rendering);
    let turn = turn_of(vec![
        EffectFact::Claimed {
            effect: EffectKey::own(4),
            attempt: 1,
            until: at(6),
            worker: String::new(),
            rendering: Some(Box::new(rendering)),
        }
        .into(),
        send_claimed(),
    ]);
    let claimed = format!("0a0a{}120408011002", "07".repeat(10));
    assert!(hex(&encode_entry(&turn)).contains(&claimed));
    let stored = through::<durable::JournalEntry>(&encode_entry(&turn));
    assert_eq!(decode_entry(&stored).unwrap(), turn);
}

#[test]
fn a_delegate_has_and_returns_its_claims() {
    let claims = vec![SendClaim { send: 1, sender: 2 }];
    let lookup = AddressLookup {
        is_delegated: true,
        own_claims: claims.clone(),
        ..AddressLookup::default()
    };
    assert!(bytes_of(&lookup).ends_with("30013a0408011002"));
    expect_same_through::<durable::AddressLookup, _>(&lookup);
    let change = AddressChange::ReturnClaims { claims };
    assert!(bytes_of(&change).ends_with("52060a0408011002"));
    expect_same_through::<durable::AddressChange, _>(&change);
    expect_same_through::<durable::Holder, _>(&Holder {
        released_at: None,
        delegated_until: Some(at(6)),
    });
}
