//! Commands that race with a split, and unsent messages in a split.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{EffectKey, Generation, TimeSpan};

use super::people::People;
use crate::journeys::Enrollment;
use crate::kernel::{Command, Reply};
use crate::messaging::Outcome;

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
fn event_summaries_follow_a_merge_a_split_and_an_erasure() {
    let mut people = People::after("identity: house", "a paid; b paid; a merge b");
    for (line, counts) in [("a paid", [0, 3]), ("a split", [2, 1]), ("a erase", [0, 1])] {
        people.script(line);
        let paid = |id: &str| people.states[id].summaries.by_name.get("paid");
        let found = ["a", "b"].map(|id| paid(id).map_or(0, |it| it.n_events));
        assert_eq!(found, counts, "{line}");
    }
}

#[test]
fn a_message_waits_until_a_split_has_returned_the_consent() {
    let people = messaged_during_split("a consent purpose=tips granted=false");
    assert!(people.states["a"].outbox.is_empty());
    let people = messaged_during_split("a consent purpose=tips granted=true");
    assert_eq!(n_offered(&people), 1);
}

#[test]
fn a_message_is_not_skipped_before_a_split_has_returned_the_opt_in_or_the_address() {
    let opt_in = TIPS.replace("default: granted", "default: denied");
    let channels = "channels: { push: { address: customer.traits.token } }\npurposes:";
    let addressed = TIPS.replace("purposes:", channels);
    for (yaml, before_merge, n_expected) in [
        (&opt_in, "a consent purpose=tips granted=true", 1),
        (&opt_in, "b consent purpose=tips granted=true", 0),
        (&addressed, "a identify token=abc", 1),
    ] {
        let mut people = People::after(yaml, &format!("{before_merge}; a merge b"));
        people.line("a split").unwrap();
        people.line("a seen").unwrap();
        people.settle();
        assert_eq!(n_offered(&people), n_expected, "{before_merge}");
        assert!(people.steps("a").is_empty(), "{before_merge}");
    }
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

fn claim_next(people: &mut People, id: &str) -> Option<EffectKey> {
    let effect = *people.states[id].outbox.keys().next()?;
    let claim = Command::Claim {
        effect,
        until: people.now.plus(TimeSpan::from_secs(1)),
        worker: String::new(),
    };
    people.command(id, &claim).unwrap();
    Some(effect)
}

/// Lets the claims of a customer's effects expire until the effects are dead letters.
fn dead_letter_all(people: &mut People, id: &str) {
    while claim_next(people, id).is_some() {
        people.script(&format!("{id} after 1m"));
    }
}

#[test]
fn a_split_returns_the_dead_letters_of_the_member() {
    let mut people = People::after(TIPS, "b seen; b seen; a seen");
    for id in ["a", "b"] {
        dead_letter_all(&mut people, id);
    }
    let letters = |people: &People| {
        ["a", "b"]
            .map(|id| Vec::from_iter(people.states[id].incidents.dead_letters.keys().copied()))
    };
    let before = letters(&people);
    assert_eq!((before[0].len(), before[1].len()), (1, 2));
    people.script("a merge b; a split");
    assert_eq!(letters(&people), before);
    assert!(people.states.values().all(|it| it.outbox.is_empty()));
}

#[test]
fn a_split_keeps_a_waiting_digest_item_whose_instance_has_another_in_a_dead_letter() {
    let yaml = "
policy: house
caps: { few: { max: 1, per: 1d, then: digest, content: tip } }
---
journey: tips
entry: [ { event: seen } ]
steps:
  tell: { message: { content: tip, channels: [push] }, next: wait }
  wait: { wait_until: [ { event: asked, next: tell } ] }
---
content: tip
variants: [ { channel: push, body: A tip } ]";
    let mut people = People::after(yaml, "b seen; b asked; b asked; a merge b");
    dead_letter_all(&mut people, "b");
    people.script("b after 25h");
    assert!(people.states["b"].outbox.values().all(|it| it.is_digest()));
    people.script("b asked");
    dead_letter_all(&mut people, "b");
    let waiting = people.states["b"].contact.digests.clone();
    assert_eq!(
        (waiting.len(), people.states["b"].digest_items().count()),
        (1, 3)
    );
    people.script("a split");
    assert_eq!(people.states["b"].contact.digests, waiting);
}

#[test]
fn the_fallback_of_a_sent_digest_follows_a_merge_and_ends_with_a_split() {
    let yaml = "
policy: house
channels: { email: { address: customer.traits.email, suppress_on: [bounced] } }
caps: { few: { max: 1, per: 1d, then: digest, content: tip } }
---
journey: tips
entry: [ { event: seen } ]
exit: [ { event: left } ]
steps: { tell: { message: { content: tip, channels: [email, sms] } } }
---
journey: other
entry: [ { event: began } ]
reentry: { concurrent: 3 }
steps: { wait: { delay: 30d } }
---
content: tip
variants: [ { channel: email, subject: Tip, body: A tip }, { channel: sms, body: A tip } ]";
    for (meanwhile, n_items) in [("b after 1m", 2), ("b left", 0), ("a split", 0)] {
        // The running instances of `b` have the same numbers as the items of `a`.
        let mut people = People::after(
            yaml,
            "b began; b began; b began; a identify email=a@home.example; a seen",
        );
        send_next(&mut people, "a");
        people.script("a seen; a seen; a after 25h");
        let (generation, effect) = send_next(&mut people, "a");
        people.script(&format!(
            "a merge b; {meanwhile}; a message_bounced effect_id=e1~0000000000000001~1~default~a~{generation}~{effect}~0"
        ));
        let items = people.states.values().flat_map(|it| it.digest_items());
        assert_eq!(items.count(), n_items, "{meanwhile}");
    }
}

/// Sends the customer's first message. Returns its generation and key.
fn send_next(people: &mut People, id: &str) -> (Generation, EffectKey) {
    let (effect, generation) = (
        claim_next(people, id).unwrap(),
        people.states[id].generation,
    );
    let settle = Command::Settle {
        generation,
        effect,
        attempt: 1,
        outcome: Outcome::Sent,
    };
    people.command(id, &settle).unwrap();
    (generation, effect)
}

#[test]
fn an_event_from_the_remaining_customer_does_not_block_a_split() {
    let yaml = r#"
journey: invite
entry: [ { event: invited } ]
steps: { tell: { emit: { event: invitation, to: "'a'" } } }
---
journey: answer
entry: [ { event: invitation } ]
steps: { wait: { delay: 1d } }
"#;
    for setup in ["a merge b", "a merge ab; ab merge b"] {
        let mut people = People::after(yaml, &format!("a seen; ab seen; b seen; {setup}"));
        people.line("b invited").unwrap();
        people.line("a split").unwrap();
        people.settle();
        assert!(!people.states["a"].awaits_split(), "{setup}");
        assert_eq!(people.steps("a").len(), 1, "{setup}");
    }
}
