//! Pauses and reverts of instances with parallel branches.

use super::script::World;
use crate::journeys::InstanceFact;
use crate::kernel::limits::BUFFER_SIZE_BYTES_MAX;
use crate::kernel::{Fact, FactBody};

/// Runs a script in a journey with these steps.
fn after(steps: &str, script: &str) -> World {
    let mut world = World::new(&format!(
        "content: hi
variants: [ {{ channel: push, body: Hi }} ]
---
journey: order
entry: [ {{ event: go }} ]
steps:{steps}"
    ));
    world.script(&format!("event go; {script}").replace(';', "\n"));
    world
}

fn queued_steps(world: &World) -> Vec<&str> {
    world
        .state
        .outbox
        .values()
        .map(|it| it.step.as_str())
        .collect()
}

/// Checks that each sequence of `N` of these lines has the same result with and without a pause.
fn expect_same_with_pause<const N: usize>(steps: &str, setup: &str, lines: [&str; N]) {
    let result = |script: &str| {
        let world = after(steps, &format!("{setup}; {script}"));
        let at = Vec::from_iter(world.state.instances.values().map(|it| it.step.as_str()));
        format!("at {at:?}, queued {:?}", queued_steps(&world))
    };
    let mut scripts = vec![String::new()];
    for _ in 0..N {
        scripts = scripts
            .iter()
            .flat_map(|it| lines.map(|line| format!("{it}{line}; ")))
            .collect();
    }
    for script in scripts {
        let paused = result(&format!("pause order; {script} 10:00 resume order; visit"));
        assert_eq!(paused, result(&script), "{script}{steps}");
    }
}

#[test]
fn a_resume_runs_the_call_of_a_branch_once() {
    let steps = "
  both: { parallel: { branches: [check, pack], join: all } }
  check: { call: { worker: credit }, next: note }
  note: { update: { vars.ok: true } }
  pack: { call: { worker: store }, next: gate }
  gate: { wait_until: [ { when: 'vars.?ok.orValue(false)', next: pay }, { after: 9d, next: join } ] }
  pay: { call: { worker: billing } }";
    let script = "claim; ask { pause: order, where: 'true' }; visit; done 1";
    let mut world = after(steps, "claim-next");
    let second = world.last_claim.take();
    world.script(&script.replace(';', "\n"));
    world.last_claim = second;
    world.script("done 1\n 10:00 ask { resume: order }\n visit");
    assert_eq!(queued_steps(&world), ["pay"], "{}", world.journal());
}

#[test]
fn a_pause_does_not_change_the_result_of_a_sequence_of_events() {
    for join in ["first", "all"] {
        let steps = format!(
            "
  both: {{ parallel: {{ branches: [one, two], join: {join} }}, next: last }}
  one: {{ wait_until: [ {{ event: a, next: say }}, {{ after: 9d, next: join }} ] }}
  say: {{ message: {{ content: hi, channels: [push] }} }}
  two: {{ wait_until: [ {{ event: b, next: inner }}, {{ after: 9d, next: join }} ] }}
  inner: {{ parallel: {{ branches: [three, rest], join: first }} }}
  three: {{ wait_until: [ {{ event: c, next: again }}, {{ event: d, next: join }}, {{ after: 9d, next: join }} ] }}
  again: {{ wait_until: [ {{ event: c, next: join }}, {{ after: 9d, next: join }} ] }}
  rest: {{ delay: 9d }}
  last: {{ wait_until: [ {{ event: d, next: pay }}, {{ after: 9d, next: end }} ] }}
  pay: {{ call: {{ worker: billing }} }}"
        );
        let events = ["event a", "event b", "event c", "event d"];
        expect_same_with_pause(&steps, "", events);
    }
}

#[test]
fn a_result_during_a_pause_keeps_its_place_among_the_buffered_events() {
    for (join, next, event) in [
        ("all", "note", "a"),
        ("first", "note", "a"),
        ("first", "join", "b"),
    ] {
        let steps = format!(
            "
  both: {{ parallel: {{ branches: [one, pack], join: {join} }}, next: last }}
  one: {{ wait_until: [ {{ event: a, next: join }}, {{ after: 9d, next: join }} ] }}
  pack: {{ call: {{ worker: store }}, next: {next}, on_error: note }}
  note: {{ update: {{ vars.ok: true }} }}
  last: {{ wait_until: [ {{ event: d, next: rest }}, {{ after: 9d, next: end }} ] }}
  rest: {{ delay: 9d }}"
        );
        expect_same_with_pause(
            &steps,
            "claim",
            [&format!("event {event}"), "event d", "done 1"],
        );
    }
}

#[test]
fn an_event_that_does_not_fit_all_buffers_leaves_the_others_in_order() {
    let steps = "
  both: { parallel: { branches: [one, rest], join: first }, next: last }
  one: { wait_until: [ { event: a, next: join }, { after: 9d, next: join } ] }
  rest: { delay: 9d }
  last: { wait_until: [ { event: d, next: pay }, { after: 9d, next: end } ] }
  pay: { call: { worker: billing } }";
    // Eleven copies of this event fit.
    let large = format!("event a text={};", "x".repeat(BUFFER_SIZE_BYTES_MAX / 12)).repeat(7);
    let world = after(
        steps,
        &format!("pause order; event a; event d; {large} 10:00 resume order; visit"),
    );
    let is_dropped = |it: &Fact| {
        matches!(
            it.body,
            FactBody::Instance(InstanceFact::EventDropped { .. })
        )
    };
    assert!(world.facts.iter().any(is_dropped));
    assert_eq!(queued_steps(&world), ["pay"]);
}

#[test]
fn a_pause_of_a_step_holds_the_message_of_a_branch() {
    let steps = "
  both: { parallel: { branches: [say, rest], join: all } }
  say: { message: { content: hi, channels: [push], await: sent }, timeout: { after: 1h, next: join } }
  rest: { delay: 9d }";
    assert!(after(steps, "ask { pause: order, step: rest }; visit; claim").has_claimed());
    let mut world = after(steps, "ask { pause: order, step: say }; visit; claim");
    assert!(!world.has_claimed());
    assert_eq!(world.state.offerable_effects(|_| false).count(), 0);
    world.script("advance 2h\n ask { resume: order }\n visit\n claim");
    assert!(world.has_claimed(), "{}", world.journal());
}

#[test]
fn a_result_in_a_branch_prevents_a_restore_but_a_timeout_does_not() {
    let steps = "
  wait: { delay: 1d, next: both }
  both: { parallel: { branches: [pay, rest], join: all } }
  pay: { call: { worker: billing }, timeout: { after: 1h, next: join } }
  rest: { delay: 9d }";
    let skip = "ask { accelerate: order, step: wait, skip_to: both }; visit";
    for (progress, step) in [("claim; done 1", "both"), ("advance 2h", "wait")] {
        let world = after(steps, &format!("{skip}; {progress}; revert 1; visit"));
        assert_eq!(
            world.state.instances.values().next().unwrap().step.as_str(),
            step
        );
    }
}

#[test]
fn a_pause_of_a_parallel_step_pauses_its_branches() {
    let steps = "
  both: { parallel: { branches: [wait, rest], join: all } }
  wait: { delay: 1h, next: pay }
  pay: { call: { worker: billing } }
  rest: { delay: 9d }";
    for resume in [
        "ask { resume: order, step: both }",
        "ask { resume: order }",
        "revert 1",
    ] {
        let mut world = after(steps, "ask { pause: order, step: both }; visit; advance 2h");
        world.script(&format!("{resume}\n visit\n advance 59m"));
        assert!(queued_steps(&world).is_empty(), "{}", world.journal());
        world.script("advance 2m");
        assert_eq!(queued_steps(&world), ["pay"], "{}", world.journal());
    }
}

#[test]
fn a_branch_that_is_paused_alone_passes_later_events_to_its_parent() {
    let steps = "
  both: { parallel: { branches: [one, rest], join: first }, next: last }
  one: { wait_until: [ { event: a, next: join }, { after: 9d, next: join } ] }
  rest: { delay: 9d }
  last: { wait_until: [ { event: d, next: pay }, { after: 9d, next: end } ] }
  pay: { call: { worker: billing } }";
    let pause = "ask { pause: order, step: one }; visit";
    let resume = "10:00 ask { resume: order }; visit";
    for (events, n_calls) in [("event a; event d", 1), ("event d; event a", 0)] {
        let world = after(steps, &format!("{pause}; {events}; {resume}"));
        assert_eq!(queued_steps(&world).len(), n_calls, "{}", world.journal());
    }
}

#[test]
fn the_earlier_of_two_results_during_a_pause_wins_the_join() {
    let steps = "
  both: { parallel: { branches: [pack, check], join: first }, next: gate }
  pack: { call: { worker: store }, next: packed }
  packed: { update: { vars.is_packed: true } }
  check: { call: { worker: credit }, next: note }
  note: { update: { vars.ok: true } }
  gate: { wait_until: [ { when: 'vars.?ok.orValue(false)', next: pay }, { after: 9d, next: end } ] }
  pay: { call: { worker: billing } }";
    for is_check_earlier in [false, true] {
        let mut world = after(steps, "claim-next");
        let check = world.last_claim.take();
        world.script("claim\n pause order");
        let mut claims = [world.last_claim.take(), check];
        if is_check_earlier {
            claims.reverse();
        }
        for claim in claims {
            world.last_claim = claim;
            world.script("advance 5s\n done 1");
        }
        world.script("10:00 resume order\n visit");
        let has_check_won = queued_steps(&world) == ["pay"];
        assert_eq!(has_check_won, is_check_earlier, "{}", world.journal());
    }
}
