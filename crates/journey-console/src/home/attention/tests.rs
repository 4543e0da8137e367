//! The cluster states in which the home page skips the calls that need every partition.

use journey_client::FindingSubject;
use journey_client::wire::{ClusterHealth, GetStatusResponse, PartitionSums};

use super::has_outage;

#[test]
fn an_empty_partition_without_a_leader_is_not_an_outage() {
    // The sums include an empty partition, and the findings do not.
    let mut status = GetStatusResponse {
        partitions: Some(PartitionSums {
            total: 17,
            led: 16,
            ..Default::default()
        }),
        ..Default::default()
    };
    assert!(!has_outage(&status));
    for (subject, severity, expected) in [
        (FindingSubject::Partitions, ClusterHealth::Degraded, false),
        (FindingSubject::Node(1), ClusterHealth::Unhealthy, false),
        (FindingSubject::Partitions, ClusterHealth::Unhealthy, true),
    ] {
        status.findings = vec![subject.finding(severity, String::new(), String::new(), "")];
        assert_eq!(has_outage(&status), expected, "{status:?}");
    }
}
