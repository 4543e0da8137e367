//! Receipts follow their message through merges and splits.

use std::sync::Arc;

use journey_types::{EffectKey, Generation, TimeSpan};

use super::people::People;
use crate::kernel::{Command, Reply};
use crate::messaging::Outcome;
use crate::tests::transactional::{DOCUMENTS, attempts, reset};

const ADDRESSES: &str = "a identify email=a@home.example phone='+4915112345678'; b seen";

fn settle(people: &mut People, id: &str, effect: EffectKey, outcome: Outcome) {
    let settle = Command::Settle {
        generation: Generation::new(1),
        effect,
        attempt: 1,
        outcome,
    };
    people.command(id, &settle).unwrap();
    people.settle();
}

/// Dispatches a transactional message for `a` from the customer `holder`.
fn dispatch(people: &mut People, holder: &str) -> EffectKey {
    let send = Command::Send(Arc::new(reset("a", 1)));
    people.command(holder, &send).unwrap();
    let effect = *people.states[holder].outbox.keys().next().unwrap();
    let claim = Command::Claim {
        effect,
        until: people.now.plus(TimeSpan::from_hours(1)),
        worker: String::new(),
    };
    let reply = people.command(holder, &claim);
    assert!(matches!(reply, Ok(Reply::Claimed { .. })), "{reply:?}");
    effect
}

#[test]
fn a_receipt_follows_its_message_through_a_split() {
    for (receipt, expected) in [
        ("message_delivered", "email delivered"),
        ("message_bounced", "email bounced bounced, sms queued"),
    ] {
        for is_sent in [true, false] {
            let mut people = People::after(DOCUMENTS, &format!("{ADDRESSES}; a merge b"));
            let effect = dispatch(&mut people, "b");
            if is_sent {
                settle(&mut people, "b", effect, Outcome::Sent);
            }
            people.script(&format!(
                "a split; b {receipt} effect_id=e1~0000000000000001~1~default~b~1~{effect}~0"
            ));
            assert_eq!(attempts(&people.states["a"], 1, people.now), expected);
        }
    }
}

#[test]
fn a_workers_late_receipt_follows_a_merge() {
    let mut people = People::after(DOCUMENTS, ADDRESSES);
    let effect = dispatch(&mut people, "a");
    settle(&mut people, "a", effect, Outcome::Sent);
    people.script("a merge b");
    settle(&mut people, "a", effect, Outcome::Delivered);
    let status = attempts(&people.states["b"], 1, people.now);
    assert_eq!(status, "email delivered");
}

#[test]
fn an_erasure_keeps_the_late_fallback_of_a_message_from_after_the_split() {
    let script = format!("{ADDRESSES}; a merge b; a split; a seen");
    let mut people = People::after(DOCUMENTS, &script);
    let effect = dispatch(&mut people, "a");
    settle(&mut people, "a", effect, Outcome::Sent);
    people.script(&format!(
        "b erase; a message_bounced effect_id=e1~0000000000000001~1~default~a~1~{effect}~0"
    ));
    let status = attempts(&people.states["a"], 1, people.now);
    assert_eq!(status, "email bounced bounced, sms queued");
}

#[test]
fn an_erasure_keeps_the_message_log_of_the_next_user_of_a_device() {
    let yaml = format!(
        "{DOCUMENTS}---\nidentity: house\nverified: [app]\n---\n\
         policy: log\nmessage_log: {{ keep_for: 30d, purposes: [news] }}"
    );
    let mut people = People::after(&yaml, "c login anonymous_id=tv; a merge c; c merge d");
    people.script("z login anonymous_id=tv; z identify email=z@home.example; z published");
    let has_log = |people: &People| {
        let mut messages = people.states["z"].contact.messages.values();
        messages.any(|it| it.log.is_some())
    };
    assert!(has_log(&people));
    people.script("a split; a erase");
    assert!(has_log(&people), "z was never merged with a");
}

#[test]
fn the_copy_of_a_receipt_does_not_name_the_other_customer() {
    let yaml = format!(
        "{DOCUMENTS}---\njourney: repair\nentry: [ {{ event: message_delivered }} ]\n\
         steps: {{ wait: {{ delay: 1d }} }}"
    );
    let mut people = People::after(&yaml, &format!("{ADDRESSES}; a merge b"));
    let effect = dispatch(&mut people, "b");
    settle(&mut people, "b", effect, Outcome::Sent);
    let id = format!("e1~0000000000000001~1~default~b~1~{effect}~0");
    people.script(&format!(
        "a split; b message_delivered effect_id={id} @id={id}~delivered; b erase"
    ));
    let status = attempts(&people.states["a"], 1, people.now);
    assert_eq!(status, "email delivered");
    super::erasures::expect_nowhere(&people, "~default~b~");
}

#[test]
fn a_bounce_follows_a_delivered_message_through_a_split() {
    let mut people = People::after(DOCUMENTS, &format!("{ADDRESSES}; a merge b"));
    let effect = dispatch(&mut people, "b");
    settle(&mut people, "b", effect, Outcome::Delivered);
    people.script(&format!(
        "b after 61m; a split; b message_bounced effect_id=e1~0000000000000001~1~default~b~1~{effect}~0"
    ));
    let status = attempts(&people.states["a"], 1, people.now);
    assert_eq!(status, "email bounced bounced");
}

#[test]
fn received_and_clicked_messages_follow_a_merge() {
    let yaml = format!(
        "{DOCUMENTS}---\npolicy: links\npurposes: {{ tracking: {{ default: granted }} }}\n\
         tracking: {{ consent: tracking, domains: [shop.example], scanner_window: 0s }}\n---\n\
         segment: engaged\nwhen: |\n  \
         history.count('journeyd.message_sent', '7d', \"event.properties.content == 'reset'\") == 1 && \
         history.last('message_clicked', \"event.properties.content == 'reset'\") != null\n"
    );
    for merge_at in 0..3 {
        let mut people = People::after(&yaml, ADDRESSES);
        let effect = dispatch(&mut people, "a");
        let id = format!("e1~0000000000000001~1~default~a~1~{effect}~0");
        let merge = |people: &mut People, at| {
            if at == merge_at {
                people.script("a merge b");
            }
        };
        merge(&mut people, 0);
        settle(&mut people, "a", effect, Outcome::Sent);
        merge(&mut people, 1);
        people.script(&format!(
            "a message_clicked @source=journeyd.tracking effect_id={id}"
        ));
        merge(&mut people, 2);
        let segments = people.states["b"].segments(&people.catalog.conditions);
        assert_eq!(segments.len(), 1, "merged at {merge_at}");
    }
}
