//! Tests the operator controls of a journey.

use journey_types::{TimeSpan, Timestamp};

use super::{Instruction, JourneyControl};
use crate::{Catalog, Source, check};

fn at(ms: i64) -> Timestamp {
    Timestamp::from_unix_ms(ms)
}

fn ann(ms: i64) -> Instruction {
    Instruction::new(at(ms), "ann")
}

#[test]
fn pauses_add_up_and_no_op_controls_change_nothing() {
    let untouched = JourneyControl::default();
    assert_eq!(untouched.resume(at(5)), None);
    let paused = untouched.pause(ann(1_000)).unwrap();
    assert_eq!(paused.refusal(), Some("paused"));
    assert_eq!(paused.pause(ann(2_000)), None);
    let resumed = paused.resume(at(4_000)).unwrap();
    assert_eq!(resumed.paused_total, TimeSpan::from_ms(3_000));
    let again = resumed.pause(ann(5_000)).unwrap();
    let again = again.resume(at(5_500)).unwrap();
    assert_eq!(again.paused_total, TimeSpan::from_ms(3_500));
    assert_eq!((again.n_sweeps, again.refusal()), (2, None));
}

#[test]
fn a_clock_that_went_back_makes_no_pause_of_less_than_nothing() {
    let paused = JourneyControl::default().pause(ann(1_000)).unwrap();
    let resumed = paused.resume(at(400)).unwrap();
    assert_eq!(resumed.paused_total, TimeSpan::ZERO);
    assert_eq!(resumed.resumed_at, Some(at(1_000)));
}

#[test]
fn a_stop_ends_those_inside_each_time_it_is_asked_to() {
    let stopped = JourneyControl::default().stop(false, ann(1)).unwrap();
    assert_eq!((stopped.n_endings, stopped.n_sweeps), (0, 0));
    assert_eq!(stopped.stop(false, ann(2)), None);
    let ended = stopped.stop(true, ann(3)).unwrap();
    let ended = ended.stop(true, ann(4)).unwrap();
    assert_eq!((ended.n_endings, ended.n_sweeps), (2, 2));
    assert_eq!(
        ended.stopped,
        Some(ann(1)),
        "closed since the first of them"
    );
    let open = ended.resume(at(5)).unwrap();
    assert_eq!((open.refusal(), open.n_endings), (None, 2));
}

#[test]
fn the_stored_form_round_trips_and_rejects_unknown_input() {
    let control = JourneyControl::default().pause(ann(7)).unwrap();
    let (text, hash) = control.to_document();
    assert_eq!(JourneyControl::read(&text), Ok(control));
    assert_eq!(hash.len(), 64);
    let newer = text.replacen('{', "{\"filter\":\"all\",", 1);
    assert!(JourneyControl::read(&newer).unwrap_err().contains("filter"));
}

#[test]
fn no_author_publishes_a_control() {
    let source = Source::new("a.yaml", "control: lapse\npaused: true\n");
    let report = check(&[source], &Catalog::default());
    assert!(!report.is_publishable());
    let text = report.render();
    assert!(text.contains("journeyctl journey pause"), "{text}");
}
