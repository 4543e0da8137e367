//! Implements openraft's network interface.

use std::future::Future;

use futures::{FutureExt as _, Stream};
use journey_proto::internal::peer_request;
use openraft::base::BoxFuture;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError};
use openraft::network::{Backoff, RPCOption};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{OptionalSend, RaftNetworkFactory, RaftNetworkV2};

use super::append::{self, AppendAnswers, lane_of};
use super::connection::{Connection, Connections};
use super::{Lane, Recipient, convert};
use crate::ReplicaId;
use crate::adapter::{RaftSnapshot, SnapshotContent};
use crate::raft_types::{Types, Vote};

impl RaftNetworkFactory<Types> for Connections {
    type Network = Connection;

    async fn new_client(&mut self, target: u64, _node: &()) -> Connection {
        Connection::new(self, ReplicaId::new(target))
    }
}

impl RaftNetworkV2<Types> for Connection {
    type SnapshotData = SnapshotContent;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _option: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        self.append(&request, lane_of(&request)).await
    }

    fn stream_append<'s, S>(
        &'s mut self,
        requests: S,
        _option: RPCOption,
    ) -> BoxFuture<'s, Result<AppendAnswers<'s>, RPCError<Types>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + OptionalSend + Unpin + 'static,
    {
        std::future::ready(Ok(append::pipelined(self, requests))).boxed()
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        let body = peer_request::Body::Vote(convert::vote_question_to_wire(&request));
        let wait_max = option.hard_ttl();
        self.ask(Lane::Control, body, wait_max, convert::vote_response_of)
            .await
    }

    // The default implementation always grants the vote, which would silently disable pre-vote.
    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        let body = peer_request::Body::PreVote(convert::vote_question_to_wire(&request));
        let wait_max = option.hard_ttl();
        self.ask(Lane::Control, body, wait_max, convert::vote_response_of)
            .await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: RaftSnapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let (position, source) = match snapshot.snapshot {
            SnapshotContent::Stream(position, source) => (position, source),
            SnapshotContent::None(reason) => {
                return Err(StreamingError::Unreachable(self.unreachable(&reason)));
            }
            SnapshotContent::Checkpoint | SnapshotContent::Received(_) => {
                let reason = "no stream was opened";
                return Err(StreamingError::Unreachable(self.unreachable(&reason)));
            }
        };
        let to = Recipient::new(self.group, self.replica);
        let sent = self.peers.send_snapshot(to, &vote, position, source);
        tokio::select! {
            sent = sent => match sent {
                Ok(vote) => Ok(SnapshotResponse::new(vote)),
                Err(reason) => Err(StreamingError::Unreachable(self.unreachable(&reason))),
            },
            closed = cancel => Err(StreamingError::Closed(closed)),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        let body = peer_request::Body::Transfer(convert::transfer_to_wire(&request));
        let wait_max = option.hard_ttl();
        self.ask(Lane::Control, body, wait_max, convert::transfer_response_of)
            .await
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(self.timeouts.backoff)))
    }
}
