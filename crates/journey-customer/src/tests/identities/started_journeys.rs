//! Journeys that start or await other journeys, in merges and splits.

use super::people::People;

const START: &str = "start_journey: { journey: check }";
const LOAN: &str = "
journey: loan
entry: [ { event: applied } ]
steps:
  rest: { delay: 1h, next: begin }
  begin: { start_journey: { journey: check }, next: wait }
  wait: { await_journey: { journey: check }, timeout: { after: 2d, next: end } }
---
journey: check
entry: [ { event: seen }, { api: enroll }, { journey: loan } ]
reentry: { again: never }
steps: { work: { delay: 1d } }";

#[test]
fn the_instance_that_a_merge_keeps_ends_an_await() {
    let people = People::after(
        LOAN,
        "a applied; a after 61m; b seen; a merge b; b after 25h",
    );
    assert!(people.states["b"].instances.is_empty());
}

#[test]
fn a_journey_that_an_instance_starts_follows_that_instance_in_a_split() {
    // The entry comes from the step, from a raised event, or from the end of the instance.
    for (step, delay) in [
        (START, "2h"),
        ("emit: { event: seen }", "2h"),
        ("delay: 1s", "2h; b after 1m; b after 49h"),
    ] {
        for (owner, other) in [("a", "b"), ("b", "a")] {
            let script = format!("{owner} applied; a merge b; b after {delay}; a split");
            let people = People::after(&LOAN.replace(START, step), &script);
            let mut instances = people.states[owner].instances.values();
            assert!(instances.any(|it| it.journey.as_str() == "check"), "{step}");
            assert!(people.states[other].instances.is_empty(), "{step}");
        }
    }
}

#[test]
fn entries_follow_an_instance_that_ends_before_its_events_are_applied() {
    let yaml = "
journey: loan
entry: [ { event: applied } ]
steps:
  rest: { delay: 1h, next: both }
  both: { parallel: { branches: [one, two], join: all } }
  one: { emit: { event: seen } }
  two: { emit: { event: seen } }
---
journey: check
entry: [ { event: seen } ]
reentry: { concurrent: 2 }
steps: { work: { delay: 1d } }";
    let people = People::after(yaml, "a applied; a merge b; b after 2h; a split");
    assert_eq!(
        ["a", "b"].map(|id| people.states[id].instances.len()),
        [2, 0]
    );
}
