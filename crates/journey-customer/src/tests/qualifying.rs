//! Entries without an event: by starting to meet a condition, and after another journey.

mod dates;
mod new_customers;
mod pending;

use insta::assert_snapshot;

use super::script::{World, run};
use crate::journeys::{EntryFact, InstanceFact};
use crate::kernel::{Fact, FactBody, TurnFact};

/// The outcome of every trigger so far: `entered` with the key, or the reason why not.
fn outcomes(world: &World) -> Vec<String> {
    let of_fact = |fact: &Fact| match &fact.body {
        FactBody::Instance(InstanceFact::Entered(it)) => {
            vec![
                it.key
                    .as_ref()
                    .map_or_else(|| "entered".to_owned(), |key| format!("entered {key}")),
            ]
        }
        FactBody::Entry(EntryFact::Refused { reason, .. }) => vec![reason.clone()],
        FactBody::Turn(TurnFact::ConditionsUnmet { conditions }) => conditions
            .iter()
            .map(|it| it.skip_reason.code().to_owned())
            .collect(),
        _ => Vec::new(),
    };
    world.facts.iter().flat_map(of_fact).collect()
}

/// The customer after a script whose lines are separated by `;`.
fn after(yaml: &str, script: &str) -> World {
    let script = script.replace(';', "\n");
    // Also checks that duplicates and restarts change nothing.
    run(yaml, &script);
    let mut world = World::new(yaml);
    world.script(&script);
    world
}

/// A journey with these triggers, in which the customer waits for a day.
fn resting(triggers: &str) -> String {
    format!("journey: j\nentry: [ {triggers} ]\nsteps: {{ rest: {{ delay: 1d }} }}\n")
}

/// The segment `s`, and a journey that its new members enter.
fn by_segment(condition: &str) -> String {
    let journey = resting("{ event: segment_entered, where: event.properties.segment == 's' }");
    format!("segment: s\nwhen: {condition}\n---\n{journey}")
}

/// Journeys that are triggered by the same condition: directly, and through a segment.
fn by_condition(condition: &str) -> [String; 2] {
    [
        resting(&format!("{{ qualify: {condition:?} }}")),
        by_segment(&format!("{condition:?}")),
    ]
}

const VIP: &str = r#"
journey: vip
entry: [ { qualify: 'customer.traits.?plan.orValue("") == "gold"' } ]
steps: { rest: { delay: 1d } }
"#;

const LAPSED: &str = r#"
journey: lapsed
entry: [ { qualify: 'history.count("purchase", "30d") == 0 && history.count("purchase") > 0' } ]
steps: { rest: { delay: 1d } }
"#;

/// The journal lines about accepted and rejected entries.
fn entries(journal: &str) -> String {
    let is_entry = |line: &&str| line.contains(" entered ") || line.contains("entry into");
    let lines = journal.lines().filter(is_entry);
    lines.fold(String::new(), |text, line| text + line + "\n")
}

#[test]
fn a_newly_qualifying_customer_enters_once() {
    let script = "event visited
        event identify plan=gold
        event visited
        event identify city=Kyiv
        advance 3d
        event identify plan=blue
        event identify plan=gold";
    assert_snapshot!(run(VIP, script), @r#"
    01-05 09:00 event visited
    01-05 09:00 event identify plan="gold"
    01-05 09:00 trait plan = "gold"
    01-05 09:00 standing conditions: 1 became true, 0 became false
    01-05 09:00 #1 entered vip v1 at rest by its `qualify`
    01-05 09:00 #1 waits: delay due 2026-01-06T09:00:00Z
    01-05 09:00 event visited
    01-05 09:00 event identify city="Kyiv"
    01-05 09:00 trait city = "Kyiv"
    01-06 09:00:00.001 #1 timer fired: delay, due 2026-01-06T09:00:00Z
    01-06 09:00:00.001 #1 rest -> end
    01-06 09:00:00.001 #1 ended: completed
    01-08 09:00 event identify plan="blue"
    01-08 09:00 trait plan = "blue"
    01-08 09:00 standing conditions: 0 became true, 1 became false
    01-08 09:00 event identify plan="gold"
    01-08 09:00 trait plan = "gold"
    01-08 09:00 standing conditions: 1 became true, 0 became false
    01-08 09:00 #2 entered vip v1 at rest by its `qualify`
    01-08 09:00 #2 waits: delay due 2026-01-09T09:00:00Z
    "#);
}

#[test]
fn the_first_thing_that_is_heard_of_a_customer_may_let_them_in() {
    assert_snapshot!(entries(&run(VIP, "event identify plan=gold")), @"01-05 09:00 #1 entered vip v1 at rest by its `qualify`");
}

#[test]
fn time_alone_lets_somebody_in() {
    let script = "event purchase \n advance 5d \n event purchase \n advance 60d \n event purchase \n advance 31d";
    assert_snapshot!(entries(&run(LAPSED, script)), @"
    02-09 09:00:00.001 #1 entered lapsed v1 at rest by its `qualify`
    04-10 09:00:00.001 #2 entered lapsed v1 at rest by its `qualify`
    ");
}

#[test]
fn a_customer_who_qualifies_at_publish_does_not_enter() {
    let mut world =
        World::new("journey: other\nentry: [{ event: e }]\nsteps: { rest: { delay: 1d } }");
    world.script("event identify plan=gold \n event purchase \n advance 40d");
    world.publish(VIP);
    world.publish(LAPSED);
    world.script("visit \n event visited \n event identify plan=blue \n event identify plan=gold \n event purchase \n advance 31d");
    assert_snapshot!(entries(&world.journal()), @"
    02-14 09:00 #1 entered vip v1 at rest by its `qualify`
    03-16 09:00:00.001 #2 entered lapsed v1 at rest by its `qualify`
    ");
}

#[test]
fn a_condition_that_is_asked_no_longer_is_forgotten() {
    let mut world = World::new(VIP);
    world.script("event identify plan=gold");
    assert_eq!(world.state.conditions.met.len(), 1);
    world.publish("journey: vip\nentry: [{ event: e }]\nsteps: { rest: { delay: 1d } }");
    world.script("event visited");
    assert!(world.state.conditions.met.is_empty());
}

#[test]
fn historical_events_update_conditions_without_entries() {
    let script = "history identify plan=gold
        event visited
        event identify plan=blue
        event identify plan=gold";
    assert_snapshot!(entries(&run(VIP, script)), @"01-05 09:00 #1 entered vip v1 at rest by its `qualify`");
}

#[test]
fn a_customer_who_still_qualifies_reenters() {
    let again = "reentry: { again: while_qualified, min_gap: 7d }\nsteps:";
    let journey = VIP.replace("steps:", again);
    let script = "event identify plan=gold
        advance 10d
        event identify plan=blue
        advance 30d
        event identify plan=gold
        advance 1d";
    assert_snapshot!(entries(&run(&journey, script)), @"
    01-05 09:00 #1 entered vip v1 at rest by its `qualify`
    01-12 09:00:00.001 #2 entered vip v1 at rest by its `qualify`
    02-14 09:00 #3 entered vip v1 at rest by its `qualify`
    ");
}

#[test]
fn a_customer_who_still_qualifies_enters_again_after_an_edit() {
    let again = "reentry: { again: while_qualified, min_gap: 7d }\nsteps:";
    let journey = VIP.replace("steps:", again);
    for (old, new, rest) in [("== \"gold\"", "!= \"\"", "5d"), ("7d", "5d", "3d")] {
        let mut world = after(&journey, "event identify plan=gold; advance 3d");
        world.publish(&journey.replace(old, new));
        world.script("visit\n advance 1h");
        assert_eq!(outcomes(&world), ["entered"], "{new}");
        world.script(&format!("advance {rest}"));
        assert_eq!(outcomes(&world), ["entered", "entered"], "{new}");
    }
}

#[test]
fn an_entry_that_falls_due_during_a_pause_starts_at_the_resume() {
    let again = "reentry: { again: while_qualified, min_gap: 7d }\nsteps:";
    let journey = VIP.replace("steps:", again);
    let script = "event identify plan=gold
        advance 6d
        pause vip
        advance 2d
        resume vip
        visit
        advance 2d";
    assert_snapshot!(entries(&run(&journey, script)), @"
    01-05 09:00 #1 entered vip v1 at rest by its `qualify`
    01-12 09:00:00.001 entry into vip by its `qualify` waits for the resume
    01-13 09:00 #2 entered vip v1 at rest by its `qualify`
    ");
}

#[test]
fn journeys_that_qualify_one_another_at_once_come_to_an_end() {
    let journey = |id: &str, from: u8, to: u8| {
        format!(
            "journey: {id}\nentry: [{{ qualify: customer.traits.?x == optional.of({from}) }}]\nsteps: {{ tell: {{ update: {{ traits.x: {to} }} }} }}\n"
        )
    };
    let both = journey("a", 1, 2) + "---\n" + &journey("b", 2, 1);
    let journal = run(&both, "event identify x=1");
    assert_eq!(journal.matches(" entered ").count(), 16, "{journal}");
    assert!(journal.contains("rejected: too_deep"), "{journal}");
}

const WELCOME: &str = r"
journey: welcome
entry: [ { event: signed_up } ]
reentry: { on_conflict: restart }
goals: [ { id: bought, event: bought, exit: true } ]
exit: [ { event: left, reason: left } ]
steps: { rest: { delay: 1d } }
---
";

fn following(rule: &str) -> String {
    let next = format!(
        "journey: next\nentry: [ {rule} ]\nreentry: {{ concurrent: 9 }}\nsteps: {{ rest: {{ delay: 90d }} }}"
    );
    format!("{WELCOME}{next}")
}

#[test]
fn completing_a_journey_triggers_another() {
    let script = "event signed_up
        advance 2d
        event signed_up
        event bought
        event signed_up
        event left
        event signed_up
        event signed_up";
    assert_snapshot!(entries(&run(&following("{ journey: welcome }"), script)), @"
    01-05 09:00 #1 entered welcome v1 at rest
    01-06 09:00:00.001 #2 entered next v1 at rest after welcome ended: completed
    01-07 09:00 #3 entered welcome v1 at rest
    01-07 09:00 #4 entered next v1 at rest after welcome ended: bought
    01-07 09:00 #5 entered welcome v1 at rest
    01-07 09:00 #6 entered welcome v1 at rest
    01-07 09:00 #7 entered welcome v1 at rest
    ");
    let exits = "{ journey: welcome, outcomes: [bought, 'exited:left'] }";
    assert_snapshot!(entries(&run(&following(exits), script)), @"
    01-05 09:00 #1 entered welcome v1 at rest
    01-07 09:00 #2 entered welcome v1 at rest
    01-07 09:00 #3 entered next v1 at rest after welcome ended: bought
    01-07 09:00 #4 entered welcome v1 at rest
    01-07 09:00 #5 entered next v1 at rest after welcome ended: exited:left
    01-07 09:00 #6 entered welcome v1 at rest
    01-07 09:00 #7 entered welcome v1 at rest
    ");
}

#[test]
fn journeys_that_follow_one_another_at_once_come_to_an_end() {
    let journey = |id: &str, after: &str| {
        format!(
            "journey: {id}\nentry: [{{ event: {id} }}, {{ journey: {after} }}]\nsteps: {{ tell: {{ update: {{ traits.x: 1 }} }} }}\n---\n"
        )
    };
    let both = journey("a", "b") + &journey("b", "a");
    let journal = run(both.trim_end_matches("---\n"), "event a");
    assert_eq!(journal.matches(" entered ").count(), 17, "{journal}");
    assert!(journal.contains("rejected: too_deep"), "{journal}");
}

#[test]
fn a_failed_condition_is_reported_when_its_input_changes() {
    let journey = VIP.replace("?plan.orValue(\"\")", "plan");
    let script = "history visited
        event visited
        event identify city=Kyiv
        event identify plan=gold
        event identify plan=null";
    let journal = run(&journey, script);
    assert_eq!(journal.matches("not evaluated").count(), 1, "{journal}");
}

#[test]
fn an_edit_of_automatic_reentry_starts_a_sweep() {
    let journey = |rules: &str| VIP.replace("steps:", &format!("reentry: {{ {rules} }}\nsteps:"));
    let weekly = "again: while_qualified, min_gap: 7d";
    for (before, after, n_sweeps) in [
        ("again: always", weekly, 1),
        ("again: while_qualified, min_gap: 60d", weekly, 1),
        (weekly, weekly, 0),
        (weekly, "again: always", 0),
    ] {
        let world = World::new(&journey(before));
        let source = journey_model::Source::new("test.yaml", journey(after).as_str());
        let report = journey_model::check(&[source], &world.catalog);
        assert_eq!(report.new_conditions.len(), n_sweeps, "{before} to {after}");
    }
}

#[test]
fn a_release_evaluates_the_conditions_that_were_published_meanwhile() {
    let mut world = World::new(&resting("{ event: go }"));
    world.script("event identify plan=gold\n park bang");
    // Unlike `publish`, `adopt` leaves no sweep pending.
    world.adopt(&World::new(&by_segment(
        "customer.traits.?plan.orValue('') != ''",
    )));
    world.script("release");
    assert_eq!(world.segments(), ["s"]);
    world.script("event identify plan=silver");
    assert!(world.state.instances.is_empty(), "{}", world.journal());
}
