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
        /// Merges two customers into one person.
        merge, identity_service, MergeRequest => Person
    );
    unary!(
        /// Lists or starts the joins of `email:` profiles with the owners of their addresses.
        join_by_address, identity_service, JoinByAddressRequest => JoinByAddressResponse
    );
    unary!(
        /// Undoes the merge of an identifier.
        split, identity_service, IdentifierRequest => Person
    );
    unary!(
        /// Erases a person's data under all of the person's identifiers.
        erase, identity_service, IdentifierRequest => Person
    );
    unary!(
        /// Allows an erased identifier to receive events again.
        readmit, identity_service, IdentifierRequest => Person
    );
    unary!(
        /// Reports which files still contain data of erased people.
        get_erasures, identity_service, GetErasuresRequest => GetErasuresResponse
    );
    unary!(
        /// Returns a signed export of all data about a person.
        export, identity_service, IdentifierRequest => PortableExport
    );
    unary!(
        /// Imports an export into a customer.
        import, identity_service, ImportRequest => Person
    );
    unary!(
        /// Creates a link to a person's privacy page.
        create_link, identity_service, CreateLinkRequest => CreateLinkResponse
    );
    unary!(
        /// Applies the customer's requested action, if any, and returns the link's privacy page.
        get_own_view, own_view_service, GetOwnViewRequest => OwnView
    );
}
