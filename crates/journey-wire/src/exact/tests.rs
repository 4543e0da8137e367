//! What the exact text carries that doubles cannot.

use std::collections::BTreeMap;

use journey_types::Value;

use super::{exact_map, exact_value, read_map, read_value};
use crate::value::{struct_from_map, value_to_wire};

fn map(value: Value) -> BTreeMap<String, Value> {
    [("id".to_owned(), value)].into()
}

#[test]
fn values_come_back_as_they_went() {
    for value in [
        Value::Int(i64::MAX),
        Value::Int(i64::MIN),
        Value::Int((1 << 53) + 1),
        Value::Int(1 << 53),
        Value::Double(0.1 + 0.2),
        Value::Double(850.0),
        Value::text("18446744073709551616"),
        Value::List(vec![Value::Int(1_795_292_668_348_461_057), Value::Null]),
    ] {
        let fields = map(value.clone());
        let read = read_map(Some(struct_from_map(&fields)), &exact_map(&fields));
        assert_eq!(read, Ok(fields));
        let read = read_value(Some(value_to_wire(&value)), &exact_value(&value));
        assert_eq!(read, Ok(value));
    }
}

#[test]
fn the_text_is_sent_only_where_it_says_more() {
    assert_eq!(exact_map(&map(Value::Int(1 << 53))), "");
    assert_eq!(
        exact_map(&map(Value::Int(-(1 << 53) - 1))),
        r#"{"id":-9007199254740993}"#
    );
}

#[test]
fn the_text_counts_where_both_are_there() {
    let fields = Some(struct_from_map(&map(Value::Int(1))));
    assert_eq!(
        read_map(fields.clone(), r#"{"id": 2}"#),
        Ok(map(Value::Int(2)))
    );
    assert_eq!(read_map(fields.clone(), ""), Ok(map(Value::Int(1))));
    let refused = |text: &str| read_map(fields.clone(), text).unwrap_err().to_string();
    assert_eq!(refused("[1]"), "is a JSON list, and must be an object");
    assert_eq!(
        refused("{'a': 1}"),
        "is not valid JSON: expected a name in quotes, found `'` at column 2"
    );
}
