//! Real-time decisions and learned models.

use journey_proto::v1 as wire;
use journey_proto::v1::decision_service_client::DecisionServiceClient;
use journey_transport::CallChannel;

use super::{Client, bounded};
use crate::error::ClientError;
use crate::limits::DECODED_SIZE_BYTES_MAX;

impl Client {
    fn decision_service(&self) -> DecisionServiceClient<CallChannel> {
        DecisionServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    unary!(
        /// Decides which content to show to a customer now.
        decide, decision_service, DecideRequest => DecideResponse
    );
    totals!(
        /// Returns the performance of a placement's arms, or the calibration of predictions.
        get_learned, decision_service, GetLearnedRequest => GetLearnedResponse
    );
}
