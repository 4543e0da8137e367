//! Bulk operations: their targets, their effects and their reverts.

use journey_types::Timestamp;
use proptest::prelude::*;

use super::script::{World, run};

pub(super) const VISITS: &str = "
journey: visit
entry: [ { event: booked } ]
key: event.properties.id
steps:
  wait:
    wait_until:
      - { event: cancelled, match_key: true, next: end }
      - { after: 10d, next: remind }
      - { after: 20d, next: end }
  remind: { emit: { event: reminded }, next: end }
";
pub(super) const HELP: &str = "
journey: help
entry: [ { api: enroll } ]
reentry: { again: never }
steps: { wait: { delay: 1d } }
";

pub(super) fn ends(world: &World) -> Vec<Timestamp> {
    let instances = world.state.instances.values();
    let timers = instances.flat_map(|it| it.wait.timers.iter().map(|timer| timer.due_at));
    timers.collect()
}

#[test]
fn a_reschedule_moves_matching_waits_and_reverts() {
    let mut world = World::new(VISITS);
    world.script("event booked id=a\n event booked id=b");
    let before = ends(&world);
    world.script("ask { reschedule: visit, to: +60d, where: instance.key == \"a\" }\n visit");
    let moved = ends(&world);
    assert_eq!(
        moved[..2],
        [before[0], before[1]].map(|at| at.plus(journey_types::TimeSpan::from_days(60)))
    );
    assert_eq!(moved[2..], before[2..]);
    // Reverting an operation keeps the effect of a later one.
    world.script(
        "advance 1d\n ask { accelerate: visit, by: 50%, where: instance.key == \"b\" }\n visit\n revert 1\n visit",
    );
    let back = ends(&world);
    assert_eq!(back[..2], before[..2]);
    world.script("revert 2\n visit");
    assert_eq!(ends(&world), before);
}

#[test]
fn an_end_that_moves_into_the_past_comes_at_once() {
    let journal = run(
        VISITS,
        "event booked id=a\n advance 1d\n ask { accelerate: visit, to: 0s }\n visit\n advance 1s",
    );
    let told = "#1 waits 9d shorter, by operation 1";
    assert!(
        journal.contains(told) && journal.contains("event reminded"),
        "{journal}"
    );
}

#[test]
fn a_day_is_a_date_and_one_that_has_passed_is_rejected() {
    let mut world = World::new(VISITS);
    world.script("event booked id=a\n ask { reschedule: visit, to: 2026-03-01 }");
    world.script("ask { reschedule: visit, to: 2025-03-01 }\n visit");
    assert!(
        world
            .journal()
            .contains("refused: 2025-03-01T00:00:00Z has passed")
    );
    assert_eq!(ends(&world)[0].to_string(), "2026-03-01T00:00:00Z");
}

#[test]
fn existing_matching_customers_are_launched_once() {
    let launch = "ask { launch: help, where: customer.traits.region == \"north\" }";
    let north = "event identify region=north";
    let entered = |script: &str| run(HELP, script).matches("entered help").count();
    assert_eq!(entered(&format!("{north}\n {launch}\n visit\n visit")), 1);
    // The customer's own turn also applies the launch, before the sweep arrives.
    assert_eq!(
        entered(&format!("{north}\n {launch}\n event seen\n visit")),
        1
    );
    // The filter applies to the state at the time of the request.
    assert_eq!(
        entered(&format!("event seen\n {launch}\n {north}\n visit")),
        0
    );
    assert_eq!(entered(&format!("{launch}\n {north}\n visit")), 0);
    let reverted = run(
        HELP,
        &format!("{north}\n {launch}\n visit\n revert 1\n visit"),
    );
    assert!(reverted.contains("ended: exited:reverted"), "{reverted}");
}

#[test]
fn a_running_launch_skips_a_new_customer_who_starts_in_a_segment() {
    let yaml = format!("{HELP}---\nsegment: unnamed\nwhen: '!has(customer.traits.name)'");
    let script = "ask { launch: help, everybody: true }\n event seen\n visit";
    let journal = run(&yaml, script);
    assert!(!journal.contains("entered help"), "{journal}");
}

#[test]
fn a_repeated_sweep_skips_changes_since_the_first_sweep() {
    let changes = [
        "reschedule: visit, to: +60d",
        "accelerate: visit, to: 0s",
        "pause: visit, where: instance.key == \"a\"",
        "launch: help, where: customer.traits.region == \"north\"",
    ];
    for change in changes {
        for earlier in ["", "event seen"] {
            let mut world = World::new(&format!("{VISITS}---{HELP}"));
            world.script(&format!("{earlier}\n ask {{ {change} }}\n visit"));
            assert_eq!(world.catalog.operations.len(), 1, "{}", world.journal());
            world.script("event identify region=north\n event booked id=a");
            let before = world.journal();
            // A slot move sets the target back to the sweeps of the source.
            world.n_sweeps = 0;
            world.script("visit");
            assert_eq!(world.journal(), before, "{change}");
        }
    }
}

#[test]
fn time_of_day_pauses_and_operations_go_together() {
    let morning = "
journey: morning
entry: [ { event: start } ]
steps: { wait: { delay: { until_local: \"09:00\" } } }
";
    let mut world = World::new(morning);
    world.script("10:00 event start");
    let before = ends(&world);
    world.script(
        "ask { reschedule: morning, to: +3h }\n visit\n 15:00 pause morning\n 16:00 resume morning",
    );
    world.script("revert 1\n visit");
    assert_eq!(ends(&world), before);
}

#[test]
fn the_clock_of_a_paused_wait_stops() {
    let mut world = World::new(VISITS);
    world.script(
        "event booked id=a\n advance 4d\n pause visit\n advance 20d\n ask { accelerate: visit, to: 0s }\n visit",
    );
    world.script("resume visit\n visit\n advance 1s");
    assert!(world.state.instances.is_empty(), "{}", world.journal());
}

#[test]
fn a_parked_customer_applies_operations_when_released() {
    let journal = run(
        HELP,
        "event seen\n park bad\n ask { launch: help, everybody: true }\n release\n visit",
    );
    assert_eq!(journal.matches("entered help").count(), 1, "{journal}");
}

#[test]
fn a_time_dependent_filter_is_evaluated_once() {
    let counted = "
segment: lately
when: history.absent(\"login\", \"7d\")
";
    let script = "event login
        advance 6d
        ask { launch: help, where: 'history.absent(\"login\", \"7d\")' }
        event seen
        advance 2d
        event seen";
    let journal = run(&format!("{HELP}---{counted}"), script);
    assert!(!journal.contains("entered help"), "{journal}");
}

proptest! {
    #[test]
    fn whatever_was_moved_comes_back_exactly(
        moves in proptest::collection::vec((0..4_u8, 1..40_i64), 1..6),
        order in any::<proptest::sample::Index>(),
    ) {
        let mut world = World::new(VISITS);
        world.script("event booked id=a\n event booked id=b");
        let before = ends(&world);
        let mut paused_for = 0;
        let mut n_operations = 0;
        for (verb, by) in &moves {
            let verb = match verb {
                0 => format!("reschedule: visit, to: +{by}h"),
                1 => format!("accelerate: visit, by: {by}%"),
                2 => format!("reschedule: visit, to: '2026-02-{:02}T00:00:00Z'", by % 28 + 1),
                _ => {
                    paused_for += 1;
                    world.script("pause visit\n advance 1h\n resume visit\n visit");
                    continue;
                }
            };
            n_operations += 1;
            world.script(&format!("advance 1h\n ask {{ {verb} }}\n visit"));
        }
        let first = order.index(moves.len());
        for n in 0..n_operations {
            let number = (first + n) % n_operations + 1;
            world.script(&format!("revert {number}\n visit"));
        }
        let later = journey_types::TimeSpan::from_hours(paused_for);
        let expected: Vec<Timestamp> = before.into_iter().map(|at| at.plus(later)).collect();
        prop_assert_eq!(ends(&world), expected);
    }
}

#[test]
fn a_cancelled_launch_does_not_block_the_next_launch() {
    let mut world = World::new(&HELP.replace("never", "always"));
    world.script("event seen\n ask { launch: help, everybody: true, over: 2d }\n visit");
    assert_eq!(world.state.overrides.starts.len(), 1);
    world.script("cancel 1\n ask { launch: help, everybody: true }\n visit");
    let instances = world.state.instances.values();
    let launches: Vec<_> = instances.map(|it| it.entry.launch()).collect();
    assert_eq!(launches, [Some(2)], "{}", world.journal());
}
