//! The review of a message predicts what the send then does.

use journey_content::CopyProblem;
use journey_types::{JourneyId, TimeSpan, Timestamp};

use super::script::World;
use crate::messaging::{ExpectedSend, Reach, Review, ReviewOutcome};

const JOURNEY: &str = "broadcast/sale";
const SEND: &str = "send: { message: { content: sale, channels: [email], await: sent } }";
const IDENTIFY: &str = "event identify email=anna@example.org points=21";

/// A customer under a broadcast with these steps and this subject, and further rules of its policy.
fn shop(steps: &str, subject: &str, rules: &str) -> World {
    let mut world = World::new(&format!(
        "policy: house
purposes: {{ marketing: {{ default: granted }} }}
{rules}
---
journey: {JOURNEY}
policy: {{ purpose: marketing }}
entry: [ {{ api: enroll }} ]
reentry: {{ again: never }}
steps: {{ {steps} }}
---
content: sale
variants: [ {{ channel: email, subject: \"{subject}\", body: Hello }} ]"
    ));
    world.script(IDENTIFY);
    world
}

fn review(world: &World) -> Review {
    let id = JourneyId::new(JOURNEY).unwrap();
    let plan = world.catalog.newest_plan(&id).unwrap();
    let review = world.in_context(|context| world.state.review(plan, context));
    review.unwrap().unwrap()
}

fn subject(world: &World) -> String {
    review(world).copy.unwrap().rendered.unwrap()["subject"].clone()
}

fn expected_send(world: &World) -> ExpectedSend {
    let outcome = review(world).outcome;
    let ReviewOutcome::Sent(send) = outcome else {
        panic!("not sent: {outcome:?}");
    };
    send
}

#[test]
fn the_steps_before_the_message_run() {
    let steps = format!(
        "compute: {{ update: {{ vars.worth: customer.traits.?points.orValue(0) * 2 }}, next: rest }}, \
         rest: {{ delay: 2h, next: send }}, {SEND}"
    );
    let world = shop(&steps, "{{ vars.worth }} cents", "");
    assert_eq!(subject(&world), "42 cents");
    let in_two_hours = world.now.plus(TimeSpan::from_hours(2));
    assert_eq!(expected_send(&world).at, in_two_hours);

    let only_rich = "send: { message: { content: sale, channels: [email] }, \
                     only_if: customer.traits.?points.orValue(0) > 100 }";
    let world = shop(only_rich, "Sale", "");
    assert_eq!(review(&world).outcome, ReviewOutcome::OtherPath);
}

#[test]
fn the_result_of_a_call_is_assumed_and_a_missing_trait_still_fails() {
    let steps = format!("coupon: {{ call: {{ worker: coupons }}, next: send }}, {SEND}");
    let world = shop(&steps, "Use {{ vars.coupon.code }}", "");
    assert_eq!(subject(&world), "Use [coupon.code]");
    assert_eq!(review(&world).assumed_steps[0].as_str(), "coupon");

    let world = shop(&steps, "Save {{ vars.coupon.value - 1 }}", "");
    assert!(review(&world).copy.unwrap().is_unchecked);
    assert_eq!(expected_send(&world).at, world.now);

    let world = shop(&steps, "{{ customer.traits.name }} {{ vars.coupon }}", "");
    let Review { outcome, copy, .. } = review(&world);
    assert_eq!(outcome, ReviewOutcome::Unsent);
    assert_eq!(copy.unwrap().problems[0].0, CopyProblem::RenderFailed);
}

#[test]
fn a_broadcast_skips_a_customer_without_a_valid_address() {
    for identify in ["event identify points=1", "event identify email=unknown"] {
        let mut world = shop(SEND, "Sale", "").beside("bob");
        world.script(identify);
        let no_address = ReviewOutcome::Unreachable(Reach::NoAddress);
        assert_eq!(review(&world).outcome, no_address);
        world.script("enroll broadcast/sale");
        assert!(world.state.outbox.is_empty());
        let journal = world.journal();
        assert!(journal.contains("unreachable"), "{journal}");
    }
}

#[test]
fn quiet_hours_delay_or_skip_a_message() {
    let quiet = "quiet_hours: { from: '08:00', to: '11:00'";
    let send = expected_send(&shop(SEND, "Sale", &format!("{quiet} }}")));
    assert_eq!(Some(send.at), Timestamp::parse("2026-01-05T11:00:00Z"));
    assert_eq!(send.deferred_by.as_deref(), Some("quiet_hours"));
    let world = shop(SEND, "Sale", &format!("{quiet}, then: skip }}"));
    assert_eq!(review(&world).outcome, ReviewOutcome::HeldBack);
}

#[test]
fn a_message_counts_until_it_has_left() {
    let mut world = shop(
        SEND,
        "Sale",
        "caps: { daily: { max: 1, per: 1d, then: skip } }",
    );
    world.script("enroll broadcast/sale");
    assert_eq!(expected_send(&world).at, world.now);
    // The first claim may have to wait for the record of the address.
    world.script("claim\nclaim\nack");
    assert_eq!(review(&world).outcome, ReviewOutcome::Finished);
}

#[test]
fn a_copy_that_has_left_keeps_its_address() {
    let mut world = shop(SEND, "Sale", "");
    let address = expected_send(&world).address;
    assert!(address.is_some() && review(&world).served_address.is_none());
    world.script(&format!("enroll {JOURNEY} \n claim \n ack"));
    let review = review(&world);
    assert_eq!(review.outcome, ReviewOutcome::Finished);
    assert_eq!(review.served_address, address);
}
