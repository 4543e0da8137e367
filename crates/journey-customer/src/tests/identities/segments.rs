//! Segment membership through merges and splits.

use super::people::People;

const FIRST_PURCHASE: &str = "
segment: prospects
when: history.count('purchase') == 0
---
journey: first_purchase
entry: [ { event: segment_left } ]
steps: { rest: { delay: 1d } }
";

#[test]
fn a_split_raises_no_event_for_a_segment_of_the_empty_profile() {
    let mut people = People::after(FIRST_PURCHASE, "ann purchase; bob purchase; ann merge bob");
    assert_eq!(people.counts().entered, 0);
    let mut ids = ["ann", "bob"].into_iter();
    let merged = ids.find(|id| !people.states[*id].is_person()).unwrap();
    people.script(&format!("{merged} split"));
    assert!(people.states[merged].standing.met.is_empty());
    assert_eq!(people.counts().entered, 0);
}
