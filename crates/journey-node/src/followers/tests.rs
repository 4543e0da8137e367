//! Who counts as standing still.

use std::collections::BTreeSet;
use std::time::Duration;

use journey_consensus::{GroupId, ReplicaId};

use super::{FollowerWatch, STANDSTILL_MAX};
use crate::clock::monotonic_now;

#[test]
fn whoever_lacks_the_same_for_long_stands_still() {
    let start = monotonic_now();
    let (moves, stuck, silent) = (1, 2, 3);
    let follower = |replica| (GroupId::new(4), ReplicaId::new(replica));
    let mut watch = FollowerWatch::default();
    let mut look = |after: Duration, position| {
        let behind = [
            (follower(moves), Some(position)),
            (follower(stuck), Some(7)),
            (follower(silent), None),
        ];
        watch.look(start + after, behind)
    };
    assert!(look(Duration::ZERO, 10).is_empty());
    assert!(look(STANDSTILL_MAX / 2, 11).is_empty());
    let still = look(STANDSTILL_MAX, 12);
    assert_eq!(still, BTreeSet::from([follower(stuck), follower(silent)]));
    // One that caught up and falls behind again begins anew.
    assert!(watch.look(start + STANDSTILL_MAX, []).is_empty());
    let later = start + STANDSTILL_MAX * 2;
    assert!(watch.look(later, [(follower(stuck), Some(7))]).is_empty());
}
