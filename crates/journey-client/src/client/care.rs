//! Customer emotions, and task queues for agents.

use journey_proto::v1 as wire;
use journey_proto::v1::care_service_client::CareServiceClient;
use journey_transport::CallChannel;

use super::{Client, bounded};
use crate::error::ClientError;
use crate::limits::DECODED_SIZE_BYTES_MAX;

impl Client {
    fn care_service(&self) -> CareServiceClient<CallChannel> {
        CareServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    unary!(
        /// Returns a customer's emotion and its causes.
        get_emotion, care_service, IdentifierRequest => CustomerEmotion
    );
    unary!(
        /// Lists the queues with their open tasks.
        list_queues, care_service, ListQueuesRequest => ListQueuesResponse
    );
    unary!(
        /// Marks a task as completed.
        complete_task, care_service, CompleteTaskRequest => CompleteTaskResponse
    );
    unary!(
        /// Claims a task for an agent.
        claim_task, care_service, TaskClaimRequest => TaskClaimResponse
    );
    unary!(
        /// Releases an agent's claim on a task.
        release_task, care_service, TaskClaimRequest => TaskClaimResponse
    );
}
