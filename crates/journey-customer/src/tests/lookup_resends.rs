//! Unanswered address lookups are resent with backoff; a suppression is not delayed by it.

use std::sync::Arc;

use journey_types::{TimeSpan, Value};

use super::script::World;
use crate::kernel::Command;
use crate::profile::IngestMode;

const POLICY: &str = "
policy: house
channels: { email: { address: customer.traits.email, suppress_on: [complained] } }
";

/// Ingests an event, and leaves its requests to address records unanswered.
fn ingest(world: &mut World, name: &str, property: &str, text: &str) {
    let mut event = world.new_event(name);
    let value = Value::text(text);
    event.properties.insert(property.to_owned(), value);
    let (event, mode) = (Arc::new(event), IngestMode::Live);
    world.decide(&Command::Ingest { event, mode }).unwrap();
}

/// Fires the resend timer, and returns the seconds that it has waited.
fn resend(world: &mut World) -> i64 {
    let due_at = world.state.identity.resend_at.unwrap();
    let waited = due_at.since(world.now);
    world.now = due_at.plus(TimeSpan::from_ms(1));
    world.decide(&Command::FireTimers).unwrap();
    waited.ms() / 1_000
}

#[test]
fn lookups_back_off_until_a_suppression_joins_them() {
    let mut world = World::new(POLICY);
    ingest(&mut world, "identify", "email", "ann@home.example");
    let pauses = [(); 6].map(|()| resend(&mut world));
    assert_eq!(pauses, [10, 30, 90, 270, 300, 300]);

    ingest(&mut world, "message_complained", "channel", "email");
    assert_eq!([(); 3].map(|()| resend(&mut world)), [1, 3, 3]);
}
