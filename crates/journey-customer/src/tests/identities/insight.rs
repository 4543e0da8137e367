//! The purchase table and unscored texts follow merges, splits, erasures and expiry.

use std::collections::BTreeMap;

use super::people::People;
use crate::insight::ModelKey;
use crate::tests::purchases::POLICY;
use crate::tests::text_scoring::{SCORER, answer};

const NEGATIVE: &str = r#"{"sentiment": -1}"#;

const ANN: &str = "ann order total=10.1 @ago=40d; ann order total=7 @ago=3d";
const BOB: &str = "bob order total=0.3 @ago=20d; bob refund total=0.1";

/// The numbers of signals, unscored texts and waiting calls.
fn counts(people: &People, id: &str) -> [usize; 3] {
    let state = &people.states[id];
    let n_unscored = state.care.n_unscored_texts(people.now);
    [state.care.curve.len(), n_unscored, state.outbox.len()]
}

#[test]
fn a_result_for_the_merged_customer_counts_once_for_the_survivor() {
    let mut people = People::after(SCORER, "a chat text=one; b chat text=two");
    let [claim, settle] = answer(&people.states["a"], NEGATIVE);
    people.command("a", &claim).unwrap();
    people.script("a merge b");
    assert_eq!(counts(&people, "b"), [0, 2, 2]);
    for _ in 0..2 {
        people.command("a", &settle).unwrap();
        people.settle();
    }
    assert_eq!(counts(&people, "b"), [1, 1, 1]);
}

#[test]
fn a_split_gives_a_waiting_text_back_to_its_author() {
    let script = "a chat text=one; b seen; a merge b; a chat text=two; b chat text=own; a split";
    let mut people = People::after(SCORER, script);
    assert_eq!((counts(&people, "a")[2], counts(&people, "b")[2]), (2, 1));
    for command in answer(&people.states["a"], NEGATIVE) {
        people.command("a", &command).unwrap();
    }
    assert_eq!((counts(&people, "a")[0], counts(&people, "b")[0]), (1, 0));
}

#[test]
fn an_erasure_deletes_a_waiting_text_and_ignores_its_result() {
    let mut people = People::after(SCORER, "a chat text=s3cr3t");
    let [claim, settle] = answer(&people.states["a"], NEGATIVE);
    people.command("a", &claim).unwrap();
    people.script("a erase");
    let erased = people.states["a"].clone();
    drop(people.command("a", &settle));
    assert_eq!(people.states["a"], erased);
    assert_eq!(counts(&people, "a"), [0, 0, 0]);
    assert!(!format!("{erased:?}").contains("s3cr3t"));
}

/// The nonzero terms of the table, summed over all customers' partitions.
fn table(script: &str) -> BTreeMap<(ModelKey, usize), i128> {
    let retention = "retention: { old: { customers: all, inactive_for: 7d } }";
    let counts = People::after(&format!("{POLICY}{retention}"), script).counts();
    let terms = counts.learned.iter().flat_map(|(key, sums)| {
        let terms = sums.terms.iter().enumerate();
        terms.map(|(at, term)| ((key.clone(), at), *term))
    });
    terms.filter(|(_, term)| *term != 0).collect()
}

#[test]
fn the_table_depends_only_on_the_purchases_of_each_customer() {
    let both = format!("{ANN}; {BOB}");
    let (apart, as_one) = (table(&both), table(&both.replace("bob", "ann")));
    assert_ne!(apart, as_one);
    assert_eq!(table(&format!("{both}; ann merge bob")), as_one);
    assert_eq!(table(&format!("{both}; ann merge bob; ann split")), apart);
    assert_eq!(table(&format!("{both}; bob erase")), table(ANN));
    assert!(table(&format!("{both}; ann merge bob; bob erase")).is_empty());
    assert!(table(&format!("{ANN}; ann after 8d; ann expire")).is_empty());
}
