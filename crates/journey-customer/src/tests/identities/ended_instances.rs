//! An ended instance can leave a goal window, a savepoint, a pause or an open decision.

use super::erasures::expect_nowhere;
use super::people::People;
use crate::kernel::Command;
use crate::tests::script::World;

const JOURNEYS: &str = "
journey: cart
entry: [ { event: cart } ]
key: event.properties.k
goals: [ { id: bought, event: order, match_key: true, within: 7d } ]
steps: { wait: { delay: 1h } }
---
journey: trial
entry: [ { event: trial } ]
exit: [ { event: cancelled } ]
steps: { wait: { delay: 30d } }
---
journey: help
entry: [ { event: stuck } ]
goals: [ { id: done, event: done } ]
steps:
  choose: { decide: { placement: offer, arms: [video, chat], score: { video: 2, chat: 1 } } }
  video: { delay: 1m, next: end }
  chat: { delay: 1m, next: end }
---
journey: other
entry: [ { event: seen } ]
steps: { wait: { delay: 30d } }
";

#[test]
fn a_split_returns_the_goal_window_of_an_ended_instance() {
    for before_split in [
        "a cart k=secret; a after 2h; a merge b; a seen",
        "a cart k=secret; a merge b; b after 2h; a seen",
        "a merge b; a cart k=secret; b after 2h; a seen",
    ] {
        let mut people = People::after(
            JOURNEYS,
            &format!("b identify x=b; {before_split}; a split"),
        );
        let n_windows =
            |people: &People| ["a", "b"].map(|id| people.states[id].journeys.watched_goals.len());
        assert_eq!(n_windows(&people), [1, 0], "{before_split}");
        people.script("b order k=other; a order k=secret");
        assert_eq!(n_windows(&people), [0, 0], "{before_split}");
    }
}

#[test]
fn an_erasure_after_a_split_leaves_no_goal_window() {
    let people = People::after(
        JOURNEYS,
        "b identify x=b; a merge b; a cart k=1 note=secret; b after 2h; a seen; a split; a erase",
    );
    expect_nowhere(&people, "secret");
}

#[test]
fn an_erasure_after_a_split_leaves_no_savepoint() {
    let mut people = People::after(JOURNEYS, "b cart k=1; a merge b; a trial note=secret");
    operate(&mut people, "ask { stop: trial, end_running: true }");
    assert_eq!(people.states["b"].overrides.savepoints.len(), 1);
    people.script("a seen; a split; a erase");
    expect_nowhere(&people, "secret");
}

#[test]
fn a_split_returns_the_pause_of_an_ended_instance() {
    let mut people = People::after(JOURNEYS, "b cart k=1; a merge b; a trial");
    operate(&mut people, "ask { pause: trial, where: 'true' }");
    people.script("a cancelled");
    assert_eq!(people.steps("b"), ["1wait"]);
    people.script("a seen; a split");
    let n_pauses = ["a", "b"].map(|id| people.states[id].overrides.pauses.len());
    assert_eq!(n_pauses, [1, 0]);
}

#[test]
fn a_split_returns_the_open_decision_of_an_ended_instance() {
    let mut people = People::after(JOURNEYS, "b identify x=b; a merge b; a stuck; b after 2m");
    assert!(people.steps("b").is_empty());
    people.script("a seen; a split");
    let n_open = ["a", "b"].map(|id| people.states[id].learning.open.len());
    assert_eq!(n_open, [1, 0]);
}

/// Starts a bulk operation and applies it to `b`.
fn operate(people: &mut People, script: &str) {
    let mut world = World::new(JOURNEYS);
    world.now = people.now;
    world.script(script);
    people.catalog = world.catalog;
    people.command("b", &Command::ApplyControls).unwrap();
}
