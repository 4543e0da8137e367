//! The value of a goal: what is recorded for a conversion, and who reads it.

use journey_model::{Catalog, Source, check};
use journey_types::{Timestamp, Value};

use super::script::{World, run};
use crate::journeys::InstanceFact;
use crate::kernel::{Command, Conversion, FactBody};
use crate::profile::IngestMode;

const SHOP: &str = "
journey: shop
entry: [{ event: visited }]
goals:
  - { id: bought, event: bought, within: 7d, value: event.properties.total }
  - { id: refunded, event: refunded, within: 30d, value: -double(event.properties.amount) }
  - { id: rated, event: rated, within: 7d, value: 0.1 }
steps:
  test: { experiment: { arms: { a: { weight: 1, next: rest }, b: { weight: 1, next: rest } } } }
  rest: { delay: 1d }
";

fn conversions(world: &World) -> Vec<Option<Conversion>> {
    let facts = world.facts.iter();
    let conversions = facts.filter_map(|fact| match &fact.body {
        FactBody::Instance(InstanceFact::GoalReached { conversion, .. }) => Some(*conversion),
        _ => None,
    });
    conversions.collect()
}

fn send(world: &mut World, name: &str, property: &str, value: Value) {
    let mut event = world.new_event(name);
    event.properties.insert(property.to_owned(), value);
    world.command(&Command::ingest(event, IngestMode::Live));
}

#[test]
fn an_order_and_its_refund_count_exactly_also_after_the_instance_ended() {
    let mut world = World::new(SHOP);
    world.script("event visited");
    send(&mut world, "bought", "total", Value::text("19.99"));
    world.script("advance 2d\nevent rated @occurred=2026-01-06T23:00:00Z");
    send(&mut world, "refunded", "amount", Value::text("4.10"));

    let recorded: Vec<_> = conversions(&world).into_iter().flatten().collect();
    let values: Vec<_> = recorded.iter().map(|it| it.value_micros).collect();
    assert_eq!(values, [19_990_000, 100_000, -4_100_000]);
    let rated_at = Timestamp::parse("2026-01-06T23:00:00Z").unwrap();
    assert_eq!(recorded[1].occurred_at, rated_at);

    let plan = world.catalog.newest_plan(&"shop".parse().unwrap()).unwrap();
    let counts = &world.counts()[&(plan.journey.clone(), plan.version)];
    let totals = plan.goal_values(&counts.goals, &counts.goal_value_micros);
    assert_eq!(Vec::from_iter(totals.into_values()), [19.99, 0.1, -4.1]);
    let arm = counts.arms.values().next().unwrap();
    assert_eq!(arm.value_micros, 15_990_000);
    assert_eq!(arm.value_squares, 15_990_000 * 15_990_000);
}

#[test]
fn a_value_that_cannot_be_evaluated_counts_the_goal_and_is_reported() {
    for (property, value, reason) in [
        ("sum", Value::Int(5), "total"),
        ("total", Value::text("19,99"), "is not numeric"),
        ("total", Value::Null, "is not numeric"),
        ("total", Value::Int(i64::MAX), "exceeds the limit"),
        ("total", Value::Double(1e300), "exceeds the limit"),
    ] {
        let mut world = World::new(SHOP);
        world.script("event visited");
        send(&mut world, "bought", property, value);
        assert_eq!(conversions(&world)[0].unwrap().value_micros, 0);
        let counts = world.counts().into_values().next().unwrap();
        assert_eq!(counts.goals["bought"], 1);
        let lines = counts.skip_reason_lines();
        assert_eq!((lines.len(), lines[0].code), (1, "goal_value_invalid"));
        assert!(lines[0].text.contains(reason), "{}", lines[0].text);
    }
}

#[test]
fn a_decision_learns_from_the_computed_value() {
    let yaml = "
journey: help
entry: [{ event: stuck }]
goals: [{ id: done, event: done, value: event.properties.total }]
steps:
  choose: { decide: { placement: offer, arms: [video, chat], score: { video: 2, chat: 1 } } }
  video: { delay: 9d }
  chat: { delay: 9d }
";
    let journal = run(yaml, "event stuck\nevent done total=42\nadvance 2d");
    assert!(journal.contains("video had the reward 42"), "{journal}");
}

#[test]
fn the_value_of_a_goal_passes_the_check() {
    let report = check(&[Source::new("a.yaml", SHOP)], &Catalog::default());
    assert!(report.is_publishable() && !report.render().contains("would"));
}
