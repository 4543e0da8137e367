//! Reports as tables and CSV.

use journey_types::report::{ReportRange, SeriesKey};

use super::*;

/// An empty report of 25 and 26 October 2026 in Berlin. The first day has 25 hours.
fn report(interval: Interval, group_by: &[Dimension]) -> (Report, ReportLayout) {
    let range = ReportRange {
        from: "2026-10-25".to_owned(),
        to: "2026-10-26".to_owned(),
        time_zone: "Europe/Berlin".to_owned(),
    };
    let layout = ReportLayout {
        metrics: vec![Metric::Goals, Metric::Revenue],
        group_by: group_by.to_vec(),
        interval,
        zone: range.zone().unwrap(),
    };
    let buckets = range.buckets(interval, Timestamp::EPOCH).unwrap();
    (Report::new(buckets), layout)
}

fn insert(report: &mut Report, metric: Metric, goal: &str, values: &[i64]) {
    let labels = BTreeMap::from([(Dimension::Goal, goal.to_owned())]);
    let key = SeriesKey { metric, labels };
    report.series.insert(key, values.to_vec());
}

#[test]
fn csv_has_exact_amounts_and_keeps_labels_as_text() {
    let (mut report, layout) = report(Interval::Day, &[Dimension::Goal]);
    insert(&mut report, Metric::Goals, "order", &[2, 1]);
    insert(&mut report, Metric::Revenue, "order", &[100_000, 200_000]);
    insert(&mut report, Metric::Revenue, "=a,\"b\"", &[0, -4_100_000]);
    let table = ReportTable::of(&report, &layout);
    let expected = "time,goal,goals,revenue\n\
        2026-10-25,order,2,0.10\n\
        2026-10-26,\"'=a,\"\"b\"\"\",0,-4.10\n\
        2026-10-26,order,1,0.20\n";
    assert_eq!(table.to_csv(Interval::Day), expected);
    assert!(table.to_csv(Interval::Total).ends_with("\norder,3,0.30\n"));
}

#[test]
fn every_hour_has_a_row_with_its_own_name() {
    let (report, layout) = report(Interval::Hour, &[]);
    let mut table = ReportTable::of(&report, &layout);
    let times: Vec<_> = table.rows.iter().flat_map(|it| it.time.clone()).collect();
    assert_eq!(times.len(), 49);
    let repeated = ["2026-10-25T02:00:00+02:00", "2026-10-25T02:00:00+01:00"];
    assert_eq!(times[2..4], repeated);
    table.remove_empty_columns();
    assert_eq!(table.headings().count(), 0);
}

#[test]
fn default_metrics_follow_the_dimensions() {
    let by_goal = default_metrics(&[Dimension::Arm, Dimension::Goal]);
    assert_eq!(by_goal[..2], [Metric::Goals, Metric::Revenue]);
    let before_message = [Metric::GoalsBeforeMessage, Metric::RevenueBeforeMessage];
    assert_eq!(by_goal[2..], before_message);
    assert_eq!(default_metrics(&[Dimension::Link]), [Metric::LinkClicked]);
    assert_eq!(default_metrics(&[Dimension::Channel]).len(), 15);
    assert!(default_metrics(&[Dimension::Step]).contains(&Metric::StepEntered));
    assert!(!default_metrics(&[]).contains(&Metric::StepEntered));
}
