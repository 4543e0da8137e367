//! A text that waits for the scorer follows merges, splits and erasures.

use super::people::People;
use crate::tests::text_scoring::{SCORER, answer};

const NEGATIVE: &str = r#"{"sentiment": -1}"#;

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
