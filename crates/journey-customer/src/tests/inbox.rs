//! The in-app inbox: which messages are stored, their read state, their limits and their expiry.

use journey_types::report::Metric;
use journey_types::{EffectKey, MessageStatus, TimeSpan};

use super::script::World;
use crate::kernel::Command;
use crate::kernel::stored_constants::FINISHED_MESSAGES_MAX;
use crate::messaging::Outcome;
use crate::messaging::inbox::{MESSAGES_MAX, SIZE_BYTES_MAX, WORKER};

const POLICY: &str = "
policy: house
purposes: { news: { default: granted } }
channels: { in_app: { inbox: { keep_for: 2d } } }
---
";
const JOURNEYS: &str = r#"
journey: letter
entry: [ { event: published } ]
policy: { purpose: news }
steps: { tell: { message: { content: note, channels: [in_app] } } }
---
content: note
variants:
  - { channel: in_app, title: "{{ entry.properties.n }}", body: "{{ customer.traits.filler | default('Hi') }}", sender: shop }
"#;

fn with_inbox() -> World {
    World::new(&format!("{POLICY}{JOURNEYS}"))
}

fn send(world: &mut World, n: usize) {
    world.script(&format!(
        "event published n={n}\nclaim\ndeliver\nadvance 1m"
    ));
}

fn effect(world: &World, idx: usize) -> EffectKey {
    *world.state.contact.inbox.keys().nth(idx).unwrap()
}

fn mark(world: &mut World, event: &str, idx: usize) {
    let effect = effect(world, idx);
    world.script(&format!(
        "event {event} effect_id=e1~0000000000000001~1~default~anna~7~{effect}~0"
    ));
}

/// The titles, oldest first, each with `r` if it is read and `a` if it is archived.
fn titles(world: &World) -> Vec<String> {
    let messages = world.state.contact.inbox.values();
    let titles = messages.map(|it| {
        let (read, archived) = (it.read_at.map(|_| "r"), it.archived_at.map(|_| "a"));
        let parts = [Some(it.rendered["title"].as_str()), read, archived];
        parts.into_iter().flatten().collect()
    });
    titles.collect()
}

#[test]
fn only_a_message_that_passes_the_gate_is_stored_and_only_once() {
    let mut world = with_inbox();
    world.script("event published n=1\nclaim\nnack 1m\nadvance 2m\nclaim");
    assert_eq!(titles(&world), [""; 0]);
    world.script("deliver\ndeliver");
    world.script("event published n=2\nevent consent purpose=news granted=false\nclaim");
    assert_eq!(titles(&world), ["1"], "{}", world.journal());
    let stored = &world.state.contact.inbox[&effect(&world, 0)];
    assert_eq!(Vec::from_iter(stored.rendered.keys()), ["body", "title"]);
    let status = world.state.contact.messages[&effect(&world, 0)].status;
    assert_eq!(status, MessageStatus::Delivered);
}

#[test]
fn without_the_policy_only_the_built_in_connector_stores_a_message() {
    let policy = "policy: house\npurposes: { news: { default: granted } }\n---\n";
    for (worker, n_stored) in [("own", 0), (WORKER, 1)] {
        let mut world = World::new(&format!("{policy}{JOURNEYS}"));
        world.script("event published n=1");
        let effect = *world.state.outbox.keys().next().unwrap();
        world.command(&Command::Claim {
            effect,
            until: world.now.plus(TimeSpan::from_secs(9)),
            worker: worker.to_owned(),
        });
        world.command(&Command::Settle {
            generation: world.state.generation,
            effect,
            attempt: 1,
            outcome: Outcome::Delivered,
        });
        assert!(world.state.outbox.is_empty());
        assert_eq!(titles(&world).len(), n_stored, "{worker}");
    }
}

#[test]
fn a_late_open_keeps_its_first_time_and_counts_in_reports() {
    let mut world = with_inbox();
    (0..FINISHED_MESSAGES_MAX + 5).for_each(|n| send(&mut world, n));
    let (oldest, opened_at) = (effect(&world, 0), world.now);
    mark(&mut world, "message_opened", 0);
    world.script("advance 1h");
    mark(&mut world, "message_opened", 0);
    mark(&mut world, "message_clicked", 1);
    mark(&mut world, "inbox_message_archived", 2);
    mark(&mut world, "message_machine_opened", 3);
    assert_eq!(titles(&world)[..4], ["0r", "1r", "2a", "3"]);
    let contact = &world.state.contact;
    assert_eq!(contact.inbox[&oldest].read_at, Some(opened_at));
    assert_ne!(contact.messages[&oldest].metrics & Metric::Opened.bit(), 0);
}

#[test]
fn a_timer_deletes_expired_messages() {
    let mut world = with_inbox();
    send(&mut world, 1);
    world.script("advance 1d");
    send(&mut world, 2);
    world.script("advance 1d");
    assert_eq!(titles(&world), ["2"]);
    world.script("advance 1d");
    assert_eq!((titles(&world), world.state.next_wake_at()), (vec![], None));
}

#[test]
fn a_full_inbox_evicts_archived_then_read_then_old_messages() {
    let mut world = with_inbox();
    (0..MESSAGES_MAX).for_each(|n| send(&mut world, n));
    mark(&mut world, "message_opened", 1);
    mark(&mut world, "inbox_message_archived", 2);
    for expected in [["0", "1r", "3"], ["0", "3", "4"], ["3", "4", "5"]] {
        send(&mut world, 99);
        assert_eq!(titles(&world)[..3], expected);
        assert_eq!(titles(&world).len(), MESSAGES_MAX);
    }

    let filler = "x".repeat(SIZE_BYTES_MAX / 4);
    world.script(&format!("event identify filler={filler}"));
    (100..105).for_each(|n| send(&mut world, n));
    assert_eq!(titles(&world), ["102", "103", "104"]);
}
