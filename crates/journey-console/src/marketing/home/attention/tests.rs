//! The problems that the home page lists while a part of the cluster is unavailable.

use journey_client::FindingSubject;
use journey_client::wire::{
    ClusterHealth, GetStatusResponse, ListRejectedEventsResponse, PartitionSums,
};

use super::{has_outage, of_rejected_events};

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

#[test]
fn a_partial_count_of_rejected_events_is_marked() {
    let mut page = ListRejectedEventsResponse::default();
    assert!(of_rejected_events(&page).is_none());
    page.total = 2;
    let complete = of_rejected_events(&page).unwrap();
    assert_eq!(complete.title, "2 rejected events");
    page.notes.push("node 3 does not respond".to_owned());
    let partial = of_rejected_events(&page).unwrap();
    assert_eq!(partial.title, "At least 2 rejected events");
    assert!(partial.text.contains("does not include all nodes"));
}
