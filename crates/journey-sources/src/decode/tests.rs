//! Decoding records, and the reasons stored for invalid ones.

use std::io::Write as _;

use flate2::Compression;
use flate2::write::GzEncoder;
use journey_event_files::LineFormat;
use journey_model::Source;
use journey_types::{Position, Timestamp, WorkspaceId};

use super::decode;
use crate::envelope::CloudEventHeaders;
use crate::reader::{Content, Record};

const NOW: Timestamp = Timestamp::from_unix_ms(1_800_000_000_000);
const MAP: &str = r#"
map: rows
format: { delimiter: ",", header: false }
customer_id: { column: 1 }
occurred_at: { column: 2 }
name: paid
id: "{row}"
"#;

/// Returns each item as `customer id`, or as the reason that would be stored.
fn items(format: &LineFormat, value: &[u8]) -> Vec<String> {
    let record = Record {
        source_partition: 3,
        position: Position::default(),
        place: "3/42".to_owned(),
        content: Content::Raw {
            value: value.to_vec().into(),
            headers: CloudEventHeaders::default(),
            witness: 7,
            at: None,
        },
    };
    let items = decode(format, vec![record], NOW).into_iter().enumerate();
    let summaries = items.map(|(item_idx, item)| {
        assert_eq!(item.position.item, item_idx as u64);
        match item.event {
            Ok(it) => format!("{} {}", it.event.customer.customer, it.event.id),
            Err(problem) => problem.summary(),
        }
    });
    summaries.collect()
}

fn json(value: &str) -> Vec<String> {
    let format = LineFormat::json(WorkspaceId::default_workspace());
    items(&format, value.as_bytes())
}

#[test]
fn a_record_provides_the_default_id_and_time_in_every_format() {
    let list = r#"[{"customer_id":"ann","name":"a"}, 5, {"customer_id":"ann","name":"a","id":"x"},
        {"type":"track","userId":"bob","event":"b"},
        {"specversion":"1.0","id":"y","source":"s","type":"t","subject":"cy"}]"#;
    let read = [
        "ann 3/42@7#0",
        "not_an_object",
        "ann x",
        "bob 3/42@7#3",
        "cy y",
    ];
    assert_eq!(json(list), read);
    let lines = "\u{feff}{\"customer_id\":\"a\",\"name\":\"n\"}\r\n{oh\r\n\r\n{\"customer_id\":\"a\",\"name\":\"n\"}";
    assert_eq!(json(lines), ["a 3/42@7.0#0", "not_json", "a 3/42@7.2#0"]);
}

#[test]
fn every_invalid_record_has_a_reason_without_personal_data() {
    let cases = [
        ("", "no_event"),
        ("[]", "no_event"),
        ("{\"customer_id\": \"ann\",\n", "not_json"),
        (r#"{"customer_id":"ann"}"#, "missing_field: name"),
        (
            r#"{"customer_id":"ann","name":"a","ann":1}"#,
            "unknown_field",
        ),
        (
            r#"{"customer_id":"ann","name":"a","occurred_at":"ann"}"#,
            "bad_time: occurred_at",
        ),
        (
            r#"{"customer_id":"ann","name":"a","workspace":"ann"}"#,
            "other_workspace",
        ),
        (
            r#"{"customer_id":"ann","name":"a","occurred_at":"2200-01-01T00:00:00Z"}"#,
            "occurred_in_future: occurred_at",
        ),
    ];
    for (value, reason) in cases {
        assert_eq!(json(value), [reason], "{value}");
    }
    assert_eq!(json(&" ".repeat(5 << 20)), ["record_too_large"]);
}

#[test]
fn equal_rows_of_two_records_are_two_events() {
    let workspace = WorkspaceId::default_workspace();
    let (format, _) = LineFormat::mapped(workspace, &Source::new("map", MAP)).unwrap();
    let rows = b"ann,2026-01-05\nann,2026-01-05\n";
    assert_eq!(items(&format, rows), ["ann 3/42@7#0", "ann 3/42@7#1"]);
}

#[test]
fn json_in_gzip_or_utf_16_gets_the_default_id_and_time() {
    let lines = "{\"customer_id\":\"ann\",\"name\":\"a\"}\n".repeat(2);
    let mut gzip = GzEncoder::new(Vec::new(), Compression::default());
    gzip.write_all(lines.as_bytes()).unwrap();
    let mut utf_16 = vec![0xff_u8, 0xfe];
    utf_16.extend(lines.encode_utf16().flat_map(u16::to_le_bytes));
    let format = LineFormat::json(WorkspaceId::default_workspace());
    for value in [gzip.finish().unwrap(), utf_16] {
        assert_eq!(items(&format, &value), ["ann 3/42@7.0#0", "ann 3/42@7.1#0"]);
    }
}
