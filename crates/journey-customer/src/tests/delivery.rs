//! Messages from intent to outcome.

use insta::assert_snapshot;
use journey_types::EffectKey;

use super::script::run;

const CONTENT: &str = r#"
---
content: note
variants:
  - { channel: push, body: "Hi {{ entry.properties.who }}" }
  - { channel: email, subject: "Hi", body: "Hi {{ entry.properties.who }}, {{ vars.x | default('no x') }}" }
"#;

fn one_message(message: &str, script: &str) -> String {
    let yaml = format!(
        r"
journey: one
entry: [{{ event: start }}]
reentry: {{ concurrent: 9 }}
steps:
  say: {{ message: {message}, refused: refused, on_error: failed, next: after }}
  after: {{ update: {{ traits.said: true }} }}
  failed: {{ update: {{ traits.failed: true }} }}
  refused: {{ update: {{ traits.refused: true }} }}
{CONTENT}"
    );
    run(&yaml, script)
}

#[test]
fn a_message_is_granted_claimed_and_settled_once() {
    let script = "
        event start who=Anna
        claim
        claim
        ack
        ack
        claim";
    assert_snapshot!(one_message("{ content: note, channels: [push, email] }", script), @r#"
    01-05 09:00 event start who="Anna"
    01-05 09:00 #1 entered one v1 at say
    01-05 09:00 #1 message note granted on push: purpose service; channel push is first available
    01-05 09:00 #1 say -> after
    01-05 09:00 trait said = true
    01-05 09:00 #1 after -> end
    01-05 09:00 #1 ended: completed
    01-05 09:00 effect 4 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 09:00 -- rejected: the effect cannot be claimed: it is claimed by another worker
    01-05 09:00 effect 4 attempt 1 sent
    01-05 09:00 -- settled before
    01-05 09:00 -- rejected: the effect cannot be claimed: it is gone
    "#);
}

#[test]
fn the_preferred_channel_comes_first_if_it_is_listed() {
    let script = "
        event identify preferred_channel=email
        event start who=Anna
        event identify preferred_channel=sms
        event start who=Anna";
    assert_snapshot!(one_message("{ content: note, channels: [push, email] }", script), @r#"
    01-05 09:00 event identify preferred_channel="email"
    01-05 09:00 trait preferred_channel = "email"
    01-05 09:00 event start who="Anna"
    01-05 09:00 #1 entered one v1 at say
    01-05 09:00 #1 message note granted on email: purpose service; channel email is preferred
    01-05 09:00 #1 say -> after
    01-05 09:00 trait said = true
    01-05 09:00 #1 after -> end
    01-05 09:00 #1 ended: completed
    01-05 09:00 event identify preferred_channel="sms"
    01-05 09:00 trait preferred_channel = "sms"
    01-05 09:00 event start who="Anna"
    01-05 09:00 #2 entered one v1 at say
    01-05 09:00 #2 message note granted on push: purpose service; channel push is first available
    01-05 09:00 #2 say -> after
    01-05 09:00 #2 after -> end
    01-05 09:00 #2 ended: completed
    "#);
}

#[test]
fn after_a_permanent_failure_the_next_channel_is_a_new_effect_even_when_the_instance_has_ended() {
    let script = "event start who=Anna \n claim \n fail \n claim \n fail \n fail";
    assert_snapshot!(one_message("{ content: note, channels: [push, email] }", script), @r#"
    01-05 09:00 event start who="Anna"
    01-05 09:00 #1 entered one v1 at say
    01-05 09:00 #1 message note granted on push: purpose service; channel push is first available
    01-05 09:00 #1 say -> after
    01-05 09:00 trait said = true
    01-05 09:00 #1 after -> end
    01-05 09:00 #1 ended: completed
    01-05 09:00 effect 4 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 09:00 effect 4 attempt 1 failed permanently: no such address
    01-05 09:00 #1 message note granted on email: purpose service; channel email is first available; after push failed
    01-05 09:00 effect 11 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 09:00 effect 11 attempt 1 failed permanently: no such address
    01-05 09:00 event message_failed channels=["push","email"] content="note" journey="one" reason="no such address" step="say" version=1 (raised by #1)
    01-05 09:00 -- settled before
    "#);
}

#[test]
fn a_step_that_awaits_fails_after_the_last_channel() {
    let message = "{ content: note, channels: [push, email], await: sent }";
    let script = "event start who=Anna \n claim \n fail \n claim \n fail";
    assert_snapshot!(one_message(message, script), @r#"
    01-05 09:00 event start who="Anna"
    01-05 09:00 #1 entered one v1 at say
    01-05 09:00 #1 message note granted on push: purpose service; channel push is first available
    01-05 09:00 #1 waits: awaits effect 4
    01-05 09:00 effect 4 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 09:00 effect 4 attempt 1 failed permanently: no such address
    01-05 09:00 #1 message note granted on email: purpose service; channel email is first available; after push failed
    01-05 09:00 #1 waits: awaits effect 8
    01-05 09:00 effect 8 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 09:00 effect 8 attempt 1 failed permanently: no such address
    01-05 09:00 #1 say -> failed (failed: no such address)
    01-05 09:00 event message_failed channels=["push","email"] content="note" journey="one" reason="no such address" step="say" version=1 (raised by #1)
    01-05 09:00 trait failed = true
    01-05 09:00 #1 failed -> end
    01-05 09:00 #1 ended: completed
    "#);
}

#[test]
fn a_step_that_awaits_sent_continues_on_the_channel_outcome() {
    let message = "{ content: note, channels: [push], await: sent }";
    let script = "event start who=Anna \n claim \n nack 5m \n claim \n advance 5m \n claim \n ack";
    assert_snapshot!(one_message(message, script), @r#"
    01-05 09:00 event start who="Anna"
    01-05 09:00 #1 entered one v1 at say
    01-05 09:00 #1 message note granted on push: purpose service; channel push is first available
    01-05 09:00 #1 waits: awaits effect 4
    01-05 09:00 effect 4 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 09:00 effect 4 attempt 1 failed for now, again at 2026-01-05T09:05:00Z: busy
    01-05 09:00 -- rejected: the effect cannot be claimed: it is waiting for a retry
    01-05 09:05 effect 4 claimed: attempt 2 until 2026-01-05T09:06:00Z
    01-05 09:05 effect 4 attempt 2 sent
    01-05 09:05 #1 say -> after
    01-05 09:05 trait said = true
    01-05 09:05 #1 after -> end
    01-05 09:05 #1 ended: completed
    "#);
}

#[test]
fn a_step_that_awaits_delivery_accepts_a_receipt_after_the_row_is_gone() {
    let message = "{ content: note, channels: [push], await: delivered }";
    let script = "event start who=Anna \n claim \n ack \n advance 1h \n deliver \n deliver";
    assert_snapshot!(one_message(message, script), @r#"
    01-05 09:00 event start who="Anna"
    01-05 09:00 #1 entered one v1 at say
    01-05 09:00 #1 message note granted on push: purpose service; channel push is first available
    01-05 09:00 #1 waits: awaits effect 4
    01-05 09:00 effect 4 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 09:00 effect 4 attempt 1 sent
    01-05 10:00 effect 4 attempt 1 delivered
    01-05 10:00 #1 say -> after
    01-05 10:00 trait said = true
    01-05 10:00 #1 after -> end
    01-05 10:00 #1 ended: completed
    01-05 10:00 -- settled before
    "#);
}

#[test]
fn a_step_that_awaits_delivery_accepts_a_delivery_event() {
    let message = "{ content: note, channels: [push], await: delivered }";
    let script = "
        event start who=Anna
        claim
        ack
        event message_delivered effect_id=e1~00~1~default~anna~7~999~0
        event message_delivered effect_id=e1~00~1~default~anna~7~4~0";
    assert_snapshot!(one_message(message, script), @r#"
    01-05 09:00 event start who="Anna"
    01-05 09:00 #1 entered one v1 at say
    01-05 09:00 #1 message note granted on push: purpose service; channel push is first available
    01-05 09:00 #1 waits: awaits effect 4
    01-05 09:00 effect 4 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 09:00 effect 4 attempt 1 sent
    01-05 09:00 event message_delivered effect_id="e1~00~1~default~anna~7~999~0"
    01-05 09:00 event message_delivered effect_id="e1~00~1~default~anna~7~4~0"
    01-05 09:00 #1 say -> after
    01-05 09:00 trait said = true
    01-05 09:00 #1 after -> end
    01-05 09:00 #1 ended: completed
    "#);
}

#[test]
fn a_message_that_cannot_be_rendered_fails_its_step() {
    let message = "{ content: note, channels: [push] }";
    assert_snapshot!(one_message(message, "event start"), @r"
    01-05 09:00 event start
    01-05 09:00 #1 entered one v1 at say
    01-05 09:00 #1 message note skipped: render_failed: content `note`, push `body`, line 1: `entry.properties.who` is undefined
    01-05 09:00 #1 say -> failed (failed: render_failed: content `note`, push `body`, line 1: `entry.properties.who` is undefined)
    01-05 09:00 trait failed = true
    01-05 09:00 #1 failed -> end
    01-05 09:00 #1 ended: completed
    ");
}

#[test]
fn a_template_skips_its_message_without_using_a_cap() {
    let documents = r#"
policy: house
purposes: { news: { default: granted } }
caps: { few: { max: 1, per: 1d, purposes: [news], then: skip } }
---
journey: cart
entry: [ { event: left } ]
policy: { purpose: news }
steps: { tell: { message: { content: cart, channels: [email] } } }
---
content: cart
variants: [ { channel: email, body: "{% if entry.properties.n == 0 %}{% skip 'no items' %}{% endif %}Hi" } ]
"#;
    let journal = run(documents, "event left n=0\nevent left n=2");
    assert!(
        journal.contains("#1 message cart skipped: content_skipped: no items"),
        "{journal}"
    );
    assert!(journal.contains("#2 message cart granted"), "{journal}");
}

#[test]
fn effects_of_one_channel_are_dispatched_in_order_and_one_at_a_time() {
    let script = "
        event start who=A
        event start who=B
        claim
        claim
        ack
        claim
        advance 1m
        claim";
    assert_snapshot!(one_message("{ content: note, channels: [push] }", script), @r#"
    01-05 09:00 event start who="A"
    01-05 09:00 #1 entered one v1 at say
    01-05 09:00 #1 message note granted on push: purpose service; channel push is first available
    01-05 09:00 #1 say -> after
    01-05 09:00 trait said = true
    01-05 09:00 #1 after -> end
    01-05 09:00 #1 ended: completed
    01-05 09:00 event start who="B"
    01-05 09:00 #2 entered one v1 at say
    01-05 09:00 #2 message note granted on push: purpose service; channel push is first available
    01-05 09:00 #2 say -> after
    01-05 09:00 #2 after -> end
    01-05 09:00 #2 ended: completed
    01-05 09:00 effect 4 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 09:00 -- rejected: the effect cannot be claimed: it is claimed by another worker
    01-05 09:00 effect 4 attempt 1 sent
    01-05 09:00 effect 11 claimed: attempt 1 until 2026-01-05T09:01:00Z
    01-05 09:01 effect 11 claimed: attempt 2 until 2026-01-05T09:02:00Z
    "#);
}

#[test]
fn a_late_word_of_an_earlier_attempt_counts_when_it_went_out_and_not_when_it_failed() {
    use crate::kernel::{Command, Reply};
    use crate::messaging::Outcome;

    let yaml = format!(
        "
journey: one
entry: [{{ event: start }}]
steps:
  say: {{ message: {{ content: note, channels: [push] }} }}
{CONTENT}"
    );
    let mut world = super::script::World::new(&yaml);
    world.script("event start who=Anna \n claim \n advance 2m \n claim");
    let effect = EffectKey::own(4);
    let settle = |attempt: u32, outcome: Outcome| Command::Settle {
        generation: world.state.generation,
        effect,
        attempt,
        outcome,
    };
    let reason = "no such address".to_owned();
    let failed = settle(1, Outcome::FailedForGood { reason });
    let never_claimed = settle(3, Outcome::Sent);
    let sent = settle(1, Outcome::Sent);
    assert_eq!(world.decide(&failed), Ok(Reply::Settled));
    assert_eq!(world.decide(&never_claimed), Ok(Reply::Settled));
    assert_eq!(world.decide(&sent), Ok(Reply::Recorded));
    assert!(world.state.outbox.is_empty());
}

#[test]
fn the_variant_of_the_customers_locale_is_sent_and_the_reason_recorded() {
    let yaml = r#"
journey: one
entry: [{ event: start }]
reentry: { concurrent: 9 }
steps:
  say: { message: { content: note, channels: [email, push] } }
---
content: note
variants:
  - { channel: email, locale: en, body: "Hello" }
  - { channel: email, locale: en-GB, body: "Good day" }
  - { channel: email, body: "Hallo" }
"#;
    let yaml = yaml.replace("[email, push]", "[email]");
    let mut world = super::script::World::new(&yaml);
    world.script("event start");
    let mut texts = world.texts();
    for locale in ["en-GB", "en_us", "fr"] {
        world.script(&format!("event identify locale={locale} \n event start"));
        texts.extend(world.texts().pop());
    }
    let rendered = world.state.outbox.values().zip(&texts).map(|(row, text)| {
        (
            row.message().unwrap().locale.as_deref(),
            text["body"].as_str(),
        )
    });
    let rendered: Vec<(Option<&str>, &str)> = rendered.collect();
    let expected = [
        (None, "Hallo"),
        (Some("en-GB"), "Good day"),
        (Some("en"), "Hello"),
        (None, "Hallo"),
    ];
    assert_eq!(rendered, expected);
    let journal = world.journal();
    let granted = journal.lines().filter(|line| line.contains("granted"));
    assert_snapshot!(granted.collect::<Vec<_>>().join("\n"), @"
    01-05 09:00 #1 message note granted on email: purpose service; channel email is first available; locale is the variant for all other locales
    01-05 09:00 #2 message note granted on email: purpose service; channel email is first available; locale en-GB is the customer's locale
    01-05 09:00 #3 message note granted on email: purpose service; channel email is first available; locale en is the language of the customer's locale
    01-05 09:00 #4 message note granted on email: purpose service; channel email is first available; locale is the variant for all other locales
    ");
}

#[test]
fn the_address_and_the_traits_that_the_content_lists_travel_with_the_message() {
    let yaml = r#"
journey: one
entry: [{ event: start }]
steps:
  say: { message: { content: note, channels: [email] } }
---
content: note
traits: [first_name, tags]
variants: [{ channel: email, body: "Hello" }]
"#;
    let mut world = super::script::World::new(yaml);
    world.script("event identify first_name=Ann phone=491701234 email=ann@shop.example age=36 \n event start");
    let row = world.state.outbox.values().next().unwrap();
    let traits: Vec<String> = row
        .message()
        .unwrap()
        .traits
        .iter()
        .map(|(name, value)| format!("{name}={value}"))
        .collect();
    assert_eq!(
        traits,
        [
            r#"email="ann@shop.example""#,
            r#"first_name="Ann""#,
            r#"phone="491701234""#
        ]
    );
}
