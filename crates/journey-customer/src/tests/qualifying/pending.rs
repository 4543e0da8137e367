//! Triggers that fire while their journey is paused.

use super::{after, by_condition, outcomes, resting};
use crate::kernel::limits::{BUFFERED_EVENTS_MAX, PENDING_ENTRIES_MAX};
use crate::tests::script::World;

const GOLD: &str = "customer.traits.?plan.orValue('') == 'gold'";
const QUALIFY_IN_PAUSE: &str =
    "event visited; ask { pause: j }; event identify plan=gold; advance 1h";
const QUEUE: &str = "ask { pause: j, queue_events: true }";
const RESUME: &str = "ask { resume: j }; visit";
const ORDERS: &str = "
journey: j
entry: [ { event: ordered, max_age: 2d } ]
key: event.properties.id
exit: [ { event: cancelled, match_key: true } ]
goals: [ { id: paid, event: paid, match_key: true, exit: true } ]
steps:
  wait: { wait_until: [ { event: shipped, match_key: true, next: end }, { after: 30d, next: end } ] }
";

fn then(mut world: World, script: &str) -> World {
    world.script(&script.replace(';', "\n"));
    world
}

#[test]
fn a_customer_enters_once_at_the_resume_and_only_if_still_qualified() {
    let [qualifying, by_segment] = by_condition(GOLD);
    for (yaml, reason) in [
        (qualifying, "condition_false"),
        (by_segment, "membership_changed"),
    ] {
        let paused = || {
            after(
                &yaml,
                &format!("{QUALIFY_IN_PAUSE}; event identify plan=blue"),
            )
        };
        assert!(outcomes(&paused()).is_empty());
        assert_eq!(outcomes(&then(paused(), RESUME)), [reason]);
        let world = then(
            paused(),
            &format!("event identify plan=gold; {RESUME}; visit"),
        );
        assert_eq!(outcomes(&world), ["entered"]);
        assert!(world.state.journeys.pending.is_empty());
    }
}

#[test]
fn missed_runs_of_a_schedule_or_an_anniversary_cause_one_entry() {
    for trigger in [
        "{ schedule: 0 10 * * *, zone: customer }",
        "{ anniversary: born }",
    ] {
        let script = "event identify born=1990-01-07; ask { pause: j }; advance 5d";
        let world = after(&resting(trigger), script);
        assert_eq!(
            (outcomes(&world).len(), world.state.journeys.pending.len()),
            (0, 1),
            "{trigger}"
        );
        assert_eq!(
            outcomes(&then(world, &format!("{RESUME}; advance 1m"))),
            ["entered"],
            "{trigger}"
        );
    }
}

#[test]
fn a_resume_can_skip_pending_entries_without_affecting_the_next_pause() {
    let [yaml, _] = by_condition(GOLD);
    let mut world = after(&yaml, QUALIFY_IN_PAUSE);
    world.resume_skipping("j");
    let world = then(
        world,
        &format!("advance 1m; event identify plan=blue; {QUALIFY_IN_PAUSE}; {RESUME}"),
    );
    assert_eq!(outcomes(&world), ["skipped_at_resume", "entered"]);
}

#[test]
fn a_stop_rejects_new_entries_and_discards_pending_ones_only_with_the_running_instances() {
    let [yaml, _] = by_condition(GOLD);
    for (script, outcome) in [
        (format!("{QUALIFY_IN_PAUSE}; ask {{ stop: j }}"), "entered"),
        (
            format!("{QUALIFY_IN_PAUSE}; ask {{ stop: j, end_running: true }}"),
            "stopped",
        ),
        (format!("ask {{ stop: j }}; {QUALIFY_IN_PAUSE}"), "paused"),
        (
            "ask { stop: j }; event identify plan=gold".to_owned(),
            "stopped",
        ),
    ] {
        assert_eq!(
            outcomes(&after(&yaml, &format!("{script}; {RESUME}"))),
            [outcome],
            "{script}"
        );
    }
}

#[test]
fn a_filtered_pause_and_a_revert_also_keep_the_entry() {
    let [yaml, _] = by_condition(GOLD);
    let pause = "ask { pause: j, where: has(customer.traits.plan) }";
    let world = after(
        &yaml,
        &format!("{pause}; event identify plan=gold; visit; event visited"),
    );
    assert!(outcomes(&world).is_empty());
    assert_eq!(outcomes(&then(world, "revert 1; visit")), ["entered"]);
}

#[test]
fn a_pending_entry_takes_the_version_of_the_resume() {
    let [yaml, _] = by_condition(GOLD);
    for (edited, expected) in [
        (yaml.replace("1d", "2d"), "entered j v2"),
        (yaml.replace("gold", "silver"), "no entry into j v2"),
        (
            resting("{ event: other }"),
            "j v2 rejected: trigger_removed",
        ),
    ] {
        let mut world = after(&yaml, QUALIFY_IN_PAUSE);
        world.publish(&edited);
        let journal = then(world, RESUME).journal();
        assert!(journal.contains(expected), "{journal}");
    }
}

#[test]
fn events_wait_only_on_request_and_enroll_calls_never() {
    let yaml = resting("{ event: ordered }, { api: enroll }");
    let script = format!(
        "ask {{ pause: j }}; event ordered; {QUEUE}; event ordered; enroll j; {RESUME}; ask {{ pause: j }}; event ordered"
    );
    assert_eq!(
        outcomes(&after(&yaml, &script)),
        ["paused", "paused", "entered", "paused"]
    );
}

#[test]
fn entries_by_other_journeys_are_queued_like_events() {
    for (trigger, step) in [
        ("{ journey: first }", "update: { traits.x: 1 }"),
        ("{ api: enroll }", "start_journey: { journey: j }"),
    ] {
        let first =
            format!("journey: first\nentry: [ {{ event: go }} ]\nsteps: {{ s: {{ {step} }} }}");
        let world = after(
            &format!("{}---\n{first}", resting(trigger)),
            &format!("{QUEUE}; event go"),
        );
        assert_eq!(outcomes(&world), ["entered"]);
        assert_eq!(outcomes(&then(world, RESUME)), ["entered", "entered"]);
    }
}

#[test]
fn queued_events_enter_one_after_the_other_up_to_the_limit() {
    let yaml = "journey: j\nentry: [ { event: ordered } ]\nsteps: { s: { update: { traits.last: entry.properties.n } } }";
    let orders: Vec<_> = (1..=PENDING_ENTRIES_MAX + 1)
        .map(|n| format!("event ordered n={n}"))
        .collect();
    let world = after(yaml, &format!("{QUEUE}; {}; {RESUME}", orders.join(";")));
    let mut expected = vec!["pause_queue_full"];
    expected.extend(["entered"; PENDING_ENTRIES_MAX]);
    assert_eq!(outcomes(&world), expected);
    let last = i64::try_from(PENDING_ENTRIES_MAX).unwrap();
    assert_eq!(
        world.state.profile.traits["last"],
        journey_types::Value::Int(last)
    );
}

#[test]
fn later_events_apply_to_a_queued_entry() {
    let orders = "event ordered id=a; event ordered id=b; event ordered id=c; event ordered id=d";
    let later = "event cancelled id=a; event paid id=b; event shipped id=c";
    let world = after(
        ORDERS,
        &format!("{QUEUE}; event cancelled id=d; {orders}; {later}; {RESUME}"),
    );
    assert_eq!(
        outcomes(&world),
        ["exit_rule", "goal_reached", "entered c", "entered d"]
    );
    let running: Vec<_> = world
        .state
        .instances
        .values()
        .map(|it| it.key.as_deref())
        .collect();
    assert_eq!(running, [Some("d")]);
}

#[test]
fn max_age_counts_until_the_resume() {
    let script = format!(
        "{QUEUE}; event ordered id=a; advance 2d; event ordered id=b; advance 1d; {RESUME}"
    );
    assert_eq!(
        outcomes(&after(ORDERS, &script)),
        ["event_too_old", "entered b"]
    );
}

#[test]
fn an_event_that_cannot_be_buffered_is_counted() {
    let shipments = ["event shipped id=other"; BUFFERED_EVENTS_MAX + 1].join(";");
    let world = after(ORDERS, &format!("{QUEUE}; event ordered id=a; {shipments}"));
    let counts = world.counts().into_values();
    assert_eq!(counts.map(|it| it.events_not_kept).sum::<u64>(), 1);
}

#[test]
fn the_entries_of_a_deleted_journey_do_not_reach_its_successor() {
    let [yaml, _] = by_condition(GOLD);
    let mut world = after(&yaml, QUALIFY_IN_PAUSE);
    world.adopt(&World::new(&ORDERS.replace("journey: j", "journey: other")));
    assert!(crate::kernel::is_behind(&world.state, &world.catalog, 0));
    let world = then(world, "visit");
    assert!(world.state.journeys.pending.is_empty() && outcomes(&world).is_empty());
}
