//! Test messages and the development inbox.

use journey_proto::v1 as wire;
use journey_proto::v1::message_service_client::MessageServiceClient;
use journey_transport::CallChannel;

use super::{Client, bounded};
use crate::error::ClientError;
use crate::limits::DECODED_SIZE_BYTES_MAX;

impl Client {
    fn message_service(&self) -> MessageServiceClient<CallChannel> {
        MessageServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    unary!(
        /// Sends one rendered message to an address, outside any journey.
        send_test_message, message_service, SendTestMessageRequest => SendTestMessageResponse
    );
    unary!(
        /// Lists the newest emails in the node's development inbox.
        list_inbox_emails, message_service, ListInboxEmailsRequest => ListInboxEmailsResponse
    );
    unary!(
        /// Returns one email from the node's development inbox.
        get_inbox_email, message_service, GetInboxEmailRequest => GetInboxEmailResponse
    );
}
