//! Timer lateness is counted in the right buckets.

use journey_types::TimeSpan;

use super::{FactMetrics, lateness_ms};

fn metrics(delays_ms: &[i64]) -> FactMetrics {
    let mut metrics = FactMetrics::default();
    for ms in delays_ms {
        let delay = TimeSpan::from_ms(*ms);
        metrics.timer_lateness.record(lateness_ms(delay));
    }
    metrics
}

#[test]
fn a_delay_falls_into_the_first_bucket_that_holds_it() {
    let lateness = metrics(&[-5, 0, 1, 2, 3, 5, 51, 3_600_000, 3_600_001]).timer_lateness;
    let buckets: Vec<_> = lateness.buckets().filter(|(_, n)| *n > 0).collect();
    let expected = [
        (Some(1), 3),
        (Some(2), 1),
        (Some(5), 2),
        (Some(100), 1),
        (Some(3_600_000), 1),
        (None, 1),
    ];
    assert_eq!(buckets, expected);
}

#[test]
fn merging_adds_counts_and_sums() {
    let mut merged = metrics(&[7]);
    merged.merge(&metrics(&[7, 2_000]));
    let lateness = merged.timer_lateness;
    assert_eq!((lateness.n(), lateness.sum()), (3, 2_014));
}
