//! The global holdout for one customer: suppressed messages, the start of the measurement, and
//! policy changes.

use std::collections::BTreeMap;

use super::script::{World, run};
use crate::insight::Question;
use crate::kernel::{Command, Reply};
use crate::reporting::JourneyCounts;

/// Shares that put the test's customer into one group.
const HELD_OUT: &str = "share: 99.99%";
const TREATED: &str = "share: 0.01%";

const SHOP: &str = r#"
policy: house
purposes: { marketing: { default: granted }, research: { default: denied } }
caps: { news: { max: 1, per: 1d, journeys: [news], then: digest, content: weekly } }
placements: { home: { arms: [a, b], purpose: marketing } }
---
content: weekly
variants: [ { channel: push, body: "{{ messages | length }} news" } ]
---
content: hi
variants: [ { channel: push, body: Hi } ]
---
journey: offer
entry: [ { event: looked } ]
policy: { purpose: marketing }
steps:
  tell: { message: { content: hi, channels: [push] } }
---
journey: news
entry: [ { event: published } ]
policy: { purpose: marketing }
steps:
  tell: { message: { content: hi, channels: [push] } }
---
journey: receipt
entry: [ { event: paid } ]
policy: { purpose: service }
steps:
  tell: { message: { content: hi, channels: [push] } }
"#;

pub(super) fn policy(settings: &str) -> String {
    let goal = "id: bought, event: order, where: '!has(event.properties.test)'";
    let goals = format!("goals: [ {{ {goal}, value: event.properties.total }} ]");
    format!("policy: holdout\nglobal_holdout: {{ {settings}, {goals} }}\n")
}

/// Each group that has people: its period and name, then people, buyers, value and squared value.
pub(super) fn groups(counts: &JourneyCounts) -> Vec<String> {
    let groups = counts.global_holdout.iter();
    let lines = groups.filter_map(|(group, sums)| {
        let numbers = [
            i128::from(sums.people),
            i128::from(sums.goals.get("bought").copied().unwrap_or(0)),
            sums.value_micros / 1_000_000,
            sums.value_squares / 1_000_000_000_000,
        ];
        let name = if group.is_held_out { "out" } else { "in" };
        (numbers != [0; 4]).then(|| format!("{}{name} {numbers:?}", group.period.name))
    });
    lines.collect()
}

fn counts(world: &World) -> JourneyCounts {
    let mut sum = JourneyCounts::default();
    world.counts().values().for_each(|it| sum.add(it));
    sum
}

fn play(world: &mut World, script: &str) {
    world.script(&script.replace(';', "\n"));
}

fn after(settings: &str, script: &str) -> World {
    let mut world = World::new(&format!("{}---{SHOP}", policy(settings)));
    play(&mut world, script);
    world
}

#[test]
fn a_held_out_customer_gets_only_the_purposes_that_are_not_covered() {
    for (settings, expected) in [
        (TREATED.to_owned(), ["offer", "receipt"].as_slice()),
        (HELD_OUT.to_owned(), ["receipt"].as_slice()),
        (
            format!("{HELD_OUT}, purposes: [research]"),
            ["offer", "receipt"].as_slice(),
        ),
    ] {
        let world = after(&settings, "event looked; event paid");
        let rows = world.state.outbox.values();
        let queued: Vec<&str> = rows.map(|it| it.journey.as_str()).collect();
        assert_eq!(queued, expected, "{}", world.journal());
        let n_suppressed = counts(&world).refused.get("global_holdout").copied();
        assert_eq!(n_suppressed, (expected.len() == 1).then_some(1));
    }
}

#[test]
fn both_groups_count_once_from_the_first_message_that_could_reach_them() {
    for (settings, name) in [(TREATED, "in"), (HELD_OUT, "out")] {
        let mut world = after(
            settings,
            "event order total=1; event paid; event unsubscribed; event looked; advance 1m",
        );
        assert!(groups(&counts(&world)).is_empty(), "{}", world.journal());
        play(
            &mut world,
            "event consent purpose=marketing granted=true; event looked; event looked;
             event order total=10; again; event order total=20; event order total=40 test=true;
             history order total=80; event order total=160 @occurred=2026-01-05T08:00:00Z",
        );
        let expected = format!("{name} [1, 1, 30, 900]");
        assert_eq!(groups(&counts(&world)), [expected], "{}", world.journal());
    }
}

#[test]
fn duplicates_and_restarts_change_nothing() {
    let yaml = format!("{}---{SHOP}", policy(HELD_OUT));
    let journal = run(&yaml, "event looked \n event order total=5");
    for line in ["global holdout: held out", "global holdout: reached goal"] {
        assert_eq!(journal.matches(line).count(), 1, "{journal}");
    }
}

#[test]
fn a_conversion_without_a_usable_value_counts_and_is_reported() {
    let counts = counts(&after(TREATED, "event looked; event order; event order"));
    assert_eq!(groups(&counts), ["in [1, 1, 0, 0]"]);
    let sums = counts.global_holdout.values().next().unwrap();
    assert_eq!(sums.n_invalid_values, 1);
}

#[test]
fn messages_that_already_wait_are_suppressed_and_start_the_measurement() {
    let gathered = "event published; claim; ack; event published; event published";
    let rendered = format!("{gathered}; advance 25h");
    for (before, then) in [
        ("event looked", "claim"),
        ("event looked; claim; nack 1m; advance 2m", "claim"),
        (gathered, "advance 25h; claim"),
        (rendered.as_str(), "claim"),
    ] {
        for (settings, name, n_claimed) in [(TREATED, "in", 1), (HELD_OUT, "out", 0)] {
            let mut world = World::new(SHOP);
            play(&mut world, before);
            world.publish(&policy(settings));
            play(&mut world, then);
            let (state, journal) = (&world.state, world.journal());
            let claimed = state.outbox.values();
            let claimed = claimed.filter(|it| it.is_in_flight(world.now));
            let found = (claimed.count(), state.outbox.len());
            assert_eq!(found, (n_claimed, n_claimed), "{journal}");
            assert!(state.contact.digests.is_empty(), "{journal}");
            let expected = format!("{name} [1, 0, 0, 0]");
            assert_eq!(groups(&counts(&world)), [expected], "{journal}");
        }
    }
}

#[test]
fn a_placement_shows_nothing_to_the_holdout_and_counts_both_groups() {
    for (settings, name, n_arms) in [(TREATED, "in", 2), (HELD_OUT, "out", 0)] {
        let mut world = after(settings, "");
        let question = Question {
            placement: "home".parse().unwrap(),
            context: BTreeMap::new(),
        };
        let Ok(Reply::Decided(choice)) = world.decide(&Command::Decide(question.into())) else {
            panic!("no decision: {}", world.journal());
        };
        assert_eq!(choice.arms.len(), n_arms, "{choice:?}");
        assert_eq!(groups(&counts(&world)), [format!("{name} [1, 0, 0, 0]")]);
    }
}

#[test]
fn a_new_period_counts_from_zero_and_an_earlier_one_resumes() {
    let in_period = |name: &str| format!("{TREATED}, period: {name}");
    let mut world = after(&in_period("a_"), "event looked; event order total=1");
    world.publish(&policy(&in_period("b_")));
    play(
        &mut world,
        "event order total=2; event looked; event order total=4",
    );
    world.publish(&policy(&in_period("a_, purposes: [marketing]")));
    play(&mut world, "event looked; event order total=8");
    world.publish("policy: holdout\npurposes: { other: { default: denied } }");
    play(&mut world, "event order total=16");
    let expected = ["a_in [1, 1, 9, 81]", "b_in [1, 1, 4, 16]"];
    assert_eq!(groups(&counts(&world)), expected, "{}", world.journal());

    for number in 0..12 {
        world.publish(&policy(&in_period(&format!("p{number}"))));
        play(&mut world, "advance 1m; event looked");
    }
    assert_eq!(world.state.learning.global_holdout.len(), 8);
    assert_eq!(groups(&counts(&world)).len(), 14);
}

#[test]
fn held_out_customers_stay_out_of_experiments_and_models() {
    const TESTED: &str = "
journey: tested
entry: [ { event: go } ]
policy: { purpose: PURPOSE, holdout: 0.01% }
goals: [ { id: done, event: done } ]
steps:
  test: { experiment: { arms: { a: { weight: 50, next: pick }, b: { weight: 50, next: pick } } } }
  pick: { decide: { placement: help, arms: [video, chat], else: chat } }
  video: { delay: 9d }
  chat: { delay: 9d }
";
    for (settings, purpose, is_counted) in [
        (TREATED, "marketing", true),
        (HELD_OUT, "service", true),
        (HELD_OUT, "marketing", false),
    ] {
        let mut world = after(settings, "");
        world.publish(&TESTED.replace("PURPOSE", purpose));
        play(&mut world, "event go; event done; advance 8d");
        let counts = counts(&world);
        let arms = counts.arms.values();
        let n_counted: u64 = arms.map(|it| it.people + it.goals.len() as u64).sum();
        assert_eq!(
            (n_counted, !counts.learned.is_empty()),
            (if is_counted { 4 } else { 0 }, is_counted),
            "{settings} {purpose}: {}",
            world.journal()
        );
    }
}

#[test]
fn nothing_is_stored_without_a_policy() {
    let mut world = World::new(SHOP);
    play(&mut world, "event looked; event order total=1");
    assert!(world.state.learning.global_holdout.is_empty());
    assert_eq!(world.state.outbox.len(), 1);
}
