//! Tests the normalization of equivalent Unicode strings.

use super::{nfc, normalize_names};
use crate::{CustomerId, EventName, Value, read_json};

/// `Caf\u{e9}` in the decomposed form that macOS uses.
const APART: &str = "Cafe\u{301}";
const COMPOSED: &str = "Caf\u{e9}";

#[test]
fn texts_that_look_alike_become_one() {
    assert_eq!(nfc(APART), COMPOSED);
    assert_eq!(nfc(COMPOSED), COMPOSED);
    // The Angstrom sign becomes an A with a ring, and Hangul jamo compose to a syllable.
    assert_eq!(nfc("\u{212b}"), "\u{c5}");
    assert_eq!(nfc("\u{1112}\u{1161}\u{11ab}"), "\u{d55c}");
}

#[test]
fn names_of_events_are_compared_in_one_form_and_ids_byte_by_byte() {
    assert_eq!(EventName::new(APART), EventName::new(COMPOSED));
    assert_eq!(EventName::stored(APART).unwrap().as_str(), APART);
    assert_ne!(CustomerId::new(APART), CustomerId::new(COMPOSED));
    // The size limit applies after normalization.
    let long = "e\u{301}".repeat(64);
    assert!(long.len() > 128 && EventName::new(long).is_ok());
}

#[test]
fn names_of_fields_are_brought_into_one_form_and_none_is_lost() {
    let text = format!(r#"{{"{APART}":{{"{APART}":"{APART}"}},"list":[{{"{APART}":1}}]}}"#);
    let Ok(Value::Map(mut fields)) = read_json(&text) else {
        panic!("{text}");
    };
    normalize_names(&mut fields);
    let expected =
        format!(r#"{{"{COMPOSED}":{{"{COMPOSED}":"{APART}"}},"list":[{{"{COMPOSED}":1}}]}}"#);
    assert_eq!(Value::Map(fields).to_string(), expected);

    let both = format!(r#"{{"{APART}":1,"{COMPOSED}":2}}"#);
    let Ok(Value::Map(mut fields)) = read_json(&both) else {
        panic!("{both}");
    };
    normalize_names(&mut fields);
    assert_eq!((fields.len(), &fields[COMPOSED]), (2, &Value::Int(2)));
}

#[test]
fn spaces_around_the_name_of_an_event_or_a_property_are_removed() {
    assert_eq!(
        EventName::new(" purchase\u{a0}"),
        EventName::new("purchase")
    );
    assert_eq!(
        EventName::stored("purchase ").unwrap().as_str(),
        "purchase "
    );
    let Ok(Value::Map(mut fields)) = read_json(r#"{"total ":1," email":"b","email":"a"}"#) else {
        panic!("the text is an object");
    };
    normalize_names(&mut fields);
    assert_eq!(Value::Map(fields).to_string(), r#"{"email":"a","total":1}"#);
}
