//! The sources of nodes, and producers that number their events.

use journey_proto::v1 as wire;
use journey_proto::v1::producer_service_client::ProducerServiceClient;
use journey_proto::v1::source_service_client::SourceServiceClient;
use journey_transport::CallChannel;

use super::{Client, bounded};
use crate::error::ClientError;
use crate::limits::DECODED_SIZE_BYTES_MAX;

impl Client {
    fn source_service(&self) -> SourceServiceClient<CallChannel> {
        SourceServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    fn producer_service(&self) -> ProducerServiceClient<CallChannel> {
        ProducerServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    unary!(
        /// Lists the sources with their status.
        list_sources, source_service, ListSourcesRequest => ListSourcesResponse
    );
    unary!(
        /// Resumes a source whose history was truncated or replaced.
        resume_source, source_service, ResumeSourceRequest => ResumeSourceResponse
    );
    unary!(
        /// Returns one record of a source and the reason why it is invalid, if any.
        read_source_record, source_service, ReadSourceRecordRequest => SourceRecord
    );
    unary!(
        /// Deletes the read position of a source that is no longer configured on any node.
        forget_source, source_service, ForgetSourceRequest => ForgetSourceResponse
    );
    unary!(
        /// Ingests events that have sequence numbers.
        produce, producer_service, ProduceRequest => IngestResponse
    );
    unary!(
        /// Advances a producer's watermark.
        advance, producer_service, AdvanceRequest => AdvanceResponse
    );
    unary!(
        /// Lists the producers with their watermarks.
        list_producers, producer_service, ListProducersRequest => ListProducersResponse
    );
}
