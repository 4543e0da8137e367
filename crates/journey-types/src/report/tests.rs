//! Ranges, buckets, size limits and funnels.

use super::*;

fn at(text: &str) -> Timestamp {
    Timestamp::parse(text).unwrap()
}

fn divide(from: &str, to: &str, zone: &str, interval: Interval) -> Result<Buckets, InvalidReport> {
    let range = ReportRange {
        from: from.to_owned(),
        to: to.to_owned(),
        time_zone: zone.to_owned(),
    };
    range.buckets(interval, at("2026-03-30T23:10:00Z"))
}

/// The start of each day and the end of the last, as month, day and hour in UTC.
fn days(from: &str, to: &str, zone: &str) -> String {
    let buckets = divide(from, to, zone, Interval::Day).unwrap();
    let bounds = buckets.starts().iter().copied().chain([buckets.end()]);
    let bounds: Vec<_> = bounds.map(|it| it.to_string()[5..13].to_owned()).collect();
    bounds.join(" ")
}

#[test]
fn days_follow_the_time_zone_and_its_clock_changes() {
    let (from, to) = ("2026-03-28", "2026-03-29");
    assert_eq!(days(from, to, ""), "03-28T00 03-29T00 03-30T00");
    assert_eq!(
        days(from, to, "Europe/Berlin"),
        "03-27T23 03-28T23 03-29T22"
    );
    assert_eq!(days(from, to, "-05:00"), "03-28T05 03-29T05 03-30T05");
    assert_eq!(days(from, to, "Asia/Kolkata"), "03-27T19 03-28T19 03-29T19");
}

#[test]
fn a_number_of_days_ends_with_the_last_day_in_the_zone() {
    assert_eq!(days("2d", "", ""), "03-29T00 03-30T00 03-31T00");
    assert_eq!(days("1d", "", "Asia/Tokyo"), "03-30T15 03-31T15");
    assert_eq!(days("1d", "2026-01-31", ""), "01-31T00 02-01T00");
    assert_eq!(
        divide("", "", "", Interval::Day).unwrap().starts().len(),
        30
    );
}

#[test]
fn times_are_widened_to_whole_hours() {
    let (from, to) = ("2026-01-05T22:30:00Z", "2026-01-06T02:01:00+01:00");
    assert_eq!(days(from, to, ""), "01-05T22 01-06T00 01-06T02");
    let hours = divide(from, to, "", Interval::Hour).unwrap();
    let (first, last) = hours.days().into_inner();
    assert_eq!(hours.positions(first)[21..], [None, Some(0), Some(1)]);
    assert_eq!(hours.positions(last)[..3], [Some(2), Some(3), None]);
}

/// A node forwards a report to other nodes with explicit bounds.
#[test]
fn the_bounds_of_buckets_select_the_same_buckets() {
    for zone in [
        "",
        "America/St_Johns",
        "Asia/Kathmandu",
        "Australia/Lord_Howe",
    ] {
        for (from, to, interval) in [
            ("400d", "", Interval::Day),
            ("9d", "", Interval::Hour),
            ("1900-01-01", "9999-12-31", Interval::Total),
        ] {
            let buckets = divide(from, to, zone, interval).unwrap();
            let (from, to) = (buckets.start().to_string(), buckets.end().to_string());
            assert_eq!(divide(&from, &to, zone, interval), Ok(buckets), "{zone}");
        }
    }
}

#[test]
fn an_invalid_range_names_its_field() {
    for (from, to, zone, field) in [
        ("yesterday", "", "", "from"),
        ("2026-02-30", "", "", "from"),
        ("2026-01-05T09:00:00", "", "", "from"),
        ("0d", "", "", "from"),
        ("2026-01-06", "2026-01-05", "", "from"),
        ("", "7d", "", "to"),
        ("", "", "Mars/Olympus", "time_zone"),
        ("", "", "UTC+2", "time_zone"),
        ("2020-01-01", "", "", "interval"),
    ] {
        let error = divide(from, to, zone, Interval::Hour).unwrap_err();
        assert_eq!(error.field, field, "{error}");
    }
}

fn of_step(metric: Metric, step: &str) -> SeriesKey {
    let labels = (!step.is_empty()).then(|| (Dimension::Step, step.to_owned()));
    SeriesKey {
        metric,
        labels: labels.into_iter().collect(),
    }
}

#[test]
fn a_report_is_bounded() {
    let mut report = Report::new(divide("125d", "", "", Interval::Hour).unwrap());
    let mut add = |number: usize| {
        let key = of_step(Metric::Sent, &number.to_string());
        report.values_mut(key).is_ok()
    };
    let n_added = (0..1_000).take_while(|number| add(*number)).count();
    assert_eq!(n_added, REPORT_VALUES_MAX / 3_000);
    assert!(add(0));
}

#[test]
fn a_funnel_lists_the_steps_of_the_plan_and_then_removed_steps() {
    let mut report = Report::new(divide("", "", "", Interval::Total).unwrap());
    for (metric, step, n) in [
        (Metric::Entered, "", 10),
        (Metric::HeldOut, "", 2),
        (Metric::Completed, "", 4),
        (Metric::StepEntered, "wait", 8),
        (Metric::StepCompleted, "wait", 4),
        (Metric::StepTimeMs, "wait", 6_000),
        (Metric::Completed, "wait", 2),
        (Metric::Exited, "wait", 2),
        (Metric::Exited, "removed", 1),
    ] {
        report.values_mut(of_step(metric, step)).unwrap()[0] = n;
    }
    let funnel = Funnel::of(&report, ["wait", "unused"], &|key| {
        key.metric == Metric::Exited
    });
    assert_eq!(funnel.entered, 8);
    let steps = funnel.steps.iter();
    let steps: Vec<_> = steps
        .map(|it| (it.step.as_str(), it.conversion(), it.mean_time))
        .collect();
    let expected = [
        ("wait", Some(0.75), Some(TimeSpan::from_ms(1_500))),
        ("unused", None, None),
        ("removed", Some(0.0), None),
    ];
    assert_eq!(steps, expected);
}
