//! The suppression list and message tokens.

use journey_proto::v1 as wire;
use journey_proto::v1::suppression_service_client::SuppressionServiceClient;
use journey_transport::CallChannel;

use super::{Client, bounded};
use crate::error::ClientError;
use crate::limits::DECODED_SIZE_BYTES_MAX;

impl Client {
    fn suppression_service(&self) -> SuppressionServiceClient<CallChannel> {
        SuppressionServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    unary!(
        /// Returns a page of suppressed addresses, or looks up one address.
        list_suppressions, suppression_service, ListSuppressionsRequest => ListSuppressionsResponse
    );
    unary!(
        /// Suppresses addresses.
        add_suppressions, suppression_service, AddSuppressionsRequest => AddSuppressionsResponse
    );
    unary!(
        /// Removes the suppressions of addresses.
        remove_suppressions, suppression_service,
        RemoveSuppressionsRequest => RemoveSuppressionsResponse
    );
    unary!(
        /// Finds the message that a token belongs to.
        resolve_message_token, suppression_service,
        ResolveMessageTokenRequest => ResolveMessageTokenResponse
    );
}
