//! What a simulation does with more than anybody waits for.

use std::fmt::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use journey_event_files::{InputFile, LineFormat};
use journey_model::Source;
use journey_types::WorkspaceId;

use super::*;
use crate::{compile, never};

/// Goes round every minute, for ever.
const RESTLESS: &str = "
journey: restless
entry: [{ event: a }]
steps:
  rest: { delay: 1m, next: count }
  count: { update: { vars.n: 1 }, next: rest }
";

/// One event of each customer, all at one instant.
fn events(n_customers: usize) -> InputFile {
    let mut lines = String::new();
    for customer in 0..n_customers {
        writeln!(
            lines,
            r#"{{"customer_id":"c{customer}","id":"1","name":"a","occurred_at":"2026-01-05T09:00:00Z"}}"#
        )
        .unwrap();
    }
    InputFile::in_memory("events.jsonl", lines)
}

/// Says that it is over when it was asked so often.
fn after(n_asked_max: u64) -> IsOver {
    let n_asked = AtomicU64::new(0);
    Arc::new(move || n_asked.fetch_add(1, Ordering::Relaxed) >= n_asked_max)
}

fn played(
    files: &[InputFile],
    events_max: Option<u64>,
    is_over: IsOver,
) -> Result<SimulationReport, String> {
    let compiled = compile(&[Source::new("restless.yaml", RESTLESS)]).unwrap();
    let format = LineFormat::json(WorkspaceId::default_workspace());
    let recording = Recording {
        files,
        format: &format,
    };
    let options = SimulationOptions {
        until: None,
        answers: BTreeMap::new(),
        events_max,
        is_over,
    };
    let report = simulate(&compiled, &recording, &options, &mut |notice| {
        panic!("{notice:?}")
    });
    report.map_err(|error| error.to_string())
}

#[test]
fn journeys_that_never_rest_end_when_nobody_waits_any_more() {
    let refused = played(&[events(20)], None, after(400)).unwrap_err();
    let expected = "timed out: 20 of 20 events were replayed, up to 2026-01-05T";
    assert!(refused.starts_with(expected), "{refused}");
}

/// The first number of a refusal that says how far it came.
fn n_done(refused: &str) -> u64 {
    let rest = refused.strip_prefix("timed out: ").unwrap();
    rest.split(' ').next().unwrap().parse().unwrap()
}

#[test]
fn between_events_it_is_asked_whether_anybody_waits() {
    let refused = played(&[events(200)], None, after(500)).unwrap_err();
    assert!((1..200).contains(&n_done(&refused)), "{refused}");
    let rest = " of 200 events were replayed, up to 2026-01-05T09:00:00Z";
    assert!(refused.ends_with(rest), "{refused}");
}

#[test]
fn reading_ends_when_nobody_waits_any_more() {
    let refused = played(&[events(200)], None, after(100)).unwrap_err();
    assert!((1..100).contains(&n_done(&refused)), "{refused}");
    assert!(refused.ends_with(" events were read, and none was replayed"));
    let refused = played(&[events(200)], None, after(0)).unwrap_err();
    assert_eq!(n_done(&refused), 0, "{refused}");
}

#[test]
fn more_events_than_are_taken_are_refused_where_they_begin() {
    let files = [events(3), events(3)];
    let refused = played(&files, Some(5), never()).unwrap_err();
    assert_eq!(
        refused,
        "there are more than 5 events: reading ended at events.jsonl:3"
    );
}

#[test]
fn a_replay_on_the_nodes_ends_at_most_400_days_after_the_last_event() {
    let compiled = compile(&[Source::new("restless.yaml", RESTLESS)]).unwrap();
    let at = |text: &str| Timestamp::parse(text).unwrap();
    let check = |until: Option<&str>| {
        let options = SimulationOptions {
            until: until.map(at),
            answers: BTreeMap::new(),
            events_max: None,
            is_over: never(),
        };
        let question = ReplayQuestion::new(&compiled, None, &options).unwrap();
        question.check_until(at("2026-01-05T09:00:00Z"))
    };
    assert_eq!(check(None), Ok(()));
    assert_eq!(check(Some("2027-02-09T09:00:00Z")), Ok(()));
    for until in ["2027-02-09T09:00:01Z", "9999-01-01T00:00:00Z"] {
        let reason = check(Some(until)).unwrap_err();
        assert!(reason.contains("--until 2027-02-09T09:00:00Z"), "{reason}");
    }
}
