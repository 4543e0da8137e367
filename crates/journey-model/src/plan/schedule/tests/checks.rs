//! Tests `check` on schedules: warnings and next runs.

use journey_types::Timestamp;

use crate::{Catalog, CheckReport, Source, check};

fn now() -> Timestamp {
    Timestamp::parse("2026-03-01T12:00:00Z").unwrap()
}

fn checked(trigger: &str) -> CheckReport {
    let yaml =
        format!("journey: news\nentry: [ {{ {trigger} }} ]\nsteps: {{ rest: {{ delay: 1d }} }}\n");
    let mut report = check(&[Source::new("news.yaml", yaml)], &Catalog::default());
    report.warn_of_schedules(now());
    report
}

#[test]
fn a_surprising_schedule_is_accepted_with_one_warning() {
    for (trigger, warning) in [
        ("schedule: 0 9 1-7 * mon", "write `0 9 * * mon#1`"),
        (
            "schedule: '* 9 * * mon'",
            "every minute of each matching hour",
        ),
        ("schedule: 0 9 31 * *", "skips months"),
        (
            "schedule: '*/90 * * * *'",
            "`*/90` starts again in each hour",
        ),
        (
            "schedule: 0 9 */14 * *",
            "`*/14` starts again in each month",
        ),
        ("schedule: 2026-03-01 09:00", "is in the past"),
        (
            "schedule: '2037-05-01T09:00[Mars/Olympus]'",
            "not an IANA time zone",
        ),
        (
            "schedule: 2037-05-01T09:00-07:00, zone: Asia/Tokyo",
            "runs at 2037-05-01T16:00:00Z",
        ),
        (
            "schedule: '@daily', where: customer.id == 'a' }, { schedule: '@weekly'",
            "any of them",
        ),
        ("anniversary: profile.birthday", "not as an expression"),
    ] {
        let report = checked(trigger);
        assert!(report.is_publishable(), "{}", report.render());
        assert_eq!(
            report.diagnostics.len(),
            1,
            "{trigger}: {}",
            report.render()
        );
        assert!(report.render().contains(warning), "{}", report.render());
    }
}

#[test]
fn an_ordinary_schedule_has_no_warning() {
    for trigger in [
        "schedule: '*/15 8-18 * * mon-fri'",
        "schedule: '* * * * *'",
        "schedule: 0 9 1/1 * *",
        "schedule: 0 9 31 dec *",
        "schedule: 2037-05-01T09:00-07:00",
        "schedule: 2037-05-01T09:00Z",
        "schedule: 0 9 * * sat-sun",
        "schedule: 0 9 L * *",
        "schedule: '0 9 * * mon#1'",
        "schedule: '@daily'",
        "schedule: 2026-03-01 09:00, zone: customer",
        "anniversary: customer.traits.birthday",
    ] {
        let report = checked(trigger);
        assert_eq!(report.render(), "", "{trigger}");
    }
}

#[test]
fn contradictory_triggers_are_rejected() {
    for (trigger, error) in [
        (
            "schedule: 2037-05-01T09:00Z, zone: customer",
            "has its own offset or zone",
        ),
        (
            "anniversary: birthday }, { schedule: '@daily'",
            "can have no other",
        ),
        ("anniversary: birthday, days_before: 365", "from 0 to 364"),
        ("anniversary: birthday, at: '25:00'", "a time of day"),
    ] {
        let report = checked(trigger);
        assert!(!report.is_publishable(), "{trigger}");
        assert!(report.render().contains(error), "{}", report.render());
    }
}

#[test]
fn the_next_runs_are_shown_on_the_clock_of_the_schedule() {
    let report = checked("schedule: 0 9 * * mon, zone: America/New_York");
    assert_eq!(
        report.schedules[0].render(now()),
        "news: schedule 0 9 * * mon in America/New_York\n  \
         next runs: Mon 2026-03-02 09:00 -05:00, Mon 2026-03-09 09:00 -04:00, Mon 2026-03-16 09:00 -04:00"
    );
    let report = checked("schedule: 2026-05-01 09:00, zone: customer");
    assert_eq!(
        report.schedules[0].next_runs(now()),
        ["2026-05-01T09:00:00"]
    );
}
