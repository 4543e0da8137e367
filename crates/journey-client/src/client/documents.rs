//! Archiving and deleting documents.

use journey_proto::v1 as wire;
use journey_proto::v1::document_service_client::DocumentServiceClient;
use journey_transport::CallChannel;

use super::{Client, bounded};
use crate::error::ClientError;

impl Client {
    fn document_service(&self) -> DocumentServiceClient<CallChannel> {
        DocumentServiceClient::new(self.channel.clone())
    }

    unary!(
        /// Archives journeys, segments or contents.
        archive_documents, document_service, ChangeDocumentsRequest => ChangeDocumentsResponse
    );
    unary!(
        /// Restores archived documents.
        restore_documents, document_service, ChangeDocumentsRequest => ChangeDocumentsResponse
    );
    unary!(
        /// Deletes journeys, segments or contents permanently.
        delete_documents, document_service, ChangeDocumentsRequest => ChangeDocumentsResponse
    );
    unary!(
        /// Lists one page of archived documents.
        list_archived_documents, document_service, ListDocumentsRequest => ListDocumentsResponse
    );
}
