//! Delivers archived events to their customers in an aggregate backfill. After a resize, these
//! customers may be in another partition than the archive.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_codec::{decode_event, encode_event};
use journey_customer::kernel::Command;
use journey_customer::profile::EarlierEvents;
use journey_partition::{Answer, PartitionHandle, Refusal, SubmitError};
use journey_proto::internal as wire;
use journey_proto::internal::BackfillOutcome;
use journey_proto::internal::partition_history_client::BACKFILL_CUSTOMERS;
use journey_types::{
    AggregateId, CatalogRevision, CustomerEvent, CustomerKey, PartitionId, Sequence,
};
use tonic::Status;

use crate::convert::requested_customer;
use crate::error::ServerError;
use crate::node::Node;
use crate::router::route::Routed;
use crate::router::scope::RequestScope;

/// Archived events for the customers of one partition.
#[derive(Debug)]
pub struct Delivery {
    /// The aggregates to backfill, each with the revision that added it.
    pub aggregates: Arc<BTreeMap<AggregateId, CatalogRevision>>,
    /// The events of each customer, the newest first.
    pub customers: Vec<(CustomerKey, Vec<(Sequence, CustomerEvent)>)>,
}

impl Delivery {
    /// Submits the events to a partition that this node leads. Returns an outcome for each customer.
    ///
    /// # Errors
    /// When this node has stopped leading the partition.
    pub async fn submit(
        self,
        handle: &PartitionHandle,
    ) -> Result<Vec<BackfillOutcome>, ServerError> {
        let n_customers = self.customers.len();
        let commands = self.customers.into_iter().map(|(customer, events)| {
            let aggregates = Arc::clone(&self.aggregates);
            let earlier = Arc::new(EarlierEvents { aggregates, events });
            (customer, Command::BackfillAggregates(earlier))
        });
        let answers = match handle.submit(commands.collect(), None) {
            Ok(answers) => answers.await.map_err(unavailable)?,
            Err(error @ SubmitError::Closed) => return Err(unavailable(error)),
            Err(_) => return Ok(vec![BackfillOutcome::Busy; n_customers]),
        };
        answers.into_iter().map(outcome_of).collect()
    }

    /// Like [`Self::submit`], for a partition that any node leads.
    ///
    /// # Errors
    /// When the leader is unavailable.
    pub async fn send(
        self,
        node: &Node,
        partition: PartitionId,
    ) -> Result<Vec<BackfillOutcome>, Status> {
        let (scope, request) = (RequestScope::default(), self.into_wire(partition));
        let response = backfill_customers(node, &scope, &request).await?;
        Ok(response.outcomes().collect())
    }

    fn into_wire(self, partition: PartitionId) -> wire::BackfillCustomersRequest {
        let customers = self.customers.into_iter().map(|(customer, events)| {
            let events = events
                .iter()
                .map(|(sequence, event)| wire::BackfilledEvent {
                    sequence: sequence.get(),
                    event: encode_event(event),
                });
            wire::CustomerBackfill {
                workspace: customer.workspace.to_string(),
                customer_id: customer.customer.to_string(),
                events: events.collect(),
            }
        });
        let aggregates = self.aggregates.iter();
        wire::BackfillCustomersRequest {
            partition: partition.get(),
            aggregates: aggregates.map(|(id, it)| (id.get(), it.get())).collect(),
            customers: customers.collect(),
        }
    }

    fn from_wire(request: &wire::BackfillCustomersRequest) -> Result<Self, ServerError> {
        let mut customers = Vec::new();
        for customer in &request.customers {
            let mut events = Vec::new();
            for it in &customer.events {
                let event = decode_event(&it.event)
                    .map_err(|error| ServerError::invalid("event", error.to_string()))?;
                events.push((Sequence::new(it.sequence), event));
            }
            let key = requested_customer(&customer.workspace, &customer.customer_id)?;
            customers.push((key, events));
        }
        let aggregates = request.aggregates.iter();
        let aggregates =
            aggregates.map(|(id, it)| (AggregateId::new(*id), CatalogRevision::new(*it)));
        Ok(Self {
            aggregates: Arc::new(aggregates.collect()),
            customers,
        })
    }
}

/// Routes a delivery to its partition's leader. It is idempotent, so it is retried like a read.
///
/// # Errors
/// When the request is invalid, or the leader is unavailable.
pub async fn backfill_customers(
    node: &Node,
    scope: &RequestScope,
    request: &wire::BackfillCustomersRequest,
) -> Result<wire::BackfillCustomersResponse, Status> {
    let partition = PartitionId::new(request.partition);
    let attempt = move || async move {
        match node
            .route(scope, partition, BACKFILL_CUSTOMERS, || request.clone())
            .await?
        {
            Routed::Local(handle) => {
                let outcomes = Delivery::from_wire(request)?.submit(&handle).await?;
                let outcomes = outcomes.into_iter().map(i32::from).collect();
                Ok(wire::BackfillCustomersResponse { outcomes })
            }
            Routed::Forwarded(response) => Ok(response),
        }
    };
    Box::pin(node.read(scope, attempt)).await
}

fn outcome_of(answer: Answer) -> Result<BackfillOutcome, ServerError> {
    match answer {
        Answer::Done { .. } => Ok(BackfillOutcome::Counted),
        Answer::Rejected(_)
        | Answer::Refused(Refusal::CustomerParked { .. } | Refusal::Quarantined { .. }) => {
            Ok(BackfillOutcome::Skipped)
        }
        Answer::Refused(
            Refusal::HotCustomer { .. }
            | Refusal::PartitionBusy { .. }
            | Refusal::WorkspaceBusy { .. },
        ) => Ok(BackfillOutcome::Busy),
        Answer::Refused(refusal) => Err(unavailable(refusal)),
    }
}

fn unavailable(reason: impl ToString) -> ServerError {
    let reason = reason.to_string();
    ServerError::Unavailable { reason }
}
