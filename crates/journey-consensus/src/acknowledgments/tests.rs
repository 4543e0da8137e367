//! Which acknowledgments make a quorum.

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::time::Instant;

use super::Acknowledgments;
use crate::raft_types::LeaderId;

const LEADER: LeaderId = LeaderId {
    term: 2,
    node_id: 1,
};

#[test]
fn only_recent_appends_of_the_same_leader_count() {
    let (acks, voters) = (Acknowledgments::default(), [BTreeSet::from([1, 2, 3])]);
    let before = Instant::now();
    let since = before + Duration::from_millis(1);
    assert!(acks.has_quorum(LEADER, &[BTreeSet::from([1])], since));
    acks.record(2, LEADER, before);
    acks.record(3, LeaderId { term: 1, ..LEADER }, since);
    // A learner.
    acks.record(4, LEADER, since);
    assert!(!acks.has_quorum(LEADER, &voters, since));
    acks.record(2, LEADER, since);
    acks.record(2, LEADER, before);
    assert!(acks.has_quorum(LEADER, &voters, since));
}

#[test]
fn a_joint_membership_needs_both_majorities() {
    let (acks, since) = (Acknowledgments::default(), Instant::now());
    let joint = [BTreeSet::from([1, 2, 3]), BTreeSet::from([2, 3, 4])];
    acks.record(2, LEADER, since);
    assert!(!acks.has_quorum(LEADER, &joint, since));
    acks.record(4, LEADER, since);
    assert!(acks.has_quorum(LEADER, &joint, since));
}
