//! Cancellation and limits of simulations.

use std::fmt::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use journey_event_files::{InputFile, LineFormat};
use journey_model::Source;
use journey_types::WorkspaceId;

use super::*;
use crate::{compile, never};

/// Loops every minute, forever.
const ENDLESS_LOOP: &str = "
journey: restless
entry: [{ event: a }]
steps:
  rest: { delay: 1m, next: count }
  count: { update: { vars.n: 1 }, next: rest }
";

/// One event per customer, all at the same time.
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

/// A cancellation check that returns `true` after the given number of polls.
fn cancel_after(n_polls_max: u64) -> IsOver {
    let n_polls = AtomicU64::new(0);
    Arc::new(move || n_polls.fetch_add(1, Ordering::Relaxed) >= n_polls_max)
}

fn played(
    files: &[InputFile],
    events_max: Option<u64>,
    is_over: IsOver,
) -> Result<SimulationReport, String> {
    let compiled = compile(&[Source::new("restless.yaml", ENDLESS_LOOP)]).unwrap();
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
fn cancellation_stops_an_endless_journey() {
    let error = played(&[events(20)], None, cancel_after(400)).unwrap_err();
    let expected = "timed out: 20 of 20 events were replayed, up to 2026-01-05T";
    assert!(error.starts_with(expected), "{error}");
}

/// Parses the progress count from a timeout error.
fn n_done(error: &str) -> u64 {
    let rest = error.strip_prefix("timed out: ").unwrap();
    rest.split(' ').next().unwrap().parse().unwrap()
}

#[test]
fn cancellation_is_checked_between_events() {
    let error = played(&[events(200)], None, cancel_after(500)).unwrap_err();
    assert!((1..200).contains(&n_done(&error)), "{error}");
    let rest = " of 200 events were replayed, up to 2026-01-05T09:00:00Z";
    assert!(error.ends_with(rest), "{error}");
}

#[test]
fn cancellation_stops_reading() {
    let error = played(&[events(200)], None, cancel_after(100)).unwrap_err();
    assert!((1..100).contains(&n_done(&error)), "{error}");
    assert!(error.ends_with(" events were read, and none was replayed"));
    let error = played(&[events(200)], None, cancel_after(0)).unwrap_err();
    assert_eq!(n_done(&error), 0, "{error}");
}

#[test]
fn the_event_limit_error_names_the_first_excess_line() {
    let files = [events(3), events(3)];
    let error = played(&files, Some(5), never()).unwrap_err();
    assert_eq!(
        error,
        "there are more than 5 events: reading ended at events.jsonl:3"
    );
}

#[test]
fn a_replay_on_the_nodes_ends_at_most_400_days_after_the_last_event() {
    let compiled = compile(&[Source::new("restless.yaml", ENDLESS_LOOP)]).unwrap();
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
