//! Finding the end of complete and truncated JSON values.

use super::{Extent, JsonExtent};

#[test]
fn the_end_of_a_value_is_found_wherever_the_bytes_are_cut() {
    for value in [
        "{}",
        "[]",
        "7",
        "-1.5e+3",
        "null",
        r#""a\"b\\""#,
        r#"{"a":[1,{"b":"]}"},null],"c":{}}"#,
        "{\n  \"a\" : [ 1 ,\r\n 2 ] \n}",
    ] {
        for cut in 0..value.len() {
            let mut extent = JsonExtent::new();
            assert_eq!(
                extent.scan(&value.as_bytes()[..cut]),
                Extent::Incomplete,
                "{value} {cut}"
            );
            let followed = format!("{value},{{}}");
            let whole = Extent::Complete(value.len());
            assert_eq!(extent.scan(followed.as_bytes()), whole, "{value} {cut}");
        }
    }
}

#[test]
fn a_truncated_line_is_detected_at_the_next_line() {
    let next = r#"{"id":"b","name":"n"}"#;
    for cut in [
        r#"{"id":"a"#,
        r#"{"id":"a""#,
        r#"{"id":"a","#,
        r#"{"id":"a","n":1"#,
        r#"{"id":"a","list":[1"#,
        r#"{"id""#,
        "{",
    ] {
        let text = format!("{cut}\n{next}\n{next}");
        assert_eq!(
            JsonExtent::new().scan(text.as_bytes()),
            Extent::Invalid,
            "{cut}"
        );
    }
    let deep = "[".repeat(200);
    assert_eq!(JsonExtent::new().scan(deep.as_bytes()), Extent::Invalid);
}
