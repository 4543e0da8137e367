//! A parallel run sends nothing, explains its differences, and goes live without doubling a message.

use journey_types::{ClusterKey, Timestamp};

use super::script::{World, run};
use crate::kernel::{Command, CustomerState};
use crate::messaging::parallel_run::{Comparison, TOLERANCE_DEFAULT};
use crate::profile::IngestMode;

pub(super) const WELCOME: &str = r#"
journey: welcome
entry: [ { event: signed_up } ]
policy: { purpose: ads }
parallel_run: { campaigns: ["7"], messages: { hello: ["1"], tips: ["2"] }, live: false }
steps:
  hello: { message: { content: note, channels: [email] }, next: rest }
  rest: { delay: 2h, next: tips }
  tips: { message: { content: note, channels: [email] } }
"#;

pub(super) const REST: &str = "
---
journey: sale
entry: [ { event: sale } ]
policy: { purpose: ads }
steps: { offer: { message: { content: note, channels: [email] } } }
---
content: note
variants: [ { channel: email, subject: Hi, body: Hi } ]
---
policy: house
purposes: { ads: { default: granted } }
";

const QUIET: &str = "quiet_hours: { from: '10:00', to: '14:00' }";
const HELLO: &str = "history external_message_sent campaign=7 message=1";
const TIPS: &str = "history external_message_sent campaign=7 message=2";

fn after(policy: &str, script: &str) -> World {
    let mut world = World::new(&format!("{WELCOME}{REST}{policy}"));
    world.script(script);
    world
}

fn go_live(world: &mut World) {
    world.publish(&WELCOME.replace("live: false", "live: true"));
}

/// The steps whose messages are in the outbox.
pub(super) fn queued(state: &CustomerState) -> Vec<&str> {
    state.outbox.values().map(|it| it.step.as_str()).collect()
}

/// The findings if the run and the log cover all times.
fn findings(world: &World) -> Vec<String> {
    findings_until(world, Timestamp::MAX)
}

fn findings_until(world: &World, log_ends_at: Timestamp) -> Vec<String> {
    let plan = world
        .catalog
        .newest_plan(&"welcome".parse().unwrap())
        .unwrap();
    let comparison = Comparison {
        plan,
        run: plan.parallel_run.as_ref().unwrap(),
        tolerance: TOLERANCE_DEFAULT,
        logged: Timestamp::EPOCH..=log_ends_at,
        running: Timestamp::parse("2026-01-05T09:00:00Z").unwrap()..=Timestamp::MAX,
    };
    let key = ClusterKey::new([1; 16]);
    let clock =
        |at: Option<Timestamp>| at.map_or("-".to_owned(), |it| it.to_string()[11..16].to_owned());
    let findings = world.state.compare_run(&comparison, &world.catalog, &key);
    let line = |it: crate::messaging::parallel_run::Finding| {
        let (kind, here, there) = (it.kind.code(), clock(it.here_at), clock(it.there_at));
        let reason = if it.kind.is_listed() { &it.reason } else { "" };
        format!("{kind} {} {here} {there} {reason}", it.step)
            .trim()
            .to_owned()
    };
    findings.into_iter().map(line).collect()
}

#[test]
fn nothing_leaves_and_no_live_journey_is_triggered() {
    let yaml = "
journey: trial
entry: [ { event: signed_up } ]
parallel_run: {}
steps:
  a: { message: { content: note, channels: [email], await: delivered }, next: b }
  b: { call: { worker: crm }, next: c }
  c: { task: { queue: care }, next: d }
  d: { emit: { event: sale }, next: e }
  e: { start_journey: { journey: follow } }
---
journey: follow
entry: [ { api: enroll }, { journey: trial } ]
steps: { tell: { message: { content: note, channels: [email] } } }";
    // `run` also delivers each event twice, and restarts before each command.
    let journal = run(&format!("{yaml}{REST}"), "event signed_up");
    assert!(
        journal.contains("step a would send on email; nothing was sent"),
        "{journal}"
    );
    assert_eq!(
        journal.matches("(refused: parallel_run)").count(),
        4,
        "{journal}"
    );
    assert_eq!(journal.matches(" entered ").count(), 1, "{journal}");
    let mut world = World::new(&format!("{yaml}{REST}"));
    world.script("event signed_up");
    assert!(world.state.instances.is_empty() && world.state.outbox.is_empty());
    assert!(world.state.contact.messages.is_empty());
}

#[test]
fn the_run_obeys_caps_and_groups_without_holding_back_a_live_journey() {
    let group = "exclusive: { one: { journeys: [welcome, sale] } }";
    for then in ["skip", "digest, content: note"] {
        let policy = format!("caps: {{ daily: {{ max: 1, per: 1d, then: {then} }} }}\n{group}");
        let own = after(&policy, "event signed_up\nadvance 3h");
        let of_live = after(&policy, "event sale\nevent signed_up\nadvance 3h");
        for (world, n_skipped) in [(own, 1), (of_live, 2)] {
            let records = world.state.contact.run_records.iter();
            let skipped = records.filter(|it| it.reason == "cap_reached: daily");
            assert_eq!(skipped.count(), n_skipped, "{}", world.journal());
            assert!(world.state.contact.digests.is_empty());
        }
        let world = after(&policy, &format!("event signed_up\n{HELLO}\nevent sale"));
        assert_eq!(queued(&world.state), ["offer"]);
    }
}

#[test]
fn each_difference_has_its_reason() {
    let script = format!("event signed_up\n09:10 {HELLO}\n11:00 {TIPS}");
    let mut world = after(QUIET, &script);
    let quiet = "in_quiet_hours tips - 11:00 quiet hours were in effect";
    let waiting = "only_there tips - 11:00 tips is deferred: quiet hours were in effect";
    assert_eq!(findings(&world), ["same hello 09:00 09:10", waiting, quiet]);
    world.script("advance 4h");
    let late = "other_time tips 14:00 11:00 deferred: quiet hours were in effect";
    assert_eq!(findings(&world)[1..], [late, quiet]);

    let script = format!("event unsubscribed\nevent signed_up\n09:01 {HELLO}\nadvance 3h");
    let no_consent = "the customer has no consent for this purpose";
    let expected = [
        format!("only_there hello 09:00 09:01 skipped: {no_consent}"),
        format!("after_opt_out hello - 09:01 {no_consent}"),
    ];
    assert_eq!(findings(&after("", &script)), expected);

    let script = format!("event identify name=Ann\n{HELLO}\n09:30 {TIPS}0");
    let expected = [
        "only_there hello - 09:00 the customer did not enter: no trigger was recorded",
        "only_there  - 09:30 no step has the message `20`; add it to `parallel_run.messages`",
        "over_cap  - 09:30 the customer has reached the frequency cap: daily",
    ];
    let world = after("caps: { daily: { max: 1, per: 1d } }", &script);
    assert_eq!(findings(&world), expected);
}

#[test]
fn a_partial_log_and_an_earlier_entry_are_no_differences() {
    let world = after("", "event signed_up\nadvance 3h");
    let expected = [
        "only_here hello 09:00 - the step was due, and no rule held the message",
        "outside_log tips 11:00 -",
    ];
    let log_ends_at = Timestamp::parse("2026-01-05T10:00:00Z").unwrap();
    assert_eq!(findings_until(&world, log_ends_at), expected);

    let world = after(
        "",
        &format!("{HELLO} @occurred=2026-01-05T08:00:00Z\n10:00 {TIPS}"),
    );
    let expected = ["outside_run hello - 08:00", "outside_run tips - 10:00"];
    assert_eq!(findings(&world), expected);
}

#[test]
fn a_send_counts_once_and_never_from_a_browser() {
    let by_name = "event external_message_sent campaign=welcome message=hello";
    let other = "event external_message_sent campaign=8 message=2";
    let script = format!(
        "{HELLO}\n{by_name}\n{other}\nadvance 8d\n{HELLO} @occurred=2026-01-05T09:00:00.500Z"
    );
    let mut world = after("", &script);
    let mut event = world.new_event("external_message_sent");
    event.source = "journeyd.browser:shop".parse().unwrap();
    assert!(event.source.is_browser());
    event
        .properties
        .insert("campaign".to_owned(), journey_types::Value::Int(7));
    world.command(&Command::ingest(event, IngestMode::Live));
    assert_eq!(world.state.contact.run_records.len(), 1);
}

#[test]
fn going_live_keeps_timers_and_skips_only_what_was_sent() {
    let unnamed = "history external_message_sent campaign=7";
    for (log, expected) in [
        (String::new(), &["tips"][..]),
        (HELLO.to_owned(), &["tips"]),
        (format!("{HELLO}\n09:30 {TIPS}"), &[]),
        (format!("09:30 {TIPS}"), &[]),
        (format!("{TIPS} @occurred=2026-01-01T09:00:00Z"), &["tips"]),
        (format!("10:50 {unnamed}"), &["tips"]),
        (format!("{unnamed}\n09:30 {unnamed}"), &[]),
    ] {
        // Removing `parallel_run` goes live too.
        let line = WELCOME
            .lines()
            .find(|it| it.starts_with("parallel_run"))
            .unwrap();
        for live in [WELCOME.replace("false", "true"), WELCOME.replace(line, "")] {
            let mut world = after("", &format!("event signed_up\n{log}"));
            world.publish(&live);
            world.script("10:59 visit");
            assert!(world.state.outbox.is_empty() && world.state.instances.len() == 1);
            world.script("11:01 visit");
            let journal = world.journal();
            assert_eq!(queued(&world.state), expected, "{journal}");
            assert_eq!(journal.contains("already_sent"), expected.is_empty());
            // A row replaces one message, so the next entry sends both.
            world.script("event signed_up\nadvance 3h");
            assert_eq!(
                world.state.outbox.len(),
                expected.len() + 2,
                "{}",
                world.journal()
            );
        }
    }
}

#[test]
fn a_message_that_is_deferred_during_the_switch_is_sent_once() {
    for (log, expected) in [("visit", &["tips"][..]), (TIPS, &[])] {
        let mut world = after(QUIET, "event signed_up\n12:00 visit");
        go_live(&mut world);
        world.script(&format!("13:00 {log}"));
        assert!(world.state.outbox.is_empty());
        world.script("advance 2d");
        assert_eq!(queued(&world.state), expected, "{}", world.journal());
    }
}

#[test]
fn a_pause_carries_a_due_message_across_the_switch() {
    let mut world = after("", "event signed_up\n10:00 pause welcome\n12:00 visit");
    go_live(&mut world);
    world.script("resume welcome\nvisit\nadvance 1d");
    assert_eq!(queued(&world.state), ["tips"], "{}", world.journal());
}

#[test]
fn a_queued_message_is_stopped_when_a_run_begins() {
    let mut world = after("", "");
    go_live(&mut world);
    world.script("event signed_up");
    assert_eq!(queued(&world.state), ["hello"]);
    world.publish(WELCOME);
    world.script("claim\nadvance 3h");
    assert!(!world.has_claimed() && world.state.outbox.is_empty());
}

#[test]
fn a_restored_customer_is_not_sent_what_the_reloaded_log_has() {
    let mut world = after("", "event signed_up");
    world.restore.is_held = true;
    world.script(&format!("{HELLO}\n10:00 {TIPS}"));
    go_live(&mut world);
    world.script("advance 3h");
    assert!(world.state.instances.is_empty() && world.state.outbox.is_empty());
}

#[test]
fn a_customer_who_has_lost_records_is_not_compared() {
    let world = after("", &format!("{HELLO}\nadvance 2s\n").repeat(201));
    assert_eq!(world.state.contact.run_records.len(), 200);
    assert_eq!(findings(&world), ["truncated hello - 09:06"]);
}

#[test]
fn a_customer_with_many_earlier_records_is_still_compared() {
    let mut world = after("", &format!("{HELLO}\nadvance 2s\n").repeat(200));
    world.script(&format!("12:00 event signed_up\n12:01 {HELLO}"));
    let expected = ["same hello 12:00 12:01", "truncated hello - 12:01"];
    assert_eq!(findings(&world), expected);
}

#[test]
fn records_expire_after_the_run_unless_a_cap_counts_them() {
    let yearly = "caps: { yearly: { max: 9, per: 365d } }";
    for (policy, is_live, n_kept) in [("", true, 0), ("", false, 3), (yearly, true, 3)] {
        let mut world = after(policy, &format!("event signed_up\n{HELLO}\nadvance 3h"));
        if is_live {
            go_live(&mut world);
        }
        world.script("advance 89d\nevent seen");
        assert_eq!(world.state.contact.run_records.len(), 3);
        world.script("advance 2d\nevent seen");
        assert_eq!(world.state.contact.run_records.len(), n_kept);
    }
}

#[test]
fn a_running_instance_keeps_its_records() {
    let slow = WELCOME.replace("delay: 2h", "delay: 100d");
    let mut world = World::new(&format!("{slow}{REST}"));
    world.script(&format!("event signed_up\n{HELLO}\n10:00 {TIPS}"));
    world.publish(&slow.replace("live: false", "live: true"));
    world.script("advance 95d\nevent seen\nadvance 6d");
    assert!(world.state.instances.is_empty() && world.state.outbox.is_empty());
}
