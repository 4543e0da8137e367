//! Archiving and deleting documents, and approving a canary release of them.

use journey_proto::v1 as wire;
use journey_proto::v1::document_service_client::DocumentServiceClient;
use journey_transport::CallChannel;
use tonic::Status;
use tonic::metadata::AsciiMetadataValue;

use super::{Client, bounded};
use crate::error::ClientError;

/// Request metadata that limits an approval to one canary release.
const APPROVE_CANARY: &str = "journey-approve-canary";

impl Client {
    /// Like [`Self::approve_journeys`], but approves only one canary release, whose first stage is
    /// at most `size`, such as `5%`.
    ///
    /// # Errors
    /// [`ClientError::Refused`] with the node's reason and details.
    ///
    /// # Cancel safety
    /// Dropping the future discards the response; the call may have taken effect.
    pub async fn approve_canary(
        &self,
        request: wire::ApproveJourneysRequest,
        size: &str,
    ) -> Result<wire::ApproveJourneysResponse, ClientError> {
        let size = size.parse::<AsciiMetadataValue>().map_err(|_| {
            Status::invalid_argument("the canary size is invalid; write it as `5%`")
        })?;
        let mut request = bounded(request);
        request.metadata_mut().insert(APPROVE_CANARY, size);
        let response = self.journey_service().approve_journeys(request).await?;
        Ok(response.into_inner())
    }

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
