//! Flows on the edges, from sample counts.

use journey_client::wire::{JourneyCounts, StepCounts};

use super::flows;
use crate::widgets::graph::{Diagram, Subjects};

/// The edges are start → a, a → b, a → c, a → end, b → c and c → end.
const JOURNEY: &str = "\
journey: j
goals: [ { id: bought, event: bought, exit: true } ]
steps:
  a: { wait_until: [ { event: x, next: b }, { event: y, next: c }, { after: 1d, next: end } ] }
  b: { delay: 1d, next: c }
  c: { delay: 1d }
";

/// Of 100 customers, 10 are held out. 40 go from `a` to `b`, 15 to `c` and 25 to the end.
fn counts() -> JourneyCounts {
    let step = |(id, entered, left): (&str, u64, u64)| {
        let now = entered - left;
        (id.to_owned(), StepCounts { entered, left, now })
    };
    JourneyCounts {
        entered: 100,
        held_out: 10,
        active: 25,
        completed: 65,
        steps: [("a", 90, 80), ("b", 40, 30), ("c", 45, 40)]
            .map(step)
            .into(),
        ..Default::default()
    }
}

fn flows_of(counts: &JourneyCounts) -> Vec<Option<u64>> {
    let journey = journey_edit::document(JOURNEY, "journey", "j").unwrap();
    flows(&Diagram::of(&journey.value, &Subjects::default()), counts)
}

#[test]
fn every_flow_follows_while_nobody_ends_early() {
    assert_eq!(flows_of(&counts()), [90, 40, 15, 25, 30, 40].map(Some));
}

#[test]
fn an_early_end_leaves_only_the_flows_that_arrivals_determine() {
    let expected = [Some(90), Some(40), None, None, None, None];
    let mut converted = counts();
    converted.goals.insert("bought".to_owned(), 1);
    assert_eq!(flows_of(&converted), expected);
    let mut exited = counts();
    exited.completed -= 1;
    exited.exited.insert("moved".to_owned(), 1);
    assert_eq!(flows_of(&exited), expected);
}

#[test]
fn moved_instances_hide_all_flows() {
    let mut migrated = counts();
    migrated.active += 5;
    assert_eq!(flows_of(&migrated), [None; 6]);
    let mut reverted = counts();
    reverted.steps.get_mut("a").unwrap().entered += 1;
    reverted.steps.get_mut("b").unwrap().left += 1;
    assert_eq!(flows_of(&reverted), [None; 6]);
}
