//! Which published schedules change with stored format 4, and when finalizing must wait.

use journey_types::Timestamp;

use crate::plan::schedule::{Schedule, ScheduleChange};

fn change(text: &str, zone: &str, now: &str) -> Option<ScheduleChange> {
    let now = Timestamp::parse(&format!("2026-01-05T{now}:00Z")).unwrap();
    Schedule::parse(text, None).unwrap().change(now, Some(zone))
}

#[test]
fn only_schedules_with_different_future_runs_are_listed() {
    for (text, zone, changes) in [
        ("0 9 * * mon", "Europe/Berlin", false),
        ("0 9 1/2 * *", "UTC", false),
        ("0 9 1/1 * *", "UTC", true),
        ("0 * * * *", "Asia/Tokyo", false),
        ("0 * * * *", "Europe/Berlin", true),
        ("2026-05-01 09:00", "Europe/Berlin", false),
        ("2026-05-01T09:00+02:00", "Europe/Berlin", false),
        ("2026-05-01T09:00-07:00", "UTC", true),
        ("2025-05-01T09:00-07:00", "UTC", false),
    ] {
        assert_eq!(
            change(text, zone, "10:00").is_some(),
            changes,
            "{text} in {zone}"
        );
    }
}

#[test]
fn finalizing_waits_only_between_the_earlier_run_and_the_later_corrected_time() {
    let blocks = |text, now| change(text, "UTC", now).and_then(|it| it.blocks_until);
    let (later, earlier) = ("2026-01-05T09:00-07:00", "2026-01-05T09:00+07:00");
    assert_eq!(blocks(later, "08:00"), None);
    for now in ["08:59", "09:00", "15:59"] {
        assert_eq!(blocks(later, now), Timestamp::parse("2026-01-05T16:00:00Z"));
    }
    assert_eq!(blocks(later, "16:00"), None);
    for now in ["01:00", "08:59", "10:00"] {
        assert_eq!(blocks(earlier, now), None);
    }
}
