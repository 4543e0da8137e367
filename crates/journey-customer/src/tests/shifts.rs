//! `reschedule` shifts the later dates of an instance.

use super::operations::ends;
use super::script::{World, run};

const VISIT: &str = "
journey: visit
entry: [ { event: booked } ]
steps:
  before: { delay: { until: entry.properties.at, offset: -2d }, next: remind }
  remind: { message: { content: note, channels: [push] }, next: due }
  due: { wait_until: [ { at: entry.properties.at }, { after: 30d } ], next: later }
  later: { delay: { until: now + span('1d') } }
---
content: note
variants:
  - channel: push
    body: \"{{ entry.properties.at | shifted }} ({{ instance.shift }}), was {{ entry.properties.at }}\"
";
const BOOKED: &str = "event booked at=2026-02-10";

fn booked(yaml: &str) -> World {
    let mut world = World::new(yaml);
    world.script(BOOKED);
    world
}

/// Runs a script, and returns the days on which the timers are due, such as `02-10`.
fn days_after(world: &mut World, script: &str) -> Vec<String> {
    world.script(script);
    let day = |at: journey_types::Timestamp| at.to_string()[5..10].to_owned();
    ends(world).into_iter().map(day).collect()
}

#[test]
fn later_dates_and_templates_follow_repeated_reschedules() {
    let twice = "ask { reschedule: visit, to: +3d }\n visit\n ask { reschedule: visit, to: 2026-02-13 }\n visit";
    let mut world = booked(VISIT);
    assert_eq!(days_after(&mut world, twice), ["02-13"]);
    assert_eq!(days_after(&mut world, "day 2026-02-14"), ["02-15", "03-15"]);
    // A time that is relative to `now` is not shifted.
    assert_eq!(
        days_after(&mut world, "day 2026-02-15\n advance 1h"),
        ["02-16"]
    );
    let journal = run(VISIT, &format!("{BOOKED}\n {twice}\n day 2026-02-14"));
    assert!(
        journal.contains("#1 dates shift by 2d, by operation 2"),
        "{journal}"
    );
    let rows = format!("{:?}", world.texts());
    assert!(rows.contains("2026-02-15 (5d), was 2026-02-10"), "{rows}");
}

#[test]
fn a_revert_at_a_later_step_moves_only_its_date_back() {
    let mut world = booked(VISIT);
    let moved = "ask { reschedule: visit, to: -3d }\n visit\n day 2026-02-06";
    assert_eq!(days_after(&mut world, moved), ["02-07", "03-07"]);
    assert_eq!(
        days_after(&mut world, "revert 1\n visit"),
        ["02-10", "03-07"]
    );
    assert!(
        world
            .state
            .instances
            .values()
            .all(|it| it.shifts.is_empty())
    );
}

#[test]
fn accelerating_shifts_nothing() {
    let mut world = booked(VISIT);
    let now = "ask { accelerate: visit, to: 0s }\n visit\n advance 1h";
    assert_eq!(days_after(&mut world, now), ["02-04", "02-10"]);
}

#[test]
fn a_migration_counts_the_shift_once() {
    let mut world = booked(VISIT);
    world.script("ask { reschedule: visit, to: +3d }\n visit");
    let edited = VISIT.replace("-2d", "-1d");
    let (journey, _) = edited.split_once("---").unwrap();
    world.publish(&format!("{journey}migrate: {{ timers: recompute }}"));
    assert_eq!(
        days_after(&mut world, "ask { migrate: visit }\n visit"),
        ["02-12"]
    );
    // The restored instance keeps a later reschedule, and loses an earlier one that was reverted.
    let back = "ask { reschedule: visit, to: +1d }\n visit\n revert 1\n visit\n revert 2\n visit";
    assert_eq!(days_after(&mut world, back), ["02-09"]);
    assert_eq!(days_after(&mut world, "day 2026-02-10")[0], "02-11");
}

#[test]
fn parallel_branches_share_one_shift() {
    let yaml = "
journey: visit
entry: [ { event: booked } ]
steps:
  both: { parallel: { branches: [early, late] }, next: last }
  early: { delay: { until: entry.properties.at, offset: -2d } }
  late: { delay: { until: entry.properties.at, offset: -1d } }
  last: { delay: { until: entry.properties.at + instance.shift } }
";
    for filter in ["", ", step: early"] {
        let mut world = booked(yaml);
        let moved = format!("ask {{ reschedule: visit, to: +3d{filter} }}\n visit");
        assert_eq!(days_after(&mut world, &moved), ["02-11", "02-12"]);
        assert_eq!(
            days_after(&mut world, "revert 1\n visit"),
            ["02-08", "02-09"]
        );
        world.script(&moved);
        assert_eq!(
            days_after(&mut world, "day 2026-02-12\n advance 1h"),
            ["02-13"]
        );
    }
}

#[test]
fn an_instance_without_a_timed_wait_is_shifted_by_an_offset() {
    let mut world = booked(
        "
journey: visit
entry: [ { event: booked } ]
steps:
  confirm: { wait_until: [ { event: confirmed } ], next: due }
  due: { delay: { until: entry.properties.at } }
",
    );
    let moved = "ask { reschedule: visit, to: +3d }\n visit\n event confirmed";
    assert_eq!(days_after(&mut world, moved), ["02-13"]);
}

#[test]
fn a_pause_does_not_repeat_the_reschedule_of_a_local_time_or_a_window() {
    for delay in [
        "until_local: '09:00'",
        "for: 1d, window: { hours: '09:00-18:00' }",
    ] {
        let mut world = World::new(&format!(
            "journey: visit\nentry: [ {{ event: booked }} ]\nsteps: {{ wait: {{ delay: {{ {delay} }} }} }}"
        ));
        let moved = "10:00 event booked\n ask { reschedule: visit, to: +60d }\n visit";
        assert_eq!(days_after(&mut world, moved), ["03-07"], "{delay}");
        let paused = "advance 50d\n pause visit\n advance 1h\n resume visit\n visit";
        assert_eq!(days_after(&mut world, paused), ["03-07"], "{delay}");
    }
}

#[test]
fn a_pause_does_not_add_to_the_shift() {
    let moved = "ask { reschedule: visit, to: +3d }\n visit";
    for script in [
        format!("{moved}\n pause visit\n advance 5d\n resume visit\n visit"),
        format!("pause visit\n advance 2d\n {moved}\n advance 3d\n resume visit\n visit"),
    ] {
        let mut world = booked(VISIT);
        assert_eq!(days_after(&mut world, &script), ["02-11"], "{script}");
        assert_eq!(days_after(&mut world, "day 2026-02-12")[0], "02-13");
    }
}

#[test]
fn accelerate_during_a_pause_measures_a_date_from_the_current_time() {
    // On 01-21, the date is 20 days away.
    for (wait, change, expected) in [
        ("delay: { until: entry.properties.at }", "to: 2d", "01-23"),
        ("delay: { until: entry.properties.at }", "by: 50%", "01-31"),
        (
            "wait_until: [ { at: entry.properties.at }, { after: 30d } ]",
            "to: 2d",
            "01-23",
        ),
        ("delay: 30d", "to: 2d", "01-23"),
    ] {
        let mut world = booked(&format!(
            "journey: visit\nentry: [ {{ event: booked }} ]\nsteps: {{ wait: {{ {wait} }} }}"
        ));
        world.script("pause visit\n day 2026-01-21");
        world.script(&format!("ask {{ accelerate: visit, {change} }}\n visit"));
        let days = days_after(&mut world, "resume visit\n visit");
        assert_eq!(days[0], expected, "{wait}, {change}");
    }
}
