//! Tests the behavior at each per-customer limit.

use journey_types::Value;
use journey_types::limits::{CUSTOMER_STATE_SIZE_BYTES_MAX, INSTANCE_STEPS_PER_TURN_MAX};

use super::script::{World, run};
use crate::kernel::limits::{IDENTIFIERS_MAX, INTERESTS_MAX};
use crate::kernel::{Command, Rejection};
use crate::profile::IngestMode;

#[test]
fn an_instance_that_never_rests_is_parked_as_an_endless_loop() {
    let yaml = r"
journey: spin
entry: [{ event: start }]
goals: [{ id: helped, event: helped, exit: true }]
steps:
  a: { update: { vars.n: vars.?n.orValue(0) + 1 }, next: b }
  b: { split: [{ when: vars.n < 0, next: end }, { else: a }] }
";
    let mut world = World::new(yaml);
    world.script("event start");
    let journal = world.journal();
    assert!(
        journal.contains("turn paused, round 1: 0 events, 1 instances"),
        "{journal}"
    );
    assert!(journal.contains("turn paused, round 16"), "{journal}");
    assert!(!journal.contains("turn paused, round 17"), "{journal}");
    assert!(
        journal.ends_with("#1 parked: endless loop: 4352 steps without a wait\n"),
        "{journal}"
    );
    let n_moves = journal.matches(" -> ").count();
    assert_eq!(n_moves, 17 * INSTANCE_STEPS_PER_TURN_MAX);
    let is_at_start = |fact: &crate::kernel::Fact| fact.stamp == world.facts[0].stamp;
    assert!(
        world.facts.iter().all(is_at_start),
        "a turn goes on at its own stamp"
    );
    world.script("event helped");
    assert!(world.state.instances.is_empty());
}

#[test]
fn a_long_way_without_rest_is_gone_to_its_end() {
    let yaml = r"
journey: long
entry: [{ event: start }]
steps:
  a: { update: { vars.n: vars.?n.orValue(0) + 1 }, next: b }
  b: { split: [{ when: vars.n < 400, next: a }, { else: end }] }
";
    let journal = run(yaml, "event start");
    assert!(journal.contains("turn paused, round 3"), "{journal}");
    assert!(journal.ends_with("#1 ended: completed\n"), "{journal}");
}

#[test]
fn events_raise_events_sixteen_deep() {
    let yaml = r"
journey: echo
entry: [{ event: ping }]
steps:
  say: { emit: { event: ping } }
";
    let journal = run(yaml, "event ping");
    assert_eq!(journal.matches("event ping").count(), 17, "{journal}");
    let end = "#17 parked: events raise events more than 16 deep\n";
    assert!(journal.ends_with(end), "{journal}");
}

#[test]
fn variables_have_a_bound() {
    let yaml = r"
journey: grow
entry: [{ event: start }]
steps:
  a: { update: { vars.t: entry.properties.t } }
";
    let mut world = World::new(yaml);
    let mut event = world.new_event("start");
    event
        .properties
        .insert("t".to_owned(), Value::text("x".repeat(17_000)));
    let mode = IngestMode::Live;
    world.command(&Command::ingest(event, mode));
    let journal = world.journal();
    assert!(
        journal.contains("parked: vars would take 17008 bytes, at most 16384"),
        "{journal}"
    );
}

#[test]
fn a_thousand_instances_run_and_one_more_is_rejected() {
    let yaml = r"
journey: many
entry: [{ event: start }]
key: event.properties.k
exit: [{ event: stop, reason: stopped }]
steps:
  rest: { delay: 1h, next: more }
  more: { update: { vars.a: 1 }, next: again }
  again: { update: { vars.a: 2 }, next: b }
  b: { update: { vars.a: 3 }, next: c }
  c: { update: { vars.a: 4 }, next: end }
";
    let mut world = World::new(yaml);
    for k in 0..=1_000 {
        world.script(&format!("event start k={k}"));
    }
    assert_eq!(world.state.instances.len(), 1_000);
    let journal = world.journal();
    assert!(journal.ends_with("entry into many v1 rejected: too_many_instances\n"));
    // All instances advance at once, which exceeds the step limit of one turn.
    world.script("advance 1h");
    assert!(world.state.instances.is_empty());
    assert!(world.journal().contains("turn paused, round 1"));
    assert_eq!(world.journal().matches("ended: completed").count(), 1_000);
}

/// Each instance doubles its size after an hour, and ends after another.
const HOARD: &str = r"
journey: hoard
entry: [{ event: start }]
key: event.properties.k
steps:
  rest: { delay: 1h, next: grow }
  grow: { update: { vars.copy: entry.properties.t }, next: stay }
  stay: { delay: 1h }
";

fn send_text(world: &mut World, name: &str, k: i64, size_bytes: usize) -> bool {
    let mut event = world.new_event(name);
    event.properties.insert("k".to_owned(), Value::Int(k));
    event
        .properties
        .insert("t".to_owned(), Value::text("x".repeat(size_bytes)));
    world
        .decide(&Command::ingest(event, IngestMode::Live))
        .is_ok()
}

#[test]
fn a_customer_at_the_size_limit_can_opt_out() {
    let mut world = World::new(HOARD);
    let mut keys = 0..;
    for size_bytes in [12_000, 500, 0] {
        while send_text(&mut world, "start", keys.next().unwrap(), size_bytes) {}
    }
    let mut answer = |purpose: &str, is_granted: bool| {
        let mut event = world.new_event("consent");
        event
            .properties
            .insert("purpose".to_owned(), Value::text(purpose));
        event
            .properties
            .insert("granted".to_owned(), Value::Bool(is_granted));
        world
            .decide(&Command::ingest(event, IngestMode::Live))
            .is_ok()
    };
    assert!(
        (0..60).any(|n| !answer(&format!("p{n}"), true)),
        "the state is full"
    );
    assert!(answer("marketing", false));
    assert!(world.state.bounded_size_bytes() > CUSTOMER_STATE_SIZE_BYTES_MAX);
    let stored = world.state.contact.answer("marketing", None);
    assert!(stored.is_some_and(|it| !it.is_granted));
    assert_accepts_only_opt_outs(&mut world);
}

/// Sends an `identify` with a new anonymous id that denies `ads`. Returns whether it was accepted.
fn refuse_ads_in_context(world: &mut World) -> bool {
    let nest = |inner: Value, name: &str| Value::Map([(name.to_owned(), inner)].into());
    let path = ["ads", "categoryPreferences", "consent"].into_iter();
    let mut event = world.new_event("identify");
    event.properties = [
        ("context".to_owned(), path.fold(Value::Bool(false), nest)),
        ("anonymous_id".to_owned(), Value::text(event.id.as_str())),
    ]
    .into();
    world
        .decide(&Command::ingest(event, IngestMode::Live))
        .is_ok()
}

fn assert_accepts_only_opt_outs(world: &mut World) {
    assert!(refuse_ads_in_context(world));
    assert!(!refuse_ads_in_context(world), "a repetition");
    for (name, cause, is_accepted) in [
        ("unsubscribed", "", true),
        ("message_complained", "", true),
        ("message_bounced", "opted_out", true),
        ("message_bounced", "", false),
    ] {
        let mut event = world.new_event(name);
        event.properties = [("cause".to_owned(), Value::text(cause))].into();
        let reply = world.decide(&Command::ingest(event, IngestMode::Live));
        assert_eq!(reply.is_ok(), is_accepted, "{name} {cause}: {reply:?}");
    }
}

#[test]
fn a_customer_at_the_identifier_limit_can_opt_out() {
    let mut world = World::new(HOARD);
    for n in 0..IDENTIFIERS_MAX {
        world.script(&format!("event alias previous_id=c{n}"));
    }
    assert!(refuse_ads_in_context(&mut world));
    assert!(!refuse_ads_in_context(&mut world), "a repetition");
    assert_eq!(world.state.profile.also_known_as().len(), IDENTIFIERS_MAX);
}

#[test]
fn retries_make_progress_if_not_all_parked_instances_fit() {
    let mut world = World::new(HOARD);
    assert!((0..50).all(|k| send_text(&mut world, "start", k, 12_000)));
    world.script("advance 1h");
    assert_eq!(
        world
            .journal()
            .matches("parked: customer_too_large")
            .count(),
        50
    );
    for n_left in [25, 0] {
        world.script("retry hoard\n advance 1h");
        assert_eq!(world.state.instances.len(), n_left);
    }
}

#[test]
fn an_event_that_would_make_the_customer_too_large_is_rejected_and_timers_park() {
    let mut world = World::new(HOARD);
    let mode = IngestMode::Live;
    let mut refused = None;
    for k in 0..200 {
        let mut event = world.new_event("start");
        event.properties.insert("k".to_owned(), Value::Int(k));
        event
            .properties
            .insert("t".to_owned(), Value::text("x".repeat(12_000)));
        refused = world.decide(&Command::ingest(event, mode)).err();
        if refused.is_some() {
            break;
        }
    }
    assert!(
        matches!(refused, Some(Rejection::StateTooLarge { .. })),
        "{refused:?}"
    );
    let n_instances = world.state.instances.len();
    assert!(n_instances > 70);
    world.script("advance 1h");
    let parked = world
        .journal()
        .matches("parked: customer_too_large")
        .count();
    assert_eq!(parked, n_instances);
}

#[test]
fn a_customer_with_too_many_event_ids_accepts_only_opt_outs() {
    use journey_types::limits::DEDUPE_IDS_MAX;
    use journey_types::{Fingerprint, Timestamp};
    let mut world = World::new("journey: j\nentry: [{ event: x }]\nsteps: { a: { delay: 1h } }\n");
    for n in 0..DEDUPE_IDS_MAX as u128 {
        let fingerprint = Fingerprint::from_bytes((n * 0x9E37_79B9).to_be_bytes());
        world.state.dedupe.remember(fingerprint, world.now);
    }
    let event = world.new_event("start");
    let mode = IngestMode::Live;
    let command = Command::ingest(event, mode);
    let n_ids = DEDUPE_IDS_MAX;
    assert_eq!(
        world.decide(&command),
        Err(Rejection::TooManyEventIds { n_ids })
    );
    assert_accepts_only_opt_outs(&mut world);
    world.now = Timestamp::parse("2026-01-20T00:00:00Z").unwrap();
    assert!(world.decide(&command).is_ok());
}

#[test]
fn a_condition_that_turned_true_before_a_pause_is_not_lost() {
    let yaml = r"
journey: a_watches
entry: [{ event: start }]
steps:
  wait: { wait_until: [{ when: customer.traits.?ready.orValue(false), next: end }] }
---
journey: b_long
entry: [{ event: start }]
steps:
  first: { update: { traits.ready: true }, next: a }
  a: { update: { vars.n: vars.?n.orValue(0) + 1 }, next: b }
  b: { split: [{ when: vars.n < 400, next: a }, { else: end }] }
";
    let mut world = World::new(yaml);
    world.script("event start");
    assert!(world.journal().contains("turn paused"));
    assert!(world.state.instances.is_empty(), "{}", world.journal());
}

#[test]
fn raised_events_wait_out_a_pause() {
    let yaml = r"
journey: a_raises
entry: [{ event: start }]
steps:
  a: { emit: { event: ping, properties: { n: vars.?n.orValue(0) } }, next: b }
  b: { update: { vars.n: vars.?n.orValue(0) + 1 }, next: c }
  c: { split: [{ when: vars.n < 150, next: a }, { else: end }] }
---
journey: b_hears
entry: [{ event: ping }]
key: event.properties.n
steps:
  a: { update: { traits.heard: customer.traits.?heard.orValue(0) + 1 } }
";
    let mut world = World::new(yaml);
    world.script("event start");
    assert!(world.journal().contains("turn paused"));
    assert_eq!(world.state.profile.traits["heard"], Value::Int(150));
}

/// Four journeys that set interests: `most` sets one fewer than the limit, `last` adds one, `two`
/// adds two, and `swap` replaces one with another.
fn interests() -> String {
    let journey = |name: &str, interests: &str| {
        format!(
            "---\njourney: {name}\nentry: [{{ event: {name} }}]\nsteps: {{ tell: {{ update: {{ {interests} }} }} }}\n"
        )
    };
    let most = (1..INTERESTS_MAX).map(|n| format!("interests.i{n}: 1"));
    [
        journey("most", &most.collect::<Vec<_>>().join(", ")),
        journey("last", "interests.last: 1"),
        journey("two", "interests.one: 1, interests.other: 1"),
        journey("swap", "interests.i7: null, interests.new: 1"),
    ]
    .concat()
}

#[test]
fn a_customer_has_so_many_interests_however_they_come() {
    let mut world = World::new(&interests());
    world.script("event most \n event two");
    let journal = world.journal();
    let refused = "#2 parked: a customer has at most 100 interests\n";
    assert!(journal.ends_with(refused), "{journal}");
    assert_eq!(world.state.profile.interests.len(), INTERESTS_MAX - 1);
}

#[test]
fn an_interest_that_is_gone_leaves_its_place_to_another() {
    let mut world = World::new(&interests());
    world.script("event most \n event last \n event swap \n event last");
    assert_eq!(world.state.profile.interests.len(), INTERESTS_MAX);
    world.script("advance 301d \n event two");
    let journal = world.journal();
    assert!(!journal.contains("parked"), "{journal}");
    let left: Vec<&String> = world.state.profile.interests.keys().collect();
    assert_eq!(left, ["one", "other"]);
}
