//! Waits for dates in the customer's zone, and declared traits that journeys write.

use journey_types::Value;

use super::operations::ends;
use super::script::{World, run};
use crate::messaging::ConsentStatement;

const REMINDER: &str = "
journey: reminder
entry: [ { event: booked } ]
steps:
  rest: { delay: { until: entry.properties.day, offset: -1d }, next: last }
  last: { wait_until: [ { at: entry.properties.day } ] }
";

#[test]
fn a_wait_reads_every_spelling_in_the_customers_zone() {
    for (day, due_at) in [
        ("2026-03-01", "2026-02-27T23:00:00Z"),
        // The day before has 23 hours.
        ("2026-03-30", "2026-03-28T23:00:00Z"),
        ("2026-03-01T10:00:00", "2026-02-28T09:00:00Z"),
        ("1772359200", "2026-02-28T10:00:00Z"),
        ("1772359200000", "2026-02-28T10:00:00Z"),
    ] {
        let mut world = World::new(REMINDER);
        world.script(&format!(
            "event identify zone=Europe/Berlin\n event booked day={day}"
        ));
        assert_eq!(ends(&world)[0].to_string(), due_at, "{day}");
    }
    let journal = run(REMINDER, "event booked day=3");
    assert!(journal.contains("parked: `3` is not a date"), "{journal}");
}

#[test]
fn steps_convert_declared_traits_or_fail() {
    for step in [
        "update: { traits.points: entry.properties.n.trim() }",
        "emit: { event: identify, properties: { points: entry.properties.n.trim() } }",
    ] {
        let mut world = World::new(&format!(
            "schema: shop\ntraits: {{ points: int }}\n---\njourney: earn\nentry: [ {{ event: earned }} ]\nsteps: {{ write: {{ {step} }} }}"
        ));
        world.script("event earned n='9'\n event earned n=many");
        assert_eq!(
            world.state.profile.traits["points"],
            Value::Int(9),
            "{step}"
        );
        let journal = world.journal();
        assert!(
            journal.contains("trait `points` is declared int"),
            "{journal}"
        );
    }
}

#[test]
fn only_an_opt_out_overrides_a_schema() {
    let mut world = World::new("schema: shop\ntraits: { points: int }");
    let context = |answer| {
        let path = ["ads", "categoryPreferences", "consent"].into_iter();
        path.fold(Value::Bool(answer), |it, name| {
            Value::Map([(name.to_owned(), it)].into())
        })
    };
    for (name, property, value, overrides) in [
        ("identify", "context", context(false), true),
        ("identify", "context", context(true), false),
        ("unsubscribed", "channel", Value::text("sms"), true),
        ("consent", "granted", Value::Bool(false), true),
        ("consent", "granted", Value::Bool(true), false),
    ] {
        let mut event = world.new_event(name);
        event.properties = [
            (property.to_owned(), value),
            ("points".to_owned(), Value::text("many")),
        ]
        .into();
        let is_rejected = world.catalog.schemas.conform(&mut event).is_err();
        assert_eq!(is_rejected, name == "identify");
        assert_eq!(event.properties.contains_key("points"), !is_rejected);
        assert_eq!(
            ConsentStatement::overrides_schema(&event, &world.catalog),
            overrides,
            "{event:?}"
        );
    }
}
