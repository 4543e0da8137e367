//! Checks and reserves contacts that the caller makes itself.

use journey_proto::v1 as wire;
use journey_proto::v1::contact_service_client::ContactServiceClient;
use journey_transport::CallChannel;

use super::{Client, bounded};
use crate::error::ClientError;

impl Client {
    fn contact_service(&self) -> ContactServiceClient<CallChannel> {
        ContactServiceClient::new(self.channel.clone())
    }

    unary!(
        /// Returns whether the customer may be contacted now, and reserves nothing.
        check_contact, contact_service, CheckContactRequest => CheckContactResponse
    );
    unary!(
        /// Reserves a place under the customer's frequency caps, if the rules allow the contact.
        /// Safe to retry with the same idempotency key.
        reserve_contact, contact_service, ReserveContactRequest => ReserveContactResponse
    );
    unary!(
        /// Reports that the reserved contact was made. Safe to retry.
        confirm_contact, contact_service, ConfirmContactRequest => ConfirmContactResponse
    );
    unary!(
        /// Frees the place of a contact that was not made. Safe to retry.
        release_contact, contact_service, ReleaseContactRequest => ReleaseContactResponse
    );
}
