//! Reads customers from committed state: profile, instances, timeline, messages, lists and searches.

mod contact;
mod find;
mod inside;
mod list;
mod message_log;
mod one;
pub(crate) mod parallel_run;
mod predictions;
mod recipients;
mod search;

use std::sync::Arc;

use journey_analysis::customer::waits::instance_to_wire;
use journey_analysis::customer::{explain, global_holdout, journey_map, timeline};
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::ConsentReader;
use journey_model::Catalog;
use journey_node::convert::{decimal_text, exact_text};
use journey_node::error::ServerError;
use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::outgoing::InboxReader;
use journey_node::paging::{Page, token_parts, token_text};
use journey_node::router::scope::RequestScope;
use journey_partition::Remembered;
use journey_proto::v1 as wire;
use journey_proto::v1::customer_service_client::CustomerServiceClient;
use journey_proto::v1::customer_service_server::CustomerService;
use journey_transport::CallChannel;
use journey_types::limits::INSTANCES_PER_CUSTOMER_MAX;
use journey_types::{AggregateId, CustomerKey, PartitionId, Value};
use journey_wire::{struct_from_map, timestamp_to_wire};
use tonic::{Request, Response, Status};

use crate::audit::audit;

/// Implements `CustomerService`.
#[derive(Debug, Clone)]
pub(crate) struct CustomerApi {
    node: Arc<Node>,
}

impl CustomerApi {
    pub(crate) const fn new(node: Arc<Node>) -> Self {
        Self { node }
    }

    /// The customer's state, message history and retained timeline.
    fn remembered(
        &self,
        partition: PartitionId,
        state: Arc<CustomerState>,
    ) -> Result<Remembered, ServerError> {
        let handle = self.node.partition(partition);
        let read = handle.map(|handle| handle.remembered(&state.key, self.node.now()));
        let found = read.transpose()?.flatten();
        // If the replica was just removed, only the state that was already read is available.
        Ok(found.unwrap_or_else(|| Remembered {
            state,
            segments: Vec::new(),
            is_cut: true,
        }))
    }
}

/// The same service of another node.
type Service = CustomerServiceClient<CallChannel>;

fn service(channel: CallChannel) -> Service {
    CustomerServiceClient::new(channel).max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX)
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl CustomerService for CustomerApi {
    async fn get_customer(
        &self,
        request: Request<wire::GetCustomerRequest>,
    ) -> Result<Response<wire::GetCustomerResponse>, Status> {
        let answer = |_: &_, partition, state: Arc<CustomerState>| {
            let catalog = self.node.catalog();
            let state = state.with_new_segments(&catalog, self.node.cluster_key());
            let consent =
                ConsentReader::new(&catalog, self.node.cluster_key(), &state.key.workspace);
            let catalog = catalog.within(&state.key.workspace);
            let mut customer = customer_to_wire(partition, &state, catalog, &consent);
            let learned = self.node.learned_for(&state.key);
            customer.predictions = predictions::to_wire(&state, catalog, &learned, self.node.now());
            let caps = contact::caps_to_wire(&state, catalog, self.node.now());
            Ok(wire::GetCustomerResponse {
                customer: Some(wire::Customer {
                    caps,
                    event_summaries: summaries_to_wire(&state),
                    ..customer
                }),
            })
        };
        let ask =
            |mut service: Service, request| async move { service.get_customer(request).await };
        self.read_one(request, answer, ask).await
    }

    async fn list_customers(
        &self,
        request: Request<wire::ListCustomersRequest>,
    ) -> Result<Response<wire::ListCustomersResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        audit(&self.node, &request).await?;
        let request = request.into_inner();
        let read = self
            .node
            .read(&scope, || list::list(&self.node, &scope, &request));
        read.await.map(Response::new)
    }

    async fn list_instances(
        &self,
        request: Request<wire::ListInstancesRequest>,
    ) -> Result<Response<wire::ListInstancesResponse>, Status> {
        let answer = |request: &wire::ListInstancesRequest, _, state: Arc<CustomerState>| {
            instances_to_wire(&request.page_token, &state, &self.node.catalog())
        };
        let ask =
            |mut service: Service, request| async move { service.list_instances(request).await };
        self.read_one(request, answer, ask).await
    }

    async fn get_customer_journey_map(
        &self,
        request: Request<wire::GetCustomerJourneyMapRequest>,
    ) -> Result<Response<wire::GetCustomerJourneyMapResponse>, Status> {
        let answer = |request: &_, partition, state| {
            let remembered = self.remembered(partition, state)?;
            journey_map::answer(&remembered, &self.node.catalog(), request)
        };
        let ask = |mut service: Service, request| async move {
            service.get_customer_journey_map(request).await
        };
        self.read_one(request, answer, ask).await
    }

    async fn get_timeline(
        &self,
        request: Request<wire::GetTimelineRequest>,
    ) -> Result<Response<wire::GetTimelineResponse>, Status> {
        let answer = |request: &_, partition, state| {
            let (remembered, catalog) = (self.remembered(partition, state)?, self.node.catalog());
            let catalog = catalog.within(&remembered.state.key.workspace);
            timeline::answer(&remembered, catalog, self.node.now(), request)
        };
        let ask =
            |mut service: Service, request| async move { service.get_timeline(request).await };
        self.read_one(request, answer, ask).await
    }

    async fn explain_customer(
        &self,
        request: Request<wire::ExplainCustomerRequest>,
    ) -> Result<Response<wire::ExplainCustomerResponse>, Status> {
        let answer = |request: &wire::ExplainCustomerRequest, partition, state| {
            let remembered = self.remembered(partition, state)?;
            let catalog = self.node.catalog();
            let catalog = catalog.within(&remembered.state.key.workspace);
            let learned = self.node.learned_for(&remembered.state.key);
            let now = self.node.now();
            explain::answer(&remembered, catalog, &learned, &request.journey, now)
        };
        let ask =
            |mut service: Service, request| async move { service.explain_customer(request).await };
        self.read_one(request, answer, ask).await
    }

    async fn find_customers(
        &self,
        request: Request<wire::FindCustomersRequest>,
    ) -> Result<Response<wire::FindCustomersResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let found = find::find(&self.node, &scope, request.get_ref()).await;
        found.map(Response::new)
    }

    async fn search_customers(
        &self,
        request: Request<wire::SearchCustomersRequest>,
    ) -> Result<Response<wire::SearchCustomersResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let attempt = || search::search(&self.node, &scope, request.get_ref());
        self.node.read(&scope, attempt).await.map(Response::new)
    }

    async fn compare_parallel_run(
        &self,
        request: Request<wire::CompareParallelRunRequest>,
    ) -> Result<Response<wire::CompareParallelRunResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let page = Box::pin(parallel_run::page(&self.node, &scope, request.get_ref()));
        page.await.map(Response::new)
    }

    async fn list_messages(
        &self,
        request: Request<wire::ListMessagesRequest>,
    ) -> Result<Response<wire::ListMessagesResponse>, Status> {
        if request.get_ref().customer_id.is_empty() {
            let scope = RequestScope::of(request.metadata())?;
            let attempt = || message_log::of_journey(&self.node, &scope, request.get_ref());
            return self.node.read(&scope, attempt).await.map(Response::new);
        }
        let answer = |request: &_, partition, state| {
            let state = self.remembered(partition, state)?.state;
            message_log::of_customer(&self.node, &state, request)
        };
        let ask =
            |mut service: Service, request| async move { service.list_messages(request).await };
        self.read_one(request, answer, ask).await
    }

    async fn get_inbox(
        &self,
        request: Request<wire::GetInboxRequest>,
    ) -> Result<Response<wire::CustomerInbox>, Status> {
        let answer = |_: &wire::GetInboxRequest, _, state: Arc<CustomerState>| {
            Ok(self.node.inbox(&state, InboxReader::Staff))
        };
        let ask = |mut service: Service, request| async move { service.get_inbox(request).await };
        self.read_one(request, answer, ask).await
    }

    async fn get_message(
        &self,
        request: Request<wire::GetMessageRequest>,
    ) -> Result<Response<wire::GetMessageResponse>, Status> {
        let answer = |request: &wire::GetMessageRequest, partition, state| {
            let state = self.remembered(partition, state)?.state;
            message_log::get(&self.node, &state, &request.effect)
        };
        let ask = |mut service: Service, request| async move { service.get_message(request).await };
        self.read_one(request, answer, ask).await
    }
}

/// One page of instances, starting after the token.
fn instances_to_wire(
    page_token: &str,
    state: &CustomerState,
    catalog: &Catalog,
) -> Result<wire::ListInstancesResponse, ServerError> {
    let after = token_parts(page_token)?.map_or(Ok(0), |(_, last)| {
        let bad = |_| ServerError::invalid("page_token", "is not a page token of this list");
        last.parse::<u64>().map_err(bad)
    })?;
    let mut page = Page::new(INSTANCES_PER_CUSTOMER_MAX);
    let later = state.instances.values();
    let is_whole = later
        .filter(|instance| instance.number.get() > after)
        .all(|instance| page.push(instance_to_wire(instance, state, catalog)));
    let last = page.last().filter(|_| !is_whole);
    let next_page_token =
        last.map_or_else(String::new, |last| token_text(0, &last.number.to_string()));
    Ok(wire::ListInstancesResponse {
        instances: page.into_items(),
        next_page_token,
    })
}

fn customer_to_wire(
    partition: PartitionId,
    state: &CustomerState,
    catalog: &Catalog,
    consent: &ConsentReader<'_>,
) -> wire::Customer {
    let statuses = consent.statuses(state).into_iter();
    let CustomerKey {
        workspace,
        customer,
    } = &state.key;
    wire::Customer {
        workspace: workspace.to_string(),
        customer_id: customer.to_string(),
        traits: Some(struct_from_map(&state.profile.traits)),
        traits_json: exact_text(&state.profile.traits),
        lifecycle: state.profile.lifecycle.clone().unwrap_or_default(),
        history: history_to_wire(state, catalog),
        sequence: state.last_sequence.get(),
        updated_at: Some(timestamp_to_wire(state.stamp)),
        instances: u32::try_from(state.instances.len()).unwrap_or(u32::MAX),
        open_effects: u32::try_from(state.outbox.len()).unwrap_or(u32::MAX),
        partition: partition.get(),
        consents: contact::consents_to_wire(&state.contact),
        consent_statuses: statuses.map(contact::status_to_wire).collect(),
        suppressed: contact::suppressed_to_wire(state),
        devices: contact::devices_to_wire(&state.contact),
        segments: segment_ids(state, catalog),
        global_holdout: global_holdout::status(state, catalog),
        caps: Vec::new(),
        event_summaries: Vec::new(),
        predictions: None,
        inside: Vec::new(),
        identifiers: state.identifiers().map(ToString::to_string).collect(),
    }
}

fn segment_ids(state: &CustomerState, catalog: &Catalog) -> Vec<String> {
    let segments = state.segments(&catalog.conditions);
    let ids = segments.iter().filter_map(Value::as_text);
    ids.map(str::to_owned).collect()
}

fn summaries_to_wire(state: &CustomerState) -> Vec<wire::HistoryAggregate> {
    let summaries = state
        .summaries
        .by_name
        .iter()
        .map(|(name, it)| wire::HistoryAggregate {
            label: name.to_string(),
            count: it.n_events,
            first: Some(timestamp_to_wire(it.first)),
            last: Some(timestamp_to_wire(it.last)),
            sum: String::new(),
        });
    summaries.collect()
}

/// The aggregates with their labels; those that no published version reads any more have none and
/// are left out.
fn history_to_wire(state: &CustomerState, catalog: &Catalog) -> Vec<wire::HistoryAggregate> {
    let spec = |id: &AggregateId| {
        catalog
            .aggregates
            .values()
            .flatten()
            .find(|spec| spec.id == *id)
    };
    state
        .history
        .iter()
        .filter_map(|(id, aggregate)| {
            let spec = spec(id)?;
            Some(wire::HistoryAggregate {
                label: spec.label.clone(),
                count: aggregate.n_events,
                first: aggregate.first.map(timestamp_to_wire),
                last: aggregate.last.map(timestamp_to_wire),
                sum: if spec.property.is_some() {
                    decimal_text(aggregate.sum_nanos)
                } else {
                    String::new()
                },
            })
        })
        .collect()
}
