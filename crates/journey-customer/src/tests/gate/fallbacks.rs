//! Channel fallbacks, with exits, timeouts, replays and digests.

use journey_types::limits::EMIT_DEPTH_MAX;
use journey_types::{FormerIncarnation, Incarnation, MessageStatus};

use super::{DIGEST, SHOP, after, next, play, report, report_on, statuses};
use crate::tests::script::World;

/// Runs a script with an edited copy of the shop.
fn after_edit(from: &str, to: &str, script: &str) -> World {
    assert!(SHOP.contains(from));
    let mut world = World::new(&SHOP.replace(from, to));
    world.script("event identify email=ann@home.example");
    play(&mut world, script);
    world
}

#[test]
fn a_bounce_falls_back_to_the_next_channel() {
    for (before, answer) in [("claim", "fail"), ("claim; ack; advance 10m", "")] {
        let mut world = after(&format!("event paid; {before}"));
        report(
            &mut world,
            "message_bounced",
            "address=masked@provider.example",
        );
        play(&mut world, answer);
        assert_eq!(
            next(&mut world).as_deref(),
            Some("sms: paid"),
            "{}",
            world.journal()
        );
        assert_eq!(
            statuses(&world),
            [MessageStatus::Bounced, MessageStatus::Sent]
        );
        let suppressed = world.state.suppressions();
        assert_eq!(suppressed[0].1.address.as_deref(), Some("ann@home.example"));
    }
}

#[test]
fn a_dead_lettered_digest_falls_back_without_waiting_for_its_cap() {
    let mut world = after(&format!("{DIGEST}; budget 1; claim; nack 1m"));
    assert_eq!(
        next(&mut world).as_deref(),
        Some("sms: published,published,")
    );
}

#[test]
fn a_bounced_replay_does_not_fall_back_again() {
    let mut world = after("budget 1; event paid; claim; nack 1m");
    assert_eq!(next(&mut world).as_deref(), Some("sms: paid"));
    play(&mut world, "advance 2h; replay");
    assert_eq!(next(&mut world).as_deref(), Some("email: paid"));
    report(&mut world, "message_bounced", "");
    assert_eq!(next(&mut world), None);
}

#[test]
fn a_fallback_keeps_the_send_deadline_after_its_step_has_timed_out() {
    let timed = "[email, sms], await: sent }, timeout: { after: 30s, next: end }";
    for (delay, expected) in [("20s", Some("sms: paid")), ("40s", None)] {
        let script = format!("event paid; claim; advance {delay}; fail");
        let mut world = after_edit("[email, sms] }", timed, &script);
        assert_eq!(next(&mut world).as_deref(), expected);
    }
}

#[test]
fn a_bounce_after_the_timeout_falls_back_only_if_the_step_has_completed() {
    for (receipt, expected) in [("sent", Some("sms: paid")), ("delivered", None)] {
        let timed =
            format!("[email, sms], await: {receipt} }}, timeout: {{ after: 30s, next: end }}");
        let mut world = after_edit(
            "[email, sms] }",
            &timed,
            "event paid; claim; ack; advance 2m",
        );
        report(&mut world, "message_bounced", "");
        assert_eq!(next(&mut world).as_deref(), expected);
    }
}

#[test]
fn a_rebuilt_digest_skips_its_failed_channel() {
    let script = format!("{DIGEST}; claim; fail; event bought");
    let mut world = after_edit("[email] }", "[email, sms] }", &script);
    assert_eq!(
        next(&mut world).as_deref(),
        Some("sms: published,published,")
    );
}

#[test]
fn a_bounce_that_matches_an_exit_starts_no_fallback_unless_the_step_keeps_it() {
    let exit = "refunded } ]\nsteps: { tell: { message: { content: note, channels: [email, sms]";
    // The instance has completed or still waits. The message was sent or is still queued.
    for (setting, expected) in [
        ("", None),
        (", await: delivered", None),
        (", keep: true", Some("sms: paid")),
    ] {
        for script in ["event paid; claim; ack", "event paid"] {
            let edited = exit.replace("refunded", "message_bounced") + setting;
            let mut world = after_edit(exit, &edited, script);
            report(&mut world, "message_bounced", "");
            assert_eq!(next(&mut world).as_deref(), expected, "{}", world.journal());
        }
    }
}

#[test]
fn an_event_that_rebuilds_a_digest_and_matches_a_goal_removes_the_item() {
    let shop = SHOP.replace("[email] }", "[email, sms] }");
    let mut world = World::new(&shop.replace("event: bought", "event: message_bounced"));
    play(
        &mut world,
        &format!("event identify email=ann@home.example; {DIGEST}"),
    );
    report(&mut world, "message_bounced", "");
    assert_eq!(
        next(&mut world).as_deref(),
        Some("sms: published,published,")
    );
}

#[test]
fn a_bounced_digest_falls_back_with_the_items_that_are_still_wanted() {
    for (meanwhile, expected) in [
        ("", Some("sms: looked,published,published,")),
        ("event bought", Some("sms: published,published,")),
        ("advance 61m", None),
    ] {
        let script = format!("{DIGEST}; claim; ack; {meanwhile}");
        let mut world = after_edit("[email] }", "[email, sms] }", &script);
        let effect = *world.state.contact.messages.keys().next_back().unwrap();
        report_on(&mut world, effect, "message_bounced", "");
        assert_eq!(next(&mut world).as_deref(), expected, "{}", world.journal());
    }
}

#[test]
fn a_bounce_after_a_delivery_receipt_falls_back() {
    let timed = "[email, sms], await: delivered }, timeout: { after: 30s, next: end }";
    for step in ["[email, sms] }", timed] {
        for script in ["event paid; claim; ack", "event paid; claim"] {
            let mut world = after_edit("[email, sms] }", step, script);
            report(&mut world, "message_delivered", "");
            play(&mut world, "advance 2m");
            report(&mut world, "message_bounced", "");
            let fallback = next(&mut world);
            assert_eq!(fallback.as_deref(), Some("sms: paid"), "{step} {script}");
        }
    }
}

#[test]
fn a_delivery_receipt_closes_a_dead_letter() {
    let mut world = after("budget 1; event looked; claim; nack 1m");
    assert_eq!(world.state.incidents.dead_letters.len(), 1);
    report(&mut world, "message_delivered", "");
    assert_eq!(statuses(&world), [MessageStatus::Delivered]);
    play(&mut world, "advance 25h; replay");
    assert_eq!(next(&mut world), None);
}

#[test]
fn a_bounce_on_the_last_channel_raises_message_failed_once() {
    for (script, expected) in [
        ("event looked; claim", 1),
        ("event looked; claim; ack", 1),
        ("event paid; claim; ack", 0),
        (
            "budget 1; event paid; claim; nack 1m; claim; ack; replay; claim; ack",
            0,
        ),
    ] {
        let mut world = after(script);
        (0..2).for_each(|_| report(&mut world, "message_bounced", ""));
        let n_raised = world.journal().matches("event message_failed").count();
        assert_eq!(n_raised, expected, "{}", world.journal());
    }
}

#[test]
fn late_bounces_cannot_keep_a_journey_on_message_failed_running() {
    let entry = "entry: [ { event: code_asked } ]";
    let looping = "entry: [ { event: code_asked }, { event: message_failed } ]";
    let mut world = World::new(
        &SHOP
            .replace(entry, looping)
            .replace("[sms, email]", "[email]"),
    );
    play(
        &mut world,
        "event identify email=ann@home.example; event code_asked",
    );
    let mut n_sent = 0;
    while next(&mut world).is_some() {
        n_sent += 1;
        assert!(n_sent <= EMIT_DEPTH_MAX + 1, "{}", world.journal());
        let effect = *world.state.contact.messages.keys().last().unwrap();
        report_on(
            &mut world,
            effect,
            "message_bounced",
            "permanent=false fallback=true",
        );
    }
    assert!(n_sent > 1, "{}", world.journal());
}

#[test]
fn a_receipt_from_before_a_restore_applies_only_to_a_message_of_the_backup() {
    use MessageStatus::{Bounced, Queued, Sent};
    for (before, later, expected) in [
        ("event paid", "claim; ack", &[Bounced, Queued][..]),
        ("", "event paid; claim; ack", &[Sent]),
    ] {
        let mut world = after(before);
        world.former_incarnations.push(FormerIncarnation {
            number: Incarnation::new(1),
            last_stamp: world.state.stamp,
        });
        play(&mut world, &format!("advance 1m; {later}"));
        report(&mut world, "message_bounced", "channel=email");
        assert_eq!(statuses(&world), expected, "{}", world.journal());
        assert_eq!(world.state.suppressions().len(), 1);
    }
}

#[test]
fn an_imported_bounce_triggers_nothing() {
    for event in ["looked", "paid"] {
        let mut world = after(&format!("event {event}; claim; ack"));
        let effect = *world.state.contact.messages.keys().next().unwrap();
        world.script(&format!(
            "history message_bounced effect_id=e1~0000000000000001~1~default~anna~7~{effect}~0"
        ));
        assert!(!world.journal().contains("event message_failed"), "{event}");
        assert_eq!(statuses(&world), [MessageStatus::Bounced]);
        assert_eq!(world.state.suppressions().len(), 1);
    }
}

#[test]
fn an_earlier_pass_of_a_loop_does_not_hide_message_failed() {
    let mut world = World::new(&format!(
        "{SHOP}---\njourney: remind\nentry: [ {{ event: joined }} ]\n\
         policy: {{ purpose: service }}\nsteps:\n  \
         tell: {{ message: {{ content: note, channels: [email, sms] }}, next: wait }}\n  \
         wait: {{ wait_until: [ {{ event: asked, next: tell }}, {{ after: 9d, next: end }} ] }}"
    ));
    world.script("event identify email=ann@home.example");
    play(&mut world, "event joined; claim; fail");
    assert_eq!(next(&mut world).as_deref(), Some("sms: joined"));
    play(&mut world, "advance 2h; event asked");
    assert_eq!(next(&mut world).as_deref(), Some("email: joined"));
    play(&mut world, "advance 2h");
    let effect = *world.state.contact.messages.keys().next_back().unwrap();
    report_on(&mut world, effect, "message_bounced", "");
    assert_eq!(world.journal().matches("event message_failed").count(), 1);
}

#[test]
fn a_digest_fallback_that_waits_skips_its_failed_channel() {
    let paused = after(&format!(
        "{DIGEST}; claim; pause letter; fail; resume letter; visit"
    ));
    let capped = after_edit(
        "purposes: [service], then: defer",
        "then: defer",
        &format!("{DIGEST}; event code_asked; claim sms; ack; claim email; fail; advance 2h"),
    );
    for mut world in [paused, capped] {
        let sent = next(&mut world);
        let expected = Some("sms: published,published,");
        assert_eq!(sent.as_deref(), expected, "{}", world.journal());
    }
}

#[test]
fn a_freed_place_under_a_cap_wakes_a_waiting_message() {
    for action in ["then: defer", "then: digest, content: digest"] {
        for (script, bounces, expected) in [
            ("event bought", false, "email: published"),
            ("claim; fail", false, "email: published"),
            ("budget 1; claim; nack 1m", false, "email: published"),
            ("claim; ack", true, "sms: published"),
        ] {
            let script = format!("event looked; event published; {script}");
            let mut world = after_edit("then: digest, content: digest", action, &script);
            if bounces {
                report(&mut world, "message_bounced", "");
            }
            let sent = next(&mut world);
            assert_eq!(sent.as_deref(), Some(expected), "{}", world.journal());
        }
    }
}

#[test]
fn a_fallback_keeps_its_place_ahead_of_a_deferred_message_of_higher_priority() {
    let shop = SHOP.replace("then: digest, content: digest", "then: defer");
    let mut world =
        World::new(&shop.replace("purpose: offers }", "purpose: offers, priority: 90 }"));
    world.script("event identify email=ann@home.example");
    play(&mut world, "event published; event looked; claim; fail");
    assert_eq!(world.journal().matches("deferred until").count(), 1);
    assert_eq!(next(&mut world).as_deref(), Some("sms: published"));
    assert_eq!(next(&mut world), None);
}

#[test]
fn a_dead_letter_that_is_sent_and_bounces_raises_message_failed_once() {
    for script in [
        "event looked; claim; nack 1m; replay; claim; ack",
        "event looked; claim; nack 1m; ack",
        "event paid; claim; nack 1m; claim; fail; replay; claim; ack",
    ] {
        let mut world = after(&format!("budget 1; {script}"));
        report(&mut world, "message_bounced", "");
        assert_eq!(statuses(&world)[0], MessageStatus::Bounced);
        let n_raised = world.journal().matches("event message_failed").count();
        assert_eq!(n_raised, 1, "{}", world.journal());
    }
}

#[test]
fn a_place_that_is_freed_during_quiet_hours_does_not_drop_waiting_messages() {
    let digest = "then: digest, content: digest";
    for (action, quiet) in [
        ("then: defer", "then: skip"),
        ("then: defer", "then: defer, for: 2h"),
        (digest, "then: skip"),
    ] {
        let hours = format!("quiet_hours: {{ from: '21:00', to: '08:00', {quiet} }}\ncaps:");
        let mut world = World::new(&SHOP.replace(digest, action).replace("caps:", &hours));
        world.script("event identify email=ann@home.example");
        play(&mut world, "15:00 event looked; event published");
        play(&mut world, "23:00 event bought; advance 17h");
        let sent = next(&mut world);
        let expected = Some("email: published");
        assert_eq!(sent.as_deref(), expected, "{}", world.journal());
    }
}
