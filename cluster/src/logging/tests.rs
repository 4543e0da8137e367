//! The filters of the log, and the line that counts dropped lines.

use std::io::Write as _;

use tracing::Subscriber as _;
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::layer::Identity;
use tracing_subscriber::{EnvFilter, Layer as _, Registry};

use super::{Escaping, lost_line, subscriber};
use crate::config::{Config, LogFormat};
use crate::log_level::filter_of;

#[test]
fn a_debug_level_for_one_target_leaves_the_spans_of_others_disabled() {
    let (other, chosen) = tracing::subscriber::with_default(Registry::default(), || {
        let other = tracing::debug_span!(target: "openraft", "other");
        let chosen = tracing::debug_span!(target: "journey_node", "chosen");
        (other.metadata().unwrap(), chosen.metadata().unwrap())
    });
    let log = Identity::new().with_filter(filter_of("info,journey_node=debug"));
    let subscriber = subscriber(log.boxed(), &Config::default());
    assert!(subscriber.register_callsite(other).is_never());
    assert!(!subscriber.register_callsite(chosen).is_never());
    assert_eq!(subscriber.max_level_hint(), Some(LevelFilter::DEBUG));
}

#[test]
fn what_is_lost_is_told_in_the_format_of_the_log() {
    let text = String::from_utf8(lost_line(LogFormat::Text, 7)).unwrap();
    assert!(
        text.contains(" WARN ") && text.ends_with("n_lines=7\n"),
        "{text}"
    );
    let json: serde_json::Value = serde_json::from_slice(&lost_line(LogFormat::Json, 7)).unwrap();
    assert_eq!(json["level"], "WARN");
    assert_eq!(json["fields"]["n_lines"], 7);
}

#[test]
fn what_is_shown_of_consensus_is_a_filter() {
    let filter = EnvFilter::try_new(journey_consensus::LOG_FILTER).unwrap();
    assert_eq!(filter.max_level_hint(), Some(LevelFilter::ERROR));
}

#[test]
fn a_quoted_value_stays_on_its_line_and_cannot_control_a_terminal() {
    let mut out = Escaping(Vec::new());
    out.write_all(b"WARN name=\x1b[2J\nERROR forged\n").unwrap();
    assert_eq!(out.0, b"WARN name=\\u001b[2J\\nERROR forged\n");
}
