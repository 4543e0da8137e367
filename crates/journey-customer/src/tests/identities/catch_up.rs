//! After a merge, the events of each side count for the exits, goals and waits of the other side.

use std::sync::Arc;

use super::erasures::expect_nowhere;
use super::people::People;
use super::{SHOP, all};
use crate::kernel::Measure as _;
use crate::kernel::limits::{RECENT_EVENTS_MAX, RECENT_EVENTS_SIZE_BYTES_MAX};
use crate::tests::script::World;
use crate::tests::together::{HI, ORDER};

const IDENTITY: &str = "identity: house\nverified: [app]\n---";

const CART: &str = "
journey: cart
entry: [ { event: cart } ]
exit: [ { event: order, where: event.properties.total > 0 } ]
goals: [ { id: rated, event: rated, within: 1h } ]
steps:
  wait: { wait_until: [ { event: paid, next: ship }, { event: skip, next: rest }, { after: 9d, next: end } ] }
  ship: { wait_until: [ { event: paid, next: done }, { event: sent, since: entry, next: note }, { after: 9d, next: end } ] }
  rest: { delay: 1h, next: ship }
  note: { message: { content: note, channels: [push], await: sent }, next: end }
  done: { delay: 9d, next: end }
---
content: note
variants: [ { channel: push, body: Hello } ]
";

fn after(script: &str) -> People {
    People::after(&format!("{IDENTITY}{CART}"), script)
}

#[test]
fn an_order_before_the_login_ends_the_journey_in_both_directions() {
    for (one, other) in [("anonymous:1", "ann"), ("ann", "anonymous:1")] {
        let script =
            format!("{other} order k=1; {one} cart k=1; {one} cart k=2; {other} order k=2");
        let people = People::after(SHOP, &script);
        let endings = people.endings(&[&["ann login anonymous_id=1"]]);
        assert_eq!(endings, all(&["ann +anonymous:1 #1"]), "{one}");
    }
}

#[test]
fn an_exit_needs_its_filter_and_withdraws_the_queued_message() {
    let start = "a cart; a paid; a sent";
    assert_eq!(
        after(&format!("{start}; b order total=0; a merge b")).steps("b"),
        ["note"]
    );
    let people = after(&format!("{start}; b order total=5; a merge b"));
    assert!(people.steps("b").is_empty() && people.states["b"].outbox.is_empty());
    assert_eq!(people.counts().withdrawn["note"], 1);
}

#[test]
fn an_exit_frees_the_place_for_a_later_instance_of_the_other_side() {
    let people = after("b cart; a order total=5; a cart; a merge b");
    assert_eq!(people.steps("b"), ["wait"]);
    assert_eq!(people.counts().entered, 2);
}

#[test]
fn event_time_orders_events_that_arrive_together() {
    assert!(
        after("b order total=5; a cart @ago=1m; a merge b")
            .steps("b")
            .is_empty()
    );
    assert_eq!(
        after("a cart; b order total=5 @ago=1m; a merge b").steps("b"),
        ["wait"]
    );
}

#[test]
fn waits_take_the_events_in_order_and_earlier_ones_only_with_since_entry() {
    for (script, step) in [
        ("a cart; b paid", "ship"),
        ("a cart; b paid; b paid", "done"),
        ("a cart; b sent; b paid", "note"),
        ("a cart; a skip; b paid; a after 61m", "ship"),
        ("a cart; a skip; b sent; a after 61m", "note"),
        ("a cart; a paid @id=p; b paid @id=p", "ship"),
    ] {
        assert_eq!(
            after(&format!("{script}; a merge b")).steps("b"),
            [step],
            "{script}"
        );
    }
}

#[test]
fn a_goal_counts_if_its_event_was_in_time() {
    for (script, n_reached) in [
        ("a cart; b rated; a after 2h", 1),
        ("a cart; a after 2h; b rated", 0),
        ("a cart; a order total=5; b rated", 1),
        ("b rated; a cart; a order total=5", 0),
    ] {
        let counts = after(&format!("{script}; a merge b")).counts();
        assert_eq!(counts.goals.values().sum::<u64>(), n_reached, "{script}");
    }
}

#[test]
fn no_event_counts_twice_after_a_split_and_each_side_keeps_its_own() {
    let mut people = after("a cart; b paid; a merge b; a split; a merge b");
    assert_eq!(people.steps("b"), ["ship"]);
    people.script("a split; b paid; a merge b");
    assert_eq!(people.steps("b"), ["done"]);

    let start = "c cart; a paid; a merge b; a paid; b order total=5; a split";
    assert_eq!(after(&format!("{start}; a merge c")).steps("c"), ["done"]);
    assert!(after(&format!("{start}; b merge c")).steps("c").is_empty());
}

#[test]
fn an_erasure_removes_recent_events_on_both_sides_of_a_split() {
    for (stays, goes) in [("a", "secret"), ("z", "secret")] {
        let weaker = stays.min(goes);
        let people = after(&format!(
            "{stays} paid; {goes} paid x=secret; {stays} merge {goes}; {goes} paid x=secret; {stays} paid; {weaker} split; {goes} erase"
        ));
        expect_nowhere(&people, "secret");
        assert!(people.states[goes].identity.merges.recent.is_empty());
        assert!(!people.states[stays].identity.merges.recent.is_empty());
    }
}

#[test]
fn recent_events_are_bounded_and_frequent_ones_are_evicted_first() {
    let mut people = after("a cart; b order total=5");
    people.script(&["b skip"; 2 * RECENT_EVENTS_MAX].join(";"));
    assert_eq!(
        people.states["b"].identity.merges.recent.len(),
        RECENT_EVENTS_MAX
    );
    let large = format!("b skip x={}", "x".repeat(20_000));
    people.script(&[large.as_str(); 3].join(";"));
    assert!(people.states["b"].identity.merges.recent.size_bytes() <= RECENT_EVENTS_SIZE_BYTES_MAX);
    people.script("a merge b");
    assert!(people.steps("b").is_empty());
    people.script("b after 31d; b seen");
    assert!(people.states["b"].identity.merges.recent.is_empty());
}

#[test]
fn events_are_kept_only_with_a_listener_and_an_identity_document() {
    let is_unused =
        |people: &People| *people.states["a"].identity == crate::identity::Identity::default();
    assert!(is_unused(&after("a cart; a seen")));
    assert!(is_unused(&People::after(CART, "a paid")));
}

#[test]
fn a_branch_of_a_parallel_step_catches_up_too() {
    let yaml = format!("{IDENTITY}{}{HI}", ORDER.replace("both:", "wait:"));
    let steps = |script| People::after(&yaml, script).steps("b");
    assert_eq!(steps("a ordered; b paid; a merge b"), ["wait", "ship"]);
    assert_eq!(
        steps("b paid; a ordered; a merge b"),
        ["wait", "pay", "ship"]
    );
}

#[test]
fn a_paused_instance_takes_the_event_when_it_resumes() {
    let mut people = after("b cart; b skip; a sent; b after 61m");
    let mut world = World::new(&format!("{IDENTITY}{CART}"));
    world.now = people.now;
    world.instruct("pause", "cart");
    people.catalog = Arc::clone(&world.catalog);
    people.script("a merge b");
    assert_eq!(people.steps("b"), ["ship"]);
    world.now = people.now;
    world.instruct("resume", "cart");
    people.catalog = world.catalog;
    people.script("b seen");
    assert_eq!(people.steps("b"), ["note"]);
}
