//! Frequency caps that reset at midnight in the customer's time zone.

use journey_types::Timestamp;

use super::script::World;

fn world(cap: &str) -> World {
    World::new(&format!(
        "
policy: house
caps: {{ limit: {{ max: 1, {cap} }} }}
---
journey: lesson
zone: Europe/Berlin
policy: {{ purpose: service }}
entry: [{{ event: due }}]
steps: {{ say: {{ message: {{ content: note, channels: [email] }} }} }}
---
content: note
variants: [{{ channel: email, subject: Hi, body: Hi }}]
"
    ))
}

/// Asks for a message at an instant, sends it if it is granted, and returns whether it was.
fn sends_at(world: &mut World, instant: &str) -> bool {
    let n_granted = |world: &World| world.journal().matches("note granted").count();
    world.go_to(Timestamp::parse(instant).unwrap());
    let n_before = n_granted(world);
    world.script("event due");
    let is_granted = n_granted(world) > n_before;
    if is_granted {
        world.script("claim \n ack");
    }
    is_granted
}

#[test]
fn a_daily_series_loses_no_message_on_the_day_with_23_hours() {
    for (per, is_sent) in [("1d", false), ("calendar_day", true)] {
        let mut world = world(&format!("per: {per}, then: skip"));
        assert!(sends_at(&mut world, "2026-03-28T08:00:00Z"));
        assert_eq!(sends_at(&mut world, "2026-03-29T07:00:00Z"), is_sent);
    }
}

#[test]
fn the_count_resets_at_the_local_start_of_the_next_period() {
    for (period, first, last_second, reset) in [
        // This day has 25 hours.
        ("day", "10-24T22:00:00", "10-25T22:59:59", "10-25T23:00:00"),
        ("day", "03-28T23:00:00", "03-29T21:59:59", "03-29T22:00:00"),
        ("week", "01-07T12:00:00", "01-11T22:59:59", "01-11T23:00:00"),
        ("week", "01-11T12:00:00", "01-11T22:59:59", "01-11T23:00:00"),
        (
            "month",
            "09-30T22:00:00",
            "10-31T22:59:59",
            "10-31T23:00:00",
        ),
    ] {
        let mut world = world(&format!("per: calendar_{period}, then: skip"));
        assert!(sends_at(&mut world, &format!("2026-{first}Z")));
        assert_eq!(world.cap_uses(), format!("limit  1/1 free 2026-{reset}Z"));
        assert!(!sends_at(&mut world, &format!("2026-{last_second}Z")));
        assert!(sends_at(&mut world, &format!("2026-{reset}Z")));
    }
}

#[test]
fn a_deferred_message_waits_for_midnight_in_the_zone_of_the_customer() {
    let mut world = world("per: calendar_day, then: defer");
    world.script("event identify zone=Asia/Tokyo");
    assert!(sends_at(&mut world, "2026-01-05T10:00:00Z"));
    assert!(!sends_at(&mut world, "2026-01-05T11:00:00Z"));
    let journal = world.journal();
    let waits = "message note deferred until 2026-01-05T15:00:00Z: cap_reached: limit";
    assert!(journal.contains(waits), "{journal}");
    world.script("advance 5h");
    assert_eq!(world.journal().matches("note granted").count(), 2);
}
