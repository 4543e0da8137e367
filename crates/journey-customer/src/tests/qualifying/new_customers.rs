//! Conditions that hold for an empty profile, and conditions that cannot be evaluated.

use super::{after, by_condition, by_segment, outcomes, resting};
use crate::tests::script::World;

const NOT_GOLD: &str = "customer.traits.?plan.orValue('') != 'gold'";

#[test]
fn a_new_customer_enters_once() {
    for condition in [
        NOT_GOLD,
        "history.absent('purchase', '7d')",
        "history.count('purchase') == 0",
    ] {
        for yaml in by_condition(condition) {
            let world = after(
                &yaml,
                "event identify plan=free; advance 2d; event identify plan=blue",
            );
            assert_eq!(outcomes(&world), ["entered"], "{yaml}");
        }
    }
}

#[test]
fn an_enroll_call_also_introduces_a_customer() {
    let [qualifying, _] = by_condition(NOT_GOLD);
    let other = resting("{ api: enroll }").replace("journey: j", "journey: other");
    let world = after(&format!("{qualifying}---\n{other}"), "enroll other");
    assert_eq!(outcomes(&world), ["entered", "entered"]);
}

#[test]
fn a_first_event_that_makes_the_condition_false_triggers_nothing() {
    for yaml in by_condition(NOT_GOLD) {
        let world = after(&yaml, "event identify plan=gold");
        assert!(outcomes(&world).is_empty(), "{yaml}");
        assert!(!world.journal().contains("segment_left"), "{yaml}");
    }
}

#[test]
fn the_first_event_already_sees_the_segment() {
    let journey = resting("{ event: visited, where: \"'s' in customer.segments\" }");
    let world = after(
        &format!("segment: s\nwhen: {NOT_GOLD}\n---\n{journey}"),
        "event visited",
    );
    assert_eq!(outcomes(&world), ["entered"]);
}

#[test]
fn imported_and_earlier_customers_do_not_enter() {
    for yaml in by_condition(NOT_GOLD) {
        let imported = after(&yaml, "history identify plan=free; event visited");
        assert!(outcomes(&imported).is_empty(), "{yaml}");
        let mut earlier = after(&resting("{ event: other }"), "event visited");
        earlier.publish(&yaml);
        earlier.script("event visited \n visit \n event identify plan=free");
        assert!(outcomes(&earlier).is_empty(), "{yaml}");
    }
}

#[test]
fn a_condition_that_fails_for_a_new_customer_is_reported_once() {
    let [yaml, _] = by_condition("customer.traits.pln == 'gold'");
    let world = after(&yaml, "event identify plan=gold; event visited");
    assert_eq!(outcomes(&world), ["not_evaluated"]);
}

#[test]
fn the_failure_of_a_segment_is_reported_for_the_journeys_that_it_triggers() {
    let unrelated = resting("{ event: segment_entered, where: event.properties.segment == 't' }");
    let unrelated = unrelated.replace("journey: j", "journey: other");
    let segment = by_segment("customer.traits.age > 17");
    let yaml = format!("{segment}---\nsegment: t\nwhen: has(customer.traits.t)\n---\n{unrelated}");
    let world = after(&yaml, "event identify age=old");
    assert_eq!(outcomes(&world), ["not_evaluated"]);
    let journal = world.journal();
    assert!(
        journal.contains("no entry into j v1") && journal.contains("segment `s`"),
        "{journal}"
    );
}

#[test]
fn the_failure_of_a_schedule_is_reported_once_per_version() {
    let yaml = resting("{ schedule: 0 10 * * *, zone: customer, where: customer.traits.age > 17 }");
    let mut world = after(&yaml, "event visited; advance 5d");
    assert_eq!(outcomes(&world), ["not_evaluated"]);
    world.publish(&yaml.replace("17", "20"));
    world.script("advance 5d \n event identify age=30 \n advance 12h");
    assert_eq!(
        outcomes(&world),
        ["not_evaluated", "not_evaluated", "entered"]
    );
}

#[test]
fn the_failure_of_a_launch_filter_is_reported_once() {
    let script =
        "event visited; ask { launch: j, where: customer.traits.age > 17 }; event visited; visit";
    assert_eq!(
        outcomes(&after(&resting("{ api: enroll }"), script)),
        ["not_evaluated"]
    );
}

#[test]
fn conditions_can_be_evaluated_on_demand() {
    let results = |world: &World| {
        let plan = world.catalog.newest_plan(&"j".parse().unwrap()).unwrap();
        let conditions =
            world
                .state
                .trigger_conditions(&world.catalog, plan, &world.learned, world.now);
        conditions
            .into_iter()
            .map(|it| it.result.ok())
            .collect::<Vec<_>>()
    };
    for yaml in by_condition("customer.traits.age > 17") {
        assert_eq!(results(&after(&yaml, "event visited")), [None]);
        assert_eq!(
            results(&after(&yaml, "event identify age=9")),
            [Some(false)]
        );
    }
}
