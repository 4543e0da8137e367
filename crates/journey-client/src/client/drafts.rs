//! Drafts: documents that are saved on the cluster and not published yet.

use journey_proto::v1 as wire;
use journey_proto::v1::draft_service_client::DraftServiceClient;
use journey_transport::CallChannel;
use tonic::Code;

use super::{Client, bounded};
use crate::error::ClientError;

impl Client {
    fn draft_service(&self) -> DraftServiceClient<CallChannel> {
        DraftServiceClient::new(self.channel.clone())
    }

    unary!(
        /// Creates a draft, or returns the draft that the published document already has.
        create_draft, draft_service, CreateDraftRequest => CreateDraftResponse
    );
    unary!(
        /// Returns the current state of a draft.
        get_draft, draft_service, GetDraftRequest => Draft
    );
    unary!(
        /// Lists one page of drafts.
        list_drafts, draft_service, ListDraftsRequest => ListDraftsResponse
    );
    unary!(
        /// Replaces the text of a draft that is still at the given revision.
        save_draft, draft_service, SaveDraftRequest => Draft
    );
    unary!(
        /// Reverts the last change of a draft.
        undo_draft, draft_service, DraftRevision => Draft
    );
    unary!(
        /// Repeats the last change that was undone.
        redo_draft, draft_service, DraftRevision => Draft
    );
    unary!(
        /// Deletes a draft that is still at the given revision.
        delete_draft, draft_service, DraftRevision => DeleteDraftResponse
    );
}

impl ClientError {
    /// Whether a concurrent change came first.
    #[must_use]
    pub fn is_conflict(&self) -> bool {
        matches!(self, Self::Refused { status } if status.code() == Code::Aborted)
    }

    /// Whether the current state of the cluster does not allow the call.
    #[must_use]
    pub fn is_failed_precondition(&self) -> bool {
        matches!(self, Self::Refused { status } if status.code() == Code::FailedPrecondition)
    }
}
