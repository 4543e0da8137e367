//! Reaches the target of a slot move, on whichever node leads it.

use journey_codec::{MoveRecord, encode_move};
use journey_partition::Intake;
use journey_proto::internal::slot_moves_client::{CHECK_TARGET, JOURNAL_MOVE};
use journey_proto::internal::{CheckTargetRequest, CheckTargetResponse, JournalMoveRequest};
use journey_types::PartitionId;
use tonic::Status;

use crate::error::ServerError;
use crate::node::Node;
use crate::router::route::Routed;
use crate::router::scope::RequestScope;

/// Journals a step of a move in a partition, and returns when it has taken effect.
///
/// # Errors
/// When that is not known. The step may be repeated.
pub async fn journal(
    node: &Node,
    scope: &RequestScope,
    partition: PartitionId,
    record: MoveRecord,
) -> Result<(), Status> {
    let message = || JournalMoveRequest {
        partition: partition.get(),
        record: encode_move(&record),
    };
    match node.route(scope, partition, JOURNAL_MOVE, message).await? {
        Routed::Local(handle) => {
            let journaled = handle.journal_move(record).await;
            journaled.map_err(|refusal| ServerError::refused(&refusal).into())
        }
        Routed::Forwarded(_) => Ok(()),
    }
}

/// Returns what would delay a move from or to a partition, and the last move that it has finished.
///
/// # Errors
/// When its leader cannot be reached.
pub async fn check(
    node: &Node,
    scope: &RequestScope,
    partition: PartitionId,
) -> Result<CheckTargetResponse, Status> {
    let message = || CheckTargetRequest {
        partition: partition.get(),
    };
    match node.route(scope, partition, CHECK_TARGET, message).await? {
        Routed::Local(handle) => Ok(CheckTargetResponse {
            is_sweeping: handle.is_sweeping(),
            is_disk_low: handle.intake() != Intake::Open,
            last_move: handle.moves().last,
        }),
        Routed::Forwarded(response) => Ok(response),
    }
}
