//! `AudienceService`: counts audiences, proofreads broadcasts, and lists the fields that conditions
//! can use.

mod pace;
mod proofread;

use std::sync::Arc;

use journey_analysis::audiences::archived_events::ArchivedEvents;
use journey_analysis::audiences::{count, fields};
use journey_node::address_mask::AddressMask;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::audience_service_server::AudienceService;
use tonic::{Request, Response, Status};

use crate::access::caller_of;
use crate::limits::SCAN_MEMORY_BYTES;
use crate::request_memory::admit_call;

/// Implements `AudienceService`.
#[derive(Debug, Clone)]
pub(crate) struct AudienceApi {
    node: Arc<Node>,
    archived: ArchivedEvents,
}

impl AudienceApi {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        let archived = ArchivedEvents::default();
        Self { node, archived }
    }
}

/// Personal data is removed after the scan, because nodes call each other with the admin token.
pub(crate) fn may_see_personal_data<M>(request: &Request<M>) -> bool {
    let roles = &caller_of(request).roles;
    roles.contains(&wire::Role::Care) || roles.contains(&wire::Role::Admin)
}

/// Removes the personal data from the counts of an audience.
async fn redact(node: &Node, page: &mut wire::CountAudienceResponse) -> Result<(), Status> {
    page.sample.clear();
    page.condition_error.clear();
    if !page.address_hashes.is_empty() {
        let mask = AddressMask::of(node).await?;
        mask.mask_hashes(&mut page.address_hashes);
    }
    Ok(())
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl AudienceService for AudienceApi {
    async fn count_audience(
        &self,
        request: Request<wire::CountAudienceRequest>,
    ) -> Result<Response<wire::CountAudienceResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let _memory = admit_call(&self.node, &scope, SCAN_MEMORY_BYTES).await?;
        let attempt = || {
            Box::pin(count::page(
                &self.node,
                &self.archived,
                &scope,
                request.get_ref(),
            ))
        };
        let mut page = self.node.read(&scope, attempt).await?;
        if !may_see_personal_data(&request) {
            redact(&self.node, &mut page).await?;
        }
        Ok(Response::new(page))
    }

    async fn proofread(
        &self,
        request: Request<wire::ProofreadRequest>,
    ) -> Result<Response<wire::ProofreadResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let mut page = Box::pin(proofread::page(&self.node, &scope, request.get_ref())).await?;
        if !may_see_personal_data(&request) {
            page.message.clear();
            for group in &mut page.groups {
                group.example_customer_id.clear();
                group.example.clear();
            }
            if let Some(audience) = &mut page.audience {
                redact(&self.node, audience).await?;
            }
        }
        Ok(Response::new(page))
    }

    async fn list_fields(
        &self,
        request: Request<wire::ListFieldsRequest>,
    ) -> Result<Response<wire::ListFieldsResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let _memory = admit_call(&self.node, &scope, SCAN_MEMORY_BYTES).await?;
        let attempt = || Box::pin(fields::list(&self.node, &scope, request.get_ref()));
        let mut list = self.node.read(&scope, attempt).await?;
        if !may_see_personal_data(&request) {
            let properties = list.events.iter_mut().flat_map(|it| &mut it.properties);
            for field in list.traits.iter_mut().chain(properties) {
                field.examples.clear();
            }
        }
        Ok(Response::new(list))
    }
}
