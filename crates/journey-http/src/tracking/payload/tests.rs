//! Repairs of a request body.

use super::*;

#[test]
fn only_unpaired_surrogates_are_replaced() {
    for (json, expected) in [
        (r#""a\ud83d""#, "a\u{fffd}"),
        (r#""\uDE00\ud83d\ude00""#, "\u{fffd}\u{1f600}"),
        (r#""\ud83d\u0041""#, "\u{fffd}A"),
        (r#""\\ud83d""#, r"\ud83d"),
    ] {
        let mut bytes = json.as_bytes().to_vec();
        replace_unpaired_surrogates(&mut bytes);
        let parsed = read_json(str::from_utf8(&bytes).unwrap());
        assert_eq!(parsed, Ok(Value::text(expected)), "{json}");
    }
}
