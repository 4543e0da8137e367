//! Previews an operation by applying it to copies of the customers.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_analysis::scan::next_batch;
use journey_customer::journeys::OperationCounts;
use journey_customer::kernel::{Command, CustomerState};
use journey_model::{Catalog, Operation, OperationDraft};
use journey_node::catalogs;
use journey_node::error::{ServerError, internal};
use journey_node::node::Node;
use journey_node::operations::Asker;
use journey_node::paging::{customer_of_token, token_of_customer, token_parts, token_text};
use journey_node::router::route::Routed;
use journey_node::router::scope::{RequestScope, peer_request};
use journey_partition::{OperationPreview, PartitionHandle, ScannedCustomer};
use journey_proto::v1 as wire;
use journey_proto::v1::operation_service_client::OperationServiceClient;
use journey_transport::CallChannel;
use journey_types::{CustomerKey, JourneyId, PartitionId, Slot, Verb};
use journey_wire::add_effect;
use tokio::time::Instant;
use tonic::{Request, Response, Status};

use super::directives::add_directives;
use super::list::add_counts;
use crate::check_findings::risks_to_wire;
use crate::enroll;
use crate::limits::{ENROLLMENTS_PER_CALL_MAX, RETRY_PAGE_MAX};
use crate::slot_scan::{SlotScan, count_page, first_slot, token_of_slot};

/// Previews one page of customers, or an explicit list.
pub(super) async fn preview(
    node: &Node,
    scope: &RequestScope,
    request: &wire::PreviewOperationRequest,
) -> Result<wire::OperationEffect, Status> {
    let (_, catalog) = catalogs::current(node).await?;
    let mut draft = Asker::default().draft(node, &catalog)?;
    add_directives(&mut draft, &catalog, &scope.workspaces, &request.directives)?;
    if !request.customers.is_empty() {
        return node
            .read(scope, || of_list(node, scope, &draft, request))
            .await;
    }
    let with_token = |page_token| wire::PreviewOperationRequest {
        page_token,
        ..request.clone()
    };
    let call = |channel, token: Request<String>| ask_elsewhere(channel, token.map(with_token));
    let mut effect = page(node, scope, &draft, &request.page_token, call).await?;
    effect.risks = risks_to_wire(&catalog.risks_of_revert(&draft.republished));
    Ok(effect)
}

async fn ask_elsewhere(
    channel: CallChannel,
    request: Request<wire::PreviewOperationRequest>,
) -> Result<Response<wire::OperationEffect>, Status> {
    OperationServiceClient::new(channel)
        .preview_operation(request)
        .await
}

/// Previews as many customers as can be scanned in [`RETRY_PAGE_MAX`]. For a partition that another
/// node leads, `call` turns a request that holds only the page token into the forwarded call.
pub(super) async fn page<F>(
    node: &Node,
    scope: &RequestScope,
    draft: &OperationDraft<'_>,
    token: &str,
    call: impl Fn(CallChannel, Request<String>) -> F,
) -> Result<wire::OperationEffect, Status>
where
    F: Future<Output = Result<Response<wire::OperationEffect>, Status>>,
{
    let mut page = wire::OperationEffect::default();
    if !draft.operation.visits() {
        return Ok(page);
    }
    let catalog = Arc::new(draft.active_catalog());
    if let Some(first) = first_slot(node, token)? {
        let count = |first, deadline| count_slots(node, scope, &catalog, first, deadline, &call);
        let add = |more: wire::OperationEffect| {
            add_effect(&mut page, more);
            page.next_page_token.clone()
        };
        count_page(node, scope, first, RETRY_PAGE_MAX, count, add).await?;
        return Ok(page);
    }
    let (first, mut after) = token_parts(token)?.unwrap_or_default();
    let deadline = Instant::now() + RETRY_PAGE_MAX;
    let mut walk = node.walk(scope, first);
    while let Some(partition) = walk.next_partition().await? {
        let after = std::mem::take(&mut after);
        if Instant::now() > deadline {
            page.next_page_token = token_text(partition.get(), &after);
            break;
        }
        let call = |channel| {
            let token = token_text(partition.get(), &after);
            let mut request = peer_request(token, &[partition]);
            scope.workspaces.mark(&mut request);
            call(channel, request)
        };
        let more = match node.route_with(scope, partition, call).await? {
            Routed::Local(handle) => {
                let trial = Trial::new(node, &handle, &catalog).await?;
                look(trial, scope, &after, deadline).await?
            }
            Routed::Forwarded(more) => more,
        };
        add_effect(&mut page, more);
        if !page.next_page_token.is_empty() {
            break;
        }
    }
    Ok(page)
}

/// Previews the adjacent slots of one partition.
async fn count_slots<F>(
    node: &Node,
    scope: &RequestScope,
    catalog: &Arc<Catalog>,
    first: Slot,
    deadline: Instant,
    call: &impl Fn(CallChannel, Request<String>) -> F,
) -> Result<wire::OperationEffect, Status>
where
    F: Future<Output = Result<Response<wire::OperationEffect>, Status>>,
{
    let partition = node.partition_of_slot(first);
    let call = |channel| {
        let mut request = peer_request(token_of_slot(first), &[partition]);
        scope.workspaces.mark(&mut request);
        call(channel, request)
    };
    match node.route_with(scope, partition, call).await? {
        Routed::Local(handle) => {
            let mut trial = Trial::new(node, &handle, catalog).await?;
            let mut scan = SlotScan::new(node, &handle, first, Some(deadline));
            while let Some(batch) = scan.next_batch().await? {
                trial.follow_controls(scope, &batch)?;
            }
            Ok(wire::OperationEffect {
                next_page_token: scan.finish()?,
                ..trial.into_effect()
            })
        }
        Routed::Forwarded(response) => Ok(response),
    }
}

/// Resumes the scan after the customer in the token.
async fn look(
    mut trial: Trial<'_>,
    scope: &RequestScope,
    after: &str,
    deadline: Instant,
) -> Result<wire::OperationEffect, Status> {
    let handle = trial.handle;
    let after = restore_places(trial.preview.canary_places(), after);
    let mut scan = handle.scan(customer_of_token(after)?.as_ref());
    while let Some(batch) = next_batch(&mut scan).await? {
        trial.follow_controls(scope, &batch)?;
        if let Some(last) = batch.last().filter(|_| Instant::now() > deadline) {
            let after = with_places(trial.preview.canary_places(), last.key());
            return Ok(wire::OperationEffect {
                next_page_token: token_text(handle.partition().get(), &after),
                ..trial.into_effect()
            });
        }
    }
    Ok(trial.into_effect())
}

/// The position within a partition, as `3;0;CUSTOMER`. The numbers are the places left in each
/// canary, which the next page must not give away again.
fn with_places<'p>(places: impl Iterator<Item = &'p mut u64>, last: &CustomerKey) -> String {
    let places: String = places.map(|left| format!("{left};")).collect();
    places + &token_of_customer(last)
}

/// Reads the output of [`with_places`] into `places`, and returns the customer's part.
fn restore_places<'p, 't>(
    mut places: impl Iterator<Item = &'p mut u64>,
    mut token: &'t str,
) -> &'t str {
    while let Some((number, rest)) = token.split_once(';')
        && let Ok(saved) = number.parse::<u64>()
    {
        if let Some(left) = places.next() {
            *left = saved.min(*left);
        }
        token = rest;
    }
    token
}

/// Previews the enrollment of the listed customers.
async fn of_list(
    node: &Node,
    scope: &RequestScope,
    draft: &OperationDraft<'_>,
    request: &wire::PreviewOperationRequest,
) -> Result<wire::OperationEffect, Status> {
    let mut directives = draft.operation.directives.iter();
    let launch = directives.find(|it| {
        matches!(
            it.verb,
            Verb::Launch {
                is_by_list: true,
                ..
            }
        )
    });
    let Some(launch) = launch.filter(|_| request.customers.len() <= ENROLLMENTS_PER_CALL_MAX)
    else {
        let text =
            format!("are for a launch `by_list`, at most {ENROLLMENTS_PER_CALL_MAX} at once");
        return Err(ServerError::invalid("customers", text).into());
    };
    let id = Operation::enrollment_id(draft.operation.number);
    let (scatter, catalog) = (node.scatter(scope).await?, Arc::new(draft.active_catalog()));
    let mut listed: BTreeMap<PartitionId, Vec<_>> = BTreeMap::new();
    for one in &request.customers {
        let one = wire::Enrollment {
            id: id.clone(),
            ..one.clone()
        };
        // Skip invalid enrollments, which would be rejected.
        if let Ok((customer, enrollment)) = enroll::read(&request.workspace, &launch.journey, &one)
        {
            scope.workspaces.admit(&customer.workspace)?;
            listed
                .entry(node.partition_of(&customer))
                .or_default()
                .push((customer, enrollment));
        }
    }
    let mut sum = wire::OperationEffect::default();
    for handle in &scatter.here {
        let mut trial = Trial::new(node, handle, &catalog).await?;
        for (customer, enrollment) in listed.remove(&handle.partition()).unwrap_or_default() {
            let state = handle.customer(&customer).map_err(ServerError::from)?;
            let state = state.unwrap_or_else(|| Arc::new(CustomerState::new(customer)));
            trial.decide(&state, &Command::Enroll(Arc::new(enrollment)));
        }
        add_effect(&mut sum, trial.into_effect());
        tokio::task::yield_now().await;
    }
    for more in scatter.ask(node, request, ask_elsewhere).await? {
        add_effect(&mut sum, more);
    }
    Ok(sum)
}

/// A dry run on copies of one partition's customers.
struct Trial<'t> {
    handle: &'t PartitionHandle,
    preview: OperationPreview,
    n_customers: u64,
    counts: BTreeMap<JourneyId, OperationCounts>,
}

impl<'t> Trial<'t> {
    async fn new(
        node: &Node,
        handle: &'t PartitionHandle,
        catalog: &Arc<Catalog>,
    ) -> Result<Self, ServerError> {
        let preview = handle.preview(Arc::clone(catalog)).await;
        Ok(Self {
            handle,
            preview: preview.map_err(|_| node.not_leader(handle.partition()))?,
            n_customers: 0,
            counts: BTreeMap::new(),
        })
    }

    fn follow_controls(
        &mut self,
        scope: &RequestScope,
        batch: &[ScannedCustomer],
    ) -> Result<(), ServerError> {
        for customer in batch {
            if scope.workspaces.admit(&customer.key().workspace).is_ok()
                && !customer.key().is_address_record()
                && let Some(state) = customer.state().map_err(internal)?
            {
                self.decide(&state, &Command::ApplyControls);
            }
        }
        Ok(())
    }

    fn decide(&mut self, state: &CustomerState, command: &Command) {
        self.n_customers += 1;
        self.preview.decide(state, command, &mut self.counts);
    }

    fn into_effect(self) -> wire::OperationEffect {
        let mut effect = wire::OperationEffect {
            customers: self.n_customers,
            ..Default::default()
        };
        for (journey, counts) in &self.counts {
            add_counts(&mut effect, journey, counts);
        }
        effect
    }
}

#[cfg(test)]
mod tests;
