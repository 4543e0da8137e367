//! Pauses and stops by a filter, paced launches, skips and priorities.

use std::sync::Arc;

use journey_types::TimeSpan;
use proptest::prelude::*;

use super::operations::{HELP, VISITS, ends};
use super::script::{World, run};

const OF_A: &str = "where: 'instance.key == \"a\"'";
pub(super) const NEWS: &str = "
journey: news
entry: [ { event: asked }, { api: enroll } ]
steps: { tell: { message: { content: hi, channels: [push] } } }
---
content: hi
variants: [ { channel: push, body: Hey } ]
";

fn booked() -> World {
    let mut world = World::new(VISITS);
    world.script("event booked id=a\n event booked id=b");
    world
}

fn keys(world: &World) -> String {
    world
        .state
        .instances
        .values()
        .filter_map(|it| it.key.as_deref())
        .collect()
}

#[test]
fn a_filtered_pause_loses_no_event_and_other_customers_continue() {
    let mut world = booked();
    world.script(&format!(
        "ask {{ pause: visit, {OF_A} }}\n event cancelled id=a\n advance 30d"
    ));
    assert_eq!(keys(&world), "a");
    world.script(&format!("ask {{ resume: visit, {OF_A} }}\n visit"));
    assert_eq!(keys(&world), "");
    assert_eq!(world.journal().matches("event reminded").count(), 1);
}

#[test]
fn a_filter_blocks_matching_entries_until_it_is_lifted() {
    for (verb, lift) in [("pause", "ask { resume: visit }"), ("stop", "revert 1")] {
        let mut world = World::new(VISITS);
        world.script(&format!(
            "ask {{ {verb}: visit, {OF_A} }}\n event booked id=a\n event booked id=b"
        ));
        assert_eq!(keys(&world), "b");
        world.script(&format!("{lift}\n event booked id=a"));
        assert_eq!(keys(&world), "ba");
    }
}

#[test]
fn the_filter_of_a_pause_resumes_also_who_does_not_meet_it_any_more() {
    let north = "where: 'customer.traits.region == \"north\"'";
    let mut world = booked();
    world.script(&format!("event identify region=north\n ask {{ pause: visit, {north} }}\n event identify region=south"));
    world.script(&format!(
        "ask {{ resume: visit, {OF_A} }}\n visit\n advance 11d"
    ));
    assert_eq!(keys(&world), "b", "an exception for one");
    world.script(&format!(
        "ask {{ resume: visit, {north} }}\n visit\n advance 11d"
    ));
    assert_eq!(keys(&world), "");
}

#[test]
fn the_resume_of_one_filter_leaves_the_other_filters_of_its_change_set() {
    let of_b = "where: 'instance.key == \"b\"'";
    let mut world = booked();
    world.script(&format!(
        "ask {{ pause: visit, {OF_A} }}, {{ pause: visit, {of_b} }}"
    ));
    world.script(&format!(
        "ask {{ resume: visit, {OF_A} }}\n visit\n advance 30d"
    ));
    assert_eq!(keys(&world), "b");
    world.script(&format!(
        "ask {{ resume: visit, {of_b} }}\n visit\n advance 30d"
    ));
    assert_eq!(keys(&world), "");
}

#[test]
fn a_request_of_two_operations_lasts_until_both_are_reverted() {
    for verb in ["pause", "stop"] {
        for (first, second) in [(1, 2), (2, 1)] {
            let mut world = World::new(VISITS);
            world.script(&format!(
                "ask {{ {verb}: visit }}\n advance 1h\n ask {{ {verb}: visit }}"
            ));
            world.script(&format!(
                "revert {first}\n event booked id=a\n revert {second}\n event booked id=b"
            ));
            assert_eq!(keys(&world), "b", "{verb}, {first} first");
        }
    }
}

#[test]
fn a_pause_that_came_back_with_the_revert_of_a_resume_ends_with_its_own_revert() {
    for (paused, resumed) in [
        ("", ""),
        (", step: wait", ""),
        (", step: wait", ", step: wait"),
        (", step: wait", ", where: 'true'"),
    ] {
        let mut world = booked();
        world.script(&format!(
            "ask {{ pause: visit{paused} }}\n advance 1h\n ask {{ resume: visit{resumed} }}"
        ));
        world.script("advance 1h\n revert 2\n visit\n advance 30d");
        assert_eq!(keys(&world), "ab");
        world.script("revert 1\n visit\n advance 30d");
        assert_eq!(keys(&world), "", "{paused} / {resumed}");
    }
}

#[test]
fn a_pause_that_is_reverted_does_not_come_back_with_the_revert_of_its_resume() {
    for filter in ["", ", step: wait"] {
        let mut world = booked();
        world.script(&format!(
            "ask {{ pause: visit{filter} }}\n ask {{ resume: visit }}"
        ));
        world.script("revert 1\n revert 2\n visit\n advance 30d");
        assert_eq!(keys(&world), "", "{filter}");
    }
}

#[test]
fn the_revert_of_a_pause_that_is_over_leaves_a_later_one() {
    let mut world = booked();
    world.script("ask { pause: visit }\n ask { resume: visit }\n advance 1h");
    world.script(
        "ask { pause: visit }\n ask { resume: visit }\n revert 4\n revert 1\n visit\n advance 30d",
    );
    assert_eq!(keys(&world), "ab");
    world.script("revert 3\n visit\n advance 30d");
    assert_eq!(keys(&world), "");
}

#[test]
fn a_second_pause_with_another_rule_for_timers_is_rejected() {
    let mut world = booked();
    world.script("ask { pause: visit }\n ask { pause: visit, timers: run }");
    assert!(
        world
            .journal()
            .contains("paused already, with its timers held")
    );
    world.script("ask { resume: visit }, { pause: visit, timers: run }\n visit\n advance 30d");
    assert_eq!(keys(&world), "ab");
    world.script("ask { resume: visit }\n visit\n advance 1s");
    assert_eq!(keys(&world), "");
}

#[test]
fn a_message_is_held_back_before_anybody_visits_though_its_instance_has_ended() {
    let mut world = World::new(NEWS);
    world.script(
        "event asked\n ask { pause: news, where: 'customer.id == \"anna\"' }\n claim\n claim",
    );
    assert!(!world.has_claimed());
    world.script("revert 1\n visit\n claim");
    assert!(world.has_claimed(), "{}", world.journal());
}

#[test]
fn running_timers_fire_and_conditions_are_rechecked_on_resume() {
    let gold = "---\njourney: gold\nentry: [ { event: booked } ]\nsteps: { wait: { wait_until: [ { when: has(customer.traits.gold), next: end } ] } }";
    for filter in ["", ", step: wait"] {
        let mut world = World::new(&format!("{VISITS}{gold}"));
        world.script("event booked id=a");
        world.script(&format!(
            "ask {{ pause: visit, timers: run{filter} }}, {{ pause: gold, timers: run{filter} }}"
        ));
        world.script("advance 15d\n event identify gold=true");
        assert_eq!(world.state.instances.len(), 2);
        world.script("revert 1\n visit\n advance 1s");
        assert!(world.state.instances.is_empty(), "{}", world.journal());
    }
}

#[test]
fn a_date_that_an_operator_sets_stays_that_date_over_a_pause() {
    let mut world = booked();
    let before = ends(&world);
    world.script(
        "ask { pause: visit }\n advance 1d\n ask { reschedule: visit, to: '2026-03-01T00:00:00Z' }",
    );
    world.script("advance 1d\n ask { resume: visit }\n visit");
    assert_eq!(ends(&world)[0].to_string(), "2026-03-01T00:00:00Z");
    world.script("revert 2\n visit");
    assert_eq!(ends(&world)[0], before[0].plus(TimeSpan::from_days(2)));
}

#[test]
fn a_pause_is_made_up_for_before_the_next_change_of_the_same_set() {
    let mut world = booked();
    world.script("ask { pause: visit, step: wait }\n advance 3d");
    world.script("ask { resume: visit }, { accelerate: visit, to: 1h }\n visit");
    assert_eq!(ends(&world)[0], world.now.plus(TimeSpan::from_hours(1)));
}

#[test]
fn who_was_stopped_comes_back_unless_they_have_missed_an_event() {
    let mut world = booked();
    let before = ends(&world);
    world.script("ask { stop: visit, end_running: true }\n visit");
    assert_eq!(keys(&world), "");
    world.script("advance 1d\n revert 1\n visit");
    assert_eq!(ends(&world), before);
    world
        .script("ask { stop: visit, end_running: true }\n event cancelled id=a\n revert 3\n visit");
    assert_eq!(keys(&world), "b");
}

#[test]
fn a_pause_that_overtakes_a_launch_loses_no_customer() {
    let script = "event seen\n ask { launch: help, everybody: true }\n advance 1s\n ask { pause: help }\n visit";
    assert!(run(HELP, script).contains("waits before its step"));
}

#[test]
fn a_paced_launch_spreads_first_steps_evenly() {
    let mut asked = World::new(NEWS);
    let customers = (0..200).map(|n| asked.beside(&format!("c{n}")));
    let mut customers: Vec<World> = customers.collect();
    customers.iter_mut().for_each(|it| it.script("event seen"));
    asked.script("ask { launch: news, everybody: true, over: 4h }");
    for hour in 1..=4_usize {
        let mut n_told = 0_usize;
        for customer in &mut customers {
            customer.adopt(&asked);
            customer.script("visit\n advance 1h");
            n_told += customer.state.outbox.len();
        }
        assert!(
            n_told.abs_diff(hour * 50) <= if hour == 4 { 0 } else { 20 },
            "{n_told} after {hour}h"
        );
    }
}

#[test]
fn a_paced_launch_waits_with_a_pause_and_ends_with_a_cancel() {
    let launch = "event seen\n ask { launch: news, everybody: true, over: 4h }\n visit";
    let told_at = |script: &str| {
        let mut world = World::new(NEWS);
        world.script(&format!("{launch}\n {script}\n advance 5h"));
        assert!(world.state.instances.is_empty() && world.state.overrides.starts.is_empty());
        world.state.outbox.values().next().map(|row| row.created_at)
    };
    let later = told_at("").unwrap().plus(TimeSpan::from_days(1));
    assert_eq!(
        told_at("ask { pause: news }\n advance 1d\n revert 2\n visit"),
        Some(later)
    );
    assert_eq!(told_at("cancel 1"), None);
    assert_eq!(told_at("revert 1"), None);
}

#[test]
fn a_paced_launch_stays_cancelled_after_its_operation_is_evicted() {
    for (cancel, n_messages) in [("", 1), ("cancel 1", 0)] {
        let mut world = World::new(NEWS);
        world.script("event seen\n ask { launch: news, everybody: true, over: 4h }\n visit");
        world.script(cancel);
        // As if later operations had overwritten the launch.
        Arc::make_mut(&mut world.catalog).operations = Arc::default();
        world.script("advance 5h");
        assert!(world.state.instances.is_empty());
        assert_eq!(world.state.outbox.len(), n_messages);
    }
}

#[test]
fn an_evicted_cancelled_launch_does_not_block_the_next_launch() {
    let mut world = World::new(&HELP.replace("never", "always"));
    world.script("event seen\n ask { launch: help, everybody: true, over: 2d }\n visit");
    world.script("cancel 1\n ask { launch: help, everybody: true }");
    // As if later operations had overwritten the first launch.
    Arc::make_mut(&mut Arc::make_mut(&mut world.catalog).operations).remove(&1);
    world.script("visit");
    let instances = world.state.instances.values();
    let launches: Vec<_> = instances.map(|it| it.entry.launch()).collect();
    assert_eq!(launches, [Some(2)], "{}", world.journal());
}

#[test]
fn a_reverted_launch_withdraws_its_waiting_messages_and_no_others() {
    let mut world = World::new(NEWS);
    world.script("event seen\n ask { launch: news, everybody: true }\n visit\n event asked");
    assert!(world.state.instances.is_empty());
    let of_event = *world.state.outbox.keys().nth(1).unwrap();
    world.script("revert 1\n visit");
    assert_eq!(Vec::from_iter(world.state.outbox.keys()), [&of_event]);
    let counts = world.counts().into_values().next().unwrap();
    let counted = counts.operations[&2].instances.iter();
    let counted = counted.map(|((step, change), n)| format!("{step} {} {n}", change.word()));
    assert_eq!(Vec::from_iter(counted), ["tell withdrawn 1"]);
}

#[test]
fn a_reverted_launch_withdraws_fallbacks_and_digest_items() {
    let two_channels = NEWS
        .replace("channels: [push]", "channels: [push, sms]")
        .replace("Hey }", "Hey }, { channel: sms, body: Hey }");
    let capped = format!(
        "{NEWS}---\npolicy: house\ncaps: {{ few: {{ max: 1, per: 1d, then: digest, content: hi }} }}"
    );
    let launch = "ask { launch: news, everybody: true }\n visit";
    let after_one = format!("event asked\n claim\n ack\n {launch}");
    for (yaml, script) in [
        (
            &two_channels,
            format!("event seen\n {launch}\n claim\n fail"),
        ),
        (&capped, after_one.clone()),
        (&capped, format!("{after_one}\n advance 25h")),
    ] {
        let mut world = World::new(yaml);
        world.script(&script);
        let n_waiting =
            |world: &World| world.state.outbox.len() + world.state.contact.digests.len();
        assert_eq!(n_waiting(&world), 1, "{script}");
        world.script("revert 1\n visit");
        assert_eq!(n_waiting(&world), 0, "{script}");
        let counts = world.counts().into_values().next().unwrap();
        let counted = counts.operations[&2].instances.values();
        assert_eq!(counted.sum::<u64>(), 1, "{script}");
    }
}

#[test]
fn a_skip_runs_the_step_at_once() {
    let mut world = booked();
    world.script(&format!(
        "ask {{ accelerate: visit, step: wait, skip_to: remind, {OF_A} }}\n visit"
    ));
    assert_eq!(keys(&world), "b");
    assert!(world.journal().contains("event reminded"));
}

#[test]
fn a_raised_priority_comes_first_until_it_is_reverted() {
    let journey = |id| {
        format!(
            "journey: {id}\nentry: [ {{ event: go }} ]\nsteps:\n  wait: {{ delay: 1d, next: tell }}\n  tell: {{ message: {{ content: hi, channels: [push] }} }}\n---\n"
        )
    };
    let first = |script: &str| {
        let mut world = World::new(&format!("{}{}{NEWS}", journey("a"), journey("b")));
        world.script(&format!(
            "event go\n ask {{ accelerate: b, priority: 90 }}\n visit\n {script}\n advance 2d"
        ));
        world
            .state
            .outbox
            .values()
            .next()
            .unwrap()
            .journey
            .to_string()
    };
    assert_eq!(
        (first(""), first("revert 1")),
        ("b".to_owned(), "a".to_owned())
    );
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(journey_test_env::case_count(64)))]

    /// However pauses of all and of some overlap, and however late the customer hears of them.
    #[test]
    fn timers_move_by_exactly_the_time_that_some_pause_held_them(
        toggles in proptest::collection::vec((0..3_usize, 1..20_i64, any::<bool>()), 1..9),
    ) {
        let mut world = booked();
        let before = ends(&world);
        let filters = [String::new(), ", step: wait".to_owned(), format!(", {OF_A}")];
        let (mut paused_by, mut held) = ([None; 3], [0, 0]);
        for (which, hours, is_visited) in toggles {
            if let Some(number) = paused_by[which].take() {
                world.script(&format!("revert {number}"));
            } else {
                world.script(&format!("ask {{ pause: visit{} }}", filters[which]));
                paused_by[which] = Some(world.n_operations());
            }
            world.script(&format!("advance {hours}h\n {}", if is_visited { "visit" } else { "" }));
            held[0] += hours * i64::from(paused_by.iter().any(Option::is_some));
            held[1] += hours * i64::from(paused_by[..2].iter().any(Option::is_some));
        }
        world.script("ask { resume: visit }\n visit");
        let expected = before.iter().enumerate().map(|(n, at)| at.plus(TimeSpan::from_hours(held[n / 2])));
        prop_assert_eq!(ends(&world), expected.collect::<Vec<_>>());
    }

    #[test]
    fn a_pause_does_not_change_the_results_of_events(
        events in proptest::collection::vec(0..3_usize, 0..12),
        filter in prop_oneof![Just(""), Just(", where: 'true'")],
    ) {
        let relay = "
journey: relay
entry: [ { event: go } ]
steps:
  one: { wait_until: [ { event: e0, next: two }, { event: e1, next: three } ] }
  two: { wait_until: [ { event: e1, next: one }, { event: e2, next: three } ] }
  three: { wait_until: [ { event: e0, next: one }, { event: done, next: end } ] }
";
        let events: String = events.iter().map(|n| format!("event e{n}\n")).collect();
        let steps = |script: String| {
            let mut world = World::new(relay);
            world.script(&format!("event go\n {script}"));
            world.counts().into_values().next().unwrap().steps
        };
        let paused = format!("ask {{ pause: relay{filter} }}\n {events} ask {{ resume: relay }}\n visit");
        prop_assert_eq!(steps(paused), steps(events));
    }
}
