//! Reservations follow merges and splits, and end with an erasure.

use super::people::People;
use crate::tests::reservations::{command, summary};

const HOUSE: &str = "
policy: house
purposes: { ads: { default: granted } }
caps: { daily: { max: 2, per: 1d } }
";

/// Sends a call that names `identifier` to the customer `at`.
fn call(people: &mut People, identifier: &str, at: &str, line: &str) -> String {
    summary(people.command(at, &command(identifier, line)).unwrap())
}

#[test]
fn a_reservation_moves_with_a_merge_and_is_not_missed_on_the_way() {
    let mut people = People::after(HOUSE, "anonymous:1 seen; b seen");
    let a = "anonymous:1";
    assert_eq!(call(&mut people, a, a, "reserve 1"), "letter");
    assert_eq!(call(&mut people, "b", "b", "reserve 2"), "letter");
    people.line("anonymous:1 merge b").unwrap();
    assert_eq!(call(&mut people, a, a, "confirm 1"), "see b");
    assert_eq!(call(&mut people, a, "b", "confirm 1"), "AwaitsIdentity");
    people.settle();
    let denied = call(&mut people, a, "b", "reserve 3");
    assert!(denied.starts_with("cap_reached: daily"), "{denied}");
    assert_eq!(call(&mut people, a, "b", "confirm 1"), "confirmed");
    assert_eq!(call(&mut people, "b", "b", "release 2"), "released");
    assert_eq!(call(&mut people, a, "b", "reserve 3"), "letter");
}

#[test]
fn after_a_split_both_sides_hold_the_place_and_a_second_merge_counts_it_once() {
    let mut people = People::after(HOUSE, "a seen; b seen; a merge b");
    assert_eq!(call(&mut people, "a", "b", "reserve 1"), "letter");
    people.line("a split").unwrap();
    assert_eq!(call(&mut people, "a", "a", "confirm 1"), "AwaitsIdentity");
    people.settle();
    assert_eq!(people.states["b"].contact.open_reservations().count(), 1);
    assert_eq!(call(&mut people, "a", "a", "confirm 1"), "confirmed");
    people.script("a merge b");
    let uses = crate::cap_uses(&people.states["b"], &people.catalog, people.now);
    assert_eq!((uses[0].n_used, uses[0].n_reserved), (1, 0));
}

#[test]
fn an_erasure_removes_reservations() {
    let mut people = People::after(HOUSE, "a seen");
    assert_eq!(call(&mut people, "a", "a", "reserve 1"), "letter");
    people.script("a erase");
    assert_eq!(people.states["a"].contact.reservations, []);
    assert_eq!(people.states["a"].next_due_at(), None);
    assert_eq!(call(&mut people, "a", "a", "confirm 1"), "unknown");
    assert_eq!(call(&mut people, "a", "a", "reserve 2"), "customer_erased");
}
