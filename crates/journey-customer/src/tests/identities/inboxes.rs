//! The in-app inbox through merges, splits and erasures.

use journey_types::TimeSpan;

use super::erasures::expect_nowhere;
use super::people::People;
use crate::kernel::Command;
use crate::messaging::Outcome;
use crate::messaging::inbox::MESSAGES_MAX;

const GREETING: &str = r#"
policy: house
channels: { in_app: { inbox: {} } }
---
journey: hello
entry: [ { event: hello } ]
steps: { tell: { message: { content: hello, channels: [in_app] } } }
---
content: hello
variants: [ { channel: in_app, body: "{{ entry.properties.k }} {{ customer.traits.name | default('-') }}" } ]
"#;

/// Sends the event for `id`, and delivers its message to `holder`.
fn greet(people: &mut People, id: &str, holder: &str, k: &str) {
    people.script(&format!("{id} hello k={k}"));
    let row = people.states[holder].outbox.values().next().unwrap();
    let (effect, generation) = (row.effect, row.generation);
    let claim = Command::Claim {
        effect,
        until: people.now.plus(TimeSpan::from_secs(9)),
        worker: String::new(),
    };
    let settle = Command::Settle {
        generation,
        effect,
        attempt: 1,
        outcome: Outcome::Delivered,
    };
    for command in [claim, settle] {
        people.command(holder, &command).unwrap();
    }
}

/// The bodies in alphabetical order. Each message must also have its status.
fn bodies<'p>(people: &'p People, id: &str) -> Vec<&'p str> {
    let contact = &people.states[id].contact;
    assert!(
        contact
            .inbox
            .keys()
            .all(|it| contact.messages.contains_key(it))
    );
    let messages = contact.inbox.values();
    let mut bodies: Vec<_> = messages.map(|it| it.rendered["body"].as_str()).collect();
    bodies.sort_unstable();
    bodies
}

#[test]
fn a_merge_unites_two_inboxes_and_a_split_returns_each_message() {
    let mut people = People::after(GREETING, "a seen; b seen");
    greet(&mut people, "a", "a", "a1");
    greet(&mut people, "b", "b", "b1");
    people.script("a merge b");
    greet(&mut people, "a", "b", "a2");
    greet(&mut people, "b", "b", "b2");
    greet(&mut people, "a", "b", "a3");
    assert_eq!(bodies(&people, "a"), [""; 0]);
    assert_eq!(
        bodies(&people, "b"),
        ["a1 -", "a2 -", "a3 -", "b1 -", "b2 -"]
    );

    people.script("a split");
    assert_eq!(bodies(&people, "a"), ["a1 -", "a2 -", "a3 -"]);
    assert_eq!(bodies(&people, "b"), ["b1 -", "b2 -"]);
}

#[test]
fn a_merged_inbox_keeps_the_newest_messages_within_the_limit() {
    let mut people = People::after(GREETING, "a seen; b seen");
    for id in ["a", "b"] {
        (0..30).for_each(|_| greet(&mut people, id, id, id));
    }
    people.script("a merge b");
    let merged = bodies(&people, "b");
    let n_newer = merged.iter().filter(|it| **it == "b -").count();
    assert_eq!((merged.len(), n_newer), (MESSAGES_MAX, 30));
}

#[test]
fn an_erasure_after_a_split_deletes_the_messages_that_may_quote_the_customer() {
    for (named, other) in [("a", "b"), ("b", "a")] {
        let mut people = People::after(GREETING, &format!("{named} identify name=secret"));
        greet(&mut people, other, other, "before");
        greet(&mut people, named, named, "own");
        people.script("a merge b");
        greet(&mut people, other, "b", "during");
        people.script("a split");
        greet(&mut people, other, other, "after");
        assert_eq!(
            bodies(&people, other),
            ["after -", "before -", "during secret"]
        );

        people.script(&format!("{named} erase"));
        assert_eq!(bodies(&people, other), ["after -", "before -"]);
        expect_nowhere(&people, "secret");
    }
}

#[test]
fn an_erasure_reaches_another_identifier_that_was_split_from_the_same_customer() {
    for splits in ["a split; b split", "b split; a split"] {
        let mut people = People::after(GREETING, "a identify name=secret; c seen");
        greet(&mut people, "b", "b", "before");
        people.script("a merge c; b merge c");
        greet(&mut people, "b", "c", "during");
        people.script(&format!("b hello k=unsent; {splits}"));
        assert_eq!(bodies(&people, "b"), ["before -", "during secret"]);

        people.script("a erase");
        assert_eq!(bodies(&people, "b"), ["before -"], "{splits}");
        expect_nowhere(&people, "secret");
    }
}
