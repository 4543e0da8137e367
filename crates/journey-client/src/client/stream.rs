//! The outbound stream and its consumers.

use journey_proto::v1 as wire;
use journey_proto::v1::stream_service_client::StreamServiceClient;
use journey_transport::CallChannel;

use super::{Client, bounded};
use crate::error::ClientError;
use crate::limits::DECODED_SIZE_BYTES_MAX;

impl Client {
    fn stream_service(&self) -> StreamServiceClient<CallChannel> {
        StreamServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    unary!(
        /// Returns the next records of the outbound stream.
        read_stream, stream_service, ReadStreamRequest => ReadStreamResponse
    );
    unary!(
        /// Stores a consumer's cursor. Safe to repeat.
        commit_stream_cursor, stream_service,
        CommitStreamCursorRequest => CommitStreamCursorResponse
    );
    unary!(
        /// Creates a consumer unless it exists.
        create_stream_consumer, stream_service,
        MoveStreamConsumerRequest => CreateStreamConsumerResponse
    );
    unary!(
        /// Moves a consumer's cursor.
        reset_stream_consumer, stream_service,
        MoveStreamConsumerRequest => ResetStreamConsumerResponse
    );
    unary!(
        /// Deletes a consumer.
        delete_stream_consumer, stream_service,
        DeleteStreamConsumerRequest => DeleteStreamConsumerResponse
    );
    unary!(
        /// Lists the consumers of a workspace, with their lag.
        list_stream_consumers, stream_service,
        ListStreamConsumersRequest => ListStreamConsumersResponse
    );
}
