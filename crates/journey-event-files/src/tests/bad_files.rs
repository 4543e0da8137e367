//! Invalid event files, and the exact message for each line.

use super::{gzip, json_lines, mapped, test_file};

const MAP: &str = r#"
map: shop
format: { delimiter: ",", header: true }
customer_id: { column: customer }
occurred_at: { column: day, format: "%Y-%m-%d" }
name: bought
id: "{line}"
properties: { n: { column: n, type: int }, paid: { column: paid, type: bool } }
"#;

fn native(rest: &str) -> String {
    format!(
        r#"{{"customer_id":"c","id":"1","name":"n","occurred_at":"2026-01-05T09:00:00Z"{rest}}}"#
    )
}

#[track_caller]
fn assert_lines(content: impl AsRef<[u8]>, expected: &[&str]) {
    let seen = test_file(content).read(&json_lines());
    assert_eq!(seen.unwrap(), expected);
}

#[test]
fn valid_files() {
    let fine = native("");
    assert_lines("", &[]);
    assert_lines("\u{feff}", &[]);
    assert_lines("\r\n\n  \n", &[]);
    assert_lines(gzip(""), &[]);
    assert_lines(format!("\u{feff}{fine}\r\n{fine}"), &["1 1", "2 1"]);
    assert_lines(native(r#","properties":{"n":1e308,"m":-0.0}"#), &["1 1"]);
}

#[test]
fn broken_lines() {
    for (line, expected) in [
        (
            "{'a': 1}",
            "1: not_json: expected a name in quotes, found `'` at column 2",
        ),
        (
            "{\"a\":1,}",
            "1: not_json: expected a name in quotes, found `}` at column 8",
        ),
        (
            "{\"a\":1} {\"b\":2}",
            "1: not_json: unexpected data after the value at column 9",
        ),
        (
            "{\"a\":\"\t\"}",
            "1: not_json: unescaped control character in a string at column 7",
        ),
        (
            "{\"a\":\"\\ud800\"}",
            "1: not_json: unpaired surrogate at column 7",
        ),
        (
            "{\"a\":\u{201c}x\u{201d}}",
            "1: not_json: expected a value, found `\u{201c}` at column 6",
        ),
        ("null", "1: not_json: an event is"),
        (
            "\"text\"",
            "1: not_an_object: an event is a JSON object, found text",
        ),
        ("[{\"id\":1}]", "1: missing_field: the event lacks `name`"),
        (
            "[2026-01-05 09:00] GET /",
            "1: not_json: unexpected data after the value at column 5; needs a map",
        ),
        (
            "{62e2af55-6d92};2026-01-05",
            "1: not_json: expected a name in quotes, found `6` at column 2; needs a map",
        ),
        (
            "a,b,c",
            "1: not_json: expected a value, found `a` at column 1; needs a map",
        ),
    ] {
        let seen = test_file(line).read(&json_lines()).unwrap();
        let expected = expected.replace(
            "1: not_json: an event is",
            "1: not_an_object: an event is a JSON object, found null; needs a map",
        );
        assert_eq!(seen, [expected], "{line}");
    }
}

#[test]
fn a_truncated_line_does_not_affect_other_lines() {
    let fine = native("");
    assert_lines(
        format!("{}\n{fine}\n{{\n{fine}\n{{\"id\":", &fine[..40]),
        &[
            "1: not_json: expected the closing quote of a string, found the end at column 41; is the file truncated here?",
            "2 1",
            "3: not_json: expected a name in quotes, found the end at column 2; is the file truncated here?",
            "4 1",
            "5: not_json: expected a value, found the end at column 7; is the file truncated here?",
        ],
    );
    assert_lines(
        format!("[{fine},\n{fine},"),
        &[
            "1 1",
            "2 1",
            "2: not_json: the list that begins at line 1 is never closed; is the file truncated here?",
        ],
    );
    assert_lines(
        b"{\"id\":\"\xff\"}",
        &["1: not_utf8: the line is not UTF-8 text; convert the file (iconv -t UTF-8)"],
    );
    let deep = format!("{{\"a\":{}", "[".repeat(200));
    assert_lines(
        deep,
        &["1: not_json: it nests deeper than 128 levels at column 133"],
    );
}

#[test]
fn invalid_fields() {
    let long = "x".repeat(257);
    for (fields, expected) in [
        (
            r#""id":"1""#.to_owned(),
            "missing_field: the event lacks `name`",
        ),
        (
            format!(r#""customer_id":"{long}","id":"1","name":"n""#),
            "bad_id: customer_id: customer id has 257 bytes, at most 256 are allowed",
        ),
        (
            r#""customer_id":"a\u0000b","id":"1","name":"n""#.to_owned(),
            "bad_id: customer_id: customer id \"a\\0b\" is not of the form text without control characters",
        ),
        (
            r#""customer_id":"c","id":"","name":"n""#.to_owned(),
            "bad_id: id: event id is empty; give it at least one character",
        ),
        (
            format!(r#""customer_id":"c","id":"1","name":"{long}""#),
            "bad_id: name: event name has 257 bytes, at most 128 are allowed",
        ),
        (
            r#""customer_id":["c"],"id":"1","name":"n""#.to_owned(),
            "wrong_type: `customer_id` is text, found list",
        ),
        (
            r#""customer_id":"c","id":7.5,"name":"n""#.to_owned(),
            "wrong_type: `id` is text, found double",
        ),
        (
            r#""customer_id":"c","id":"1","name":"n","occurred_at":"+10000-01-01T00:00:00Z""#
                .to_owned(),
            "bad_time: occurred_at `+10000-01-01T00:00:00Z` is not RFC 3339 such as `2026-01-05T09:00:00Z`",
        ),
        (
            r#""customer_id":"c","id":"1","name":"n","occurred_at":"2026-02-30T00:00:00Z""#
                .to_owned(),
            "bad_time: occurred_at `2026-02-30T00:00:00Z` is not RFC 3339 such as `2026-01-05T09:00:00Z`",
        ),
        (
            r#""customer_id":"c","id":"1","name":"n","occurred_at":"2026-01-05 09:00""#.to_owned(),
            "bad_time: occurred_at `2026-01-05 09:00` is not RFC 3339 such as `2026-01-05T09:00:00Z`",
        ),
        (
            r#""customer_id":"c","id":"1","name":"n","time":"2026-01-05T09:00:00Z""#.to_owned(),
            "unknown_field: unknown field `time`; an event has `workspace`, `customer_id`, `anonymous_id`, `source`, `id`, `name`, `occurred_at`, `channel`, `device` and `properties`; everything else belongs in `properties`",
        ),
    ] {
        assert_lines(format!("{{{fields}}}"), &[&format!("1: {expected}")]);
    }
    let rest = r#","properties":{"a":1,"a":2}"#;
    assert_lines(
        native(rest),
        &["1: not_json: `a` is written twice at column 97"],
    );
}

#[test]
fn invalid_mapped_lines() {
    let head = "customer,day,n,paid\n";
    for (line, expected) in [
        (
            "ann,2026-01-05",
            "2: missing_column: the line has no column `n`: it has 2 columns",
        ),
        (
            ",2026-01-05,1,true",
            "2: bad_id: customer_id: customer id is empty; give it at least one character",
        ),
        (
            "ann,05.01.2026,1,true",
            "2: bad_time: occurred_at `05.01.2026`: it does not match `%Y-%m-%d`: ",
        ),
        (
            "ann,1969-01-05,1,true",
            "2: occurred_before_1970: occurred_at is before 1970-01-01T00:00:00Z; check its unit (milliseconds, not seconds or days)",
        ),
        (
            "ann,2026-01-05,1.5,true",
            "2: bad_property: property `n` `1.5`: it is not a whole number",
        ),
        (
            "ann,2026-01-05,NaN,true",
            "2: bad_property: property `n` `NaN`: it is not a whole number",
        ),
        (
            "ann,2026-01-05,1,yes",
            "2: bad_property: property `paid` `yes`: it is not `true` or `false`",
        ),
        (
            "\"ann,2026-01-05,1,true",
            "2: bad_columns: a quoted column is never closed on its line",
        ),
        (
            "\"ann\"x,2026-01-05,1,true",
            "2: bad_columns: column 1 continues after its closing quote",
        ),
    ] {
        let file = test_file(format!("{head}{line}"));
        let seen = file.read(&mapped(MAP).unwrap()).unwrap();
        assert!(
            seen.len() == 1 && seen[0].starts_with(expected),
            "{line}: {seen:?}, expected {expected}"
        );
    }
    let file = test_file("custmer,day,n,paid\nann,2026-01-05,1,true");
    let seen = file.read(&mapped(MAP).unwrap()).unwrap();
    assert_eq!(
        seen[0],
        "1: bad_header: the header has no column `customer`; did you mean `custmer`?"
    );
}
