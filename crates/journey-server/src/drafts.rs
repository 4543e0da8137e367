//! `DraftService`: texts that authors save on the cluster before they publish them.
//!
//! Only the deletion of an unpublished draft is recorded in the audit log. A save affects no customer,
//! and the console saves after every gesture.

mod store;
mod stored;

use std::sync::Arc;

use journey_node::access::grant::Workspaces;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_proto::v1::draft_service_server::DraftService;
use tonic::{Request, Response, Status};

use self::store::{Change, Store};
use crate::access::caller_of;

/// Implements `DraftService`.
#[derive(Debug, Clone)]
pub(crate) struct DraftApi(pub(crate) Arc<Node>);

impl DraftApi {
    fn store<M>(&self, request: &Request<M>) -> Result<Store<'_>, ServerError> {
        Ok(Store {
            node: &self.0,
            workspaces: Workspaces::of(request.metadata())?,
            caller: caller_of(request).name.clone(),
        })
    }
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl DraftService for DraftApi {
    async fn create_draft(
        &self,
        request: Request<wire::CreateDraftRequest>,
    ) -> Result<Response<wire::CreateDraftResponse>, Status> {
        let store = self.store(&request)?;
        Ok(Response::new(store.create(request.get_ref()).await?))
    }

    async fn get_draft(
        &self,
        request: Request<wire::GetDraftRequest>,
    ) -> Result<Response<wire::Draft>, Status> {
        let store = self.store(&request)?;
        Ok(Response::new(store.get(&request.get_ref().id).await?))
    }

    async fn list_drafts(
        &self,
        request: Request<wire::ListDraftsRequest>,
    ) -> Result<Response<wire::ListDraftsResponse>, Status> {
        let store = self.store(&request)?;
        Ok(Response::new(store.list(request.get_ref()).await?))
    }

    async fn save_draft(
        &self,
        request: Request<wire::SaveDraftRequest>,
    ) -> Result<Response<wire::Draft>, Status> {
        let (store, request) = (self.store(&request)?, request.get_ref());
        let change = Change::Save(&request.text, &request.bases);
        let saved = store.change(&request.id, request.revision, change);
        Ok(Response::new(saved.await?))
    }

    async fn undo_draft(
        &self,
        request: Request<wire::DraftRevision>,
    ) -> Result<Response<wire::Draft>, Status> {
        let (store, request) = (self.store(&request)?, request.get_ref());
        let undone = store.change(&request.id, request.revision, Change::Undo);
        Ok(Response::new(undone.await?))
    }

    async fn redo_draft(
        &self,
        request: Request<wire::DraftRevision>,
    ) -> Result<Response<wire::Draft>, Status> {
        let (store, request) = (self.store(&request)?, request.get_ref());
        let redone = store.change(&request.id, request.revision, Change::Redo);
        Ok(Response::new(redone.await?))
    }

    async fn delete_draft(
        &self,
        request: Request<wire::DraftRevision>,
    ) -> Result<Response<wire::DeleteDraftResponse>, Status> {
        let (store, request) = (self.store(&request)?, request.get_ref());
        store.delete(&request.id, request.revision).await?;
        Ok(Response::new(wire::DeleteDraftResponse {}))
    }
}
