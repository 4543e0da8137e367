//! Edits of journeys with running instances: migration, canaries and rollback.

use journey_types::{TimeSpan, Timestamp};
use proptest::prelude::*;

use super::operations::ends;
use super::script::World;
use crate::journeys::Instance;

const BILL: &str = "
journey: bill
entry: [ { event: billed } ]
key: event.properties.id
goals: [ { id: read, event: opened, within: 90d } ]
steps:
  due:
    wait_until:
      - { event: paid, match_key: true, next: rest }
      - { after: 10d, next: remind }
  remind: { message: { content: hi, channels: [push] }, next: rest }
  rest: { delay: 50d }
";
const CONTENT: &str = "---\ncontent: hi\nvariants: [ { channel: push, body: Hey } ]";

/// Two days into the wait of ten.
fn billed() -> World {
    let mut world = World::new(&format!("{BILL}{CONTENT}"));
    world.script("event billed id=a\n advance 2d");
    world
}

/// The wait has another id, and takes four days.
fn edited(rules: &str) -> String {
    format!(
        "{}migrate: {{ {rules} }}",
        BILL.replace("10d", "4d").replace("due:", "open:")
    )
}

fn places(world: &World) -> Vec<(u32, &str)> {
    world
        .state
        .instances
        .values()
        .map(|it| (it.version.get(), it.step.as_str()))
        .collect()
}

fn day(n: i64) -> Timestamp {
    Timestamp::parse("2026-01-05T09:00:00Z")
        .unwrap()
        .plus(TimeSpan::from_days(n))
}

#[test]
fn each_migration_rule_applies_and_reverts() {
    for (rules, place, ends_on) in [
        ("map: { due: open }", Some((2, "open")), Some(10)),
        (
            "map: { due: open }, timers: recompute",
            Some((2, "open")),
            Some(4),
        ),
        (
            "map: { due: open }, timers: restart",
            Some((2, "open")),
            Some(6),
        ),
        ("map: { due: remind }", Some((2, "rest")), Some(52)),
        ("unknown: restart", Some((2, "open")), Some(6)),
        (
            "unknown: exit, map: { due: keep }",
            Some((1, "due")),
            Some(10),
        ),
        ("from: previous", Some((1, "due")), Some(10)),
        ("unknown: exit", None, None),
    ] {
        let mut world = billed();
        let before = world.state.instances.clone();
        world.edit("bill", &edited(rules), None);
        world.script("visit");
        assert_eq!(places(&world), Vec::from_iter(place), "{rules}");
        assert_eq!(ends(&world), Vec::from_iter(ends_on.map(day)), "{rules}");
        world.script("advance 5d\n revert 1\n visit");
        assert_eq!(world.state.instances, before, "{rules}");
        world.script("event billed id=b");
        assert_eq!(
            places(&world)[1],
            (3, "due"),
            "the earlier version is live again"
        );
    }
}

#[test]
fn an_instance_whose_key_would_change_stays_on_its_version() {
    let mut world = World::new(&format!("{BILL}{CONTENT}"));
    world.script("event billed id=a order=x\n event billed id=b order=b\n event billed id=c");
    let rekeyed = edited("map: { due: open }").replace("properties.id", "properties.order");
    world.edit("bill", &rekeyed, None);
    world.script("visit");
    assert_eq!(places(&world), [(1, "due"), (2, "open"), (1, "due")]);
    world.script("event paid id=a order=x\n event paid id=b order=b");
    assert_eq!(places(&world), [(1, "rest"), (2, "rest"), (1, "due")]);
}

#[test]
fn recompute_discards_the_timer_rule_of_an_earlier_migration() {
    for (rule, ends_on) in [("keep", 11), ("restart", 7)] {
        let mut world = billed();
        let rules = format!("map: {{ due: open }}, timers: {rule}");
        world.edit("bill", &edited(&rules), None);
        world.script("visit\n ask { reschedule: bill, to: +1d }\n visit");
        assert_eq!(ends(&world), [day(ends_on)], "{rule}");
        world.edit("bill", &edited("timers: recompute"), None);
        world.script("visit");
        assert_eq!(ends(&world), [day(5)], "{rule}");
        world.script("revert 3\n visit");
        assert_eq!(ends(&world), [day(ends_on)], "{rule}");
    }
}

#[test]
fn a_kept_timer_moves_with_a_later_pause() {
    let mut world = billed();
    world.edit("bill", &edited("map: { due: open }"), None);
    world.script("visit\n pause bill\n advance 1d\n resume bill\n visit");
    assert_eq!(ends(&world), [day(11)]);
}

#[test]
fn who_has_paid_since_is_not_put_back_and_no_goal_counts_twice() {
    let mut world = billed();
    world.script("event billed id=b");
    world.edit("bill", &edited("map: { due: open }"), None);
    world.script("event paid id=a\n event opened\n revert 1\n visit\n event opened");
    assert_eq!(places(&world), [(2, "rest"), (1, "due")]);
    // The first `opened` has closed the goal of both instances, as one conversion.
    assert_eq!(
        world
            .counts()
            .values()
            .flat_map(|it| it.goals.values())
            .sum::<u64>(),
        1
    );
}

#[test]
fn after_seven_days_nothing_is_kept_for_a_revert() {
    let mut world = billed();
    world.edit("bill", &edited("map: { due: open }"), None);
    world.script("visit\n advance 6d\n event seen");
    assert_eq!(world.versions("bill"), [1, 2]);
    world.script("advance 3d\n revert 1\n event seen");
    assert!(
        world
            .journal()
            .contains("refused: operation 1 is older than 1w")
    );
    assert!(world.state.overrides.savepoints.is_empty());
    assert_eq!(world.versions("bill"), [2]);
}

#[test]
fn a_call_in_flight_is_not_repeated_and_a_parked_instance_runs_the_fixed_step() {
    let score = "
journey: score
entry: [ { event: go } ]
steps:
  ask: { call: { worker: scores }, next: add }
  add: { update: { traits.points: 'customer.traits.points + 1' } }
";
    let mut world = World::new(score);
    world.script("event go\n claim");
    world.publish(&score.replace("+ 1", "+ 2"));
    world.script("ask { migrate: score }\n done 7");
    assert!(world.state.outbox.is_empty());
    assert_eq!(places(&world), [(2, "add")], "{}", world.journal());
    world.publish(&score.replace("customer.traits.points", "1"));
    world.script("ask { migrate: score }\n visit");
    assert_eq!(places(&world), []);
}

#[test]
fn a_canary_takes_its_share_and_each_customer_stays_on_their_side() {
    let mut asked = billed();
    asked.edit("bill", &edited("map: { due: open }"), Some("20%"));
    let is_new = |n: &u32| {
        let mut customer = asked.beside(&format!("c{n}"));
        customer.script("event billed id=a\n event billed id=b");
        let places = places(&customer);
        assert_eq!(places[0], places[1]);
        places[0].0 == 2
    };
    assert!((40..80).contains(&(0..300).filter(is_new).count()));
    asked.script("visit");
    assert_eq!(places(&asked), [(1, "due")]);
    asked.script("promote bill\n visit");
    assert_eq!(places(&asked), [(2, "open")]);
}

const CHANGES: [&str; 9] = [
    "{ migrate: bill }",
    "{ migrate: bill, where: 'instance.key == \"a\"' }",
    "{ reschedule: bill, to: +3d }",
    "{ accelerate: bill, by: 10% }",
    "{ accelerate: bill, step: due, skip_to: rest }",
    "{ accelerate: bill, priority: 80 }",
    "{ stop: bill, end_running: true, where: 'instance.key == \"b\"' }",
    "{ pause: bill, timers: run, step: rest }",
    "{ pause: bill, timers: run }",
];
const RULES: [&str; 4] = [
    "map: { due: open }",
    "map: { due: open }, timers: restart",
    "unknown: restart",
    "unknown: exit",
];

fn with_three_bills(rules: &str) -> World {
    let mut world = billed();
    world.script("event billed id=b\n event billed id=c\n event paid id=c");
    world.publish(&edited(rules));
    world
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(journey_test_env::case_count(64)))]

    #[test]
    fn reverts_restore_positions_and_timers_exactly(
        rules in proptest::sample::select(&RULES[..]),
        sets in proptest::collection::vec((proptest::collection::vec(proptest::sample::select(&CHANGES[..]), 1..4), any::<bool>()), 1..4),
    ) {
        let mut world = with_three_bills(rules);
        // Ignore which instance represents the customer in counts: it is not part of a position.
        let instances = |world: &World| -> Vec<Instance> {
            world.state.instances.values().map(|it| Instance { is_secondary: false, ..Instance::clone(it) }).collect()
        };
        let before = instances(&world);
        for (changes, is_visited) in &sets {
            world.script(&format!("ask {}\n advance 1h\n {}", changes.join(", "), if *is_visited { "visit" } else { "" }));
        }
        for number in (1..=world.n_operations()).rev() {
            world.script(&format!("revert {number}\n advance 1h"));
        }
        world.script("visit");
        prop_assert_eq!(instances(&world), before, "{}", world.journal());
        prop_assert_eq!(&*world.state.overrides, &crate::journeys::Overrides::default());
    }

    /// The script checks the counts and the invariants after every turn.
    #[test]
    fn all_instances_end_under_any_order_of_operations(
        rules in proptest::sample::select(&RULES[..]),
        lines in proptest::collection::vec(prop_oneof![
            proptest::sample::select(&CHANGES[..]).prop_map(|change| format!("ask {change}")),
            (1..5_u32).prop_map(|number| format!("revert {number}")),
            proptest::sample::select(&[
                "visit", "advance 3d", "event paid id=a", "event billed id=b", "event opened", "claim",
                "ask { pause: bill }", "ask { pause: bill, where: 'true' }", "ask { resume: bill }",
                "ask { stop: bill, end_running: true }",
            ][..]).prop_map(str::to_owned),
        ], 1..14),
    ) {
        let mut world = with_three_bills(rules);
        world.script(&lines.join("\n"));
        world.script("ask { resume: bill }\n visit\n advance 200d");
        prop_assert!(world.state.instances.is_empty(), "{}", world.journal());
    }
}

#[test]
fn recompute_keeps_the_end_that_an_operator_has_set() {
    for (operation, ends_on) in [
        ("reschedule: bill, to: '2026-01-12T09:00:00Z'", 7),
        ("accelerate: bill, to: 1d", 3),
    ] {
        let mut world = billed();
        world.edit("bill", &edited("map: { due: open }"), None);
        world.script(&format!("visit\n ask {{ {operation} }}\n visit"));
        assert_eq!(ends(&world), [day(ends_on)], "{operation}");
        world.edit("bill", &edited("timers: recompute"), None);
        world.script("visit");
        assert_eq!(ends(&world), [day(ends_on)], "{operation}");
    }
}

#[test]
fn restart_moves_the_durations_of_a_wait_but_not_its_dates() {
    let yaml = "
journey: bill
entry: [ { event: billed } ]
steps:
  due: { wait_until: [ { after: 5d, next: late }, { at: entry.properties.at, next: rest } ] }
  late: { delay: 50d }
  rest: { delay: 50d }
";
    let with_rule = |rule: &str| format!("{yaml}migrate: {{ timers: {rule} }}");
    for (next_rule, days, step) in [
        ("keep", [6, 9], "rest"),
        ("restart", [6, 9], "rest"),
        ("recompute", [6, 6], "late"),
    ] {
        let mut world = World::new(yaml);
        world.script("event billed at=2026-01-11T09:00:00Z\n advance 3d");
        world.edit("bill", &with_rule("restart"), None);
        world.script("visit");
        assert_eq!(ends(&world), [day(6), day(8)]);
        world.script("pause bill\n advance 1d\n resume bill\n visit");
        assert_eq!(ends(&world), [day(6), day(9)]);
        world.edit("bill", &with_rule(next_rule).replace("50d", "60d"), None);
        world.script("visit");
        assert_eq!(ends(&world), days.map(day), "{next_rule}");
        world.script("advance 3d");
        assert_eq!(places(&world), [(3, step)], "{next_rule}");
    }
}

#[test]
fn restart_records_no_move_for_a_wait_that_ends_on_its_date() {
    let yaml = "
journey: bill
entry: [ { event: billed } ]
steps:
  due: { wait_until: [ { after: 10d, next: rest }, { at: entry.properties.at, next: rest } ] }
  rest: { delay: 50d }
";
    let with_rule = |rule: &str| format!("{yaml}migrate: {{ timers: {rule} }}");
    let mut world = World::new(yaml);
    world.script("event billed at=2026-01-11T09:00:00Z\n advance 3d");
    world.edit("bill", &with_rule("restart"), None);
    world.script("visit\n ask { accelerate: bill, to: 2d }\n visit");
    assert_eq!(ends(&world)[0], day(5));
    world.edit("bill", &with_rule("recompute"), None);
    world.script("visit");
    assert_eq!(ends(&world)[0], day(5));
}
