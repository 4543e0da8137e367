//! `again: never` and `min_gap` hold for the person after a merge.

use super::people::People;

fn after(reentry: &str, script: &str) -> People {
    let yaml = format!(
        "
identity: house
verified: [app]
---
journey: voucher
entry: [ {{ event: visit }} ]
key: event.properties.k
reentry: {reentry}
steps:
  wait: {{ delay: 1h, next: rest }}
  rest: {{ delay: 1h, next: end }}
"
    );
    People::after(&yaml, script)
}

#[test]
fn a_journey_that_one_side_has_had_ends_for_the_other() {
    for (one, other) in [("a", "b"), ("b", "a")] {
        let had = format!("{one} visit k=x; {one} after 61m; {one} after 61m");
        let script = format!("{had}; {other} visit k=x; {other} visit k=y; a merge b; b visit k=x");
        let people = after("{ again: never }", &script);
        assert_eq!(people.steps("b"), ["ywait"], "{one}");
        assert_eq!(people.counts().exited["merged"], 1);
    }
}

#[test]
fn the_instance_that_entered_first_stays() {
    for (one, other) in [("a", "b"), ("b", "a")] {
        let script = format!("{one} visit k=x; {one} after 61m; {other} visit k=x; a merge b");
        assert_eq!(
            after("{ again: never }", &script).steps("b"),
            ["xrest"],
            "{one}"
        );
    }
}

#[test]
fn an_entry_within_the_gap_of_the_other_side_ends() {
    for (pause, n_running) in [("61m", 0), ("2d", 1)] {
        let script = format!("b visit k=x; b after 61m; b after {pause}; a visit k=x; a merge b");
        assert_eq!(
            after("{ min_gap: 1d }", &script).steps("b").len(),
            n_running,
            "{pause}"
        );
    }
}

#[test]
fn the_only_instance_survives_a_split_and_a_second_merge_but_not_an_erasure() {
    let script = "a visit k=x; b visit k=x; a merge b; a split; a merge b";
    let mut people = after("{ again: never }", script);
    assert_eq!(people.steps("b"), ["xwait"]);
    people.script("b erase; b readmit; c visit k=x; b merge c");
    assert_eq!(people.steps("c"), ["xwait"]);
}
