//! Texts go to the scorer, its results become signals, and texts without a score stay unknown.

use journey_model::{Catalog, Source, check};
use journey_types::{TimeSpan, read_json};

use super::care::times;
use super::script::{World, run};
use crate::kernel::{Command, CustomerState};
use crate::messaging::Outcome;

pub(super) const SCORER: &str = "policy: care\nsentiment: { scorer: sentiment }\n";

/// The commands that claim the oldest waiting text and complete it with a JSON result.
pub(super) fn answer(state: &CustomerState, result: &str) -> [Command; 2] {
    let mut rows = state.outbox.values();
    let row = rows.find(|it| it.is_text_scoring()).unwrap();
    let claim = Command::Claim {
        effect: row.effect,
        until: state.stamp.plus(TimeSpan::from_days(1)),
        worker: "w1".to_owned(),
    };
    let settle = Command::Settle {
        generation: row.generation,
        effect: row.effect,
        attempt: row.attempt + 1,
        outcome: Outcome::Completed {
            result: read_json(result).unwrap(),
        },
    };
    [claim, settle]
}

/// Sends the result twice, as a worker does after a lost acknowledgement.
fn score(world: &mut World, result: &str) {
    let [claim, settle] = answer(&world.state, result);
    for command in [&claim, &settle, &settle] {
        world.command(command);
    }
}

fn after(yaml: &str, script: &str) -> World {
    let mut world = World::new(yaml);
    world.script(&script.replace(';', "\n"));
    world
}

/// The emotion in words, the number of unscored texts and the number of waiting calls.
fn status(world: &World) -> String {
    let (care, now) = (&world.state.care, world.now);
    let n_calls = world.state.outbox.len();
    format!(
        "{} {} {n_calls}",
        care.emotion_text(now),
        care.n_unscored_texts(now)
    )
}

fn timeline(world: &World) -> Vec<String> {
    let items = world.state.timeline_items(&[]).into_iter();
    items.map(|it| it.text).collect()
}

#[test]
fn a_score_counts_once_decays_from_the_text_and_reaches_journeys() {
    let yaml = format!(
        "{SCORER}---
journey: rescue
entry: [ {{ event: text_scored, where: \"event.properties.frustrated && event.properties.event == 'chat'\" }} ]
steps: {{ wait: {{ delay: 9d }} }}"
    );
    let mut world = after(&yaml, "event chat text=Unglaublich; advance 12h");
    assert_eq!(status(&world), "unknown 1 1");
    score(&mut world, r#"{"sentiment": -1, "frustration": 1}"#);
    assert_eq!(status(&world), "unhappy, having a hard time 0 0");
    let care = &world.state.care;
    let curve = care.curve.iter();
    let curve = curve.map(|it| format!("{} {}: {}", it.signal, it.source, it.change));
    assert_eq!(
        curve.collect::<Vec<_>>(),
        ["chat journeyd.scorer: valence -0.36, effort 0.42"]
    );
    let evidence = care.struggles.evidence.iter();
    let evidence = evidence.map(|it| format!("{} {}", it.detector.word(), it.at));
    assert_eq!(
        evidence.collect::<Vec<_>>(),
        ["negative_text 2026-01-05T09:00:00Z"]
    );
    assert_eq!(times(&world.journal(), "entered rescue"), "01-05 21:00");
    let timeline = timeline(&world);
    assert!(!timeline.join("\n").contains("queue:"), "{timeline:#?}");
}

#[test]
fn frustration_decides_before_sentiment() {
    for (result, n_evidence) in [
        (r#"{"sentiment": -0.6}"#, 1),
        (r#"{"sentiment": -0.5, "frustration": null}"#, 0),
        (r#"{"sentiment": -0.9, "frustration": 0.49}"#, 0),
        (r#"{"sentiment": 0.2, "frustration": 0.5}"#, 1),
    ] {
        let mut world = after(SCORER, "event chat text=x");
        score(&mut world, result);
        let evidence = &world.state.care.struggles.evidence;
        assert_eq!(evidence.len(), n_evidence, "{result}");
    }
}

#[test]
fn a_result_without_a_valid_score_leaves_the_text_unknown_with_a_reason() {
    for (result, reason) in [
        ("{}", "(declined)"),
        ("null", "(declined)"),
        ("0.5", "(invalid_result): the result must be an object"),
        (r#"{"score": 1}"#, "`sentiment` is missing"),
        (r#"{"sentiment": 4}"#, "must be a number from -1 to 1"),
        (r#"{"sentiment": 0, "frustration": -1}"#, "from 0 to 1"),
    ] {
        let mut world = after(SCORER, "event chat text=x");
        score(&mut world, result);
        assert_eq!(status(&world), "unknown 1 0", "{result}");
        let last = timeline(&world).pop().unwrap();
        assert!(last.ends_with(reason), "{result}: {last}");
    }
}

#[test]
fn a_failing_scorer_leaves_no_dead_letters() {
    for script in [
        "claim; fail",
        "budget 1; claim; nack 1m",
        "budget 1; claim; advance 2m; claim",
    ] {
        let world = after(SCORER, &format!("event chat text=x; {script}"));
        assert_eq!(status(&world), "unknown 1 0", "{script}");
        assert!(world.state.incidents.dead_letters.is_empty());
        assert_eq!(times(&world.journal(), "not scored (failed)").len(), 11);
    }
}

#[test]
fn the_backlog_is_bounded_and_expires_without_a_worker() {
    let mut world = after(SCORER, &"event chat text=x;".repeat(70));
    assert_eq!(status(&world), "unknown 64 32");
    world.script("advance 25h");
    assert_eq!(status(&world), "unknown 64 0");
    let count = |words| world.journal().matches(words).count();
    assert_eq!((count("(backlog_full)"), count("(expired)")), (38, 32));
    world.script("advance 2d");
    assert_eq!(status(&world), "calm 0 0");
}

#[test]
fn only_live_texts_without_a_sentiment_go_to_the_scorer() {
    let chats = "policy: care\nsentiment: { scorer: sentiment, events: [chat] }";
    for (yaml, script, expected) in [
        (SCORER, "event review comment=x", "unknown 1 1"),
        (SCORER, "event chat text=x sentiment=0", "calm 0 0"),
        (SCORER, "event chat text=x sentiment=bad", "unknown 1 1"),
        (SCORER, "event identify note=x", "calm 0 0"),
        (SCORER, "history chat text=x", "unknown 1 0"),
        (
            SCORER,
            "history chat text=x @occurred=2025-01-01T00:00:00Z",
            "calm 0 0",
        ),
        (chats, "event clicked text=Buy", "calm 0 0"),
        (chats, "event chat text=x", "unknown 1 1"),
        (
            "policy: care\ndetectors: {}",
            "event chat text=x",
            "unknown 1 0",
        ),
        (
            "policy: care\ncaps: { daily: { max: 1, per: 1d } }",
            "event chat text=x",
            "calm 0 0",
        ),
    ] {
        assert_eq!(status(&after(yaml, script)), expected, "{yaml}: {script}");
    }
}

#[test]
fn a_text_that_arrives_with_a_neutral_score_is_not_a_signal() {
    let script = "event clicked text=Buy sentiment=0; event mention sentiment=0";
    let world = after("policy: care\ndetectors: {}", script);
    let signals = world.state.care.curve.iter().map(|it| it.signal.as_str());
    assert_eq!(signals.collect::<Vec<_>>(), ["mention"]);
}

#[test]
fn a_declared_signal_replaces_the_built_in_one() {
    let signal = "{ event: text_scored, value: event.properties.sentiment, weights: { trust: 1 } }";
    let mut world = after(
        &format!("{SCORER}signals: [ {signal} ]"),
        "event chat text=x",
    );
    score(&mut world, r#"{"sentiment": -1}"#);
    assert_eq!(status(&world), "wary 0 0");
}

#[test]
fn a_condition_sees_the_emotion_become_unknown_and_known_again() {
    let yaml = "
journey: watch
entry: [ { event: go } ]
steps:
  known: { wait_until: [ { when: emotion.unknown, next: unknown }, { after: 9d, next: end } ] }
  unknown: { wait_until: [ { when: '!emotion.unknown', next: end }, { after: 9d, next: end } ] }
";
    let journal = run(yaml, "event go\n10:00 event chat text=x\nadvance 4d");
    assert_eq!(times(&journal, "known -> unknown"), "01-05 10:00");
    assert_eq!(times(&journal, "unknown -> end"), "01-08 10:00");
}

#[test]
fn invalid_settings_are_rejected() {
    for (settings, error) in [
        ("{}", "exactly one of `scorer` and `connector`"),
        ("{ scorer: a, connector: b }", "exactly one of"),
        ("{ scorer: a, events: ['chat_*'] }", "not patterns"),
        (
            "{ scorer: a }\n---\npolicy: other\nsentiment: { scorer: b }",
            "`sentiment`",
        ),
    ] {
        let yaml = format!("policy: care\nsentiment: {settings}");
        let report = check(&[Source::new("test.yaml", &yaml)], &Catalog::default());
        let rendered = report.render();
        assert!(
            !report.is_publishable() && rendered.contains(error),
            "{rendered}"
        );
    }
}
