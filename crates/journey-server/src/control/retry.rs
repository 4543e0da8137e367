//! `RetryJourney`: reruns the current step of parked instances, one page at a time.

use std::sync::Arc;

use journey_analysis::counts::sum_here;
use journey_analysis::requests::published_id;
use journey_analysis::scan::next_batch;
use journey_customer::kernel::{Command, ParkedInstances, Reply};
use journey_model::Catalog;
use journey_node::error::{ServerError, internal};
use journey_node::node::Node;
use journey_node::paging::{customer_of_token, token_of_customer, token_parts, token_text};
use journey_node::router::route::Routed;
use journey_node::router::scope::RequestScope;
use journey_partition::{Answer, PartitionHandle, Refusal, ScannedCustomer};
use journey_proto::v1 as wire;
use journey_proto::v1::journey_service_client::RETRY_JOURNEY;
use journey_types::{CustomerKey, Slot, StepId};
use tokio::time::Instant;
use tonic::Status;

use crate::limits::RETRY_PAGE_MAX;
use crate::slot_scan::{SlotScan, count_page, first_slot, token_of_slot};

/// Processes as many customers as can be scanned in [`RETRY_PAGE_MAX`].
///
/// # Errors
/// [`ServerError::NoJourney`], or a partition's error. Retries before the error have taken effect,
/// and the call can be repeated.
pub(crate) async fn retry(
    node: &Node,
    scope: &RequestScope,
    request: wire::RetryJourneyRequest,
) -> Result<wire::RetryJourneyResponse, Status> {
    let catalog = node.catalog_for(&scope.workspaces);
    let parked = Arc::new(parked_instances(&catalog, &request)?);
    let mut page = wire::RetryJourneyResponse::default();
    if request.dry_run
        && let Some(first) = first_slot(node, &request.page_token)?
    {
        let count = |first, deadline| count_slots(node, scope, &request, &parked, first, deadline);
        let add = |more: wire::RetryJourneyResponse| {
            page.people += more.people;
            page.instances += more.instances;
            page.next_page_token = more.next_page_token;
            page.next_page_token.clone()
        };
        count_page(node, scope, first, RETRY_PAGE_MAX, count, add).await?;
        return Ok(page);
    }
    let (first, mut after) = token_parts(&request.page_token)?.unwrap_or_default();
    let deadline = Instant::now() + RETRY_PAGE_MAX;
    let mut walk = node.walk(scope, first);
    while let Some(partition) = walk.next_partition().await? {
        let after = std::mem::take(&mut after);
        if Instant::now() > deadline {
            page.next_page_token = token_text(partition.get(), &after);
            return Ok(page);
        }
        let message = || with_token(&request, token_text(partition.get(), &after));
        let next = match node.route(scope, partition, RETRY_JOURNEY, message).await? {
            Routed::Local(handle) => {
                let visit = Visit {
                    node,
                    handle: &handle,
                    parked: &parked,
                    is_dry: request.dry_run,
                    deadline,
                };
                visit.customers(&after, &mut page).await?
            }
            Routed::Forwarded(other) => {
                page.people += other.people;
                page.instances += other.instances;
                other.next_page_token
            }
        };
        if !next.is_empty() {
            page.next_page_token = next;
            return Ok(page);
        }
    }
    Ok(page)
}

/// Counts the parked instances in the adjacent slots of one partition.
async fn count_slots(
    node: &Node,
    scope: &RequestScope,
    request: &wire::RetryJourneyRequest,
    parked: &ParkedInstances,
    first: Slot,
    deadline: Instant,
) -> Result<wire::RetryJourneyResponse, Status> {
    let partition = node.partition_of_slot(first);
    let message = || with_token(request, token_of_slot(first));
    let handle = match node.route(scope, partition, RETRY_JOURNEY, message).await? {
        Routed::Local(handle) => handle,
        Routed::Forwarded(response) => return Ok(response),
    };
    let mut page = wire::RetryJourneyResponse::default();
    let mut scan = SlotScan::new(node, &handle, first, Some(deadline));
    if sum_here(std::slice::from_ref(&handle), &parked.journey, 0).parked() > 0 {
        while let Some(batch) = scan.next_batch().await? {
            for customer in &batch {
                let n_instances = n_parked(parked, customer)?;
                page.people += u64::from(n_instances > 0);
                page.instances += n_instances;
            }
        }
    }
    page.next_page_token = scan.finish()?;
    Ok(page)
}

fn with_token(
    request: &wire::RetryJourneyRequest,
    page_token: String,
) -> wire::RetryJourneyRequest {
    wire::RetryJourneyRequest {
        page_token,
        ..request.clone()
    }
}

fn n_parked(parked: &ParkedInstances, customer: &ScannedCustomer) -> Result<u64, ServerError> {
    let state = customer.state().map_err(internal)?;
    let instances = state.iter().flat_map(|state| state.instances.values());
    let matching = instances.filter(|instance| parked.contains(instance));
    Ok(matching.count() as u64)
}

fn parked_instances(
    catalog: &Catalog,
    request: &wire::RetryJourneyRequest,
) -> Result<ParkedInstances, ServerError> {
    let journey = published_id(catalog, &request.id)?;
    let step = (!request.step.is_empty()).then(|| StepId::new(&request.step));
    let step = step.transpose();
    let step = step.map_err(|error| ServerError::invalid("step", error.to_string()))?;
    let versions = catalog.journeys.get(&journey);
    let mut plans = versions.into_iter().flat_map(|it| it.versions.values());
    if let Some(step) = &step
        && !plans.any(|plan| plan.step_idx(step).is_some())
    {
        let text = format!("no version of journey `{journey}` has a step `{step}`");
        return Err(ServerError::invalid("step", text));
    }
    Ok(ParkedInstances {
        journey,
        step,
        reason: request.reason.clone(),
    })
}

/// A walk through the customers of one partition.
struct Visit<'v> {
    node: &'v Node,
    handle: &'v PartitionHandle,
    parked: &'v Arc<ParkedInstances>,
    is_dry: bool,
    deadline: Instant,
}

impl Visit<'_> {
    /// Resumes after the customer in the token. Returns the next page token, which is empty at the
    /// end.
    async fn customers(
        &self,
        after: &str,
        page: &mut wire::RetryJourneyResponse,
    ) -> Result<String, ServerError> {
        let counts = sum_here(std::slice::from_ref(self.handle), &self.parked.journey, 0);
        if counts.parked() == 0 {
            return Ok(String::new());
        }
        let mut scan = self.handle.scan(customer_of_token(after)?.as_ref());
        while let Some(batch) = next_batch(&mut scan).await? {
            let mut commands = Vec::new();
            for customer in &batch {
                let n_instances = n_parked(self.parked, customer)?;
                if n_instances == 0 {
                    continue;
                }
                if self.is_dry {
                    page.people += 1;
                    page.instances += n_instances;
                } else {
                    let command = Command::RetryParked(Arc::clone(self.parked));
                    commands.push((customer.key().clone(), command));
                }
            }
            self.carry_out(commands, page).await?;
            if let Some(last) = batch.last().filter(|_| Instant::now() > self.deadline) {
                let partition = self.handle.partition().get();
                return Ok(token_text(partition, &token_of_customer(last.key())));
            }
        }
        Ok(String::new())
    }

    async fn carry_out(
        &self,
        commands: Vec<(CustomerKey, Command)>,
        page: &mut wire::RetryJourneyResponse,
    ) -> Result<(), ServerError> {
        let n_commands = commands.len();
        if n_commands == 0 {
            return Ok(());
        }
        let partition = self.handle.partition();
        let customers: Vec<CustomerKey> = commands.iter().map(|(key, _)| key.clone()).collect();
        let submitted = self.node.submit(partition, commands, None);
        let answers = submitted.answers(n_commands, self.node.answer_max()).await;
        for (customer, answer) in customers.iter().zip(answers) {
            match answer {
                Answer::Done {
                    reply: Reply::Retried { n_instances },
                    ..
                } => {
                    page.people += u64::from(n_instances > 0);
                    page.instances += u64::from(n_instances);
                }
                Answer::Done { .. } | Answer::Rejected(_) => {}
                // The walk visits the target later.
                Answer::Refused(Refusal::SlotMoving) => {
                    self.node.await_departure(partition, customer).await?;
                }
                Answer::Refused(refusal) => return Err(ServerError::refused(&refusal)),
            }
        }
        Ok(())
    }
}
