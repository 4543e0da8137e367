//! The cron forms of other schedulers, and single runs with an offset or a zone.

use super::next;

const MONDAY: &str = "2026-01-05T09:00:00Z";

#[test]
fn the_runs_are_those_of_an_independent_evaluator() {
    let cases: Vec<&str> = include_str!("croniter.txt").lines().skip(1).collect();
    assert!(cases.len() > 100);
    for case in cases {
        let fields: Vec<&str> = case.split(" | ").collect();
        assert_eq!(
            next(fields[0], fields[1], fields[2], 3),
            fields[3],
            "{case}"
        );
    }
}

#[test]
fn the_forms_of_other_schedulers_are_accepted() {
    for (text, days) in [
        ("0 9 1/1 * ?", ["01-06", "01-07", "01-08"]),
        ("0 9 * * sat-sun", ["01-10", "01-11", "01-17"]),
        ("0 9 * * fri-mon/2", ["01-09", "01-11", "01-16"]),
        ("0 9 L * *", ["01-31", "02-28", "03-31"]),
        ("0 9 ? * MON#1", ["02-02", "03-02", "04-06"]),
        ("0 9 * * friL", ["01-30", "02-27", "03-27"]),
        ("0 9 * * 7#2,wed#5", ["01-11", "02-08", "03-08"]),
        ("0 9 1 nov-feb *", ["02-01", "11-01", "12-01"]),
    ] {
        let expected = days.map(|day| format!("2026-{day}T09:00:00Z")).join(" ");
        assert_eq!(next(text, "UTC", MONDAY, 3), expected, "{text}");
    }
    assert_eq!(
        next("0 9 * feb mon#5", "UTC", MONDAY, 1),
        "2044-02-29T09:00:00Z"
    );
}

#[test]
fn the_offset_or_zone_of_a_single_run_overrides_the_journeys_zone() {
    for (text, time) in [
        ("2037-05-01T09:00:00-07:00", "16:00"),
        ("2037-05-01 09:00 -07:00", "16:00"),
        ("2037-05-01T09:00:00Z", "09:00"),
        ("2037-05-01 09:00 UTC", "09:00"),
        ("2037-05-01T09:00[America/New_York]", "13:00"),
        ("2037-05-01T09:00-04:00[America/New_York]", "13:00"),
        ("2037-05-01T09:00Z[America/New_York]", "09:00"),
        ("2037-05-01T09:00[Mars/Olympus]", "07:00"),
    ] {
        let expected = format!("2037-05-01T{time}:00Z");
        assert_eq!(next(text, "Europe/Berlin", MONDAY, 2), expected, "{text}");
    }
}

#[test]
fn an_hourly_schedule_keeps_its_interval_across_a_clock_change_of_half_an_hour() {
    assert_eq!(
        next(
            "*/15 * * * *",
            "Australia/Lord_Howe",
            "2026-04-04T14:40:00Z",
            4
        ),
        "2026-04-04T14:45:00Z 2026-04-04T15:00:00Z 2026-04-04T15:15:00Z 2026-04-04T15:30:00Z"
    );
}
