//! The reported usage of frequency caps matches the arbiter's counts.

use super::script::World;

const YAML: &str = "
policy: house
caps:
  all: { max: 3, per: 7d }
  daily: { max: 1, per: 24h, scope: channel }
  named: { max: 1, per: 7d, opt_in: true }
  news: { max: 2, per: 7d, purposes: [marketing] }
---
journey: a
entry: [{ event: a }]
reentry: { concurrent: 9 }
steps:
  say: { message: { content: note, channels: [email, sms] } }
---
content: note
variants: [{ channel: email, subject: Hi, body: Hi }, { channel: sms, body: Hi }]
";

#[test]
fn global_caps_are_listed_before_the_first_message() {
    let world = World::new(YAML);
    assert_eq!(world.cap_uses(), "all  0/3\nnews  0/2");
}

#[test]
fn a_queued_message_counts_without_an_expiry() {
    let mut world = World::new(YAML);
    world.script("event a");
    assert_eq!(world.cap_uses(), "all  1/3\ndaily email 1/1\nnews  0/2");
}

#[test]
fn a_full_cap_has_room_when_the_next_message_goes_out() {
    let mut world = World::new(YAML);
    world.script("event a \n claim \n ack \n advance 1h \n event a \n claim \n ack \n advance 1m");
    let full = "all  2/3
daily email 1/1 free 2026-01-06T09:00:00Z
daily sms 1/1 free 2026-01-06T10:00:00Z
news  0/2";
    assert_eq!(world.cap_uses(), full);
    world.script("event a");
    let journal = world.journal();
    let waits = "message note deferred until 2026-01-06T09:00:00Z: cap_reached: daily";
    assert!(journal.contains(waits), "{journal}");
}

#[test]
fn an_opt_in_cap_is_listed_once_a_journey_names_it() {
    let mut world = World::new(YAML);
    let journey = YAML.split("---").nth(1).unwrap();
    world.publish(&format!("{journey}policy: {{ caps: [named] }}\n"));
    assert_eq!(world.cap_uses(), "all  0/3\nnamed  0/1\nnews  0/2");
}
