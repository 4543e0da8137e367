//! The controls of a task's result, and the JSON that they produce.

use journey_client::wire::TaskResultField;
use serde_json::{Value, json};

use super::{fields, read};
use crate::shell::visit::Sent;

fn form(results: &[(&str, &[&str])]) -> String {
    let results = results.iter().map(|(path, values)| TaskResultField {
        path: (*path).to_owned(),
        values_json: values.iter().map(|it| (*it).to_owned()).collect(),
    });
    fields(&results.collect::<Vec<_>>()).into_string()
}

fn result(fields: &[(&str, &str)]) -> Option<Value> {
    let owned = |(name, value): &(&str, &str)| ((*name).to_owned(), (*value).to_owned());
    read(&Sent::of(fields.iter().map(owned).collect())).ok()
}

#[test]
fn each_field_gets_the_control_for_its_values() {
    let html = form(&[
        ("outcome", &["\"call_back\""]),
        ("is_happy", &["true"]),
        ("refund.amount", &["50"]),
        ("reason", &[]),
    ]);
    for part in [
        "Call back</label>",
        "Other</label>",
        "No</label>",
        r#"type="number" step="any" name="json:refund.amount""#,
        r#"name="text:reason""#,
        r#"name="note""#,
    ] {
        assert!(html.contains(part), "{part} in {html}");
    }
    assert!(!form(&[("", &["\"won\""])]).contains("note"));
    assert_eq!(form(&[("", &[])]), form(&[]));
}

#[test]
fn the_result_has_typed_values_at_their_paths() {
    let sent = result(&[
        ("id", "1"),
        ("json:outcome", "\"saved\""),
        ("json:refund.amount", ".5"),
        ("text:reason", "true"),
        ("note", "two\r\nlines "),
    ]);
    let expected = json!({
        "outcome": "saved", "refund": { "amount": 0.5 }, "reason": "true", "note": "two\nlines",
    });
    assert_eq!(sent, Some(expected));
    assert_eq!(result(&[("json:", "false")]), Some(json!(false)));
    assert_eq!(result(&[("json:amount", "ten")]), None);
}
