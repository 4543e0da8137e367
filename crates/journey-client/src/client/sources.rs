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
        /// How each source is doing.
        list_sources, source_service, ListSourcesRequest => ListSourcesResponse
    );
    unary!(
        /// Lets a source go on whose history was cut or replaced.
        resume_source, source_service, ResumeSourceRequest => ResumeSourceResponse
    );
    unary!(
        /// One record of a source, and what is wrong with it.
        read_source_record, source_service, ReadSourceRecordRequest => SourceRecord
    );
    unary!(
        /// Forgets how far a source was read that no node has any more.
        forget_source, source_service, ForgetSourceRequest => ForgetSourceResponse
    );
    unary!(
        /// Takes in numbered events.
        produce, producer_service, ProduceRequest => IngestResponse
    );
    unary!(
        /// Says how far a producer has come.
        advance, producer_service, AdvanceRequest => AdvanceResponse
    );
    unary!(
        /// Producers with their watermarks.
        list_producers, producer_service, ListProducersRequest => ListProducersResponse
    );
}
