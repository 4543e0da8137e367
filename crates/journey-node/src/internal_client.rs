//! Calls the internal service of another node.
//!
//! Nodes of version 0.2.0 serve these calls only as part of the public services. The client uses
//! those paths until the upgrade is finalized.

use journey_proto::rpc::{Client, Decode, Encode, Requests};
use journey_proto::v1 as wire;
use journey_transport::CallChannel;
use journey_types::StoredFormat;
use tonic::{Request, Response, Status};

use crate::limits::{
    EVIDENCE_SIZE_BYTES_MAX, FORWARD_ANSWER_SIZE_BYTES_MAX, LEARNED_SIZE_BYTES_MAX,
};
use crate::node::Node;

/// A client for one call.
#[derive(Debug)]
pub struct InternalClient {
    channel: CallChannel,
    is_finalized: bool,
}

impl InternalClient {
    /// Creates a client on a connection to another node's API.
    #[must_use]
    pub fn new(node: &Node, channel: CallChannel) -> Self {
        let is_finalized = node.metadata().current().stored_format() >= StoredFormat::MESSAGING;
        Self {
            channel,
            is_finalized,
        }
    }

    /// Reads a customer, delivers cross-partition messages or lists erasures.
    ///
    /// # Errors
    /// The status of the call.
    pub async fn relay(
        self,
        request: Request<wire::RelayRequest>,
    ) -> Result<Response<wire::RelayResponse>, Status> {
        self.call(
            "/journey.v1.IdentityService/Relay",
            "/journey.internal.v1.NodeService/Relay",
            FORWARD_ANSWER_SIZE_BYTES_MAX,
            request,
        )
        .await
    }

    /// Returns the learned models of the partitions that the node leads.
    ///
    /// # Errors
    /// The status of the call.
    pub async fn get_sums(
        self,
        request: Request<wire::GetSumsRequest>,
    ) -> Result<Response<wire::GetSumsResponse>, Status> {
        self.call(
            "/journey.v1.DecisionService/GetSums",
            "/journey.internal.v1.NodeService/GetSums",
            LEARNED_SIZE_BYTES_MAX,
            request,
        )
        .await
    }

    /// Returns the totals for change detection of the partitions that the node leads.
    ///
    /// # Errors
    /// The status of the call.
    pub async fn get_evidence(
        self,
        request: Request<wire::GetEvidenceRequest>,
    ) -> Result<Response<wire::GetEvidenceResponse>, Status> {
        self.call(
            "/journey.v1.DiscoveryService/GetEvidence",
            "/journey.internal.v1.NodeService/GetEvidence",
            EVIDENCE_SIZE_BYTES_MAX,
            request,
        )
        .await
    }

    async fn call<M: Encode, R: Decode>(
        self,
        public_path: &'static str,
        internal_path: &'static str,
        response_size_bytes_max: usize,
        request: Request<M>,
    ) -> Result<Response<R>, Status> {
        let path = if self.is_finalized {
            internal_path
        } else {
            public_path
        };
        let client = Client::<(), _>::new(self.channel);
        let mut client = client.max_decoding_message_size(response_size_bytes_max);
        client.call(path, request.map(Requests::one)).await
    }
}
