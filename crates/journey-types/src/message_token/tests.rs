//! A token is short, authenticated, and never changes its form.

use super::{MessageToken, TokenLookup};
use crate::{AddressId, ClusterKey, CustomerKey, EffectKey, Incarnation, Timestamp, WorkspaceId};

const KEY: ClusterKey = ClusterKey::new([1; 16]);

fn customer(id: &str) -> CustomerKey {
    CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: id.parse().unwrap(),
    }
}

fn token(id: &str) -> MessageToken {
    let customer = customer(id);
    let address = AddressId::of(&KEY, &customer.workspace, "ann@shop.example");
    MessageToken::new(
        &KEY,
        &customer,
        TokenLookup::Address(address),
        Incarnation::new(1),
        EffectKey::own(7),
    )
}

#[test]
fn tokens_in_sent_messages_stay_readable() {
    assert_eq!(
        token("ann").encode(&KEY).unwrap(),
        "b7jr2s4yuykhcvthdsccnxiaaeaaaaaaaadzsikljmhptdy4"
    );
}

#[test]
fn a_token_has_one_length_and_is_read_in_any_case() {
    let id = "x".repeat(256);
    let text = token(&id).encode(&KEY).unwrap();
    assert_eq!(text.len(), 48);
    let read = MessageToken::decode(&KEY, &text.to_uppercase()).unwrap();
    assert_eq!(read, token(&id));
    assert!(read.is_of(&KEY, &customer(&id)));
    assert!(!read.is_of(&KEY, &customer("bob")));
}

#[test]
fn a_changed_or_foreign_token_is_rejected() {
    let text = token("ann").encode(&KEY).unwrap();
    assert_eq!(MessageToken::decode(&ClusterKey::new([2; 16]), &text), None);
    for idx in 0..text.len() {
        let mut changed = text.clone();
        let other = if &text[idx..=idx] == "a" { "b" } else { "a" };
        changed.replace_range(idx..=idx, other);
        assert_eq!(MessageToken::decode(&KEY, &changed), None, "{changed}");
        assert_eq!(MessageToken::decode(&KEY, &text[..idx]), None);
    }
}

#[test]
fn a_token_without_an_address_names_one_customer_of_one_workspace() {
    let ann = customer("ann");
    let lookup = TokenLookup::in_slot(&KEY, &ann, Timestamp::from_unix_ms(1_800_000_000_123));
    let token = MessageToken::new(&KEY, &ann, lookup, Incarnation::new(1), EffectKey::own(7));
    let text = token.encode(&KEY).unwrap();
    assert_eq!(text.len(), 48);
    assert_eq!(MessageToken::decode(&KEY, &text), Some(token));
    assert_eq!(MessageToken::decode(&ClusterKey::new([2; 16]), &text), None);

    assert!(token.is_of(&KEY, &ann));
    let namesake = CustomerKey {
        workspace: "other".parse().unwrap(),
        ..ann.clone()
    };
    for other in [customer("bob"), namesake, ann.pseudonym(&KEY)] {
        assert!(!token.is_of(&KEY, &other), "{other}");
    }
}
