//! Reaches the target of a slot move, on whichever node leads it.

use journey_codec::{MoveRecord, encode_move};
use journey_partition::Intake;
use journey_proto::internal::slot_moves_client::SlotMovesClient;
use journey_proto::internal::{CheckTargetRequest, CheckTargetResponse, JournalMoveRequest};
use journey_types::PartitionId;
use tonic::Status;

use crate::error::ServerError;
use crate::node::Node;
use crate::router::scope::{RequestScope, peer_request};
use crate::routes::Target;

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
    match node.reader_of(scope, partition).await? {
        Target::Here(handle) => {
            let journaled = handle.journal_move(record).await;
            journaled.map_err(|refusal| ServerError::refused(&refusal).into())
        }
        Target::There(leader) => {
            let request = JournalMoveRequest {
                partition: partition.get(),
                record: encode_move(&record),
            };
            let call = |channel| async {
                let request = peer_request(request.clone(), &[]);
                SlotMovesClient::new(channel).journal_move(request).await
            };
            node.forward(partition, leader, call).await.map(drop)
        }
        Target::Nowhere => Err(node.not_leader(partition).into()),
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
    match node.reader_of(scope, partition).await? {
        Target::Here(handle) => Ok(CheckTargetResponse {
            is_sweeping: handle.is_sweeping(),
            is_disk_low: handle.intake() != Intake::Open,
            last_move: handle.moves().last,
        }),
        Target::There(leader) => {
            let request = CheckTargetRequest {
                partition: partition.get(),
            };
            let call = |channel| async move {
                let request = peer_request(request, &[]);
                SlotMovesClient::new(channel).check_target(request).await
            };
            node.forward(partition, leader, call).await
        }
        Target::Nowhere => Err(node.not_leader(partition).into()),
    }
}
