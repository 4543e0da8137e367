//! Records in the envelopes of common producers.

use journey_types::Value;

use super::{CloudEventHeaders, open};

const EVENT: &str = r#"{"customer_id":"ann","name":"paid","properties":{"n":9007199254740993}}"#;

/// Returns the content, `skipped` or the reason code.
fn opened(value: impl Into<Vec<u8>>, headers: &[(&str, &str)]) -> String {
    let headers = headers.iter().map(|it| (it.0, it.1.into()));
    let value: Vec<u8> = value.into();
    match open(value.into(), CloudEventHeaders::collect("ce_", headers)) {
        Ok(Some(content)) => String::from_utf8_lossy(&content).into_owned(),
        Ok(None) => "skipped".to_owned(),
        Err(problem) => problem.reason.to_owned(),
    }
}

fn connect(payload: &str) -> String {
    format!(r#"{{"schema":{{"type":"string"}},"payload":{payload}}}"#)
}

fn change(op: &str, after: &str) -> String {
    format!(r#"{{"before":null,"after":{after},"source":{{"connector":"mysql"}},"op":"{op}"}}"#)
}

#[test]
fn envelopes_are_removed_without_changing_the_event() {
    let string = Value::text(EVENT).to_string();
    let records = [
        format!("\0\0\0\0*{EVENT}"),
        format!("\0\0\0\0*{string}"),
        string.clone(),
        connect(EVENT),
        connect(&string),
        change("c", EVENT),
        change("r", &format!(r#"{{"id":1,"body":{string}}}"#)),
        connect(&change("c", &format!(r#"{{"id":1,"payload":{string}}}"#))),
    ];
    for record in records {
        assert_eq!(opened(record.clone(), &[]), EVENT, "{record}");
    }
}

#[test]
fn records_without_an_event_are_skipped_or_rejected() {
    let cases = [
        (connect("null"), "skipped"),
        (change("d", "null"), "skipped"),
        (change("c", "null"), "no_event"),
        (change("u", EVENT), "not_an_insert"),
        ("\0\0\0\0*\u{6}ann".to_owned(), "avro_or_protobuf"),
    ];
    for (record, expected) in cases {
        assert_eq!(opened(record.clone(), &[]), expected, "{record}");
    }
}

#[test]
fn other_records_are_unchanged() {
    let records = [
        r#"{"customer_id":"ann","properties":{"schema":1,"payload":2,"op":"d"}}"#,
        r#"{"specversion":"1.0","source":"shop","op":"d","schema":1,"payload":2}"#,
        "\"{ann}\",\"op\"",
        "\0a\0,\0b",
        "",
    ];
    for record in records {
        assert_eq!(opened(record, &[("content-type", "text/csv")]), record);
    }
}

#[test]
fn binary_mode_becomes_a_structured_cloud_event() {
    let headers = [("ce_specversion", "1.0"), ("CE_Type", "t"), ("other", "x")];
    let with_data = r#"{"data":{"n":1},"specversion":"1.0","type":"t"}"#;
    assert_eq!(opened(r#"{"n":1}"#, &headers), with_data);
    assert_eq!(opened("", &headers), r#"{"specversion":"1.0","type":"t"}"#);
    assert_eq!(opened("<n/>", &headers), "not_json");
    let structured = [headers[0], ("content-type", "application/cloudevents+json")];
    assert_eq!(opened(with_data, &structured), with_data);
}
