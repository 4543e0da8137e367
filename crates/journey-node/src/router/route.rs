//! Decides whether this node handles a request for one partition, and otherwise forwards it.

use futures::future::BoxFuture;
use journey_partition::PartitionHandle;
use journey_proto::rpc::{Client, Decode, Encode, LeaderRoute, LeaderRpc, Payload, Requests};
use journey_transport::CallChannel;
use journey_types::PartitionId;
use tonic::codegen::Bytes;
use tonic::{Response, Status};

use super::scope::{RequestScope, peer_request};
use crate::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use crate::node::Node;
use crate::routes::Target;

/// The result of routing a request.
#[derive(Debug)]
pub enum Routed<R> {
    /// The caller must handle the request with this local replica.
    Local(PartitionHandle),
    /// The leader on another node has responded.
    Forwarded(R),
}

impl Node {
    /// Returns the local replica if this node leads the partition. Otherwise sends `message` to the
    /// leader, with the routing options that the RPC declares.
    ///
    /// # Errors
    /// As [`Self::route_with`].
    pub async fn route<M: Encode, R: Decode>(
        &self,
        scope: &RequestScope,
        partition: PartitionId,
        rpc: LeaderRpc<M, R>,
        message: impl Fn() -> M + Sync,
    ) -> Result<Routed<R>, Status> {
        let payload = || Payload::new(message());
        let routed = self.route_payload(scope, partition, rpc.route, &payload);
        Ok(match routed.await? {
            Routed::Local(handle) => Routed::Local(handle),
            Routed::Forwarded(bytes) => Routed::Forwarded(R::decode_from(bytes)?),
        })
    }

    /// Not generic, so that forwarding is compiled once for all RPCs.
    fn route_payload<'a>(
        &'a self,
        scope: &'a RequestScope,
        partition: PartitionId,
        route: LeaderRoute,
        payload: &'a (dyn Fn() -> Payload + Sync),
    ) -> BoxFuture<'a, Result<Routed<Bytes>, Status>> {
        let call = move |channel: CallChannel| {
            let only = route.with_partition.then_some(partition);
            let mut request = peer_request(Requests::from(payload()), only.as_slice());
            if route.with_workspaces {
                scope.workspaces.mark(&mut request);
            }
            let mut client = Client::<(), _>::new(channel);
            if route.has_large_response {
                client = client.max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX);
            }
            async move { client.call::<Bytes>(route.path, request).await }
        };
        Box::pin(self.route_with(scope, partition, call))
    }

    /// Like [`Self::route`], for a caller that makes the call itself: a stream, or a call whose RPC
    /// depends on the request.
    ///
    /// # Errors
    /// As [`Self::reader_of`] and [`Self::forward`].
    pub async fn route_with<R, F>(
        &self,
        scope: &RequestScope,
        partition: PartitionId,
        call: impl Fn(CallChannel) -> F,
    ) -> Result<Routed<R>, Status>
    where
        F: Future<Output = Result<Response<R>, Status>>,
    {
        let leader = match self.reader_of(scope, partition).await? {
            Target::Here(handle) => return Ok(Routed::Local(handle)),
            Target::There(leader) => leader,
        };
        let response = self.forward(partition, leader, call).await?;
        Ok(Routed::Forwarded(response))
    }
}
