//! Tests values.

use super::Value;

#[test]
fn whole_numbers_that_fit_are_int() {
    assert_eq!(Value::number(2.0), Value::Int(2));
    assert_eq!(Value::number(-0.0), Value::Int(0));
    assert_eq!(Value::number(2.5), Value::Double(2.5));
    assert_eq!(
        Value::number(9_223_372_036_854_775_808.0),
        Value::Double(9_223_372_036_854_775_808.0)
    );
    assert_eq!(
        Value::number(-9_223_372_036_854_775_808.0),
        Value::Int(i64::MIN)
    );
    assert_eq!(Value::number(f64::NAN), Value::Null);
}

#[test]
fn values_print_as_json() {
    let value = Value::Map(
        [
            (
                "a".to_owned(),
                Value::List(vec![Value::Int(1), Value::Null, Value::Bool(true)]),
            ),
            ("b\"".to_owned(), Value::text("x\ny\u{1}")),
        ]
        .into(),
    );
    assert_eq!(
        value.to_string(),
        r#"{"a":[1,null,true],"b\"":"x\ny\u0001"}"#
    );
}

#[test]
fn too_deep_values_are_seen() {
    let nested = |depth: usize| (0..depth).fold(Value::Null, |inner, _| Value::List(vec![inner]));
    assert!(nested(32).depth_is_fine());
    assert!(!nested(33).depth_is_fine());
}

#[test]
fn a_decimal_without_a_fraction_stays_a_decimal_and_can_serve_as_an_integer() {
    for text in ["850.0", "850.00", "8.5e2", "85e1"] {
        let value = Value::decimal(text).unwrap();
        assert_eq!(value, Value::Double(850.0), "{text}");
        assert_eq!(value.to_string(), "850.0");
        assert_eq!(value.simplified(), Value::Int(850));
    }
    assert_eq!(Value::decimal("850"), Some(Value::Int(850)));
    assert_eq!(Value::Double(-0.0).as_integer(), Some(0));
    assert_eq!(Value::Double(-42.0).as_integer(), Some(-42));
    for number in [0.5, 850.5, 1e-7, 1e19, f64::NAN] {
        assert_eq!(Value::Double(number).as_integer(), None, "{number}");
    }
}
