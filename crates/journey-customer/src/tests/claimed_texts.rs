//! The claim renders a message: edits, retries, the data of the step, and the size of the facts.

use journey_content::{is_draft, readable};
use journey_types::MessageStatus;

use super::script::World;
use crate::kernel::{FactBody, Measure as _};
use crate::messaging::EffectFact;

const JOURNEY: &str = "
journey: offer
entry: [ { event: go } ]
steps:
  send: { message: { content: offer, channels: [email] } }
";

/// A content whose Markdown is far longer than its values.
fn content(text: &str) -> String {
    let filler = "Our teas are picked in spring. ".repeat(100);
    format!(
        "content: offer\nvariants: [ {{ channel: email, subject: Offer, markdown: \"{text}. {filler}\" }} ]"
    )
}

/// Ann has a queued email.
fn queued(journey: &str, text: &str) -> World {
    let mut world = World::new(&format!("{journey}---\n{}", content(text)));
    world.script("event identify email=ann@shop.example name=Ann points=7 \n event go item=tea");
    world
}

/// The first sentence of the email that the next claim dispatches, or why it dispatches none.
fn claim(world: &mut World) -> String {
    match world.claim_text() {
        Ok(fields) => readable(&fields)["body"]
            .split('.')
            .next()
            .unwrap()
            .to_owned(),
        Err(reason) => reason,
    }
}

fn status(world: &World) -> MessageStatus {
    world.state.contact.messages.values().next().unwrap().status
}

#[test]
fn an_edit_and_a_changed_trait_reach_a_paused_message() {
    let mut world = queued(JOURNEY, "Old");
    world.script("pause offer");
    world.publish(&content(
        "{{ entry.properties.item }} for {{ customer.traits.name }}",
    ));
    world.script("event identify name=Anna \n resume offer");
    assert_eq!(claim(&mut world), "tea for Anna");
    let row = world.state.outbox.values().next().unwrap();
    assert_eq!(row.message().unwrap().content_version.get(), 2);
}

#[test]
fn the_journal_has_only_the_values_of_an_email() {
    let mut world = queued(JOURNEY, "Hello {{ customer.traits.name }}");
    assert_eq!(claim(&mut world), "Hello Ann");
    world.script("nack 1s \n advance 1m");
    assert_eq!(claim(&mut world), "Hello Ann");
    let texts = world.facts.iter().filter_map(|fact| match &fact.body {
        FactBody::Effect(EffectFact::MessageGranted(granted)) => Some(&granted.rendered),
        FactBody::Effect(EffectFact::Claimed { rendering, .. }) => {
            Some(&rendering.as_ref()?.rendered)
        }
        _ => None,
    });
    let [granted, claimed] = texts.collect::<Vec<_>>()[..] else {
        panic!("the retry has recorded the same text again");
    };
    assert!(granted.is_empty() && is_draft(claimed), "{claimed:?}");
    assert!(claimed.size_bytes() < 200, "{claimed:?}");
}

#[test]
fn only_a_retry_after_an_unknown_outcome_repeats_its_text() {
    for (outcome, expected) in [
        ("nack 1s", "New for Anna"),
        ("return", "New for Anna"),
        ("advance 1s", "Old for Ann"),
        // The email for another address is not a repeat.
        ("event identify email=anna@shop.example", "New for Anna"),
    ] {
        let mut world = queued(JOURNEY, "Old for {{ customer.traits.name }}");
        claim(&mut world);
        world.publish(&content("New for {{ customer.traits.name }}"));
        world.script(&format!(
            "{outcome} \n event identify name=Anna \n advance 2m"
        ));
        assert_eq!(claim(&mut world), expected, "{outcome}");
    }
}

#[test]
fn a_later_update_of_the_journey_does_not_change_its_message() {
    let journey = JOURNEY.replace("[email] } }", "[email] }, next: reset }")
        + "  reset: { update: { traits.points: 0, traits.used: true, lifecycle: \"'buyer'\" } }\n";
    let text = "{{ customer.traits.points }} {{ customer.traits.used | default('new') }} \
                {{ customer.lifecycle | default('lead') }} {{ customer.traits.name }}";
    let mut world = queued(&journey, text);
    world.script("event identify name=Anna");
    assert_eq!(world.state.profile.lifecycle.as_deref(), Some("buyer"));
    assert_eq!(claim(&mut world), "7 new lead Anna");
}

#[test]
fn an_edit_can_skip_a_queued_message() {
    let mut world = queued(JOURNEY, "Old");
    world.publish(&content("{% skip 'sold out' %}"));
    assert_eq!(claim(&mut world), "content_skipped: sold out");
    assert_eq!(status(&world), MessageStatus::Suppressed);
    assert!(world.state.outbox.is_empty());
}

#[test]
fn a_message_fails_if_no_version_renders_at_its_claim() {
    let mut world = queued(JOURNEY, "{{ customer.traits.name }}");
    world.script("event identify name=null");
    assert!(claim(&mut world).starts_with("render_failed: content `offer`"));
    assert_eq!(status(&world), MessageStatus::Failed);
    assert!(world.journal().contains("message_failed"));
}

#[test]
fn a_message_log_gets_the_whole_text() {
    let policy = "policy: log\nmessage_log: { keep_for: 7d, purposes: [service] }\n---";
    let mut world = queued(
        &format!("{policy}{JOURNEY}"),
        "Hello {{ customer.traits.name }}",
    );
    let sent = world.claim_text().unwrap();
    let message = world.state.contact.messages.values().next().unwrap();
    assert_eq!(message.log.as_ref().unwrap().rendered, sent);
}
