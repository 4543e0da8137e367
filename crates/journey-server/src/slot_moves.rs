//! The internal service through which the source of a slot move reaches its target.

use std::sync::Arc;

use journey_codec::decode_move;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_node::slot_moves;
use journey_proto::internal::slot_moves_server::SlotMoves;
use journey_proto::internal::{
    CheckTargetRequest, CheckTargetResponse, JournalMoveRequest, JournalMoveResponse,
};
use journey_types::PartitionId;
use tonic::{Request, Response, Status};

/// Implements `SlotMoves`.
#[derive(Debug, Clone)]
pub(crate) struct SlotMovesApi(pub(crate) Arc<Node>);

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl SlotMoves for SlotMovesApi {
    async fn journal_move(
        &self,
        request: Request<JournalMoveRequest>,
    ) -> Result<Response<JournalMoveResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let request = request.into_inner();
        let record = decode_move(&request.record);
        let record = record.map_err(|error| ServerError::invalid("record", error.to_string()))?;
        slot_moves::journal(&self.0, &scope, PartitionId::new(request.partition), record).await?;
        Ok(Response::new(JournalMoveResponse {}))
    }

    async fn check_target(
        &self,
        request: Request<CheckTargetRequest>,
    ) -> Result<Response<CheckTargetResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let partition = PartitionId::new(request.get_ref().partition);
        let checked = slot_moves::check(&self.0, &scope, partition);
        checked.await.map(Response::new)
    }
}
