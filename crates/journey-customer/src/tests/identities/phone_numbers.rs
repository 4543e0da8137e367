//! A restriction of a phone number reaches its customers in every spelling.

use std::sync::Arc;

use journey_types::{AddressId, ChannelKind, WorkspaceId};

use super::people::{KEY, People};
use crate::kernel::{CustomerState, RelayBody, RelayMessage};
use crate::messaging::{
    Address, AddressChange, AddressRecord, AddressRequest, AddressSuppression, Restrictions,
    SuppressionReason,
};
use crate::tests::script::World;

const SHOP: &str = "
policy: house
purposes: { news: { default: granted } }
---
journey: by_sms
entry: [ { event: sms } ]
policy: { purpose: news }
steps: { tell: { message: { content: news, channels: [sms] } } }
---
journey: by_whatsapp
entry: [ { event: whatsapp } ]
policy: { purpose: news }
steps: { tell: { message: { content: news, channels: [whatsapp] } } }
---
content: news
variants: [ { channel: sms, body: News }, { channel: whatsapp, body: News } ]
";

#[test]
fn a_stop_withdraws_the_message_to_another_spelling() {
    for (channel, stored, reported, n_queued) in [
        ("sms", "+44-07700-900123", "+447700900123", 0),
        ("sms", "+447700900123", "+44-07700-900123", 0),
        ("sms", "+14155550123x7", "+14155550123", 0),
        ("sms", "+5215555550123", "+525555550123", 0),
        ("whatsapp", "+525555550123", "+5215555550123", 0),
        ("whatsapp", "+554188880123", "+5541988880123", 0),
        ("whatsapp", "+54-011-5555-0123", "+5491155550123", 0),
        ("whatsapp", "+554133330123", "+5541933330123", 1),
        ("sms", "+541155550123", "+5491155550123", 1),
    ] {
        let script = format!("ann identify phone='{stored}'; ann {channel}");
        let mut people = People::after(SHOP, &script);
        assert_eq!(people.states["ann"].outbox.len(), 1, "{stored}");
        people.script(&format!(
            "ben message_bounced channel={channel} cause=opted_out address='{reported}'"
        ));
        assert_eq!(people.states["ann"].outbox.len(), n_queued, "{stored}");
    }
}

#[test]
fn a_suppression_under_the_typed_digits_still_applies() {
    let mut people = People::after(SHOP, "ann seen");
    let workspace = WorkspaceId::default_workspace();
    let key = AddressId::of(&KEY, &workspace, "4407700900123").record_key();
    let mut restrictions = Restrictions::default();
    restrictions.suppress(&AddressSuppression {
        channel: None,
        reason: SuppressionReason::OptedOut,
        since: people.now,
    });
    let mut record = CustomerState::new(key.clone());
    record.addresses.record = Some(Box::new(AddressRecord {
        workspace,
        address: None,
        restrictions,
        keywords: Vec::new(),
        claims: Vec::new(),
        chunk: None,
        joins_holders: false,
        erased_at: None,
    }));
    people.records.states.insert(key, record);
    people.script("ann identify phone='+4407700900123'; ann sms");
    assert!(people.states["ann"].outbox.is_empty());
}

#[test]
fn a_message_waits_for_the_lookup_of_every_spelling() {
    let mut world = World::new(SHOP);
    world.script("event identify phone='+525555550123'\nevent whatsapp");
    let mut state = world.state.clone();
    assert_eq!(state.offerable_effects(|_| false).count(), 1);
    let workspace = WorkspaceId::default_workspace();
    let id = AddressId::of(&KEY, &workspace, "5215555550123");
    let body = RelayBody::ToAddress(Box::new(AddressRequest {
        id,
        workspace,
        address: None,
        change: AddressChange::Register,
    }));
    let request = RelayMessage::request(&id.record_key().customer, body);
    state.identity.outgoing.push_back(Arc::new(request));
    assert_eq!(state.offerable_effects(|_| false).count(), 0);
}

#[test]
fn the_spellings_of_a_number_claim_one_record_for_a_broadcast() {
    for (kind, numbers, is_shared) in [
        (
            ChannelKind::WhatsApp,
            ["+541155550123", "+5491155550123"],
            true,
        ),
        (ChannelKind::Sms, ["+541155550123", "+5491155550123"], false),
        (ChannelKind::Sms, ["+525555550123", "+5215555550123"], true),
        (
            ChannelKind::Sms,
            ["+44-07700-900123", "+447700900123"],
            true,
        ),
    ] {
        let workspace = WorkspaceId::default_workspace();
        let [one, other] =
            numbers.map(|it| Address::new(it).unwrap().shared_id(&KEY, &workspace, kind));
        assert_eq!(one == other, is_shared, "{numbers:?}");
    }
}
