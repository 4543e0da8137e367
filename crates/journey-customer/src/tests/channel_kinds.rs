//! A second channel of a kind is treated like the first.

use super::script::World;
use crate::kernel::{Command, Reply};

/// `relay` is email by its address, `promo_sms` is SMS by its name, and `crm` is neither.
const SHOP: &str = r#"
policy: house
purposes: { news: { default: granted }, tracking: { default: granted } }
channels:
  email: { suppress_on: [bounced, complained] }
  relay: { address: customer.traits.email }
  crm: { address: customer.traits.email, kind: other }
caps: { few: { max: 1, per: 1d, channels: [email], then: skip } }
tracking: { consent: tracking, domains: [shop.example] }
safety_brake: {}
---
journey: letter
entry: [ { event: published } ]
policy: { purpose: news }
steps: { tell: { message: { content: note, channels: [relay, promo_sms, crm] } } }
---
journey: receipt
entry: [ { event: paid } ]
policy: { purpose: service }
steps: { tell: { message: { content: note, channels: [email, relay, promo_sms] } } }
---
content: note
variants:
  - { channel: email, subject: Note, body: Hi }
  - { channel: relay, subject: Note, body: "<p>{{ customer.traits.name | default('') }}</p>" }
  - { channel: promo_sms, body: Hi }
  - { channel: crm, body: "<p>{{ customer.traits.name | default('') }}</p>" }
"#;

fn after(script: &str) -> World {
    let mut world = World::new(SHOP);
    world.script("event identify email=ann@home.example name=A&B");
    world.script(&script.replace("; ", "\n"));
    world
}

/// The channel and the body of the only queued message.
fn queued(world: &World) -> (String, String) {
    assert_eq!(world.state.outbox.len(), 1, "{}", world.journal());
    let row = world.state.outbox.values().next().unwrap();
    (
        row.destination.to_string(),
        world.texts()[0]["body"].clone(),
    )
}

#[test]
fn opt_outs_suppressions_caps_and_preferences_apply_by_kind() {
    for (script, expected) in [
        ("event published", "relay"),
        (
            "event unsubscribed channel=email; event published",
            "promo_sms",
        ),
        (
            "event unsubscribed channel=relay; event published",
            "promo_sms",
        ),
        (
            "event unsubscribed channel=email,sms; event published",
            "crm",
        ),
        (
            "event message_bounced channel=email; event published",
            "promo_sms",
        ),
        (
            "event message_complained channel=relay; event paid",
            "promo_sms",
        ),
        (
            "event message_bounced channel=relay; event suppression_lifted channel=relay; event paid",
            "email",
        ),
        ("event published; claim; ack; event published", "promo_sms"),
        ("event published; claim; ack; event paid", "relay"),
        (
            "event identify preferred_channel=sms; event published",
            "promo_sms",
        ),
    ] {
        assert_eq!(queued(&after(script)).0, expected, "{script}");
    }
}

#[test]
fn values_are_escaped_only_in_an_email() {
    assert_eq!(queued(&after("event published")).1, "<p>A&amp;B</p>");
    let world = after("event unsubscribed channel=email,sms; event published");
    assert_eq!(queued(&world).1, "<p>A&B</p>");
}

#[test]
fn a_second_email_channel_is_tracked_and_counts_for_the_safety_brake() {
    let mut world = after("event published");
    let claim = Command::Claim {
        effect: *world.state.outbox.keys().next().unwrap(),
        until: world.now,
        worker: "w1".to_owned(),
    };
    let reply = world.decide(&claim).unwrap();
    assert!(
        matches!(
            reply,
            Reply::Claimed {
                may_track: true,
                ..
            }
        ),
        "{reply:?}"
    );
    let sent = world.state.contact.messages.values().next().unwrap();
    assert!(sent.cohort.is_some());
}
