//! New customers and pending entries in merges and erasures.

use std::sync::Arc;

use journey_model::{Instruction, JourneyControl};

use super::people::People;
use crate::Command;

const UPSELL: &str = r#"
identity: house
verified: [app]
---
journey: upsell
entry: [ { qualify: 'customer.traits.?plan.orValue("") != "gold"' }, { event: asked } ]
exit: [ { event: declined } ]
steps: { wait: { delay: 1h } }
"#;

fn control(people: &mut People, control: JourneyControl) {
    let controls = &mut Arc::make_mut(&mut people.catalog).controls;
    Arc::make_mut(controls).insert("upsell".parse().unwrap(), control);
}

#[test]
fn a_new_browser_of_a_known_customer_causes_no_entry() {
    for (known, n_entries) in [
        ("ann identify plan=gold", 0),
        ("ann visit; ann after 2h", 1),
    ] {
        let people = People::after(
            UPSELL,
            &format!("{known}; anonymous:b visit; anonymous:b merge ann"),
        );
        assert_eq!(people.counts().entered, n_entries, "{known}");
        assert!(people.steps("ann").is_empty());
    }
}

#[test]
fn a_visitor_enters_on_becoming_a_customer() {
    for (visit, n_entries) in [("visit", 1), ("identify plan=gold", 0)] {
        let people = People::after(
            UPSELL,
            &format!("anonymous:b {visit}; anonymous:b merge ann; ann visit"),
        );
        assert_eq!(people.counts().entered, n_entries, "{visit}");
    }
}

#[test]
fn pending_entries_follow_the_person() {
    for (script, n_running) in [
        ("anonymous:b asked; anonymous:b merge ann", 1),
        (
            "anonymous:b asked; anonymous:b merge ann; anonymous:b asked; ann asked; anonymous:b split",
            1,
        ),
        (
            "anonymous:b asked; ann after 1m; ann declined; anonymous:b merge ann",
            0,
        ),
        (
            "anonymous:b asked; anonymous:b merge ann; ann erase; ann readmit",
            0,
        ),
    ] {
        let mut people = People::after(UPSELL, "ann identify plan=gold");
        let paused = JourneyControl {
            paused: Some(Instruction::new(people.now, "ops")),
            queues_events: true,
            ..JourneyControl::default()
        };
        control(&mut people, paused.clone());
        people.script(script);
        assert_eq!(
            people.states["ann"].journeys.pending.len(),
            n_running,
            "{script}"
        );
        let resumed = paused.resume(people.now).unwrap();
        control(&mut people, resumed);
        people.command("ann", &Command::FollowControls).unwrap();
        assert_eq!(people.steps("ann").len(), n_running, "{script}");
    }
}

#[test]
fn an_event_that_was_queued_before_a_merge_returns_in_a_split() {
    let yaml = "
journey: order
entry: [ { event: placed } ]
key: event.properties.k
reentry: { on_conflict: queue }
steps: { wait: { delay: 1h } }";
    // At the split, the entry is still queued or has already started.
    for script in ["a split; a after 61m; b after 1s", "b after 61m; a split"] {
        let mut people = People::after(yaml, "a placed k=1; a placed k=1; b placed k=2; a merge b");
        people.script(script);
        assert_eq!(people.steps("a"), ["1wait"], "{script}");
        assert!(people.steps("b").is_empty(), "{script}");
    }
}

#[test]
fn a_resumed_pending_entry_belongs_to_its_identifier() {
    for (script, holder) in [("b seen", "b"), ("c identify plan=gold; b merge c", "c")] {
        let merged = "a identify plan=gold; b identify plan=gold; a merge b";
        let mut people = People::after(UPSELL, merged);
        let paused = JourneyControl {
            paused: Some(Instruction::new(people.now, "ops")),
            queues_events: true,
            ..JourneyControl::default()
        };
        control(&mut people, paused.clone());
        people.script(&format!("a asked note=secret; {script}"));
        let resumed = paused.resume(people.now).unwrap();
        control(&mut people, resumed);
        people.command(holder, &Command::FollowControls).unwrap();
        assert_eq!(people.steps(holder), ["wait"], "{script}");

        people.script("a split");
        assert!(people.steps(holder).is_empty(), "{script}");
        people.script("a erase");
        super::erasures::expect_nowhere(&people, "secret");
    }
}
