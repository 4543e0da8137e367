//! Merges, erasures, exports, and the customer's privacy page.

use journey_proto::v1 as wire;
use journey_proto::v1::identity_service_client::IdentityServiceClient;
use journey_proto::v1::own_view_service_client::OwnViewServiceClient;
use journey_transport::CallChannel;

use super::{Client, bounded};
use crate::error::ClientError;
use crate::limits::DECODED_SIZE_BYTES_MAX;

impl Client {
    fn identity_service(&self) -> IdentityServiceClient<CallChannel> {
        IdentityServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    fn own_view_service(&self) -> OwnViewServiceClient<CallChannel> {
        OwnViewServiceClient::new(self.channel.clone())
            .max_decoding_message_size(DECODED_SIZE_BYTES_MAX)
    }

    unary!(
        /// Makes two customers one person.
        merge, identity_service, MergeRequest => Person
    );
    unary!(
        /// Undoes the merge of an identifier.
        split, identity_service, IdentifierRequest => Person
    );
    unary!(
        /// Erases a person under all her identifiers.
        erase, identity_service, IdentifierRequest => Person
    );
    unary!(
        /// Lets an erased identifier take events again.
        readmit, identity_service, IdentifierRequest => Person
    );
    unary!(
        /// Says which files still hold erased people.
        get_erasures, identity_service, GetErasuresRequest => GetErasuresResponse
    );
    unary!(
        /// All that is known of a person, signed.
        export, identity_service, IdentifierRequest => PortableExport
    );
    unary!(
        /// Adds an export to a customer.
        import, identity_service, ImportRequest => Person
    );
    unary!(
        /// Makes a link to a person's privacy page.
        create_link, identity_service, CreateLinkRequest => CreateLinkResponse
    );
    unary!(
        /// What the holder of a link sees, after her wish.
        get_own_view, own_view_service, GetOwnViewRequest => OwnView
    );
}
