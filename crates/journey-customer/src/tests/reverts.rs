//! The effects that reverts and migrations withdraw, keep or await.

use super::fleet::NEWS;
use super::script::World;

#[test]
fn a_reverted_skip_withdraws_the_message_that_it_led_to_and_no_earlier_one() {
    let mut world = World::new(&format!(
        "{NEWS}---
journey: reading
entry: [ {{ event: due }} ]
steps:
  ask: {{ message: {{ content: hi, channels: [push] }}, next: wait }}
  wait: {{ delay: 7d, next: help }}
  help: {{ message: {{ content: hi, channels: [push] }}, next: rest }}
  rest: {{ delay: 7d }}"
    ));
    let waiting = |world: &World| -> Vec<String> {
        world
            .state
            .outbox
            .values()
            .map(|row| row.step.to_string())
            .collect()
    };
    world.script(
        "event due\n advance 1h\n ask { accelerate: reading, step: wait, skip_to: help }\n visit",
    );
    assert_eq!(waiting(&world), ["ask", "help"]);
    world.script("revert 1\n visit");
    assert_eq!(waiting(&world), ["ask"]);
}

/// A customer who waits in a loop, and whose first message of the loop is in a digest.
fn with_digest_item() -> World {
    let mut world = World::new(&format!(
        "{NEWS}---
policy: house
caps: {{ few: {{ max: 1, per: 1d, then: digest, content: hi }} }}
---
journey: reading
entry: [ {{ event: due }} ]
steps:
  ask: {{ message: {{ content: hi, channels: [push] }}, next: wait }}
  wait: {{ delay: 7d, next: rest }}
  rest: {{ delay: 7d, next: ask }}"
    ));
    world.script("event asked\n claim\n ack\n event due\n advance 1h");
    world
}

#[test]
fn a_reverted_skip_withdraws_its_digest_item_and_keeps_an_earlier_one_of_the_same_step() {
    // The digest still waits for its cap, or is already rendered.
    for (advance, n_rendered) in [("advance 1h", 0), ("advance 25h", 1)] {
        let mut world = with_digest_item();
        let earlier: Vec<_> = world.state.digest_items().cloned().collect();
        world.script("ask { accelerate: reading, step: wait, skip_to: ask }\n visit");
        world.script(advance);
        assert_eq!(world.state.outbox.len(), n_rendered);
        assert_eq!((earlier.len(), world.state.digest_items().count()), (1, 2));
        world.script("revert 1\n visit");
        assert_eq!(Vec::from_iter(world.state.digest_items().cloned()), earlier);
    }
}

#[test]
fn a_reverted_skip_keeps_an_earlier_digest_item_that_is_sent_alone() {
    let mut world = with_digest_item();
    world.script("ask { accelerate: reading, step: wait, skip_to: rest }\n visit\n advance 25h");
    assert_eq!(world.state.outbox.len(), 1);
    world.script("revert 1\n visit");
    assert_eq!(world.state.outbox.len(), 1);
}

pub(super) const WITH_FALLBACKS: &str = "
journey: reading
entry: [ { event: due } ]
steps:
  ask: { message: { content: hi, channels: [push, sms, email] }, next: wait }
  wait: { delay: 7d, next: rest }
  rest: { delay: 7d, next: ask }
---
content: hi
variants:
  - { channel: push, body: Hey }
  - { channel: sms, body: Hey }
  - { channel: email, subject: Hi, body: Hey }
";

#[test]
fn a_reverted_skip_withdraws_a_fallback_only_if_its_step_ran_after_the_skip() {
    // The fallback is on the second channel, or on the last one.
    for n_failures in [1, 2] {
        for (before, target, n_kept) in [("", "rest", 1), ("claim\n ack", "ask", 0)] {
            let mut world = World::new(WITH_FALLBACKS);
            world.script(&format!(
                "event due\n {before}\n advance 1h
                 ask {{ accelerate: reading, step: wait, skip_to: {target} }}\n visit\n advance 1h"
            ));
            world.script(&"claim\n fail\n".repeat(n_failures));
            assert_eq!(world.state.outbox.len(), 1);
            world.script("revert 1\n visit");
            assert_eq!(world.state.outbox.len(), n_kept, "{}", world.journal());
        }
    }
}

fn awaiting(receipt: &str) -> World {
    let setting = format!("email], await: {receipt} }}");
    World::new(&WITH_FALLBACKS.replace("email] }", &setting))
}

/// The instance's step, and the number of unsent messages.
fn progress(world: &World) -> (&str, usize) {
    let instance = world.state.instances.values().next().unwrap();
    (instance.step.as_str(), world.state.outbox.len())
}

#[test]
fn a_restored_instance_repeats_its_awaited_message_only_if_it_has_failed() {
    let fail_all = "claim\n fail\n".repeat(3);
    for (receipt, since_skip, restored, rest) in [
        ("sent", "", ("ask", 1), "claim\n ack"),
        ("sent", "claim\n fail", ("ask", 1), "claim\n ack"),
        ("sent", "claim\n ack", ("wait", 0), ""),
        ("sent", "claim\n fail\n claim\n ack", ("wait", 0), ""),
        ("sent", &fail_all, ("ask", 1), "claim\n ack"),
        ("delivered", "claim\n ack", ("ask", 0), "deliver"),
        ("delivered", "claim\n deliver", ("wait", 0), ""),
    ] {
        let mut world = awaiting(receipt);
        world.script(&format!(
            "event due\n advance 1h\n ask {{ accelerate: reading, step: ask, skip_to: rest }}
             visit\n {since_skip}\n revert 1\n visit"
        ));
        assert_eq!(progress(&world), restored, "{}", world.journal());
        world.script(rest);
        assert_eq!(progress(&world), ("wait", 0), "{}", world.journal());
    }
}

#[test]
fn an_instance_that_is_migrated_to_an_earlier_receipt_continues() {
    for (from, to, before, after) in [
        ("sent", "granted", "", "claim\n ack"),
        ("delivered", "granted", "claim\n ack", ""),
        ("delivered", "sent", "claim\n ack", ""),
    ] {
        let mut world = awaiting(from);
        world.script(&format!("event due\n {before}"));
        world.publish(&WITH_FALLBACKS.replace("email] }", &format!("email], await: {to} }}")));
        world.script(&format!("ask {{ migrate: reading }}\n visit\n {after}"));
        assert_eq!(progress(&world), ("wait", 0), "{}", world.journal());
    }
}

#[test]
fn a_reverted_launch_keeps_the_digest_item_of_a_step_with_keep() {
    let news = NEWS.replace("[push]", "[push], keep: true");
    let mut world = World::new(&format!(
        "{news}---
policy: house
caps: {{ few: {{ max: 1, per: 1d, then: digest, content: hi }} }}"
    ));
    world.script("event asked\n claim\n ack\n ask { launch: news, everybody: true }\n visit");
    world.script("revert 1\n visit");
    assert_eq!(world.state.digest_items().count(), 1);
}

const PAYMENT: &str = "
journey: order
entry: [ { event: go } ]
steps:
  pay: { call: { worker: billing }, timeout: { after: 1h, next: end } }
";

#[test]
fn a_migrated_call_has_the_new_timeout() {
    let mut world = World::new(PAYMENT);
    world.script("event go");
    let edited = PAYMENT.replace("1h", "9h") + "migrate: { timers: recompute }";
    world.edit("order", &edited, None);
    world.script("visit\n advance 2h\n claim");
    assert!(world.has_claimed(), "{}", world.journal());
}

#[test]
fn a_reverted_stop_repeats_a_claimed_call_unless_it_has_completed() {
    for (answer, n_calls) in [("done 1", 0), ("fail", 1)] {
        let mut world = World::new(PAYMENT);
        world.script("event go\n claim\n ask { stop: order, end_running: true }\n visit");
        world.script(&format!("{answer}\n revert 1\n visit"));
        assert_eq!(world.state.outbox.len(), n_calls);
    }
}

#[test]
fn a_revert_does_not_repeat_a_call_that_timed_out_at_a_worker() {
    for (attempt, step) in [("claim", "rest"), ("claim\n nack 5m", "wait"), ("", "wait")] {
        let mut world = World::new(
            "
journey: order
entry: [ { event: go } ]
steps:
  wait: { delay: 1d, next: pay }
  pay: { call: { worker: billing }, timeout: { after: 1h, next: rest } }
  rest: { delay: 9d }",
        );
        world.script("event go\n ask { accelerate: order, step: wait, skip_to: pay }\n visit");
        world.script(&format!("{attempt}\n advance 2h\n revert 1\n visit"));
        assert_eq!(progress(&world), (step, 0), "{}", world.journal());
    }
}
