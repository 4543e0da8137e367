//! The client for forwarding `JourneyService` calls to other nodes.

use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_proto::v1::journey_service_client::JourneyServiceClient;
use journey_transport::CallChannel;

pub(crate) fn service(channel: CallChannel) -> JourneyServiceClient<CallChannel> {
    JourneyServiceClient::new(channel).max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX)
}
