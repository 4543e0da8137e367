//! What is read of a text and of two of them.

use super::Samples;

const THEN: &str = "\
# HELP journey_shed_total Refused.
# TYPE journey_shed_total counter
journey_shed_total{cause=\"DISK_LOW\"} 1
journey_shed_total{cause=\"NODE_BUSY\"} 5
journey_shed_total_of_others 100
took_seconds_bucket{op=\"Ingest\",le=\"0.1\"} 10
took_seconds_bucket{op=\"Ingest\",le=\"0.2\"} 10
took_seconds_bucket{op=\"Ingest\",le=\"+Inf\"} 10
took_seconds_bucket{op=\"Other\",le=\"0.1\"} 0
took_seconds_bucket{op=\"Other\",le=\"+Inf\"} 900
";
const NOW: &str = "\
journey_shed_total{cause=\"DISK_LOW\"} 4
journey_shed_total{cause=\"NODE_BUSY\"} 2
took_seconds_bucket{op=\"Ingest\",le=\"0.1\"} 60
took_seconds_bucket{op=\"Ingest\",le=\"0.2\"} 110
took_seconds_bucket{op=\"Ingest\",le=\"+Inf\"} 110
";

#[test]
fn sums_are_of_one_metric_and_label() {
    let metrics = Samples::read(THEN);
    assert_eq!(metrics.sum("journey_shed_total", ""), 6.0);
    assert_eq!(metrics.sum("journey_shed_total", "cause=\"DISK_LOW\""), 1.0);
    assert_eq!(metrics.sum("journey_shed", ""), 0.0);
}

#[test]
fn growth_is_never_less_than_nothing() {
    let grown = Samples::read(NOW).since(&Samples::read(THEN));
    assert_eq!(grown.sum("journey_shed_total", "DISK_LOW"), 3.0);
    assert_eq!(
        grown.sum("journey_shed_total", "NODE_BUSY"),
        2.0,
        "it began anew"
    );
    let median = grown
        .quantile("took_seconds", "op=\"Ingest\"", 0.5)
        .unwrap();
    assert!((median - 0.1).abs() < 1e-9, "{median}");
    let most = grown
        .quantile("took_seconds", "op=\"Ingest\"", 0.75)
        .unwrap();
    assert!((most - 0.15).abs() < 1e-9, "{most}");
    assert_eq!(grown.quantile("took_seconds", "op=\"None\"", 0.5), None);
}

#[test]
fn beyond_the_last_bound_it_is_the_bound() {
    let metrics = Samples::read(THEN);
    let most = metrics.quantile("took_seconds", "op=\"Other\"", 0.99);
    assert_eq!(most, Some(0.1));
}
