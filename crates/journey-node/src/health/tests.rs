//! When a node says that it serves.

use journey_types::PartitionId;
use tokio::sync::watch;

use super::{DiskReport, Health, Phase};
use crate::disk::{DiskLevel, Space};
use crate::progress::Stall;

fn disk(level: DiskLevel) -> DiskReport {
    let space = Space::default();
    DiskReport { level, space }
}

#[test]
fn a_node_serves_between_start_and_drain_unless_something_is_wrong_and_again_when_it_is_over() {
    let (_failed, failure) = watch::channel(None);
    let health = Health::new(failure);
    let serving = health.serving();
    assert!(!*serving.borrow(), "starting");
    health.set_phase(Phase::Serving);
    assert!(*serving.borrow());
    let stall = Stall {
        subject: "partition 3: applying".to_owned(),
        partition: Some(PartitionId::new(3)),
        reason: "stands".to_owned(),
        is_tolerated: false,
    };
    health.set_progress(vec![stall], Vec::new());
    assert!(!*serving.borrow());
    assert_eq!(health.problems()[0].partition, Some(PartitionId::new(3)));
    let text = health.verbose(&health.problems());
    assert!(
        text.contains("[-] progress: partition 3: applying: stands"),
        "{text}"
    );
    assert!(text.contains("[+] disk: ok"), "{text}");
    health.set_progress(Vec::new(), Vec::new());
    assert!(*serving.borrow());
    health.set_disk(disk(DiskLevel::High));
    assert!(*serving.borrow(), "reads, workers and timers go on");
    health.set_disk(disk(DiskLevel::Critical));
    assert!(!*serving.borrow());
    health.set_disk(disk(DiskLevel::Ok));
    health.set_progress(
        Vec::new(),
        vec![(PartitionId::new(1), "partition 1 stopped: why".to_owned())],
    );
    assert_eq!(health.problems()[0].partition, Some(PartitionId::new(1)));
    assert!(!*serving.borrow());
    health.set_progress(Vec::new(), Vec::new());
    health.set_phase(Phase::Draining);
    assert!(!*serving.borrow());
}

#[test]
fn a_start_says_what_it_waits_for() {
    let (_failed, failure) = watch::channel(None);
    let health = Health::new(failure);
    health.awaits("it waits for the metadata group: no leader".to_owned());
    let problems = health.problems();
    assert_eq!(
        problems[0].reason,
        "the node is starting: it waits for the metadata group: no leader"
    );
}

#[test]
fn a_wrong_clock_is_told_of_and_keeps_nobody_from_serving() {
    let (_failed, failure) = watch::channel(None);
    let health = Health::new(failure);
    health.set_phase(Phase::Serving);
    let told = |skew_ms| {
        health.set_clock_skew(skew_ms);
        assert!(health.problems().is_empty());
        health.verbose(&[])
    };
    assert!(told(Some(-3_600_000)).contains("clock is 3600s behind most nodes"));
    assert!(told(Some(2_000)).contains("clock is 2s ahead of most nodes"));
    assert!(!told(Some(-400)).contains("clock"));
    assert!(!told(None).contains("clock"));
}
