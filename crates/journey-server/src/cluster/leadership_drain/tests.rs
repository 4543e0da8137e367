//! Tests which nodes can be drained of leadership.

use journey_types::NodeId;

use super::may_drain;
use crate::cluster::status_poll::tests::healthy;

fn refusal(poll: &crate::cluster::status_poll::StatusPoll, id: u64) -> String {
    may_drain(poll, NodeId::new(id)).unwrap_err().to_string()
}

#[test]
fn a_node_gives_leaderships_away_where_another_one_could_lead() {
    let mut poll = healthy(3, 4);
    assert!(may_drain(&poll, NodeId::new(2)).is_ok());
    assert!(refusal(&poll, 9).contains("node"), "none of that id");

    for id in [1, 3] {
        let other = poll.nodes.get_mut(&NodeId::new(id)).unwrap();
        other.report.as_mut().unwrap().drains_leaders = true;
    }
    assert!(refusal(&poll, 2).contains("no other node can take over"));
    // A node that is already draining still has a transfer target.
    assert!(may_drain(&poll, NodeId::new(1)).is_ok());

    let silent = poll.nodes.get_mut(&NodeId::new(2)).unwrap();
    silent.report = Err("cut off".to_owned());
    assert!(refusal(&poll, 2).contains("does not answer"));
}
