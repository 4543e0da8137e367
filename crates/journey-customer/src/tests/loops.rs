//! Loops terminate, whichever steps they contain, and other instances continue.

use journey_types::Value;

use super::script::{World, run};
use crate::kernel::Command;
use crate::profile::IngestMode;

const HI: &str = "
---
content: hi
variants: [{ channel: email, subject: s, body: b }]
";

/// A journey beside the loop, which the same event begins.
const BYSTANDER: &str = "
---
journey: z_bystander
entry: [{ event: start }]
steps: { a: { delay: 1h, next: b }, b: { update: { traits.done: true } } }
";

fn looping(steps: &str) -> World {
    let yaml =
        format!("journey: spin\nentry: [{{ event: start }}]\nsteps:\n{steps}{HI}{BYSTANDER}");
    World::new(&yaml)
}

/// The one instance that is parked, with its reason, after the bystander has done its part.
fn parked(world: &mut World) -> String {
    world.script("advance 1h");
    assert_eq!(world.state.profile.traits["done"], Value::Bool(true));
    let instances: Vec<_> = world.state.instances.values().collect();
    assert_eq!(instances.len(), 1, "{}", world.journal());
    instances[0].parked.clone().unwrap_or_default()
}

#[test]
fn a_step_sends_ten_messages_and_parks_in_place_of_the_eleventh() {
    let mut world = looping(
        "  say: { message: { content: hi, channels: [email] }, next: again }
  again: { split: [{ when: 'false', next: end }, { else: say }] }\n",
    );
    world.script("event start");
    assert_eq!(world.state.outbox.len(), 10);
    let reason = parked(&mut world);
    assert_eq!(
        reason,
        "endless loop: step say sent 10 messages without a wait"
    );
}

#[test]
fn a_loop_over_several_messages_ends_at_the_first_that_had_ten() {
    let mut world = looping(
        "  one: { message: { content: hi, channels: [email] }, next: two }
  two: { message: { content: hi, channels: [email] }, next: again }
  again: { split: [{ when: 'false', next: end }, { else: one }] }\n",
    );
    world.script("event start");
    assert_eq!(world.state.outbox.len(), 20);
    assert!(parked(&mut world).contains("step one sent 10 messages"));
}

#[test]
fn a_loop_that_writes_much_ends_after_16_mib() {
    let mut world = looping(
        "  a: { update: { vars.t: entry.properties.one }, next: b }
  b: { update: { vars.t: entry.properties.two }, next: c }
  c: { split: [{ when: 'vars.t == \"\"', next: end }, { else: a }] }\n",
    );
    let mut event = world.new_event("start");
    for (name, letter) in [("one", "a"), ("two", "b")] {
        let text = Value::text(letter.repeat(12_000));
        event.properties.insert(name.to_owned(), text);
    }
    world.command(&Command::ingest(event, IngestMode::Live));
    let size_bytes: usize = world
        .facts
        .iter()
        .map(|fact| fact.body.meta().size_bytes())
        .sum();
    assert!((16 << 20..18 << 20).contains(&size_bytes), "{size_bytes}");
    let reason = parked(&mut world);
    assert_eq!(reason, "endless loop: it wrote 16 MiB without a wait");
}

#[test]
fn a_loop_of_messages_that_are_answered_at_once_ends_too() {
    for (pause, n_sent) in [("", 10), ("advance 1s", 10), ("advance 10s", 30)] {
        let mut world = looping(
            "  say: { message: { content: hi, channels: [email], await: sent }, next: again }
  again: { split: [{ when: 'false', next: end }, { else: say }] }\n",
        );
        world.script("event start");
        for _ in 0..30 {
            if !world.state.outbox.is_empty() {
                world.script(&format!("claim \n {pause} \n ack"));
            }
        }
        let granted = world.journal().matches("granted on").count();
        assert_eq!(granted.min(30), n_sent, "{pause}: {}", world.journal());
    }
}

#[test]
fn a_loop_of_calls_that_are_answered_at_once_ends_too() {
    let mut world = looping(
        "  ask: { call: { worker: w }, next: again }
  again: { split: [{ when: 'vars.?ask.orValue(0) == 1', next: end }, { else: ask }] }\n",
    );
    world.script("event start");
    let mut n_calls = 0;
    while !world.state.outbox.is_empty() {
        world.script("claim \n done 0");
        n_calls += 1;
        assert!(n_calls <= 3_000, "it goes on and on");
    }
    assert_eq!(n_calls, 4_352 / 2);
    assert_eq!(
        parked(&mut world),
        "endless loop: 4352 steps without a wait"
    );
}

#[test]
fn instances_that_wake_one_another_by_events_come_to_an_end() {
    let yaml = r"
journey: a_ping
entry: [{ event: start }]
steps:
  say: { emit: { event: ping }, next: hear }
  hear: { wait_until: [{ event: pong, next: say }] }
---
journey: b_pong
entry: [{ event: start }]
steps:
  hear: { wait_until: [{ event: ping, next: say }] }
  say: { emit: { event: pong }, next: hear }
";
    let journal = run(yaml, "event start");
    assert!(
        journal.contains("parked: events raise events more than 16 deep"),
        "{journal}"
    );
    assert_eq!(journal.matches("parked").count(), 1, "{journal}");
}

#[test]
fn instances_that_wake_one_another_by_traits_come_to_an_end() {
    let yaml = r"
journey: a_on
entry: [{ event: start }]
steps:
  see: { wait_until: [{ when: customer.traits.?lamp.orValue(false) == false, next: do }] }
  do: { update: { traits.lamp: true }, next: see }
---
journey: b_off
entry: [{ event: start }]
steps:
  see: { wait_until: [{ when: customer.traits.?lamp.orValue(false), next: do }] }
  do: { update: { traits.lamp: false }, next: see }
";
    let mut world = World::new(yaml);
    world.script("event start");
    let journal = world.journal();
    let reason = "parked: endless loop: 4352 steps without a wait";
    assert_eq!(journal.matches(reason).count(), 2, "{journal}");
}

#[test]
fn journeys_that_enter_one_another_come_to_an_end_across_pauses() {
    // Each level writes more than a turn may, and what wakes the next one is a trait that the last
    // step changed.
    let yaml = r"
journey: a_writes
entry: [{ event: go }]
reentry: { concurrent: 100 }
steps:
  a: { update: { vars.t: entry.properties.t, vars.n: vars.?n.orValue(0) + 1 }, next: b }
  b: { update: { vars.t: 0 }, next: c }
  c: { split: [{ when: vars.n < 45, next: a }, { else: d }] }
  d: { update: { traits.n: customer.traits.?n.orValue(0) + 1 } }
---
journey: b_raises
entry: [{ event: go }]
reentry: { concurrent: 100 }
steps:
  see: { wait_until: [{ when: customer.traits.?n.orValue(0) > entry.properties.n, next: say }] }
  say: { emit: { event: go, properties: { n: customer.traits.n, t: entry.properties.t } } }
";
    let mut world = World::new(yaml);
    let mut event = world.new_event("go");
    event.properties.insert("n".to_owned(), Value::Int(0));
    event
        .properties
        .insert("t".to_owned(), Value::text("x".repeat(12_000)));
    world.command(&Command::ingest(event, IngestMode::Live));
    assert!(world.journal().contains("turn paused"));
    assert!(world.journal().contains("more than 16 deep"));
}

#[test]
fn counts_are_unchanged_after_a_failover() {
    // `run` reads the customer back from its facts before every command, and compares.
    let steps = "
journey: spin
entry: [{ event: start }]
steps:
  a: { update: { vars.n: vars.?n.orValue(0) + 1 }, next: say }
  say: { only_if: vars.n % 200 == 0, message: { content: hi, channels: [email], await: sent }, next: b }
  b: { split: [{ when: vars.n < 0, next: end }, { else: a }] }
";
    let journal = run(
        &format!("{steps}{HI}"),
        "event start \n claim \n ack \n claim \n ack \n claim \n ack",
    );
    assert!(journal.contains("turn paused"), "{journal}");
}

#[test]
fn messages_that_fail_and_lead_to_new_ones_come_to_an_end() {
    let entering = "
journey: sorry
entry: [{ event: start }, { event: message_failed }]
steps:
  say: { message: { content: hi, channels: [email] } }
";
    let waiting = "
journey: sorry
entry: [{ event: start }]
steps:
  say: { message: { content: hi, channels: [email] }, next: hear }
  hear: { wait_until: [{ event: message_failed, next: say }] }
";
    for journey in [entering, waiting] {
        let mut world = World::new(&format!("{journey}{HI}"));
        world.script("event start");
        let mut n_failed = 0;
        while !world.state.outbox.is_empty() {
            world.script("claim \n fail");
            n_failed += 1;
            assert!(n_failed <= 100, "it goes on and on");
        }
        assert_eq!(n_failed, 17);
        let journal = world.journal();
        let reason = "parked: endless loop: messages that fail lead to new ones more than 16 deep";
        assert!(journal.contains(reason), "{journal}");
    }
}

#[test]
fn journeys_that_enter_one_another_after_answers_that_come_at_once_end_too() {
    let yaml = "
journey: a_first
entry: [{ event: start }]
steps: { tell: { emit: { event: second } } }
---
journey: b_second
entry: [{ event: second }]
steps:
  say: { message: { content: hi, channels: [email], await: sent }, next: tell }
  tell: { emit: { event: start } }
";
    let mut world = World::new(&format!("{yaml}{HI}"));
    world.script("event start");
    let mut n_sent = 0;
    while !world.state.outbox.is_empty() {
        world.script("claim \n ack");
        n_sent += 1;
        assert!(n_sent <= 100, "it goes on and on");
    }
    assert_eq!(n_sent, 8);
    assert!(world.journal().contains("more than 16 deep"));
}

#[test]
fn a_customer_parked_during_a_long_turn_applies_missed_operations_on_release() {
    let mut world = looping(
        "  a: { update: { vars.ok: true }, next: again }
  again: { split: [{ when: 'false', next: end }, { else: a }] }\n",
    );
    world.publish(super::operations::HELP);
    let start = Command::ingest(world.new_event("start"), IngestMode::Live);
    world.decide(&start).unwrap();
    let reason = "panic".to_owned();
    world.decide(&Command::Park { reason }).unwrap();
    world.script("10:00 ask { launch: help, everybody: true }");
    // The sweep skips the customer, and the partition releases it at the stamp of the paused turn.
    world.n_sweeps = world.catalog.n_sweeps();
    world.now = world.state.paused_turn.as_ref().unwrap().stamp;
    world.script("release");
    assert_eq!(world.journal().matches("entered help").count(), 1);
}
