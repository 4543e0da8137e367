//! Plans, rejections, progress and advice of a resize.

use std::sync::Arc;
use std::time::Duration;

use journey_node::layout::{Layout, MovePhase, Resize, ResizeWait};
use journey_node::restore_hold::RestoreHold;
use journey_proto::v1::ClusterHealth;
use journey_proto::v1::resize_progress::Wait;
use journey_types::{PartitionId, Timestamp};

use super::plan;
use crate::cluster::answers::JudgedPoll;
use crate::cluster::resize_status::{progress, recommended_partitions, stalled_move};
use crate::cluster::status_poll::tests::healthy;

/// A resize from 1 to 4 partitions that has filled partition 1.
fn resizing() -> Layout {
    let mut layout = Layout::founded(1);
    layout.slots = layout.slots.with(layout.slots.next_move(4).unwrap());
    layout.resize = Some(Resize {
        n_partitions: 4,
        started_at: Timestamp::from_unix_ms(0),
        n_slots: 3_072,
        n_customers_moved: 7,
        current: None,
        waits_for: Some(ResizeWait::Replicas(PartitionId::new(2))),
        held_until: None,
    });
    layout
}

#[test]
fn a_plan_counts_slots_and_replicas() {
    let poll = healthy(6, 16);
    let planned = plan(&poll, &poll.layout, 64).unwrap();
    assert!(planned.changed);
    assert_eq!(
        (planned.slots_to_move, planned.replicas_per_node),
        (3_072, 32)
    );
    assert!(!plan(&poll, &poll.layout, 16).unwrap().changed);
}

#[test]
fn a_restored_resize_continues_if_its_last_partition_is_partly_filled() {
    let (poll, mut layout) = (healthy(3, 2), Layout::founded(1));
    let mut first = layout.slots.next_move(2).unwrap();
    first.slots = first.slots.last_slots(48);
    layout.slots = layout.slots.with(first);
    let planned = plan(&poll, &layout, 2).unwrap();
    assert_eq!((planned.changed, planned.slots_to_move), (true, 2_000));
    for n in [3, 7, 100, 1_000] {
        assert!(!plan(&poll, &Layout::founded(n), n).unwrap().changed, "{n}");
    }
}

#[test]
fn a_rejection_names_its_cause_and_a_repeated_request_is_accepted() {
    let mut poll = healthy(3, 16);
    poll.silence(2);
    for (layout, n_target, cause) in [
        (Layout::founded(16), 0, "must be from 1 to 1024"),
        (Layout::founded(16), 1_025, "must be from 1 to 1024"),
        (Layout::founded(16), 8, "cannot remove any"),
        (Layout::founded(16), 32, "node 2 does not respond"),
        (resizing(), 2, "a resize to 4 partitions is in progress"),
        (resizing(), 8, "a resize to 4 partitions is in progress"),
    ] {
        let error = plan(&poll, &layout, n_target).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
    let repeated = plan(&poll, &resizing(), 4).unwrap();
    assert_eq!((repeated.changed, repeated.slots_to_move), (false, 2_048));
    poll.restore_hold = Some(RestoreHold::default());
    let error = plan(&poll, &poll.layout, 32).unwrap_err().to_string();
    assert!(error.contains("held after a restore"), "{error}");
}

#[test]
fn progress_estimates_the_rest_from_the_speed_so_far() {
    let now = Timestamp::from_unix_ms(10_000);
    assert_eq!(progress(&Layout::founded(4), now), None);
    let shown = progress(&resizing(), now).unwrap();
    assert_eq!((shown.slots_moved, shown.seconds_left), (1_024, Some(20)));
    assert_eq!(shown.waits_for(), Wait::Replicas);
    assert_eq!(shown.wait_reason, "the replicas of partition 2");
}

#[test]
fn only_an_old_move_is_reported_as_stalled() {
    let (mut layout, long) = (resizing(), Duration::from_secs(60));
    assert_eq!(stalled_move(&layout, long), None);
    let next = layout.slots.next_move(4).unwrap();
    layout.resize.as_mut().unwrap().current = Some((next, MovePhase::Started));
    assert_eq!(stalled_move(&layout, long / 2), None);
    let finding = stalled_move(&layout, long).unwrap();
    assert_eq!(finding.severity(), ClusterHealth::Unhealthy);
    assert_eq!(finding.subject, "partitions 0, 2");
}

#[test]
fn a_partition_without_slots_does_not_affect_the_health() {
    let mut poll = healthy(1, 4);
    poll.said_of(1, PartitionId::new(3)).is_leader = false;
    let health = JudgedPoll::of(&poll).status().health();
    assert_eq!(health, ClusterHealth::Unhealthy);
    poll.layout = Arc::new(resizing());
    let judged = JudgedPoll::of(&poll);
    assert_eq!(judged.status().health(), ClusterHealth::Healthy);
    assert_eq!(judged.partitions()[3].slot_ranges, []);
}

#[test]
fn a_resize_is_recommended_when_nodes_outnumber_the_partitions() {
    for (n_nodes, n_partitions, expected) in [
        (1, 1, None),
        (3, 4, None),
        (3, 2, Some(16)),
        (4, 16, None),
        (5, 16, Some(32)),
        (6, 12, None),
    ] {
        let poll = healthy(n_nodes, n_partitions);
        assert_eq!(recommended_partitions(&poll), expected, "{n_nodes} nodes");
    }
}

#[test]
fn a_plan_beyond_the_smallest_node_is_rejected() {
    let mut poll = healthy(3, 4);
    let smallest = poll.nodes.values_mut().next().unwrap();
    smallest.report.as_mut().unwrap().replicas_max = 256;
    assert!(plan(&poll, &poll.layout, 256).is_ok());
    let rejected = plan(&poll, &poll.layout, 1_024).unwrap_err().to_string();
    assert!(rejected.contains("election timeouts by 4"), "{rejected}");
}
