//! Tests that the parser agrees with `serde_json`, but loses no precision.

use proptest::prelude::*;

use super::read_json;
use crate::value::Value;

#[track_caller]
fn refused(text: &str, expected: &str) {
    let fault = read_json(text).expect_err("the text should be refused");
    assert_eq!(fault.to_string(), expected);
}

#[test]
fn whole_numbers_stay_exact() {
    for (text, expected) in [
        ("1795292668348461057", Value::Int(1_795_292_668_348_461_057)),
        ("-9223372036854775808", Value::Int(i64::MIN)),
        (
            "1795292668348461057.0",
            Value::Int(1_795_292_668_348_461_057),
        ),
        (
            "1.795292668348461057e18",
            Value::Int(1_795_292_668_348_461_057),
        ),
        ("2.50e1", Value::Double(25.0)),
        ("-0", Value::Int(0)),
        ("9223372036854775808", Value::text("9223372036854775808")),
        (
            "-340282366920938463463374607431768211456",
            Value::text("-340282366920938463463374607431768211456"),
        ),
        ("1e19", Value::Double(1e19)),
        ("1e-7", Value::Double(1e-7)),
        ("0.30000000000000004", Value::Double(0.1 + 0.2)),
        ("12.5", Value::Double(12.5)),
    ] {
        assert_eq!(read_json(text), Ok(expected), "{text}");
    }
}

#[test]
fn faults_name_their_place() {
    refused("", "expected a value, found the end at column 1");
    refused("{\"é\": nul}", "expected a value, found `n` at column 7");
    refused("[1 2]", "expected `,` or `]`, found `2` at column 4");
    refused("{\"a\":1,\"a\":2}", "`a` is written twice at column 8");
    refused("{a:1}", "expected a name in quotes, found `a` at column 2");
    refused("{} {}", "unexpected data after the value at column 4");
    refused(
        "[007]",
        "`007` is not a JSON number (put an id in quotes) at column 2",
    );
    refused("1e999", "`1e999` is out of range at column 1");
    refused("\"\\ud800\"", "unpaired surrogate at column 2");
    refused(
        "\"a\nb\"",
        "unescaped control character in a string at line 1 column 3",
    );
    refused(
        "{\n  1}",
        "expected a name in quotes, found `1` at line 2 column 3",
    );
    refused(
        &"[".repeat(200),
        "it nests deeper than 128 levels at column 129",
    );
    assert!(read_json("{\"a\": [1, ").is_err_and(|fault| fault.ends_early));
    assert!(read_json("{\"a\": [1, }").is_err_and(|fault| !fault.ends_early));
}

#[test]
fn texts_are_read_with_their_escapes() {
    let text = r#" "\u00e9\ud83d\ude00\n\/\"x" "#;
    assert_eq!(read_json(text), Ok(Value::text("é😀\n/\"x")));
}

fn value() -> impl Strategy<Value = Value> {
    let leaf = prop_oneof![
        Just(Value::Null),
        any::<bool>().prop_map(Value::Bool),
        any::<i64>().prop_map(Value::Int),
        any::<f64>().prop_map(Value::double),
        any::<String>().prop_map(Value::Text),
    ];
    leaf.prop_recursive(4, 32, 5, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..5).prop_map(Value::List),
            prop::collection::btree_map(any::<String>(), inner, 0..5).prop_map(Value::Map),
        ]
    })
}

proptest! {
    #[test]
    fn what_is_printed_is_read_again(value in value()) {
        prop_assert_eq!(read_json(&value.to_string()), Ok(value));
    }

    #[test]
    fn the_same_texts_are_json_as_for_others(
        value in value(),
        (at, put) in (any::<prop::sample::Index>(), "[-+0-9eE.,:\"{}\\[\\]\\\\ntu ]{0,3}"),
    ) {
        let mut text: Vec<char> = value.to_string().chars().collect();
        let at = at.index(text.len());
        text.splice(at..=at, put.chars());
        let text: String = text.into_iter().collect();
        let others = serde_json::from_str::<serde_json::Value>(&text);
        match read_json(&text) {
            Ok(_) => prop_assert!(others.is_ok(), "{text}"),
            Err(fault) => {
                let is_ours = fault.reason.contains("twice");
                prop_assert!(is_ours || others.is_err(), "{fault}: {text}");
            }
        }
    }
}
