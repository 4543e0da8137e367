//! Which purge errors stop the node.

use journey_consensus::{ConsensusError, GroupId};

use super::check_purge;

#[test]
fn a_purge_that_times_out_does_not_stop_the_node() {
    let timed_out = ConsensusError::TimedOut {
        group: GroupId::new(1),
        attempt: "writing a checkpoint".to_owned(),
    };
    check_purge(Err(timed_out)).unwrap();
}

#[test]
fn a_storage_error_in_a_purge_stops_the_node() {
    let reason = || "input/output error".to_owned();
    let log_failed = ConsensusError::LogFailed { reason: reason() };
    let checkpoint_failed = ConsensusError::Stopped {
        group: GroupId::new(1),
        reason: reason(),
    };
    assert!(check_purge(Err(log_failed)).is_err());
    assert!(check_purge(Err(checkpoint_failed)).is_err());
}
