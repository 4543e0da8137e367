//! Each style of durations and percentages.

use super::DurationStyle::{DecimalWords, ExactWords, Latency, Short, TwoUnits, Words};
use super::*;

const HOUR_MS: u64 = 3_600_000;

#[test]
fn each_duration_style_rounds_as_documented() {
    for (style, ms, text) in [
        (TwoUnits, 0, "0s"),
        (TwoUnits, 400, "400ms"),
        (TwoUnits, 45_000, "45s"),
        (TwoUnits, 90_000, "1m 30s"),
        (TwoUnits, 3_599_900, "1h"),
        (TwoUnits, 48 * HOUR_MS + 1, "2d"),
        (TwoUnits, 17 * 24 * HOUR_MS + 3_000, "17d"),
        (TwoUnits, 52 * HOUR_MS, "2d 4h"),
        (Short, 0, "0s"),
        (Short, 850, "850ms"),
        (Short, 270_000, "4.5m"),
        (Latency, 3_000, "3.0s"),
        (Words, 47 * HOUR_MS, "1 day"),
        (ExactWords, 47 * HOUR_MS, "47 hours"),
        (DecimalWords, 47 * HOUR_MS, "2.0 days"),
        (DecimalWords, 90_000, "1 minute"),
    ] {
        assert_eq!(duration_text(Duration::from_millis(ms), style), text);
    }
}

#[test]
fn each_percent_style_rounds_as_documented() {
    for (style, part, whole, text) in [
        (PercentStyle::Whole, 1, 3, "33%"),
        (PercentStyle::Whole, 29, 200, "15%"),
        (PercentStyle::Whole, 1, 1_000, "<1%"),
        (PercentStyle::Whole, 0, 7, "0%"),
        (PercentStyle::Whole, 0, 0, ""),
        (PercentStyle::Tenths, 1, 2, "50.0%"),
        (PercentStyle::Short, 1, 250, "0.4%"),
        (PercentStyle::Short, 1, 20, "5%"),
    ] {
        assert_eq!(share_text(part, whole, style), text);
    }
}

#[test]
fn a_text_cannot_control_a_terminal() {
    let text = "Zoë\u{1b}]0;title\u{7}\u{9b}2J\u{202e}\r\tend\r\n";
    let escaped = "Zoë\\u001b]0;title\\u0007\\u009b2J\\u202e\\u000d\tend\r\n";
    assert_eq!(terminal_text(text), escaped);
    let json = terminal_text(&crate::json_of_map(
        &[("name".to_owned(), crate::Value::text(text))].into(),
    ));
    assert!(!json.contains('\u{9b}'), "{json}");
    assert_eq!(
        crate::read_json(&json).ok(),
        Some(crate::Value::Map(
            [("name".to_owned(), crate::Value::text(text))].into()
        ))
    );
}

#[test]
fn a_line_has_no_line_break() {
    let escaped = terminal_line("a\r\nb\nc\u{2028}d\u{1b}[2J");
    assert_eq!(escaped, "a\\u000d\\nb\\nc\\u2028d\\u001b[2J");
}
