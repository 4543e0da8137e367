//! An external tool reserves contacts under the same rules as journeys.

use std::sync::Arc;

use journey_types::TimeSpan;

use super::care::times;
use super::script::World;
use crate::kernel::{Command, Reply};
use crate::messaging::{ContactAction, ContactCall, ContactReply, PlannedContact, ReservationId};
use crate::profile::IngestMode;

const SHOP: &str = "
purposes: { ads: { default: granted }, surveys: { default: denied } }
channels:
  phone_call: { address: customer.traits.phone }
  email: { suppress_on: [complained] }
---
journey: ad
entry: [{ event: ad }]
reentry: { concurrent: 9 }
policy: { purpose: ads }
steps: { say: { message: { content: note, channels: [push, sms] } } }
---
journey: reset
entry: [{ event: reset_asked }]
goals: [{ id: done, event: reset_done, exit: true }]
steps: { wait: { delay: 9d } }
---
content: note
variants: [{ channel: push, body: Hi }, { channel: sms, body: Hi }]
";

const ONE_A_DAY: &str = "caps: { daily: { max: 1, per: 1d } }";

/// A known customer at 09:00, under a policy with these additional rules.
fn customer(rules: &str) -> World {
    let mut world = World::new(&format!("policy: house\n{rules}{SHOP}"));
    world.script("event seen");
    world
}

/// `check`, `reserve ID`, `confirm ID` or `release ID`. The first two can continue with channels
/// and a purpose. A reservation lasts for 15 minutes.
pub(super) fn command(identifier: &str, line: &str) -> Command {
    let mut words = line.split(' ');
    let verb = words.next().unwrap();
    let id = (verb != "check").then(|| words.next().unwrap().parse().unwrap());
    let id = ReservationId(id.unwrap_or_default());
    let channels = words.next().unwrap_or("letter").split(',');
    let contact = PlannedContact {
        sender: "external/crm".parse().unwrap(),
        channels: channels.map(|it| it.parse().unwrap()).collect(),
        purpose: words.next().unwrap_or("ads").to_owned(),
    };
    let ttl = TimeSpan::from_secs(15 * 60);
    Command::Contact(Arc::new(ContactCall {
        identifier: identifier.parse().unwrap(),
        has_started_lookup: false,
        action: match verb {
            "check" => ContactAction::Check(contact),
            "reserve" => ContactAction::Reserve { contact, id, ttl },
            "confirm" => ContactAction::Confirm(id),
            _ => ContactAction::Release(id),
        },
    }))
}

/// The allowed channel, the reason with its `retry_at`, or the status of the reservation.
pub(super) fn summary(reply: Reply) -> String {
    let Reply::Contact(reply) = reply else {
        panic!("{reply:?}");
    };
    match *reply {
        ContactReply::Decided { decision, .. } => match decision {
            Ok(channel) => channel.to_string(),
            Err(denial) => match denial.retry_at {
                Some(at) => format!("{} until {}", denial.reason.code(), &at.to_string()[5..16]),
                None => denial.reason.code(),
            },
        },
        ContactReply::Ended(it) => it.map_or("unknown", |it| it.status.as_str()).to_owned(),
        ContactReply::MergedInto(person) => format!("see {person}"),
        other => format!("{other:?}"),
    }
}

fn call(world: &mut World, line: &str) -> String {
    let command = command(world.state.key.customer.as_str(), line);
    summary(world.decide(&command).unwrap())
}

/// Runs script lines, and calls in the form `CALL => SUMMARY`.
#[track_caller]
fn expect(world: &mut World, script: &str) {
    for line in script.lines().map(str::trim) {
        match line.split_once(" => ") {
            Some((asked, expected)) => {
                let summary = call(world, asked);
                assert_eq!(summary, expected, "{line}\n{}", world.journal());
            }
            None => world.script(line),
        }
    }
}

#[test]
fn each_rule_of_journey_messages_denies_a_contact() {
    let mut world = customer("quiet_hours: { from: '21:00', to: '08:00', except: [service] }");
    let script = "check letter surveys => no_consent
        check phone_call => no_address
        check phone_call,letter => letter
        event identify phone=+14155550100 email=ann@shop.example
        check phone_call,letter => phone_call
        event message_complained channel=email address=ann@shop.example
        check email => address_suppressed
        event consent purpose=ads channel=phone_call granted=false
        check phone_call => no_consent
        event consent purpose=all_journeys granted=false
        check => customer_paused
        check letter service => letter
        09:01 event consent purpose=all_journeys granted=true
        21:30 event seen
        reserve 1 => quiet_hours until 01-06T08:00
        reserve 1 letter service => letter";
    expect(&mut world, script);
    world.restore.is_held = true;
    let script = "reserve 2 letter service => restore_hold
        confirm 1 => confirmed";
    expect(&mut world, script);
}

#[test]
fn a_struggle_denies_all_but_service() {
    let mut world = customer("contagion: [{ struggle_in: reset, slow: [ad], for: 10h }]");
    world.script("event reset_asked \n 09:20 event reset_failed \n 09:30 event reset_failed");
    let denied = call(&mut world, "reserve 1");
    assert!(denied.starts_with("struggle until"), "{denied}");
    let script = "check letter service => letter
        event reset_done
        reserve 1 => letter";
    expect(&mut world, script);
}

#[test]
fn the_global_holdout_denies_the_same_customers_as_in_journeys() {
    let goals = "[{ id: bought, event: bought }]";
    let first = customer(&format!(
        "global_holdout: {{ share: 50%, period: q1, goals: {goals} }}"
    ));
    let held_out = (0..20).filter(|number| {
        let mut world = first.beside(&format!("c{number}"));
        world.script("event ad");
        let is_held_out = world.state.outbox.is_empty();
        let expected = if is_held_out {
            "global_holdout"
        } else {
            "letter"
        };
        assert_eq!(call(&mut world, "reserve 1"), expected);
        assert_eq!(call(&mut world, "reserve 2 letter service"), "letter");
        is_held_out
    });
    assert!((1..20).contains(&held_out.count()));
}

#[test]
fn an_unknown_customer_is_denied_and_not_created() {
    let mut world = World::new(&format!("policy: house{SHOP}"));
    let script = "check => unknown_customer
        reserve 1 => unknown_customer
        confirm 1 => unknown";
    expect(&mut world, script);
    assert_eq!(world.facts, []);
}

#[test]
fn a_new_address_is_not_allowed_before_its_record_has_answered() {
    let mut world = customer("");
    let mut identify = world.new_event("identify");
    let phone = journey_types::Value::text("+14155550100");
    identify.properties.insert("phone".to_owned(), phone);
    let identify = Command::ingest(identify, IngestMode::Live);
    world.decide(&identify).unwrap();
    let script = "check phone_call => AwaitsLookup
        reserve 1 phone_call => AwaitsLookup
        confirm 1 => unknown
        check letter => letter
        visit
        reserve 1 phone_call => phone_call";
    expect(&mut world, script);
}

#[test]
fn calls_can_be_repeated() {
    let mut world = customer(ONE_A_DAY);
    expect(&mut world, "reserve 1 => letter");
    let n_facts = world.facts.len();
    let script = "reserve 1 => letter
        check => cap_reached: daily until 01-05T09:15";
    expect(&mut world, script);
    assert_eq!(world.facts.len(), n_facts);
    let script = "release 1 => released
        release 1 => released
        reserve 1 => letter
        event unsubscribed
        reserve 1 => no_consent
        advance 5m
        confirm 1 => confirmed
        advance 5m
        confirm 1 => confirmed
        release 1 => confirmed
        reserve 1 => already_confirmed";
    expect(&mut world, script);
    assert_eq!(world.cap_uses(), "daily  1/1 free 2026-01-06T09:05:00Z");
}

#[test]
fn reservations_and_messages_share_a_cap() {
    let mut world = customer("caps: { daily: { max: 2, per: 1d, then: skip } }");
    let script = "event ad
        reserve 1 => letter
        reserve 2 => cap_reached: daily until 01-05T09:15
        event ad";
    expect(&mut world, script);
    let journal = world.journal();
    assert_eq!(journal.matches("granted on").count(), 1, "{journal}");
    assert!(journal.contains("skipped: cap_reached: daily"), "{journal}");
    let denied = "contact by crm on letter for ads denied: cap_reached: daily";
    assert!(journal.contains(denied), "{journal}");
    let uses = crate::messaging::cap_uses(&world.state, &world.catalog, world.now);
    assert_eq!((uses[0].n_used, uses[0].n_reserved), (2, 1));
}

#[test]
fn a_cap_selects_external_senders_like_journeys() {
    let mut world = customer("caps: { tools: { max: 1, per: 1d, journeys: ['external/*'] } }");
    let script = "event ad
        reserve 1 => letter
        reserve 2 => cap_reached: tools until 01-05T09:15
        event ad";
    expect(&mut world, script);
    assert_eq!(world.state.outbox.len(), 2);
}

#[test]
fn a_release_or_an_expiry_wakes_messages_and_digests() {
    let digest = "caps: { daily: { max: 1, per: 1d, then: digest, content: note } }";
    for caps in [ONE_A_DAY, digest] {
        for (ending, granted_at) in [
            ("release 1 => released", "01-05 09:05"),
            ("", "01-05 09:15"),
            ("confirm 1 => confirmed", "01-06 09:05"),
        ] {
            let mut world = customer(caps);
            let waiting = "reserve 1 => letter \n event ad \n event ad \n advance 5m";
            expect(&mut world, &format!("{waiting}\n{ending}\nadvance 1d"));
            let journal = world.journal();
            assert_eq!(times(&journal, "granted on"), granted_at, "{journal}");
        }
    }
}

#[test]
fn a_release_wakes_a_fallback_that_waits_at_the_gate() {
    let mut world = customer("caps: { texts: { max: 1, per: 1d, channels: [sms] } }");
    let script = "reserve 1 sms => sms
        event ad
        claim push
        fail
        claim sms
        09:05 claim sms
        09:10 event seen
        release 1 => released
        claim sms";
    expect(&mut world, script);
    let journal = world.journal();
    let claimed = times(&journal, "claimed: attempt");
    assert_eq!(claimed, "01-05 09:00, 01-05 09:10", "{journal}");
}

#[test]
fn a_late_confirmation_counts_and_holds_the_message_that_took_its_place() {
    let mut world = customer(ONE_A_DAY);
    let script = "reserve 1 => letter
        event ad
        advance 1h
        release 1 => expired
        confirm 1 => confirmed late
        claim";
    expect(&mut world, script);
    let journal = world.journal();
    let held = "held until 2026-01-06T10:00:00Z";
    assert!(journal.contains(held), "{journal}");
}

#[test]
fn a_reservation_expires_when_quiet_hours_begin() {
    let mut world = customer("quiet_hours: { from: '09:10', to: '11:00' }");
    expect(&mut world, "reserve 1 => letter \n advance 1h");
    assert_eq!(times(&world.journal(), "ads: expired"), "01-05 09:10");
}

#[test]
fn the_stored_reservations_are_bounded() {
    let mut world = customer("");
    for id in 0..120 {
        let script = format!("reserve {id} => letter \n release {id} => released \n advance 1s");
        expect(&mut world, &script);
    }
    assert_eq!(world.state.contact.reservations.len(), 100);
    expect(
        &mut world,
        "release 19 => unknown \n release 20 => released",
    );
    world.script("advance 8d");
    (0..20).for_each(|id| expect(&mut world, &format!("reserve {id} => letter")));
    let script = "reserve 20 => too_many_contacts until 01-13T09:17";
    expect(&mut world, script);
    assert_eq!(world.state.contact.reservations.len(), 20);
}
