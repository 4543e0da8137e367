//! Selects the rejected events that this node can send again without changing their order.

use std::collections::BTreeSet;

use journey_partition::Refusal;
use journey_proto::v1 as wire;
use journey_types::PartitionId;

use crate::router::slot_moves::SLOT_MOVING;

/// The reasons of events that had no effect because their route or their lane has changed.
const REROUTED: [&str; 3] = [
    Refusal::NotLeader.code(),
    Refusal::RetryInOrder.code(),
    SLOT_MOVING,
];

/// The positions of the events to send again. Events behind any other failure in their partition
/// wait for the client's retry, and so do those of the partitions in `held`.
pub(super) fn positions_to_resend(
    results: &[wire::EventResult],
    partition_at: impl Fn(usize) -> PartitionId,
    mut held: BTreeSet<PartitionId>,
) -> Vec<usize> {
    let mut positions = Vec::new();
    for (position, result) in results.iter().enumerate().filter(|(_, it)| it.retry) {
        let partition = partition_at(position);
        if !REROUTED.contains(&result.reason.as_str()) {
            held.insert(partition);
        } else if !held.contains(&partition) {
            positions.push(position);
        }
    }
    positions
}

/// Like [`positions_to_resend`], but empty unless a slot move has rejected one of these events.
pub(super) fn moved_events(
    results: &[wire::EventResult],
    partition_at: impl Fn(usize) -> PartitionId,
) -> Vec<usize> {
    let mut positions = positions_to_resend(results, partition_at, BTreeSet::new());
    if positions
        .iter()
        .all(|at| results[*at].reason != SLOT_MOVING)
    {
        positions.clear();
    }
    positions
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The results of events, each given by its partition and its reason.
    fn share(events: &[(u32, &str)]) -> (Vec<wire::EventResult>, Vec<PartitionId>) {
        let result = |(partition, reason): &(u32, &str)| {
            let result = wire::EventResult {
                reason: (*reason).to_owned(),
                retry: !reason.is_empty(),
                ..Default::default()
            };
            (result, PartitionId::new(*partition))
        };
        events.iter().map(result).unzip()
    }

    #[test]
    fn only_events_that_a_leader_change_rejected_are_resent() {
        let (results, partitions) = share(&[
            (0, ""),
            (0, "NOT_LEADER"),
            (1, "OVERLOADED"),
            // An earlier share of partition 2 was resent successfully, and one of partition 3 was not.
            (2, "RETRY_IN_ORDER"),
            (3, "RETRY_IN_ORDER"),
            (0, "RETRY_IN_ORDER"),
            (1, "RETRY_IN_ORDER"),
        ]);
        let held = [PartitionId::new(3)].into();
        let positions = positions_to_resend(&results, |at| partitions[at], held);
        assert_eq!(positions, [1, 3, 5]);
    }

    #[test]
    fn a_moved_event_is_resent_with_its_followers_but_never_past_another_failure() {
        let (results, partitions) = share(&[
            (0, "SLOT_MOVING"),
            (0, "RETRY_IN_ORDER"),
            (0, "OUTCOME_UNKNOWN"),
            (0, "RETRY_IN_ORDER"),
            (1, "HOT_CUSTOMER"),
            (1, "SLOT_MOVING"),
        ]);
        assert_eq!(moved_events(&results, |at| partitions[at]), [0, 1]);
        let (results, partitions) = share(&[(0, "NOT_LEADER"), (0, "RETRY_IN_ORDER")]);
        assert!(moved_events(&results, |at| partitions[at]).is_empty());
    }
}
