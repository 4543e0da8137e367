//! Commands that race with a split.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::TimeSpan;

use super::people::People;
use crate::{Command, Enrollment, Reply};

const TIPS: &str = "
policy: house
purposes: { tips: { default: granted } }
---
journey: tips
entry: [ { event: seen }, { api: enroll } ]
policy: { purpose: tips }
steps: { tell: { message: { content: tip, channels: [push] } } }
---
content: tip
variants: [ { channel: push, body: A tip } ]
";

/// Returns the customers after `a` got a message while its split from `b` was in progress.
fn messaged_during_split(before_merge: &str) -> People {
    let mut people = People::after(TIPS, &format!("{before_merge}; a merge b"));
    people.line("a split").unwrap();
    people.line("a seen").unwrap();
    assert_eq!(n_offered(&people), 0);
    let claim = Command::Claim {
        effect: *people.states["a"].outbox.keys().next().unwrap(),
        until: people.now.plus(TimeSpan::from_hours(1)),
        worker: String::new(),
    };
    let reply = people.command("a", &claim);
    assert!(matches!(reply, Ok(Reply::Held { .. })), "{reply:?}");
    people.settle();
    people
}

fn n_offered(people: &People) -> usize {
    people.states["a"].offerable_effects(|_| false).count()
}

#[test]
fn a_message_waits_until_a_split_has_returned_the_consent() {
    let people = messaged_during_split("a consent purpose=tips granted=false");
    assert!(people.states["a"].outbox.is_empty());
    let people = messaged_during_split("a consent purpose=tips granted=true");
    assert_eq!(n_offered(&people), 1);
}

#[test]
fn an_enroll_call_that_is_retried_after_a_split_takes_effect_once() {
    let mut people = People::after(TIPS, "a merge b");
    let enroll = Command::Enroll(Arc::new(Enrollment {
        journey: "tips".parse().unwrap(),
        id: "first".parse().unwrap(),
        input: BTreeMap::new(),
    }));
    let reply = people.command("a", &enroll);
    assert_eq!(reply, Ok(Reply::Enrolled { instance: None }));
    people.settle();
    people.script("a split");
    assert_eq!(people.command("a", &enroll), Ok(Reply::Duplicate));
    assert_eq!(people.counts().entered, 1);
}
