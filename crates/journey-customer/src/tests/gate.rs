//! The dispatch gate, where addresses, bounces, digests, caps, pauses and exits meet.

mod fallbacks;
mod soft_bounces;

use journey_types::{EffectKey, MessageStatus, Value};

use super::script::World;
use crate::messaging::{AddressSuppression, EffectStatus, MessageBody, SuppressionReason};

const SHOP: &str = r#"
policy: house
safe_defaults: false
purposes: { news: { default: granted }, offers: { default: granted } }
channels: { email: { address: customer.traits.email, suppress_on: [bounced, complained] } }
caps:
  few: { max: 1, per: 1d, purposes: [news, offers], then: digest, content: digest }
  texts: { max: 1, per: 1h, channels: [sms], purposes: [service], then: defer }
---
journey: letter
entry: [ { event: published } ]
policy: { purpose: news }
steps: { tell: { message: { content: note, channels: [email, sms] } } }
---
journey: offer
entry: [ { event: looked } ]
policy: { purpose: offers }
goals: [ { id: bought, event: bought, exit: true } ]
exit: [ { when: customer.traits.?plan.orValue('') == 'gone', reason: left } ]
steps: { tell: { message: { content: note, channels: [email] } } }
---
journey: receipt
entry: [ { event: paid } ]
policy: { purpose: service }
exit: [ { event: refunded } ]
steps: { tell: { message: { content: note, channels: [email, sms] } } }
---
journey: code
entry: [ { event: code_asked } ]
policy: { purpose: service }
steps: { tell: { message: { content: note, channels: [sms, email] } } }
---
journey: retention
entry: [ { event: cancelled } ]
policy: { purpose: offers }
steps:
  tell: { message: { content: note, channels: [email] }, next: close }
  close: { call: { worker: billing } }
---
content: note
variants:
  - { channel: email, subject: Note, body: "{{ entry.name }}" }
  - { channel: sms, body: "{{ entry.name }}" }
---
content: digest
variants:
  - { channel: email, subject: Digest, body: "{% for it in messages %}{{ it.body }},{% endfor %}" }
  - { channel: sms, body: "{% for it in messages %}{{ it.body }},{% endfor %}" }
"#;

/// A rendered digest of three items waits for a worker.
const DIGEST: &str =
    "event published; claim; ack; event looked; event published; event published; advance 25h";

fn after(script: &str) -> World {
    let mut world = World::new(SHOP);
    world.script("event identify email=ann@home.example");
    play(&mut world, script);
    world
}

fn play(world: &mut World, script: &str) {
    world.script(&script.replace("; ", "\n"));
}

/// Claims until a message passes the gate, and returns its channel and text.
fn next(world: &mut World) -> Option<String> {
    for _ in 0..3 {
        world.script("claim");
        if let Some((channel, message)) = dispatched(world) {
            let text = format!("{channel}: {}", message.rendered["body"]);
            world.script("ack");
            return Some(text);
        }
    }
    None
}

fn dispatched(world: &World) -> Option<(String, MessageBody)> {
    let mut rows = world.state.outbox.values();
    let row = rows.find(|it| matches!(it.status, EffectStatus::Claimed { .. }))?;
    let (mut message, channel) = (row.message()?.clone(), row.destination.channel()?);
    message.rendered = (world.catalog).expand(
        &message.content,
        message.content_version,
        channel,
        &message.rendered,
    )?;
    Some((row.destination.to_string(), message))
}

fn statuses(world: &World) -> Vec<MessageStatus> {
    world
        .state
        .contact
        .messages
        .values()
        .map(|it| it.status)
        .collect()
}

/// Reports on the customer's first message.
fn report(world: &mut World, name: &str, more: &str) {
    let effect = *world.state.contact.messages.keys().next().unwrap();
    report_on(world, effect, name, more);
}

fn report_on(world: &mut World, effect: EffectKey, name: &str, more: &str) {
    world.script(&format!(
        "event {name} effect_id=e1~0000000000000001~1~default~anna~7~{effect}~0 {more}"
    ));
}

#[test]
fn every_attempt_goes_to_the_address_of_that_moment() {
    for before in [
        "",
        "claim; nack 1m; advance 2m",
        "budget 1; claim; nack 1m; replay",
    ] {
        let mut world = after(&format!(
            "event looked; {before}; event identify email=ann@work.example; claim"
        ));
        let (_, message) = dispatched(&world).unwrap();
        assert_eq!(
            message.address.as_deref(),
            Some("ann@work.example"),
            "{before}"
        );
        assert_eq!(message.traits["email"], Value::text("ann@work.example"));
        assert!(
            world
                .journal()
                .contains("goes to the customer's new address")
        );
        world.script("ack");
        assert_eq!(statuses(&world), [MessageStatus::Sent]);
    }
}

#[test]
fn a_message_waits_for_the_lookup_of_its_address() {
    let mut world = after("event looked");
    let mut event = world.new_event("identify");
    event
        .properties
        .insert("email".to_owned(), Value::text("ann@work.example"));
    world
        .decide(&crate::kernel::Command::ingest(
            event,
            crate::profile::IngestMode::Live,
        ))
        .unwrap();
    let (effect, until) = (*world.state.outbox.keys().next().unwrap(), world.now);
    let claim = crate::kernel::Command::Claim {
        effect,
        until,
        worker: String::new(),
    };
    assert!(matches!(
        world.decide(&claim),
        Ok(crate::kernel::Reply::Held { .. })
    ));
    assert_eq!(world.state.offerable_effects(|_| false).count(), 0);
    world.script("visit");
    assert_eq!(next(&mut world).as_deref(), Some("email: looked"));
}

#[test]
fn an_undelivered_message_falls_back_without_a_suppression() {
    for (before, answer) in [("; ack", ""), ("", "ack"), ("; nack 1m", "advance 2m")] {
        let mut world = after(&format!("event paid; claim{before}"));
        for _ in 0..2 {
            report(
                &mut world,
                "message_bounced",
                "permanent=false fallback=true",
            );
        }
        play(&mut world, answer);
        report(&mut world, "message_delivered", "");
        assert_eq!(next(&mut world).as_deref(), Some("sms: paid"), "{before}");
        assert_eq!(next(&mut world), None, "{before}");
        let expected = [MessageStatus::Bounced, MessageStatus::Sent];
        assert_eq!(statuses(&world), expected, "{before}");
        assert!(world.state.suppressions().is_empty());
    }
    let mut world = after("event paid; claim; ack");
    report(&mut world, "message_bounced", "permanent=false");
    assert_eq!(next(&mut world), None);
}

#[test]
fn an_account_error_in_a_receipt_fails_the_message_and_frees_its_place_under_a_cap() {
    let properties = "cause=account_trouble permanent=false fallback=true";
    for (before, answer) in [("; ack", ""), ("", "ack")] {
        let mut world = after("event identify phone=tel:+14155550123");
        play(&mut world, &format!("event code_asked; claim{before}"));
        for _ in 0..2 {
            report(&mut world, "message_bounced", properties);
        }
        play(&mut world, answer);
        let fallback = next(&mut world);
        assert_eq!(fallback.as_deref(), Some("email: code_asked"), "{before}");
        let expected = [MessageStatus::Failed, MessageStatus::Sent];
        assert_eq!(statuses(&world), expected, "{before}");
        assert!(world.state.suppressions().is_empty());
        play(&mut world, "event code_asked");
        let again = next(&mut world);
        assert_eq!(again.as_deref(), Some("sms: code_asked"), "{before}");
    }
}

/// `SHOP` with the safe defaults, and with another name and another rule for the channel `email`.
fn with_channel(name: &str, rule: &str) -> World {
    let old = "address: customer.traits.email, suppress_on: [bounced, complained]";
    let shop = SHOP.replace("safe_defaults: false\n", "");
    World::new(&shop.replace(old, rule).replace("email", name))
}

#[test]
fn a_late_bounce_falls_back_on_a_channel_with_devices() {
    let mut world = with_channel("push", "devices: true");
    play(&mut world, "event device_registered token=t; event paid");
    assert_eq!(next(&mut world).as_deref(), Some("push: paid"));
    report(&mut world, "message_bounced", "");
    assert_eq!(next(&mut world).as_deref(), Some("sms: paid"));
}

#[test]
fn a_bounced_address_is_suppressed_on_a_channel_without_an_address() {
    let mut world = with_channel("letters", "suppress_on: [bounced]");
    let bounce = "event message_bounced channel=letters address=ann@home.example";
    play(&mut world, "event identify email=ann@home.example");
    for (script, expected) in [
        (bounce, "sms: paid"),
        ("event suppression_lifted channel=letters", "letters: paid"),
        (bounce, "sms: paid"),
        ("event identify email=ann@work.example", "letters: paid"),
    ] {
        play(&mut world, &format!("{script}; advance 2h; event paid"));
        assert_eq!(next(&mut world).as_deref(), Some(expected), "{script}");
    }
}

#[test]
fn a_channel_without_an_address_gets_no_address_that_is_suppressed_on_all_channels() {
    for is_suppressed in [false, true] {
        let mut world = with_channel("letters", "suppress_on: [bounced]");
        play(
            &mut world,
            "event identify email=ann@home.example; event paid",
        );
        let suppression = AddressSuppression {
            channel: None,
            reason: SuppressionReason::Complained,
            since: world.now,
        };
        let lookups = world.state.addresses.book.current.values_mut();
        for lookup in lookups.filter(|_| is_suppressed) {
            lookup.restrictions.suppress(&suppression);
        }
        play(&mut world, "claim");
        let (_, message) = dispatched(&world).unwrap();
        assert_eq!(message.traits.contains_key("email"), !is_suppressed);
    }
}

#[test]
fn a_digest_goes_to_the_devices_that_the_customer_has_at_dispatch() {
    for (change, expected) in [
        ("device_registered token=two", "push one two"),
        ("device_removed token=one", "sms"),
    ] {
        let mut world = with_channel("push", "devices: true");
        play(&mut world, "event device_registered token=one");
        play(&mut world, &format!("{DIGEST}; event {change}"));
        let claimed = (0..3).find_map(|_| {
            let claim = crate::kernel::Command::Claim {
                effect: *world.state.outbox.keys().next()?,
                until: world.now,
                worker: String::new(),
            };
            let Ok(crate::kernel::Reply::Claimed { row, devices, .. }) = world.decide(&claim)
            else {
                return None;
            };
            assert!(row.is_digest(), "{}", world.journal());
            let mut words: Vec<&str> = devices.iter().map(|it| it.token.as_str()).collect();
            words.sort_unstable();
            words.insert(0, row.destination.channel()?.as_str());
            Some(words.join(" "))
        });
        assert_eq!(claimed.as_deref(), Some(expected), "{}", world.journal());
    }
}

#[test]
fn a_hard_bounce_before_the_answer_falls_back() {
    let mut world = after("event paid; claim");
    report(&mut world, "message_bounced", "");
    world.script("ack");
    assert_eq!(next(&mut world).as_deref(), Some("sms: paid"));
    assert_eq!(next(&mut world), None);
}

#[test]
fn a_receipt_replaces_a_lost_answer() {
    for (before, answer) in [("", "nack 1m"), ("; nack 1m", ""), ("", "")] {
        let mut world = after(&format!("event paid; claim{before}"));
        report(&mut world, "message_delivered", "");
        play(&mut world, answer);
        play(&mut world, "advance 10m");
        assert_eq!(next(&mut world), None, "{before} {answer}");
        assert_eq!(statuses(&world), [MessageStatus::Delivered]);
    }
    // A message that was never dispatched cannot have a receipt.
    let mut world = after("event paid");
    report(&mut world, "message_delivered", "");
    assert_eq!(next(&mut world).as_deref(), Some("email: paid"));
}

#[test]
fn a_late_bounce_starts_no_fallback_after_an_exit_or_after_an_hour() {
    for between in ["event refunded", "advance 61m"] {
        let mut world = after(&format!("event paid; claim; ack; {between}"));
        report(&mut world, "message_bounced", "");
        assert_eq!(next(&mut world), None, "{between}");
        assert_eq!(statuses(&world), [MessageStatus::Bounced]);
    }
}

#[test]
fn a_late_bounce_of_a_former_address_leaves_the_new_one_alone() {
    let mut world = after("event looked; claim; ack; event identify email=ann@work.example");
    report(&mut world, "message_bounced", "");
    play(&mut world, "event paid");
    assert_eq!(next(&mut world).as_deref(), Some("email: paid"));
    play(
        &mut world,
        "event identify email=Ann@Home.example; event paid",
    );
    assert_eq!(next(&mut world).as_deref(), Some("sms: paid"));
}

#[test]
fn a_report_is_read_in_its_usual_spellings() {
    for (line, is_suppressed) in [
        ("Message_Bounced channel=E-Mail", true),
        ("message_bounced address=ANN@home.example", true),
        ("message_bounced channel=email permanent='false'", false),
        ("message_bounced channel=email permanent=0", false),
        (
            "message_complained channel=email address=bob@home.example",
            false,
        ),
    ] {
        let world = after(&format!("event {line}"));
        assert_eq!(
            !world.state.suppressions().is_empty(),
            is_suppressed,
            "{line}"
        );
    }
    let mut world = after("");
    let mut event = world.new_event("message_complained");
    event.channel = Some("email".to_owned());
    world.command(&crate::kernel::Command::ingest(
        event,
        crate::profile::IngestMode::Live,
    ));
    assert_eq!(world.state.suppressions().len(), 1);
}

#[test]
fn receipts_only_move_a_status_forward() {
    let mut world = after("event looked; claim");
    report(&mut world, "message_delivered", "");
    world.script("ack");
    assert_eq!(statuses(&world), [MessageStatus::Delivered]);
    for name in ["message_bounced", "message_delivered", "message_bounced"] {
        report(&mut world, name, "");
        assert_eq!(statuses(&world), [MessageStatus::Bounced]);
    }
    let counts = world.counts().into_values().flat_map(|it| it.statuses);
    let counts: Vec<_> = counts.map(|(key, n)| (key.status, n)).collect();
    assert_eq!(counts, [(MessageStatus::Bounced, 1)]);
}

#[test]
fn each_end_of_a_message_has_its_status() {
    use MessageStatus::{Delivered, Dispatched, Failed, Queued, Suppressed, Withdrawn};
    for (script, status) in [
        ("event looked", Queued),
        ("event looked; claim", Dispatched),
        ("event looked; claim; nack 1m", Queued),
        ("event looked; claim; ack; deliver", Delivered),
        ("event looked; claim; fail", Failed),
        ("budget 1; event looked; claim; nack 1m", Failed),
        ("budget 1; event looked; claim; nack 1m; replay", Queued),
        ("event unsubscribed; event looked", Suppressed),
        (
            "event looked; claim; event unsubscribed; return",
            Suppressed,
        ),
        ("event looked; event bought", Withdrawn),
        ("event looked; claim; event bought; nack 1m", Withdrawn),
        ("event looked; event identify plan=gone", Withdrawn),
    ] {
        assert_eq!(statuses(&after(script)), [status], "{script}");
    }
}

#[test]
fn a_fallback_waits_for_its_cap() {
    for event in ["paid", "code_asked"] {
        let mut world = after(&format!(
            "event code_asked; claim; ack; event {event}; claim email; fail"
        ));
        assert_eq!(next(&mut world), None, "{}", world.journal());
        assert!(
            world
                .journal()
                .contains("deferred until 2026-01-05T10:00:00Z: cap_reached: texts")
        );
        world.script("advance 1h");
        assert_eq!(next(&mut world), Some(format!("sms: {event}")));
    }
}

#[test]
fn a_replayed_dead_letter_passes_the_gate() {
    let dead = "budget 1; event looked; claim; nack 1m; advance 2d";
    assert_eq!(
        next(&mut after(&format!("{dead}; replay"))).as_deref(),
        Some("email: looked")
    );
    for skip_reason in [
        "event unsubscribed",
        "event bought",
        "pause offer",
        "event published; claim; ack",
    ] {
        assert_eq!(
            next(&mut after(&format!("{dead}; {skip_reason}; replay"))),
            None,
            "{skip_reason}"
        );
    }
}

#[test]
fn a_digest_is_rendered_from_the_items_that_still_pass() {
    assert_eq!(
        next(&mut after(DIGEST)).as_deref(),
        Some("email: looked,published,published,")
    );
    for skip_reason in [
        "event bought",
        "event unsubscribed purpose=offers",
        "event unsubscribed purpose=offers channel=email",
        "pause offer",
        "ask { pause: offer, where: 'true' }; visit",
    ] {
        let before_render = DIGEST.replace("advance 25h", &format!("{skip_reason}; advance 25h"));
        let after_attempt = format!("{DIGEST}; claim; {skip_reason}; nack 1m; advance 2m");
        // Without SMS, no fallback takes the replay's place under the cap.
        let failure = "event unsubscribed channel=sms; budget 1; claim; nack 1m";
        let after_replay = format!("{DIGEST}; {failure}; {skip_reason}; replay");
        for script in [
            before_render,
            format!("{DIGEST}; {skip_reason}"),
            after_attempt,
            after_replay,
        ] {
            let mut world = after(&script);
            let text = next(&mut world);
            assert_eq!(
                text.as_deref(),
                Some("email: published,published,"),
                "{script}\n{}",
                world.journal()
            );
        }
    }
}

#[test]
fn a_paused_item_leaves_after_the_resume() {
    let mut world = after(&format!("{DIGEST}; pause letter"));
    assert_eq!(next(&mut world).as_deref(), Some("email: looked"));
    world.script("advance 30d");
    assert_eq!((next(&mut world), world.state.next_due_at()), (None, None));
    play(&mut world, "resume letter");
    assert!(crate::kernel::is_behind(&world.state, &world.catalog, 0));
    world.script("visit");
    assert_eq!(
        next(&mut world).as_deref(),
        Some("email: published,published,")
    );
}

#[test]
fn a_digest_that_fails_takes_the_next_channel() {
    let mut world = after(&format!("{DIGEST}; claim; fail"));
    assert_eq!(
        next(&mut world).as_deref(),
        Some("sms: published,published,")
    );
    assert!(
        world
            .journal()
            .contains("#2 message note skipped: unreachable"),
        "{}",
        world.journal()
    );
}

#[test]
fn the_customers_pause_holds_only_non_service_messages() {
    let pause = "event consent purpose=all_journeys granted=false";
    let mut world = after(&format!(
        "{pause}; event cancelled; event published; event paid"
    ));
    play(&mut world, "claim; done 1");
    assert!(
        world.journal().contains("#1 ended: completed"),
        "{}",
        world.journal()
    );
    assert_eq!(next(&mut world).as_deref(), Some("email: paid"));
    assert_eq!(next(&mut world), None);
    play(
        &mut world,
        "advance 3d; event consent purpose=all_journeys granted=true",
    );
    assert_eq!(next(&mut world).as_deref(), Some("email: cancelled"));
    world.script("advance 25h");
    assert_eq!(next(&mut world).as_deref(), Some("email: published"));
}
