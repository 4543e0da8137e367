//! An older version is not retired while any of the customer's state refers to it.

use super::script::World;

const JOURNEY: &str = r#"
journey: offers
entry: [{ event: start }]
goals: [{ id: bought, event: bought, within: 2d }]
exit: [{ event: left, reason: left }]
steps:
  say: { message: { content: note, channels: [push], keep: true }, next: rest }
  rest: { delay: SPAN }
---
content: note
variants: [{ channel: push, body: "Hi" }]
"#;

fn version(span: &str) -> String {
    JOURNEY.replace("SPAN", span)
}

/// Starts a customer on the first of three versions, and returns the versions that remain after
/// each part of the script.
fn versions_after<const N: usize>(parts: [&str; N]) -> [Vec<u32>; N] {
    let mut world = World::new(&version("30d"));
    world.script("event start");
    world.publish(&version("31d"));
    world.publish(&version("32d"));
    parts.map(|part| {
        world.script(part);
        // Versions are retired before each command.
        world.script("visit");
        world.versions("offers")
    })
}

#[test]
fn an_instance_keeps_its_version_and_then_its_effect_and_its_goal_do() {
    let parts = ["visit", "event left", "claim \n ack", "event bought"];
    assert_eq!(
        versions_after(parts),
        [vec![1, 3], vec![1, 3], vec![1, 3], vec![3]]
    );
}

#[test]
fn a_goal_keeps_a_version_as_long_as_it_counts() {
    let parts = ["claim \n ack \n event left", "advance 47h", "advance 2h"];
    assert_eq!(versions_after(parts), [vec![1, 3], vec![1, 3], vec![3]]);
}

#[test]
fn a_dead_letter_keeps_a_version_until_it_goes() {
    let lost = "event bought \n event left \n budget 1 \n claim \n nack 5m";
    let parts = [lost, "replay", "claim \n nack 5m", "discard"];
    assert_eq!(
        versions_after(parts),
        [vec![1, 3], vec![1, 3], vec![1, 3], vec![3]]
    );
}

/// The filter keeps the event summary from deciding the count.
const READS: &str = r#"
journey: regulars
entry: [{ event: ask, where: 'history.count("seen", "365d", "true") >= 2' }]
steps: { rest: { delay: 1d } }
"#;

/// Whether a customer with two earlier events enters a journey that counts events, after the
/// journey was replaced by one that does not count and was then published again.
fn enters_after(between: &str, after: &str) -> bool {
    let mut world = World::new(READS);
    world.script("event seen \n event seen");
    world.publish("journey: regulars\nentry: [{ event: ask }]\nsteps: { rest: { delay: 2d } }\n");
    world.script(between);
    world.publish(READS);
    world.script(after);
    world.script("event ask");
    !world.state.instances.is_empty()
}

#[test]
fn a_recount_is_complete_or_restarts() {
    // No event arrived in between, so the count is complete.
    assert!(enters_after("visit", "visit"));
    assert!(!enters_after("event seen", "event seen"));
    assert!(enters_after("event other", "event seen \n event seen"));
}
