//! Experiments and holdouts: assignment, continued steps, and attribution to arms.

use insta::assert_snapshot;
use journey_types::StoredFormat;

use super::script::{World, run};
use crate::journeys::{ArmRef, ArmResults};
use crate::reporting::JourneyCounts;

const GREET: &str = "
journey: hello
entry: [{ event: signed_up }]
reentry: { concurrent: 1 }
goals: [{ id: bought, event: bought, value: 3.5 }, { id: rated, event: rated, within: 60d, value: 1 }]
exit: [{ event: moved, reason: moved }]
steps:
  greet:
    experiment:
      arms: { a: { weight: 50, next: mail }, b: { weight: 50, next: mail } }
      control: { weight: 10, next: end }
  mail: { message: { content: hello, channels: [email] }, next: rest }
  rest: { delay: 1d }
---
content: hello
variants: [{ channel: email, subject: Hello, body: Hello }]
";

/// The results of the journey `hello` by arm, counted from the facts.
fn results(world: &World) -> Vec<(String, ArmResults)> {
    let mut counts = JourneyCounts::default();
    for fact in &world.facts {
        for (_, _, count) in fact.body.meta().counts() {
            counts.record(count, &world.state.key, fact.stamp, StoredFormat::NEWEST);
        }
    }
    let arms = counts.arms.into_iter();
    arms.map(|(ArmRef { arm, .. }, results)| (arm, results))
        .collect()
}

#[test]
fn a_customer_is_assigned_an_arm_and_results_count_for_it() {
    let script = "event signed_up \n event bought \n advance 2d";
    assert_snapshot!(run(GREET, script), @r"
    01-05 09:00 event signed_up
    01-05 09:00 #1 entered hello v1 at greet
    01-05 09:00 #1 assigned to arm b of greet
    01-05 09:00 #1 greet -> mail (branch 1)
    01-05 09:00 #1 message hello granted on email: purpose service; channel email is first available
    01-05 09:00 #1 mail -> rest
    01-05 09:00 #1 waits: delay due 2026-01-06T09:00:00Z
    01-05 09:00 results of hello v1, b of greet: messages granted: 1
    01-05 09:00 event bought
    01-05 09:00 #1 reached goal bought
    01-05 09:00 results of hello v1, b of greet: goal bought
    01-06 09:00:00.001 #1 timer fired: delay, due 2026-01-06T09:00:00Z
    01-06 09:00:00.001 #1 rest -> end
    01-06 09:00:00.001 #1 ended: completed
    ");
}

#[test]
fn the_arm_is_the_same_each_time() {
    let mut world = World::new(GREET);
    let arm = |world: &mut World| {
        world.script("event signed_up \n advance 2d");
        let drawn = results(world);
        assert_eq!(drawn.len(), 1, "{drawn:?}");
        drawn[0].0.clone()
    };
    let first = arm(&mut world);
    world.publish(&GREET.replace("delay: 1d", "delay: 2h"));
    assert_eq!(arm(&mut world), first);
}

#[test]
fn a_customer_counts_once_with_the_first_instance() {
    let mut world = World::new(GREET);
    world.script("event signed_up \n event rated \n advance 2d");
    world.script("event bought \n event signed_up \n event bought \n advance 2d");
    let results = results(&world);
    let [(_, results)] = results.as_slice() else {
        panic!("one arm, found {results:?}");
    };
    assert_eq!(results.people, 1);
    assert_eq!(results.messages, 1);
    let goals: Vec<_> = results.goals.iter().collect();
    assert_eq!(
        goals,
        [(&"bought".to_owned(), &1), (&"rated".to_owned(), &1)]
    );
    assert_eq!(results.value_micros, 4_500_000);
    assert_eq!(results.value_squares, 4_500_000_i128.pow(2));
}

#[test]
fn a_goal_without_a_time_of_its_own_counts_as_long_in_an_arm_that_ends_at_once() {
    let ends = GREET.replace(
        "b: { weight: 50, next: mail }",
        "b: { weight: 50, next: end }",
    );
    let script = "event signed_up \n advance 29d \n event bought";
    assert_snapshot!(run(&ends, script), @r"
    01-05 09:00 event signed_up
    01-05 09:00 #1 entered hello v1 at greet
    01-05 09:00 #1 assigned to arm b of greet
    01-05 09:00 #1 greet -> end (branch 1)
    01-05 09:00 #1 ended: completed
    02-03 09:00 event bought
    02-03 09:00 #1 reached goal bought
    02-03 09:00 results of hello v1, b of greet: goal bought
    ");
    let too_late = "event signed_up \n advance 31d \n event bought";
    assert!(!run(&ends, too_late).contains("reached"));
}

#[test]
fn a_new_phase_counts_anew() {
    let mut world = World::new(GREET);
    world.script("event signed_up \n advance 2d");
    world.publish(&GREET.replace("a: { weight: 50", "a: { weight: 51"));
    world.script("event signed_up \n advance 2d");
    let people: Vec<u64> = results(&world).iter().map(|(_, it)| it.people).collect();
    assert_eq!(people, [1, 1]);
}

#[test]
fn a_withdrawn_message_is_taken_back() {
    let mut world = World::new(GREET);
    world.script("event signed_up \n event moved");
    let results = results(&world);
    assert_eq!((results[0].1.messages, results[0].1.withdrawn), (1, 1));
}

/// All customers except one in 10,000 are held out.
const HELD_OUT: &str = "
journey: hello
entry: [{ event: signed_up }]
policy: { holdout: 99.99% }
goals: [{ id: bought, event: bought, within: 14d }, { id: rated, event: rated, within: 2d }]
exit: [{ event: moved, reason: moved }, { when: customer.traits.?blocked.orValue(false), reason: blocked }]
steps:
  wait: { wait_until: [{ event: bought, next: mail }] }
  mail: { message: { content: hello, channels: [email] } }
---
content: hello
variants: [{ channel: email, subject: Hello, body: Hello }]
";

#[test]
fn a_held_out_customer_runs_no_step_until_the_attribution_window_ends() {
    let script = "event signed_up \n event bought \n event signed_up \n advance 15d";
    assert_snapshot!(run(HELD_OUT, script), @r"
    01-05 09:00 event signed_up
    01-05 09:00 #1 entered hello v1, held out until 2026-01-19T09:00:00Z
    01-05 09:00 #1 counts as held_out
    01-05 09:00 event bought
    01-05 09:00 #1 reached goal bought
    01-05 09:00 results of hello v1, held_out: goal bought
    01-05 09:00 event signed_up
    01-05 09:00 entry into hello v1 rejected: conflict
    01-19 09:00:00.001 #1 ended: exited:held_out (held out)
    ");
}

#[test]
fn an_exit_ends_a_holdout() {
    for (event, reason) in [("moved", "moved"), ("identify blocked=true", "blocked")] {
        let journal = run(HELD_OUT, &format!("event signed_up \n event {event}"));
        let last = journal.lines().last().unwrap();
        assert_eq!(
            last,
            format!("01-05 09:00 #1 ended: exited:{reason} (held out)")
        );
    }
}

#[test]
fn pauses_and_stops_leave_a_holdout_as_it_is_or_end_it() {
    let script =
        "event signed_up \n pause hello \n advance 10d \n resume hello \n visit \n advance 5d";
    let journal = run(HELD_OUT, script);
    assert!(
        journal.contains("01-19 09:00:00.001 #1 ended: exited:held_out"),
        "{journal}"
    );
    let journal = run(HELD_OUT, "event signed_up \n end hello \n visit");
    assert!(
        journal.contains("#1 ended: exited:stopped (held out)"),
        "{journal}"
    );
}

#[test]
fn every_entrant_is_counted() {
    let mut world = World::new(HELD_OUT);
    let sums = |world: &World| {
        let mut counts = JourneyCounts::default();
        for fact in &world.facts {
            for (_, _, count) in fact.body.meta().counts() {
                counts.record(count, &world.state.key, fact.stamp, StoredFormat::NEWEST);
            }
        }
        assert_eq!(counts.entered, counts.held_out);
        assert!(counts.steps.is_empty(), "{:?}", counts.steps);
        (
            counts.active(),
            counts.held_out,
            counts.held_out_now(),
            counts.people(),
        )
    };
    world.script("event signed_up");
    assert_eq!(sums(&world), (0, 1, 1, 1));
    world.script("event moved");
    assert_eq!(sums(&world), (0, 1, 0, 0));
}
