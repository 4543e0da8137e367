//! What people read of a pause and a stop.

use journey_client::wire;

use super::{ControlAction, intention, result};

fn control(people: u64, instances: u64) -> wire::JourneyControl {
    wire::JourneyControl {
        journey: "cart".to_owned(),
        people,
        instances,
        ..wire::JourneyControl::default()
    }
}

#[test]
fn people_and_instances_are_told_apart_only_where_they_differ() {
    let one = intention(ControlAction::pause("hold", false), &control(1, 1));
    assert_eq!(one, "pause journey cart with 1 customer in it");
    let several = intention(ControlAction::StopAndEnd { yes: true }, &control(2, 3));
    let ends = "close journey cart to new entries and end it for 2 customers (3 instances)";
    assert_eq!(several, ends);
}

#[test]
fn what_changes_nothing_says_since_when_it_is_so() {
    let mut paused = control(2, 2);
    paused.paused = Some(wire::Instruction {
        at: None,
        by: "ann".to_owned(),
        reason: String::new(),
    });
    let told = result(ControlAction::pause("hold", false), false, &paused);
    assert_eq!(told, "journey cart was already paused, since  by ann");
    paused.unanswered = 1;
    let told = result(ControlAction::pause("hold", false), true, &paused);
    assert!(
        told.contains("workers still hold 1 effect dispatched"),
        "{told}"
    );
}
