//! The spellings of a time, and their meaning in a zone.

use journey_types::{Timestamp, Value};

use super::{TimeValue, read_time};

fn in_berlin(value: &Value) -> Option<i64> {
    read_time(value, "Europe/Berlin")
}

#[test]
fn usual_spellings_give_the_same_instant() {
    let texts = [
        "2026-03-01T10:00:00Z",
        "2026-03-01T11:00+01:00",
        "2026-03-01T10:00:00.000+0000",
        "2026-03-01 11:00:00+01",
        "2026-03-01 05:00:00 -0500",
        "2026-03-01 10:00:00 UTC",
        "2026-03-01T19:00:00[Asia/Tokyo]",
        "2026-03-01 19:00 Asia/Tokyo",
        "2026-03-01T11:00:00",
        " 2026-03-01 11:00 ",
        "1 Mar 2026 11:00:00",
        "March 1, 2026 at 11:00 AM",
        "1772359200",
        "1772359200000",
    ];
    let numbers = [Value::Int(1_772_359_200), Value::Int(1_772_359_200_000)];
    for value in texts.map(Value::text).iter().chain(&numbers) {
        assert_eq!(in_berlin(value), Some(1_772_359_200_000), "{value}");
    }
    let fraction = Value::Double(1_772_359_200.25);
    assert_eq!(in_berlin(&fraction), Some(1_772_359_200_250));
}

#[test]
fn dates_and_clock_changes_are_resolved_in_the_zone() {
    for (text, instant) in [
        ("2026-03-01", "2026-02-28T23:00:00Z"),
        ("March 1, 2026", "2026-02-28T23:00:00Z"),
        ("20260701", "2026-06-30T22:00:00Z"),
        ("1965-03-04", "1965-03-03T23:00:00Z"),
        ("2026-03-29T02:30", "2026-03-29T01:30:00Z"),
        ("2026-10-25T02:30", "2026-10-25T00:30:00Z"),
    ] {
        let expected = Timestamp::parse_unix_ms(instant);
        assert_eq!(in_berlin(&Value::text(text)), expected, "{text}");
    }
    let never = in_berlin(&Value::text("9999-12-31T23:59:59"));
    assert!(never > Timestamp::parse_unix_ms("9999-01-01T00:00:00Z"));
}

#[test]
fn ambiguous_and_impossible_values_are_not_times() {
    for text in [
        "",
        "soon",
        "2026",
        "inf",
        "NaN",
        "03/04/2026",
        "2026-02-30",
        "March 1",
        "March 1, 2026 or later",
        "2026-03-01 10:00 EST",
        "2026-03-01T10:00[Mars/Olympus]",
        "1772359200000000",
    ] {
        assert_eq!(TimeValue::parse(text), None, "{text}");
    }
    for value in [Value::Int(3), Value::Int(i64::MIN), Value::Bool(true)] {
        assert_eq!(TimeValue::of(&value), None, "{value}");
    }
}
