//! The ordering of a replica's log positions.

use super::{Holding, Holdings};
use crate::ReplicaId;
use crate::raft_types::{LeaderId, LogId, Vote};

fn leader(term: u64) -> LeaderId {
    let node_id = term % 3;
    LeaderId { term, node_id }
}

fn held(following: u64, term: u64, index: u64) -> Holding {
    Holding {
        leader: leader(following),
        last: Some(LogId::new(leader(term), index)),
    }
}

#[test]
fn a_log_cut_off_by_a_newer_leader_is_not_older() {
    let acknowledged = held(3, 3, 100);
    // The newer leader lacks the last ten entries. The vote for it preceded their truncation.
    assert!(held(4, 3, 90) > acknowledged);
    assert!(held(3, 3, 99) < acknowledged);
    assert!(held(2, 2, 400) < acknowledged);
    let without_vote = Holding::by(None, None);
    assert!(without_vote < Some(acknowledged));
    let vote = Vote::new(3, leader(3).node_id);
    assert_eq!(
        Holding::by(Some(vote), acknowledged.last),
        Some(acknowledged)
    );
}

#[test]
fn the_most_that_was_heard_stays() {
    let heard = Holdings::default();
    let replica = ReplicaId::new(7);
    assert_eq!(heard.of(replica), None);
    for (seen, most) in [
        (held(3, 3, 9), held(3, 3, 9)),
        (held(3, 3, 4), held(3, 3, 9)),
        (held(4, 3, 4), held(4, 3, 4)),
    ] {
        heard.note(replica, seen);
        assert_eq!(heard.of(replica), Some(most));
    }
    assert_eq!(heard.of(ReplicaId::new(8)), None);
}
