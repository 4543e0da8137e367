//! The message log: which texts are stored, their limits and their expiry.

use journey_types::MessageStatus;

use super::script::World;
use crate::kernel::FactBody;
use crate::kernel::stored_constants::{FINISHED_MESSAGES_MAX, LOG_ENTRIES_MAX, LOG_SIZE_BYTES_MAX};
use crate::messaging::ContactFact;

const JOURNEYS: &str = r#"
policy: house
purposes: { news: { default: granted } }
---
journey: letter
entry: [ { event: published } ]
policy: { purpose: news }
steps: { tell: { message: { content: note, channels: [email] } } }
---
journey: reset
entry: [ { event: forgot } ]
policy: { purpose: service }
steps: { tell: { message: { content: note, channels: [email] } } }
---
content: note
variants: [ { channel: email, subject: "{{ entry.properties.n }}", body: "{{ customer.traits.filler | default('Hi') }}" } ]
"#;

fn logging(settings: &str) -> World {
    let mut world = World::new(JOURNEYS);
    world.publish(&format!("policy: log\nmessage_log: {{ {settings} }}"));
    world.script("event identify email=ann@home.example");
    world
}

fn send(world: &mut World, event: &str, n: usize) {
    world.script(&format!("event {event} n={n}\nclaim\nack\nadvance 1m"));
}

/// The subjects in the log, oldest first.
fn subjects(world: &World) -> Vec<&str> {
    let entries = world
        .state
        .contact
        .messages
        .values()
        .filter_map(|it| it.log.as_deref());
    entries
        .filter_map(|it| Some(it.rendered.get("subject")?.as_str()))
        .collect()
}

#[test]
fn only_the_messages_that_a_policy_covers_are_stored() {
    let mut world = World::new(JOURNEYS);
    send(&mut world, "published", 1);
    assert_eq!(
        (subjects(&world), world.state.next_wake_at()),
        (vec![], None)
    );

    for (settings, expected) in [
        ("", "1"),
        ("purposes: [service]", "2"),
        ("journeys: [letter]", "1"),
    ] {
        let mut world = logging(settings);
        send(&mut world, "published", 1);
        send(&mut world, "forgot", 2);
        assert_eq!(subjects(&world), [expected], "{settings}");
    }
}

#[test]
fn the_log_has_the_address_of_the_dispatch_and_the_journal_repeats_no_text() {
    let mut world = logging("");
    world.script("event published n=1\nevent identify email=ann@work.example");
    assert_eq!(subjects(&world), [""; 0]);
    world.script("claim\ndeliver");
    let message = world.state.contact.messages.values().next().unwrap();
    assert_eq!(message.status, MessageStatus::Delivered);
    assert_eq!(
        message.log.as_ref().unwrap().address.as_deref(),
        Some("ann@work.example")
    );
    let entries = world.facts.iter().filter_map(|fact| {
        let FactBody::Contact(ContactFact::StatusChanged { message, .. }) = &fact.body else {
            return None;
        };
        Some(message.log.as_ref()?.rendered.len())
    });
    assert_eq!(entries.max(), Some(0));
}

#[test]
fn a_timer_deletes_the_text_and_leaves_the_counts() {
    let mut world = logging("keep_for: 2d");
    (0..15).for_each(|n| send(&mut world, "published", n));
    world.script("advance 1d");
    send(&mut world, "published", 99);
    assert_eq!(subjects(&world).len(), 16);
    let counts = world.counts();

    world.script("advance 1d");
    assert_eq!(subjects(&world), ["99"]);
    world.script("advance 1d");
    assert_eq!(
        (subjects(&world), world.state.next_wake_at()),
        (vec![], None)
    );
    assert_eq!(world.state.contact.messages.len(), FINISHED_MESSAGES_MAX);
    assert_eq!(world.counts(), counts);
}

#[test]
fn a_full_log_evicts_its_oldest_messages() {
    let mut world = logging("");
    (0..=LOG_ENTRIES_MAX).for_each(|n| send(&mut world, "published", n));
    assert_eq!(
        (subjects(&world).len(), subjects(&world)[0]),
        (LOG_ENTRIES_MAX, "1")
    );

    world.script(&format!(
        "event identify filler={}",
        "x".repeat(LOG_SIZE_BYTES_MAX / 5)
    ));
    (200..206).for_each(|n| send(&mut world, "published", n));
    assert_eq!(subjects(&world), ["202", "203", "204", "205"]);
    assert_eq!(
        world.state.contact.messages.len(),
        4 + FINISHED_MESSAGES_MAX
    );
}

#[test]
fn a_browser_link_stores_only_a_text_that_cannot_be_rendered_again() {
    for (subject, expected) in [("{{ entry.properties.n }}", &["1"][..]), ("News", &[])] {
        let mut world = World::new(JOURNEYS);
        world.publish(&format!(
            "content: note\nvariants: [ {{ channel: email, subject: '{subject}', body: '{{{{ browser_url }}}}' }} ]"
        ));
        send(&mut world, "published", 1);
        world.script("advance 29d");
        assert_eq!(subjects(&world), expected);
        world.script("advance 1d");
        assert_eq!(subjects(&world), [""; 0]);
    }
}

#[test]
fn a_designed_email_evicts_only_the_previous_one_of_its_size() {
    let mut world = logging("");
    send(&mut world, "published", 1);
    let body = "x".repeat(256 * 1024);
    world.publish(
        &JOURNEYS[JOURNEYS.find("content: note\n").unwrap()..]
            .replace("body: \"", &format!("body: \"{body}")),
    );
    send(&mut world, "published", 2);
    send(&mut world, "published", 3);
    assert_eq!(subjects(&world), ["1", "3"]);
}
