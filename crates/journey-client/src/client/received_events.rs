//! The live event view and the rejected events.

use journey_proto::v1 as wire;
use journey_proto::v1::received_event_service_client::ReceivedEventServiceClient;
use journey_transport::CallChannel;

use super::{Client, bounded};
use crate::error::ClientError;
use crate::limits::DECODED_SIZE_BYTES_MAX;

impl Client {
    fn received_event_service(&self) -> ReceivedEventServiceClient<CallChannel> {
        ReceivedEventServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    unary!(
        /// Returns the events that arrived since the previous call.
        tail_events, received_event_service, TailEventsRequest => TailEventsResponse
    );
    unary!(
        /// Lists rejected events, one page.
        list_rejected_events, received_event_service,
        ListRejectedEventsRequest => ListRejectedEventsResponse
    );
    unary!(
        /// Returns one rejected event with its content.
        get_rejected_event, received_event_service,
        GetRejectedEventRequest => GetRejectedEventResponse
    );
    unary!(
        /// Ingests one page of rejected events again. Safe to repeat.
        replay_rejected_events, received_event_service,
        ChangeRejectedEventsRequest => ChangeRejectedEventsResponse
    );
    unary!(
        /// Deletes one page of rejected events. Safe to repeat.
        discard_rejected_events, received_event_service,
        ChangeRejectedEventsRequest => ChangeRejectedEventsResponse
    );
}
