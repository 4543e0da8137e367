//! Transactional messages: the policies that apply, idempotency, and how long their data is kept.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::{Source, check};
use journey_types::{Fingerprint, MessageStatus, TimeSpan, Timestamp, Value};

use super::script::World;
use crate::kernel::stored_constants::SENDS_KEPT_MAX;
use crate::kernel::{Command, CustomerState, Rejection, Reply, SendRejection};
use crate::messaging::SendRequest;

pub(super) const DOCUMENTS: &str = r#"
policy: house
purposes: { news: { default: granted }, orders: { default: granted } }
---
journey: letter
entry: [ { event: published } ]
policy: { purpose: news }
steps: { tell: { message: { content: note, channels: [email] } } }
---
content: note
variants: [ { channel: email, subject: News, body: News } ]
---
content: reset
variants:
  - { channel: sms, body: "Code {{ input.link }}" }
  - { channel: email, subject: Reset, body: "Open {{ input.link }}" }
"#;
const SECRET: &str = "s3cr3t";

fn id(n: usize) -> Fingerprint {
    Fingerprint::from_bytes((n as u128).to_be_bytes())
}

/// Request number `n`: a password reset with a TTL of two hours.
pub(super) fn reset(customer: &str, n: usize) -> SendRequest {
    SendRequest {
        id: id(n),
        request_hash: id(0),
        identifier: customer.parse().unwrap(),
        content: "reset".parse().unwrap(),
        channels: Vec::new(),
        purpose: "service".to_owned(),
        data: BTreeMap::from([("link".to_owned(), Value::text(SECRET))]),
        identify: None,
        ttl: TimeSpan::from_hours(2),
        allows_log: false,
        to: None,
        envelope: crate::messaging::Envelope::default(),
    }
}

/// The channel, status and reason of each attempt of request `n`.
pub(super) fn attempts(state: &CustomerState, n: usize, now: Timestamp) -> String {
    let attempts = state.send_attempts(id(n), now).into_iter();
    let attempts = attempts.map(|(_, it, _)| {
        let channel = it.channel.as_ref().map_or("-", |it| it.as_str());
        let line = format!("{channel} {} {}", it.status.as_str(), it.reason);
        line.trim_end().to_owned()
    });
    attempts.collect::<Vec<_>>().join(", ")
}

impl World {
    /// A customer with an email address and a phone number, under one more policy.
    fn reachable(policy: &str) -> Self {
        let mut world = Self::new(&format!("{DOCUMENTS}---\npolicy: more\n{policy}"));
        world.script("event identify email=anna@home.example phone='+4915112345678'");
        world
    }

    fn send(&mut self, request: SendRequest) -> Result<Reply, Rejection> {
        self.decide(&Command::Send(Arc::new(request)))
    }

    fn attempts(&self, n: usize) -> String {
        attempts(&self.state, n, self.now)
    }

    fn stores_secret(&self) -> bool {
        let timeline = self.state.timeline_items(&[]);
        format!("{:?} {timeline:?}", self.state).contains(SECRET)
    }
}

const LOG_ALL: &str = "message_log: { keep_for: 30d, purposes: [service] }";

#[test]
fn no_marketing_policy_delays_or_counts_a_service_message() {
    let caps = "caps: { all: { max: 1, per: 1d, then: digest, content: note } }";
    let mut world = World::reachable(caps);
    world.send(reset("anna", 1)).unwrap();
    world.script("claim\nack");
    assert_eq!(world.attempts(1), "email sent");
    assert!(world.state.contact.counted.is_empty());
    world.script("event published\nclaim\nack");
    assert_eq!(world.state.contact.counted.len(), 1, "{}", world.journal());

    world.publish(
        "policy: strict\nquiet_hours: { from: '08:00', to: '20:00' }\n\
         global_holdout: { share: 50%, goals: [ { id: bought, event: order } ] }\n\
         contagion: [ { struggle_in: login, suspend: ['*'], for: 10h } ]\n---\n\
         journey: login\nentry: [ { event: login_asked } ]\n\
         goals: [ { id: done, event: login_done, exit: true } ]\nsteps: { wait: { delay: 9d } }",
    );
    world.script("event login_asked\n09:20 event login_failed\n09:30 event login_failed");
    world.script("event unsubscribed");
    assert!(!world.state.care.struggles.are_calm());
    world.send(reset("anna", 2)).unwrap();
    world.script("claim\nfail\nclaim\nack");
    let expected = "email failed no such address, sms sent";
    assert_eq!(world.attempts(2), expected, "{}", world.journal());
}

#[test]
fn every_policy_applies_to_another_purpose() {
    let mut world = World::reachable("caps: { one: { max: 1, per: 1h, then: defer } }");
    let order = |n| SendRequest {
        purpose: "orders".to_owned(),
        ..reset("anna", n)
    };
    world.send(order(1)).unwrap();
    world.send(order(2)).unwrap();
    world.script("claim\nack\nclaim");
    assert_eq!(world.attempts(1), "email sent");
    assert_eq!(world.attempts(2), "email queued cap_reached: one");
    world.script("advance 61m\nclaim\nack");
    assert_eq!(world.attempts(2), "email sent");
    world.script("event unsubscribed");
    world.send(order(3)).unwrap();
    assert_eq!(world.attempts(3), "- suppressed no_consent");
}

#[test]
fn a_message_overtakes_the_customers_campaign_message_and_ignores_its_pause() {
    let mut world = World::reachable(LOG_ALL);
    world.script("event published\nclaim\nnack 1h");
    world.send(reset("anna", 1)).unwrap();
    world.send(reset("anna", 2)).unwrap();
    assert_eq!(world.state.offerable_effects(|_| false).count(), 2);
    world.script("claim-next\nack");
    assert_eq!(world.attempts(1), "email sent", "{}", world.journal());
    world.script("pause letter\nclaim\nack");
    assert_eq!(world.attempts(2), "email sent");
}

#[test]
fn a_missing_or_suppressed_address_is_reported_at_once() {
    let mut world = World::new(DOCUMENTS);
    world.send(reset("anna", 1)).unwrap();
    assert_eq!(world.attempts(1), "- suppressed unreachable");

    world.publish("policy: mail\nchannels: { email: { suppress_on: [bounced] } }");
    let mut identify = world.new_event("identify");
    let email = Value::text("anna@home.example");
    identify.properties.insert("email".to_owned(), email);
    world.command(&Command::Send(Arc::new(SendRequest {
        identify: Some(Arc::new(identify)),
        ..reset("anna", 2)
    })));
    assert_eq!(world.attempts(2), "email queued");
    world.script("event message_bounced channel=email address=anna@home.example permanent=true");
    assert_eq!(world.attempts(2), "email suppressed address_suppressed");
    world.send(reset("anna", 3)).unwrap();
    assert_eq!(world.attempts(3), "- suppressed address_suppressed");
    assert!(!world.stores_secret());
}

#[test]
fn an_invalid_request_is_rejected_and_does_not_use_up_its_key() {
    let mut world = World::reachable(LOG_ALL);
    let mut refusal = |change: fn(&mut SendRequest)| {
        let mut request = reset("anna", 1);
        change(&mut request);
        match world.send(request) {
            Err(Rejection::SendRejected(refusal)) => refusal,
            other => panic!("{other:?}"),
        }
    };
    let missing = refusal(|it| it.content = "missing".parse().unwrap());
    assert_eq!(missing, SendRejection::UnknownContent);
    let purpose = refusal(|it| it.purpose = "other".to_owned());
    assert_eq!(purpose, SendRejection::UnknownPurpose("other".to_owned()));
    let channel = refusal(|it| it.channels = vec!["push".parse().unwrap()]);
    assert_eq!(channel, SendRejection::NoVariant("push".parse().unwrap()));
    let data = refusal(|it| it.data.clear()).to_string();
    assert!(data.contains("`email`") && data.contains("link"), "{data}");

    assert_eq!(world.send(reset("anna", 1)), Ok(Reply::Accepted));
    let other = SendRequest {
        request_hash: id(1),
        ..reset("anna", 1)
    };
    assert_eq!(world.send(other), Err(SendRejection::KeyReused.into()));
}

#[test]
fn the_key_and_the_status_outlast_later_messages_for_a_week() {
    let mut world = World::reachable(LOG_ALL);
    world.send(reset("anna", 1)).unwrap();
    world.script("claim\ndeliver");
    for _ in 0..30 {
        world.script("advance 5h\nevent published\nclaim\nack");
    }
    assert_eq!(world.attempts(1), "email delivered");
    assert_eq!(world.send(reset("anna", 1)), Ok(Reply::Duplicate));
    world.script("advance 1d\nevent published");
    assert_eq!(world.attempts(1), "");
    let mut messages = world.state.contact.messages.values();
    assert!(messages.all(|it| it.send.is_none()));
}

#[test]
fn only_the_newest_requests_are_kept() {
    let mut world = World::new(DOCUMENTS);
    for n in 1..=SENDS_KEPT_MAX + 20 {
        world.send(reset("anna", n)).unwrap();
    }
    assert_eq!(world.attempts(20), "");
    assert_eq!(world.attempts(21), "- suppressed unreachable");
    assert!(world.state.contact.messages.len() <= SENDS_KEPT_MAX + 11);
}

#[test]
fn the_data_is_deleted_as_soon_as_it_is_no_longer_needed() {
    // The script, whether the secret is still needed after it, and the status after the TTL.
    for (script, channels, is_needed, expected) in [
        ("claim\nack", &["email"][..], false, "email sent"),
        ("claim\nack", &["email", "sms"], true, "email sent"),
        ("claim\nack\nadvance 61m", &[], false, "email sent"),
        ("", &["sms"], true, "sms failed expired"),
        ("claim\nnack 9h", &[], true, "email failed expired"),
        ("advance 7190s\nclaim", &[], true, "email failed expired"),
        (
            "budget 1\nclaim\nnack 1m",
            &["email"],
            true,
            "email failed busy",
        ),
    ] {
        let mut world = World::reachable(LOG_ALL);
        let channels = channels.iter().map(|it| it.parse().unwrap()).collect();
        let request = SendRequest {
            channels,
            ..reset("anna", 1)
        };
        world.send(request).unwrap();
        world.script(script);
        assert_eq!(world.stores_secret(), is_needed, "{script}");
        world.script("advance 121m");
        assert!(!world.stores_secret(), "{script}: {:?}", world.state);
        assert_eq!(world.attempts(1), expected, "{script}");
    }
}

#[test]
fn the_message_log_stores_the_text_only_on_request() {
    let mut world = World::reachable(LOG_ALL);
    let request = SendRequest {
        allows_log: true,
        ..reset("anna", 1)
    };
    world.send(request).unwrap();
    world.script("claim\nack\nadvance 3h");
    let message = world.state.contact.messages.values().next().unwrap();
    assert_eq!(message.status, MessageStatus::Sent);
    assert_eq!(
        message.log.as_ref().unwrap().rendered["body"],
        "Open s3cr3t"
    );
}

#[test]
fn an_edit_reaches_queued_messages_and_a_deletion_stops_only_new_messages() {
    let mut world = World::reachable(LOG_ALL);
    world.send(reset("anna", 1)).unwrap();
    world.publish(&DOCUMENTS.replace("Open", "Visit").replace("Code", "PIN"));
    assert_eq!(world.claim_text().unwrap()["body"], "Visit s3cr3t");
    world.script("fail");
    assert_eq!(world.texts()[0]["body"], "PIN s3cr3t");

    let order = SendRequest {
        purpose: "orders".to_owned(),
        channels: vec!["email".parse().unwrap()],
        ..reset("anna", 2)
    };
    world.send(order).unwrap();
    world.adopt(&World::new(DOCUMENTS.split("---").next().unwrap()));
    assert_eq!(world.send(reset("anna", 1)), Ok(Reply::Duplicate));
    let new = world.send(reset("anna", 3));
    assert_eq!(new, Err(SendRejection::UnknownContent.into()));
    world.script("claim sms\nack\nclaim email");
    assert_eq!(world.attempts(1), "email failed no such address, sms sent");
    assert_eq!(world.attempts(2), "email suppressed unpublished");
}

#[test]
fn documents_cannot_use_the_built_in_ids() {
    let world = World::new(DOCUMENTS);
    for yaml in [
        "journey: 'transactional:reset'\nentry: [ { event: a } ]\nsteps: { a: { delay: 1d } }",
        "policy: p\nplacements: { 'transactional:reset': { arms: [a, b] } }",
        "policy: p\ncaps: { c: { max: 1, per: 1d, journeys: ['transactional:reset'] } }",
    ] {
        let report = check(&[Source::new("test.yaml", yaml)], &world.catalog);
        assert!(!report.is_publishable(), "{yaml}");
    }
}

#[test]
fn a_queued_message_keeps_the_traits_of_its_own_call() {
    let mut world = World::reachable(LOG_ALL);
    world.publish(&DOCUMENTS.replace("input.link", "customer.traits.code"));
    for (n, code) in [(1, "first"), (2, "second")] {
        let mut identify = world.new_event("identify");
        identify
            .properties
            .insert("code".to_owned(), Value::text(code));
        let request = SendRequest {
            identify: Some(Arc::new(identify)),
            channels: vec!["email".parse().unwrap()],
            ..reset("anna", n)
        };
        world.send(request).unwrap();
    }
    assert_eq!(world.claim_text().unwrap()["body"], "Open first");
    world.script("ack");
    assert_eq!(world.claim_text().unwrap()["body"], "Open second");
}
