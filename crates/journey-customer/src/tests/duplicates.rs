//! After a restore, only the messages that the old cluster may have sent are skipped.

use journey_types::{FormerIncarnation, Incarnation, TimeSpan, Timestamp};

use super::script::World;
use crate::kernel::{Command, Reply};
use crate::profile::IngestMode;

const HOUR: TimeSpan = TimeSpan::from_hours(1);
const JOURNEYS: &str = r"
journey: remind
entry: [{ event: booked }]
steps:
  rest: { delay: 1h, next: first }
  first: { message: { content: text, channels: [push], await: delivered }, next: second }
  second: { message: { content: text, channels: [push] }, next: end }
---
journey: receipt
entry: [{ event: paid }]
key: event.id
steps:
  thanks: { message: { content: text, channels: [push] }, next: end }
---
content: text
variants: [{ channel: push, body: Text }]
";
const NEWS: &str = r"---
journey: news
entry: [{ api: enroll }]
steps:
  news: { message: { content: text, channels: [push] }, next: wait }
  wait: { wait_until: [{ event: replied, next: answer }, { after: 9d, next: end }] }
  answer: { message: { content: text, channels: [push] }, next: end }
";
const LAUNCH: &str = "event seen \n ask { launch: news, everybody: true }";
const PACED_LAUNCH: &str = "event seen \n ask { launch: news, everybody: true, over: 1h }";
const CAP: &str = "---\npolicy: house\ncaps: { one: { max: 1, per: 7d, then: skip } }\n";

/// Lets two hours pass without timers. Returns the time of the backup.
fn restore(world: &mut World) -> Timestamp {
    let backup_at = world.now;
    world.now = backup_at.plus(HOUR).plus(HOUR);
    (world.restore.is_held, world.restore.backup_at) = (true, backup_at);
    world.former_incarnations.push(FormerIncarnation {
        number: Incarnation::new(1),
        last_stamp: backup_at,
    });
    backup_at
}

/// Returns the steps of the skipped messages.
fn skip(world: &mut World, stopped_at: Timestamp) -> Vec<String> {
    let backup_at = world.now.minus(HOUR).minus(HOUR);
    let reply = world.decide(&Command::SkipDuplicates {
        backup_at,
        stopped_at,
    });
    let Ok(Reply::Skipped { duplicates }) = reply else {
        panic!("{reply:?}");
    };
    duplicates.iter().map(|row| row.step.to_string()).collect()
}

#[test]
fn queued_messages_and_those_of_overdue_timers_are_skipped() {
    let mut world = World::new(JOURNEYS);
    world.script("event paid \n claim \n event booked");
    restore(&mut world);
    let now = world.now;
    assert_eq!(skip(&mut world, now), ["thanks", "first", "second"]);
    assert!(world.state.outbox.is_empty() && world.state.instances.is_empty());
    assert_eq!(skip(&mut world, now), [""; 0]);
}

#[test]
fn a_timer_that_was_due_after_the_old_cluster_stopped_still_fires() {
    let mut world = World::new(JOURNEYS);
    world.script("event booked");
    let stopped_at = restore(&mut world).plus(TimeSpan::from_secs(60));
    assert_eq!(skip(&mut world, stopped_at), [""; 0]);
    world.script("advance 1s");
    assert_eq!(world.state.outbox.len(), 1);
}

#[test]
fn the_message_of_a_resent_event_is_skipped_and_that_of_a_new_event_is_not() {
    let mut world = World::new(JOURNEYS);
    let resent = world.new_event("paid");
    let stopped_at = restore(&mut world).plus(HOUR);
    world.command(&Command::ingest(resent, IngestMode::Live));
    world.script("event paid");
    let new = *world.state.outbox.keys().next_back().unwrap();
    assert_eq!(skip(&mut world, stopped_at), ["thanks"]);
    assert_eq!(world.state.outbox.keys().collect::<Vec<_>>(), [&new]);
}

#[test]
fn a_skipped_message_counts_for_frequency_caps() {
    let mut world = World::new(&format!("{JOURNEYS}{CAP}"));
    world.script("event paid");
    restore(&mut world);
    let now = world.now;
    assert_eq!(skip(&mut world, now), ["thanks"]);
    world.script("event paid");
    assert!(world.state.outbox.is_empty(), "{}", world.journal());
}

#[test]
fn only_a_pause_that_is_in_the_backup_keeps_a_message() {
    for (in_backup, after_restore, expected) in [
        ("event paid \n pause receipt", "visit", &[][..]),
        ("event paid", "pause receipt", &["thanks"]),
    ] {
        let mut world = World::new(JOURNEYS);
        world.script(in_backup);
        restore(&mut world);
        world.script(after_restore);
        let now = world.now;
        assert_eq!(skip(&mut world, now), expected);
        assert_eq!(world.state.outbox.len(), 1 - expected.len());
    }
}

#[test]
fn an_overdue_digest_is_skipped_with_its_items() {
    let cap = "---\npolicy: house\ncaps: { one: { max: 1, per: 1h, then: digest, content: text } }";
    let mut world = World::new(&format!("{JOURNEYS}{cap}"));
    world.script("event paid \n claim \n deliver \n event paid \n event paid");
    assert!(!world.state.contact.digests.is_empty());
    restore(&mut world);
    let now = world.now;
    assert_eq!(skip(&mut world, now).len(), 1);
    world.script("advance 2h");
    assert!(world.state.outbox.is_empty(), "{}", world.journal());
    assert!(world.state.contact.digests.is_empty());
}

#[test]
fn a_publish_during_the_hold_does_not_hide_duplicates() {
    let mut world = World::new(JOURNEYS);
    world.script("event paid \n event booked");
    restore(&mut world);
    world.publish(&JOURNEYS.replace("1h", "9h").replace("Text", "New"));
    world.script("visit");
    let now = world.now;
    assert_eq!(skip(&mut world, now), ["thanks", "first", "second"]);
}

#[test]
fn the_pause_of_a_branch_keeps_its_message() {
    let fork = "  both: { parallel: { branches: [say, rest], join: all } }
  say: { message: { content: text, channels: [push], await: sent } }
  rest: { delay: 9d }";
    let mut world = World::new(&format!(
        "{JOURNEYS}---\njourney: order\nentry: [{{ event: go }}]\nsteps:\n{fork}"
    ));
    world.script("event go \n ask { pause: order, step: say } \n visit");
    restore(&mut world);
    let now = world.now;
    assert!(skip(&mut world, now).is_empty());
    assert_eq!(world.state.outbox.len(), 1);
}

#[test]
fn an_overdue_launch_is_skipped_and_the_answer_to_a_new_event_is_not() {
    for in_backup in [LAUNCH, PACED_LAUNCH, &format!("{PACED_LAUNCH} \n visit")] {
        for (during_hold, n_kept) in [("", 0), ("visit", 0), ("event replied", 1)] {
            let mut world = World::new(&format!("{JOURNEYS}{NEWS}"));
            world.script(in_backup);
            restore(&mut world);
            world.script(during_hold);
            let now = world.now;
            assert_eq!(skip(&mut world, now), ["news"], "{}", world.journal());
            assert_eq!(world.state.outbox.len(), n_kept, "{}", world.journal());
        }
    }
}

#[test]
fn a_launch_that_was_due_after_the_old_cluster_stopped_is_sent() {
    let visited = format!("{PACED_LAUNCH} \n visit");
    for (in_backup, during_hold) in [(PACED_LAUNCH, ""), (visited.as_str(), ""), ("", LAUNCH)] {
        let mut world = World::new(&format!("{JOURNEYS}{NEWS}"));
        world.script(in_backup);
        let stopped_at = restore(&mut world).plus(TimeSpan::from_ms(2));
        world.script(during_hold);
        assert_eq!(skip(&mut world, stopped_at), [""; 0]);
        assert_eq!(world.state.outbox.len(), 1, "{}", world.journal());
    }
}

#[test]
fn only_an_operation_that_is_in_the_backup_causes_duplicates() {
    let paused = format!("{LAUNCH} \n advance 1s \n ask {{ pause: news }} \n visit");
    let waiting = format!("{LAUNCH} \n visit \n claim \n deliver");
    for (before, operation) in [
        (paused, "ask { resume: news }"),
        (
            waiting,
            "ask { accelerate: news, step: wait, skip_to: answer }",
        ),
    ] {
        for (in_backup, during_hold, n_skipped) in [(operation, "", 1), ("", operation, 0)] {
            let mut world = World::new(&format!("{JOURNEYS}{NEWS}"));
            world.script(&format!("{before} \n {in_backup}"));
            restore(&mut world);
            world.script(&format!("{during_hold} \n visit"));
            let now = world.now;
            assert_eq!(skip(&mut world, now).len(), n_skipped, "{operation}");
            assert_eq!(world.state.outbox.len(), 1 - n_skipped, "{operation}");
        }
    }
}

#[test]
fn a_message_for_a_date_after_the_old_cluster_stopped_is_sent() {
    let date = "next: date }
  date: { delay: { until: entry.occurred_at, offset: 110m }, next: second }";
    let mut world = World::new(&JOURNEYS.replace("next: second }", date));
    world.script("event booked");
    let stopped_at = restore(&mut world).plus(TimeSpan::from_secs(90 * 60));
    assert_eq!(skip(&mut world, stopped_at), ["first"]);
    assert_eq!(world.state.outbox.len(), 1, "{}", world.journal());
}

#[test]
fn a_message_after_a_wait_that_ends_at_once_is_skipped() {
    let date = "next: date }\n  date: { delay: { until: now }, next: second }";
    let mut world = World::new(&JOURNEYS.replace("next: second }", date));
    world.script("event booked");
    let stopped_at = restore(&mut world).plus(TimeSpan::from_secs(90 * 60));
    assert_eq!(skip(&mut world, stopped_at), ["first", "second"]);
}

#[test]
fn a_late_entry_keeps_its_message_for_a_date_after_the_old_cluster_stopped() {
    // The backup is from 09:00, and the restore is at 11:00.
    let steps = r#"
steps:
  notice: { message: { content: text, channels: [push] }, next: date }
  date: { delay: { until: 'timestamp("2026-01-05T10:30:00Z")' }, next: start }
  start: { message: { content: text, channels: [push] }, next: end }
"#;
    for trigger in ["event: invited", "schedule: 30 9 * * *, zone: customer"] {
        for (minutes, skipped) in [(80, &["notice"][..]), (100, &["notice", "start"])] {
            let journey = format!("---\njourney: talk\nentry: [{{ {trigger} }}]{steps}");
            let mut world = World::new(&format!("{JOURNEYS}{journey}"));
            world.script("event seen");
            let resent = world.new_event("invited");
            let stopped_at = restore(&mut world).plus(TimeSpan::from_secs(minutes * 60));
            world.command(&Command::ingest(resent, IngestMode::Live));
            assert_eq!(skip(&mut world, stopped_at), skipped, "{}", world.journal());
            assert_eq!(world.state.outbox.len(), 2 - skipped.len(), "{trigger}");
        }
    }
}

const SERIES: &str = r#"---
journey: series
entry: [{ event: joined }]
policy: { purpose: service }
steps:
  one: { message: { content: text, channels: [push], await: delivered }, timeout: { after: 5m, next: end }, next: rest }
  rest: { delay: 30m, next: two }
  two: { message: { content: text, channels: [push] }, next: wait }
  wait: { wait_until: [{ event: replied, next: end }, { after: 30m, next: three }] }
  three: { message: { content: text, channels: [push] }, next: idle }
  idle: { wait_until: [{ event: replied, next: end }], timeout: { after: 30m, next: four } }
  four: { message: { content: text, channels: [push] }, next: later }
  later: { delay: 1h, next: five }
  five: { message: { content: text, channels: [push] }, next: end }
"#;
const DEFERRING_RULES: &str = r#"---
policy: house
caps: { one: { max: 1, per: 10m, then: defer } }
quiet_hours: { from: "10:50", to: "11:10", except: [news] }
purposes: { news: { default: granted } }
"#;

/// The next message of the series is due at 11:30, as in the old cluster.
fn assert_only_the_fifth_is_sent(world: &mut World) {
    world.script("advance 29m");
    assert!(world.state.outbox.is_empty(), "{}", world.journal());
    world.script("advance 2m");
    let steps = world.state.outbox.values().map(|it| it.step.as_str());
    assert_eq!(steps.collect::<Vec<_>>(), ["five"], "{}", world.journal());
}

#[test]
fn a_series_is_skipped_up_to_the_end_of_the_old_cluster() {
    for (is_resent, rules) in [
        (false, ""),
        (true, ""),
        (false, DEFERRING_RULES),
        (true, DEFERRING_RULES),
    ] {
        let mut world = World::new(&format!("{JOURNEYS}{SERIES}{rules}"));
        let joined = Command::ingest(world.new_event("joined"), IngestMode::Live);
        if !is_resent {
            world.command(&joined);
        }
        restore(&mut world);
        if is_resent {
            world.command(&joined);
        }
        let now = world.now;
        assert_eq!(
            skip(&mut world, now),
            ["one", "two", "three", "four"],
            "{}",
            world.journal()
        );
        (world.restore.is_held, world.restore.skips_before) = (false, Some(now));
        assert_only_the_fifth_is_sent(&mut world);
    }
}

#[test]
fn an_event_that_is_resent_after_the_release_sends_no_duplicates() {
    let mut world = World::new(&format!("{JOURNEYS}{SERIES}{DEFERRING_RULES}"));
    let resent = world.new_event("joined");
    restore(&mut world);
    (world.restore.is_held, world.restore.skips_before) = (false, Some(world.now));
    world.command(&Command::ingest(resent, IngestMode::Live));
    assert_only_the_fifth_is_sent(&mut world);
    world.script("claim \n deliver \n advance 1h \n event paid");
    assert_eq!(world.state.outbox.len(), 1, "a new event sends its message");
}

#[test]
fn a_series_keeps_its_delays_if_duplicates_are_sent() {
    let mut world = World::new(&format!("{JOURNEYS}{SERIES}"));
    world.script("event joined \n claim \n deliver");
    restore(&mut world);
    world.restore.is_held = false;
    world.script("advance 29m");
    assert_eq!(world.state.outbox.len(), 1, "{}", world.journal());
}

#[test]
fn a_message_that_was_not_skipped_keeps_its_fallback() {
    let both = "variants: [{ channel: push, body: Text }, { channel: sms, body: Text }]";
    let journeys = JOURNEYS.replace("variants: [{ channel: push, body: Text }]", both);
    let mut world = World::new(&journeys.replace("channels: [push]", "channels: [push, sms]"));
    world.script("event paid \n pause receipt");
    restore(&mut world);
    let now = world.now;
    assert_eq!(skip(&mut world, now), [""; 0]);
    (world.restore.is_held, world.restore.skips_before) = (false, Some(now));
    world.script("resume receipt \n visit \n claim \n fail");
    assert_eq!(world.state.outbox.len(), 1, "{}", world.journal());
}
