//! Consent, and suppressed addresses.

use std::collections::BTreeMap;

use insta::assert_snapshot;
use journey_types::Value;

use super::script::{World, run};
use crate::kernel::Command;
use crate::profile::IngestMode;

const HOUSE: &str = r"
policy: house
purposes: { marketing: { default: denied, channels: [email, push] } }
channels: { email: { address: customer.traits.email, suppress_on: [bounced, complained] } }
---
journey: news
entry: [{ event: start }]
policy: { purpose: marketing }
steps:
  say: { message: { content: note, channels: [email, push], await: sent }, refused: no, next: end }
  no: { delay: 30d }
---
content: note
variants: [{ channel: email, subject: Hi, body: Hi }, { channel: push, body: Hi }]
";

#[test]
fn only_messages_of_a_granted_purpose_are_sent() {
    assert_snapshot!(run(HOUSE, "event start"), @"
    01-05 09:00 event start
    01-05 09:00 #1 entered news v1 at say
    01-05 09:00 #1 message note skipped: no_consent
    01-05 09:00 #1 say -> no (refused: no_consent)
    01-05 09:00 #1 waits: delay due 2026-02-04T09:00:00Z
    ");
    let granted = "event identify email=ann@shop.example
        event consent purpose=marketing granted=true
        event start
        claim
        ack";
    assert_snapshot!(run(HOUSE, granted), @r#"
    01-05 09:00 event identify email="ann@shop.example"
    01-05 09:00 trait email = "ann@shop.example"
    01-05 09:00 event consent granted=true purpose="marketing"
    01-05 09:00 opted in to marketing
    01-05 09:00 event start
    01-05 09:00 #1 entered news v1 at say
    01-05 09:00 #1 message note granted on email: purpose marketing; channel email is first available
    01-05 09:00 #1 waits: awaits effect 8
    01-05 09:00 effect 8 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 09:00 effect 8 attempt 1 sent
    01-05 09:00 #1 say -> end
    01-05 09:00 #1 ended: completed
    "#);
}

#[test]
fn an_opt_out_withdraws_queued_messages() {
    let withdrawn = "event identify email=ann@shop.example
        event consent purpose=marketing granted=true
        event start
        event unsubscribed
        claim";
    assert_snapshot!(run(HOUSE, withdrawn), @r#"
    01-05 09:00 event identify email="ann@shop.example"
    01-05 09:00 trait email = "ann@shop.example"
    01-05 09:00 event consent granted=true purpose="marketing"
    01-05 09:00 opted in to marketing
    01-05 09:00 event start
    01-05 09:00 #1 entered news v1 at say
    01-05 09:00 #1 message note granted on email: purpose marketing; channel email is first available
    01-05 09:00 #1 waits: awaits effect 8
    01-05 09:00 event unsubscribed
    01-05 09:00 opted out of everything but service
    01-05 09:00 effect 8 withdrawn: no_consent
    01-05 09:00 #1 say -> no (refused: no_consent)
    01-05 09:00 #1 waits: delay due 2026-02-04T09:00:00Z
    01-05 09:00 -- rejected: the effect cannot be claimed: it is gone
    "#);
}

/// A claimed message may still be sent, or return to the outbox in one of these ways.
const COMES_BACK: [&str; 3] = ["nack 5m", "return", "advance 1h \n claim"];

#[test]
fn after_an_opt_out_the_instance_continues_when_the_message_returns() {
    for comes_back in COMES_BACK {
        let refused = format!(
            "event identify email=ann@shop.example
            event consent purpose=marketing granted=true
            event start
            claim
            event unsubscribed
            {comes_back}"
        );
        let journal = run(HOUSE, &refused);
        let goes_on = "#1 say -> no (refused: no_consent)";
        assert!(journal.contains(goes_on), "{journal}");
    }
}

#[test]
fn a_returned_message_to_a_bounced_address_takes_the_next_channel() {
    for comes_back in COMES_BACK {
        let bounced = format!(
            "event identify email=ann@shop.example
            event consent purpose=marketing granted=true
            event start
            claim
            event message_bounced channel=email
            {comes_back}"
        );
        let journal = run(HOUSE, &bounced);
        assert!(journal.contains("granted on push"), "{journal}");
    }
}

#[test]
fn an_opt_out_can_cover_a_single_channel() {
    let by_push = "event identify email=ann@shop.example
        event consent purpose=marketing granted=true
        event unsubscribed channel=email
        event start";
    assert_snapshot!(run(HOUSE, by_push), @r#"
    01-05 09:00 event identify email="ann@shop.example"
    01-05 09:00 trait email = "ann@shop.example"
    01-05 09:00 event consent granted=true purpose="marketing"
    01-05 09:00 opted in to marketing
    01-05 09:00 event unsubscribed channel="email"
    01-05 09:00 opted out of everything but service on email
    01-05 09:00 event start
    01-05 09:00 #1 entered news v1 at say
    01-05 09:00 #1 message note granted on push: purpose marketing; channel push is first available
    01-05 09:00 #1 waits: awaits effect 10
    "#);
}

#[test]
fn who_has_no_address_is_reached_elsewhere() {
    let by_push = "event consent purpose=marketing granted=true
        event start";
    assert_snapshot!(run(HOUSE, by_push), @r#"
    01-05 09:00 event consent granted=true purpose="marketing"
    01-05 09:00 opted in to marketing
    01-05 09:00 event start
    01-05 09:00 #1 entered news v1 at say
    01-05 09:00 #1 message note granted on push: purpose marketing; channel push is first available
    01-05 09:00 #1 waits: awaits effect 6
    "#);
}

#[test]
fn an_address_that_bounced_is_used_no_more_until_there_is_another() {
    let bounced = "event identify email=ann@shop.example
        event consent purpose=marketing granted=true
        event start
        event message_bounced channel=email permanent=false
        event message_bounced channel=email
        claim
        ack
        event identify email=ann@home.example
        event start";
    assert_snapshot!(run(HOUSE, bounced), @r#"
    01-05 09:00 event identify email="ann@shop.example"
    01-05 09:00 trait email = "ann@shop.example"
    01-05 09:00 event consent granted=true purpose="marketing"
    01-05 09:00 opted in to marketing
    01-05 09:00 event start
    01-05 09:00 #1 entered news v1 at say
    01-05 09:00 #1 message note granted on email: purpose marketing; channel email is first available
    01-05 09:00 #1 waits: awaits effect 8
    01-05 09:00 event message_bounced channel="email" permanent=false
    01-05 09:00 event message_bounced channel="email"
    01-05 09:00 suppressed on email: bounced (ann@shop.example)
    01-05 09:00 effect 8 withdrawn: unreachable
    01-05 09:00 #1 message note granted on push: purpose marketing; channel push is first available; after email failed
    01-05 09:00 #1 waits: awaits effect 14
    01-05 09:00 effect 14 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 09:00 effect 14 attempt 1 sent
    01-05 09:00 #1 say -> end
    01-05 09:00 #1 ended: completed
    01-05 09:00 event identify email="ann@home.example"
    01-05 09:00 trait email = "ann@home.example"
    01-05 09:00 event start
    01-05 09:00 #2 entered news v1 at say
    01-05 09:00 #2 message note granted on email: purpose marketing; channel email is first available
    01-05 09:00 #2 waits: awaits effect 24
    "#);
}

#[test]
fn an_older_answer_does_not_take_back_a_newer_one() {
    let late = "event consent purpose=marketing granted=false
        event consent purpose=marketing granted=true @occurred=2026-01-05T08:00:00Z
        event start";
    assert_snapshot!(run(HOUSE, late), @r#"
    01-05 09:00 event consent granted=false purpose="marketing"
    01-05 09:00 opted out of marketing
    01-05 09:00 event consent granted=true purpose="marketing"
    01-05 09:00 event start
    01-05 09:00 #1 entered news v1 at say
    01-05 09:00 #1 message note skipped: no_consent
    01-05 09:00 #1 say -> no (refused: no_consent)
    01-05 09:00 #1 waits: delay due 2026-02-04T09:00:00Z
    "#);
}

#[test]
fn events_that_only_share_the_name_change_nothing() {
    let others = "event consent
        event consent purpose=marketing
        event consent granted=true
        event consent purpose=7 granted=true";
    assert_snapshot!(run(HOUSE, others), @r#"
    01-05 09:00 event consent
    01-05 09:00 event consent purpose="marketing"
    01-05 09:00 event consent granted=true
    01-05 09:00 event consent granted=true purpose=7
    "#);
}

#[test]
fn preferences_that_come_with_every_event_are_heard_once() {
    let mut world = World::new(HOUSE);
    for is_granted in [true, true, false] {
        let categories = BTreeMap::from([("marketing".to_owned(), Value::Bool(is_granted))]);
        let consent = [("categoryPreferences".to_owned(), Value::Map(categories))];
        let context = [("consent".to_owned(), Value::Map(consent.into()))];
        let mut event = world.new_event("page_viewed");
        let context = Value::Map(context.into());
        event.properties.insert("context".to_owned(), context);
        world.command(&Command::ingest(event, IngestMode::Live));
    }
    let journal = world.journal();
    let answers = journal.lines().filter(|line| !line.contains(" event "));
    let answers: Vec<&str> = answers.map(|line| &line[12..]).collect();
    assert_eq!(answers, ["opted in to marketing", "opted out of marketing"]);
}

#[test]
fn conditions_read_consent() {
    let journey = r"
policy: house
purposes: { marketing: { default: denied } }
---
journey: thanks
entry: [{ event: start }]
steps:
  wait: { wait_until: [{ when: customer.consent.marketing, next: end }] }
";
    let script = "event start
        event consent purpose=research granted=true
        event consent purpose=marketing granted=true";
    assert_snapshot!(run(journey, script), @r#"
    01-05 09:00 event start
    01-05 09:00 #1 entered thanks v1 at wait
    01-05 09:00 #1 waits
    01-05 09:00 event consent granted=true purpose="research"
    01-05 09:00 opted in to research
    01-05 09:00 event consent granted=true purpose="marketing"
    01-05 09:00 opted in to marketing
    01-05 09:00 #1 wait -> end (branch 0)
    01-05 09:00 #1 ended: completed
    "#);
}

#[test]
fn a_consent_answer_at_night_keeps_the_morning_message() {
    let house = HOUSE.replace(
        "purposes:",
        r#"quiet_hours: { from: "21:00", to: "08:00", then: skip }
purposes:"#,
    );
    let script = "20:00 event identify email=ann@shop.example
        event consent purpose=marketing granted=true
        event start
        22:00 event consent purpose=surveys granted=true
        day 2026-01-06
        09:00 claim";
    let journal = run(&house, script);
    assert!(journal.contains("effect 8 claimed"), "{journal}");
}
