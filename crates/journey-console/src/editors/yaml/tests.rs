//! The parts of the editor, rendered from hostile and unusual texts.

use std::collections::BTreeMap;
use std::time::Duration;

use journey_client::wire::diagnostic::Severity;
use journey_client::wire::{CheckJourneysResponse, Diagnostic, Document, DocumentSummary};
use journey_dry_run::{PreviewReader, never};
use journey_types::{Timestamp, Value};
use maud::Html;

use super::analysis::Analysis;
use super::draft::{Draft, EventsFile};
use super::dry_run::{DryRun, dry_run};
use super::example::Example;
use super::layout::EditorPage;
use super::opening::SAMPLE_JOURNEY;
use super::publishing::unseen;
use super::runner::Runner;
use super::seen::Seen;
use super::{Written, findings, messages, simulated, simulation, verdicts};
use crate::widgets::email::Frames;

const SCRIPT: &str = "<script>alert(1)</script>";

/// A journey with a script in every field for free text.
const TYPED: &str = r#"
journey: hello
title: "<script>alert(1)</script>"
entry: [{ event: "<script>alert(1)</script>" }]
steps:
  greet: { message: { content: hi, channels: [email] }, next: end }
exit: [{ event: left, reason: "<script>alert(1)</script>" }]
tests:
  - name: "<script>alert(1)</script>"
    given: [{ at: 0s, event: "<script>alert(1)</script>" }]
    until: 1d
    expect: { sent: [{ content: hi, subject: "no <script>alert(1)</script>" }] }
---
content: hi
variants:
  - channel: email
    subject: "<script>alert(1)</script>"
    body: "{{ customer.traits.name | default(customer.id) }}"
"#;

fn dry_run_of(text: &str) -> DryRun {
    let mut reader = PreviewReader::unknown(Timestamp::EPOCH);
    reader.traits = BTreeMap::from([("name".to_owned(), Value::text(SCRIPT))]);
    dry_run(text, Vec::new(), &reader, &never()).unwrap()
}

/// Asserts that the script appears only as escaped text.
fn assert_is_text(part: &Html) {
    let html = part.clone().into_string();
    assert!(
        html.contains("&lt;script&gt;alert(1)&lt;/script&gt;"),
        "{html}"
    );
    assert!(!html.contains(SCRIPT), "{html}");
}

#[test]
fn a_script_in_messages_and_tests_stays_text() {
    let DryRun { messages, verdicts } = dry_run_of(TYPED);
    let cards = messages::Cards {
        frames: &Frames::default(),
        test_action: Some("/test"),
    };
    assert_is_text(&cards.all(&messages));
    let verdicts = verdicts.unwrap();
    assert!(
        !verdicts[0].differences.is_empty(),
        "the differences are shown too"
    );
    assert_is_text(&verdicts::list(&verdicts));
}

#[test]
fn a_script_in_a_diagnostic_stays_text() {
    let checked = CheckJourneysResponse {
        diagnostics: vec![Diagnostic {
            severity: Severity::Error.into(),
            line: 3,
            column: 9,
            length: 8,
            message: format!("`{SCRIPT}` is unknown"),
            suggestion: format!("write {SCRIPT}"),
            ..Diagnostic::default()
        }],
        ..CheckJourneysResponse::default()
    };
    let list = findings::list(TYPED, &checked).into_string();
    assert!(!list.contains(SCRIPT), "{list}");
    assert!(list.contains("<mark>&lt;script&gt;</mark>alert"), "{list}");
}

#[test]
fn a_script_in_a_simulation_stays_text() {
    let who = format!(r#""customer_id":"{SCRIPT}","name":"{SCRIPT}""#);
    let event = format!(r#"{{"id":"1",{who},"occurred_at":"2026-01-05T09:00:00Z"}}"#);
    let events = EventsFile {
        name: format!("{SCRIPT}.jsonl"),
        bytes: format!("{event}\n{{{SCRIPT}\n").into(),
    };
    let simulated = simulation::play(TYPED, Vec::new(), events, never()).unwrap();
    assert_eq!(simulated.report.journeys["hello"].completed, 1);
    assert_eq!(simulated.report.sent[0].customer_id, SCRIPT);
    assert_eq!(simulated.remarks.len(), 1);
    assert_is_text(&simulated::report(&simulated, &Frames::default()));
}

#[test]
fn the_typed_text_is_shown_unchanged() {
    let draft = Draft {
        text: format!("\n</textarea>{SCRIPT}"),
        ..Draft::default()
    };
    let layout = EditorPage {
        name: "",
        written: &Written::alone(draft),
        analysis: &Analysis::unknown(Html::default()),
        may_check: true,
        may_save: false,
        may_test: false,
        may_read_customers: true,
    };
    let html = layout.page().into_main();
    // Browsers drop the first of the two line breaks.
    assert!(
        html.contains("\n\n&lt;/textarea&gt;&lt;script&gt;"),
        "{html}"
    );
    assert!(!html.contains("ublish</button>"), "{html}");
}

#[tokio::test]
async fn an_endless_journey_times_out() {
    let text = r"
journey: for_ever
entry: [{ event: begun }]
steps:
  rest: { delay: 1s, next: rest }
tests:
  - name: it never ends
    given: [{ at: 0s, event: begun }]
    until: 3000d
    expect: { state: active }
";
    let runner = Runner::new(1, Duration::from_millis(200));
    let reader = PreviewReader::unknown(Timestamp::EPOCH);
    let work = move |is_over| dry_run(text, Vec::new(), &reader, &is_over);
    let outcome = runner.run(work).await.unwrap().unwrap();
    let reason = outcome.verdicts.unwrap_err();
    assert!(reason.contains("timed out"), "{reason}");
    assert!(reason.contains("it never ends"), "{reason}");
}

#[test]
fn the_sample_journey_passes_its_tests() {
    let DryRun { messages, verdicts } = dry_run_of(SAMPLE_JOURNEY);
    let verdicts = verdicts.unwrap();
    assert!(
        !verdicts.is_empty() && verdicts.iter().all(|it| it.has_passed()),
        "{verdicts:?}"
    );
    assert!(
        messages.len() == 2 && messages.iter().all(|it| it.error.is_none()),
        "{messages:?}"
    );
}

#[test]
fn a_preview_uses_the_typed_test_data() {
    let text = r#"
journey: order
entry: [{ event: ordered }]
steps: { tell: { message: { content: receipt, channels: [email] }, next: end } }
---
content: receipt
variants:
  - { channel: email, body: "{{ customer.traits.name }}: {{ entry.properties.total }}" }
  - { channel: email, locale: de, body: "Bestellung {{ entry.properties.total }}" }
"#;
    let example = Example {
        traits: "name: Ada: Lovelace\nentry.properties.total: 17\n\nlocale: de-AT".to_owned(),
        ..Example::default()
    };
    let mut reader = PreviewReader::unknown(Timestamp::EPOCH);
    example.add_typed(&mut reader);
    let messages = dry_run(text, Vec::new(), &reader, &never())
        .unwrap()
        .messages;
    let body = |place: usize| messages[place].rendered.as_ref().unwrap()["body"].as_str();
    assert_eq!((body(0), body(1)), ("Ada: Lovelace: 17", "Bestellung 17"));
    assert!(!messages[0].is_chosen && messages[1].is_chosen);
}

#[test]
fn overwriting_an_unseen_version_needs_a_confirmation() {
    let document = |id: &str, version, hash: &str| Document {
        kind: "journey".to_owned(),
        id: id.to_owned(),
        version,
        hash: hash.to_owned(),
        ..Document::default()
    };
    let written = |id: &str| DocumentSummary {
        kind: "journey".to_owned(),
        id: id.to_owned(),
        hash: "mine".to_owned(),
        ..DocumentSummary::default()
    };
    let mut draft = Draft {
        seen: Seen::read("journey:known@3 journey:changed@3"),
        ..Draft::default()
    };
    let newest = [
        document("changed", 4, "theirs"),
        document("equal", 9, "mine"),
        document("known", 3, "before"),
        document("not_mine", 2, "theirs"),
        document("unknown", 1, "theirs"),
    ];
    let written = ["changed", "equal", "known", "unknown"].map(written);
    let found = unseen(&draft, &written, &newest);
    let ids: Vec<&str> = found.iter().map(|document| document.id.as_str()).collect();
    assert_eq!(ids, ["changed", "unknown"]);
    let confirmed: Seen = found.into_iter().collect();
    draft.over = Seen::read(&confirmed.to_string());
    assert!(
        unseen(&draft, &written, &newest).is_empty(),
        "a confirmed overwrite is allowed"
    );
}
