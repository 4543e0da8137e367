//! Tests the next runs of schedules, clock changes and invalid schedules.

mod checks;
mod syntax;

use journey_types::Timestamp;

use super::Schedule;

/// The next `n` runs after `after`, on one line.
fn next(text: &str, zone: &str, after: &str, n: usize) -> String {
    let schedule =
        Schedule::parse(text, None).unwrap_or_else(|problem| panic!("{text}: {problem}"));
    let mut at = Timestamp::parse(after).unwrap();
    let mut told = Vec::new();
    while let Some(next) = schedule
        .next_after(at, Some(zone))
        .filter(|_| told.len() < n)
    {
        assert!(next > at);
        at = next;
        told.push(next.to_string());
    }
    told.join(" ")
}

#[test]
fn the_clock_of_the_zone_counts() {
    let monday = "2026-01-05T09:00:00Z";
    for (text, zone, expected) in [
        (
            "0 9 * * mon",
            "UTC",
            "2026-01-12T09:00:00Z 2026-01-19T09:00:00Z",
        ),
        (
            "0 9 * * mon",
            "America/New_York",
            "2026-01-05T14:00:00Z 2026-01-12T14:00:00Z",
        ),
        (
            "*/20 8-9 * * *",
            "UTC",
            "2026-01-05T09:20:00Z 2026-01-05T09:40:00Z",
        ),
        (
            "0 0 13 * fri",
            "UTC",
            "2026-01-09T00:00:00Z 2026-01-13T00:00:00Z",
        ),
        (
            "30 6 29 feb *",
            "UTC",
            "2028-02-29T06:30:00Z 2032-02-29T06:30:00Z",
        ),
        (
            "0 12 1,15 * *",
            "UTC",
            "2026-01-15T12:00:00Z 2026-02-01T12:00:00Z",
        ),
        (
            "0 9 * * 7",
            "UTC",
            "2026-01-11T09:00:00Z 2026-01-18T09:00:00Z",
        ),
        ("2026-05-01 09:00", "Europe/London", "2026-05-01T08:00:00Z"),
        ("2026-05-01T09:00", "UTC", "2026-05-01T09:00:00Z"),
        ("2025-05-01T09:00", "UTC", ""),
    ] {
        assert_eq!(next(text, zone, monday, 2), expected, "{text} in {zone}");
    }
}

#[test]
fn each_day_has_its_time_once_whatever_the_clock_does() {
    // A skipped time runs right after the gap. A repeated time runs at its first occurrence.
    let spring = next("30 2 * * *", "Europe/Berlin", "2026-03-28T00:00:00Z", 3);
    assert_eq!(
        spring,
        "2026-03-28T01:30:00Z 2026-03-29T01:00:00Z 2026-03-30T00:30:00Z"
    );
    let autumn = next("30 2 * * *", "Europe/Berlin", "2026-10-24T12:00:00Z", 2);
    assert_eq!(autumn, "2026-10-25T00:30:00Z 2026-10-26T01:30:00Z");
    // Midnight itself is skipped.
    let cairo = next("0 0 * * *", "Africa/Cairo", "2026-04-23T12:00:00Z", 2);
    assert_eq!(cairo, "2026-04-23T22:00:00Z 2026-04-24T21:00:00Z");
}

#[test]
fn an_invalid_schedule_is_rejected_with_the_field() {
    for (text, problem) in [
        (
            "9 * * mon",
            "five fields are expected, minute, hour, day, month and weekday, found 4",
        ),
        ("60 9 * * *", "`60` is not a valid minute: expected 0 to 59"),
        (
            "0 9 * * monday",
            "`monday` is not a valid day of the week: expected 0 to 7",
        ),
        (
            "0 18-9 * * *",
            "`18-9` is not a valid hour: the range ends before it begins",
        ),
        (
            "*/0 * * * *",
            "`*/0` is not a valid minute: `/` takes a number",
        ),
        ("0 9 31 feb *", "there is no such day in any year"),
        ("2026-02-30 09:00", "is not a valid date and time"),
        ("0 9 * * mon#6", "`#` takes 1 to 5"),
        ("0 9 * * L", "`L` is not a valid day of the week"),
        ("@reboot", "expected one of @hourly, @daily"),
        ("", "five fields"),
    ] {
        let refused = Schedule::parse(text, None).unwrap_err();
        assert!(refused.contains(problem), "{text}: {refused}");
    }
}
