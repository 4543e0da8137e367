//! The helper functions behind the metrics.

use std::collections::BTreeMap;

use journey_partition::{InstanceMetrics, LATENESS_BOUNDS_MS, MAILBOX_DEPTH_BOUNDS};
use journey_types::JourneyId;

use super::journeys::bounded;

#[test]
fn histogram_bounds_are_the_released_ones() {
    let lateness_ms = [
        1, 2, 5, 10, 50, 100, 500, 1_000, 5_000, 10_000, 60_000, 300_000, 1_800_000, 3_600_000,
    ];
    assert_eq!(LATENESS_BOUNDS_MS, lateness_ms);
    assert_eq!(MAILBOX_DEPTH_BOUNDS, [1, 2, 4, 8, 16, 32, 64]);
}

#[test]
fn journeys_beyond_the_bound_share_a_series() {
    let of = |active| InstanceMetrics {
        active,
        exited: 1,
        ..InstanceMetrics::default()
    };
    let metrics = [("a", 1), ("b", 5), ("c", 2), ("d", 4)];
    let metrics: BTreeMap<JourneyId, InstanceMetrics> = metrics
        .into_iter()
        .map(|(id, active)| (id.parse().unwrap(), of(active)))
        .collect();
    let named = bounded(metrics.clone(), 2);
    let names: Vec<_> = named
        .iter()
        .map(|(name, it)| (name.as_str(), it.active))
        .collect();
    assert_eq!(names, [("b", 5), ("d", 4), ("other", 3)]);
    assert_eq!(named[2].1.exited, 2);
    assert_eq!(bounded(metrics, 4).len(), 4);
}
