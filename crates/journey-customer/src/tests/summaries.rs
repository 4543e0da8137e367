//! Event summaries answer conditions that are published after the events.

use journey_types::{EVENT_SUMMARIES, read_json};

use super::script::World;
use crate::kernel::Command;
use crate::profile::IngestMode;

const WIN_BACK: &str = "journey: win_back
entry: [ { qualify: \"history.count('buy') >= 1 && history.absent('buy', '90d')\" } ]
steps: { rest: { delay: 1000d, next: end } }
---
segment: lapsed
when: history.absent('buy', '90d')";

/// The script starts on 2026-01-05, with nothing that reads events.
fn after(script: &str) -> World {
    let mut world = World::new("segment: none\nwhen: has(customer.traits.x)");
    world.script(script);
    world
}

/// Runs a script, and returns the numbers of segments and instances.
fn run(world: &mut World, script: &str) -> (usize, usize) {
    world.script(script);
    (world.segments().len(), world.state.instances.len())
}

fn holds(world: &mut World, call: &str) -> bool {
    world.publish(&format!("segment: asked\nwhen: history.{call}"));
    world.script("visit");
    world.segments().contains(&"asked".to_owned())
}

/// Imports five purchases of 2025. Returns whether the import is accepted.
fn import(world: &mut World, mode: IngestMode) -> bool {
    let summary = r#"{"first":"2025-01-01T00:00:00Z","last":"2025-06-01T00:00:00Z","count":5}"#;
    let mut event = world.new_event(EVENT_SUMMARIES);
    event.properties = [("buy".to_owned(), read_json(summary).unwrap())].into();
    world.decide(&Command::ingest(event, mode)).is_ok()
}

#[test]
fn a_late_segment_and_journey_wait_until_the_window_has_passed() {
    let mut world = after("history buy @occurred=2020-01-01T00:00:00Z\nevent buy\nadvance 42d");
    world.publish(WIN_BACK);
    assert_eq!(run(&mut world, "visit\nadvance 47d"), (0, 0));
    assert_eq!(run(&mut world, "advance 1d"), (1, 1));
    assert_eq!(run(&mut world, "event buy"), (0, 1));
}

#[test]
fn late_repeated_and_future_events_count_once() {
    let mut world = after("event buy\nagain\nhistory buy @occurred=2024-01-01T00:00:00Z");
    world.publish(WIN_BACK);
    let ahead = "event buy @occurred=2026-01-05T09:01:00Z";
    assert_eq!(run(&mut world, ahead), (0, 0));
    world.script("advance 1h");
    assert!(holds(&mut world, "count('buy', '1000d') == 3"));
    assert!(holds(
        &mut world,
        "first('buy') < timestamp('2025-01-01T00:00:00Z')"
    ));
}

#[test]
fn an_import_is_idempotent_and_triggers_nothing() {
    let mut world = World::new(WIN_BACK);
    assert!(!import(&mut world, IngestMode::Live) && import(&mut world, IngestMode::History));
    assert_eq!(run(&mut world, "visit"), (1, 0));
    // The import has counted the first of these events.
    world.script("history buy @occurred=2025-03-01T00:00:00Z\nevent buy");
    for mut world in [world, after("event buy")] {
        assert!(import(&mut world, IngestMode::History) && import(&mut world, IngestMode::History));
        assert!(holds(&mut world, "count('buy') == 6"));
    }
}

#[test]
fn a_name_beyond_the_limit_is_unknown_and_not_absent() {
    let mut world = after("");
    (0..=100).for_each(|n| world.script(&format!("event e{n}")));
    assert!(holds(&mut world, "count('e99') == 1") && holds(&mut world, "absent('other')"));
    assert!(!holds(&mut world, "absent('e100')") && !holds(&mut world, "absent('e100', '1d')"));
    assert_eq!(run(&mut world, "advance 1d"), (1, 0));
}
