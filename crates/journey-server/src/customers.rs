//! Reads customers from committed state: profile, instances, timeline, pages.

mod contact;
mod explain;
mod inside;
mod one;
mod timeline;

use std::sync::Arc;

use journey_customer::{CustomerState, Instance};
use journey_model::Catalog;
use journey_node::convert::{decimal_text, exact_text, workspace_id};
use journey_node::error::{ServerError, internal};
use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::paging::{Page, page_size, token_parts, token_text};
use journey_node::router::scope::{RequestScope, peer_request};
use journey_node::routes::Target;
use journey_partition::Remembered;
use journey_proto::v1 as wire;
use journey_proto::v1::customer_service_client::CustomerServiceClient;
use journey_proto::v1::customer_service_server::CustomerService;
use journey_transport::CallChannel;
use journey_types::limits::INSTANCES_PER_CUSTOMER_MAX;
use journey_types::{
    AggregateId, ConditionId, CustomerId, CustomerKey, PartitionId, Value, WorkspaceId,
};
use journey_wire::{struct_from_map, timestamp_to_wire};
use tonic::{Request, Response, Status};

use self::inside::Place;
use crate::limits::CUSTOMERS_LOOKED_AT_PER_PAGE;
use crate::scan::next_batch;
use crate::segments;
use crate::waits_for::{waits, waits_text};

/// Implements `CustomerService`.
#[derive(Debug, Clone)]
pub(crate) struct CustomerApi {
    node: Arc<Node>,
}

/// The position at which a listing continues.
struct ScanStart {
    partition: PartitionId,
    /// `None` starts at the first customer of the partition.
    after: Option<CustomerId>,
}

impl CustomerApi {
    pub(crate) const fn new(node: Arc<Node>) -> Self {
        Self { node }
    }

    /// Scans one partition and adds the matching customers to the page.
    async fn fill(
        &self,
        scope: &RequestScope,
        start: ScanStart,
        wanted: &Wanted,
        listing: &mut Listing,
    ) -> Result<(), Status> {
        let ScanStart { partition, after } = start;
        let handle = match self.node.reader_of(scope, partition).await? {
            Target::Here(handle) => handle,
            Target::There(leader) => {
                let after = after.as_ref().map_or("", CustomerId::as_str);
                let request = wire::ListCustomersRequest {
                    page_size: u32::try_from(listing.page.n_left()).unwrap_or(u32::MAX),
                    page_token: token_text(partition.get(), after),
                    ..wanted.request.clone()
                };
                let call = |channel| {
                    let request = peer_request(request.clone(), &[partition]);
                    async move { service(channel).list_customers(request).await }
                };
                let answered = self.node.forward(partition, leader, call).await?;
                for customer in answered.customers {
                    let at = token_text(partition.get(), &customer.customer_id);
                    listing.take(at, Some(customer));
                }
                if !listing.page.is_full() && !answered.next_page_token.is_empty() {
                    listing.looked_at = answered.next_page_token;
                    listing.page.end();
                }
                return Ok(());
            }
            Target::Nowhere => return Err(self.node.not_leader(partition).into()),
        };
        if wanted
            .place
            .as_ref()
            .is_some_and(|it| it.is_empty_in(&handle))
        {
            return Ok(());
        }
        let catalog = self.node.catalog();
        let catalog = catalog.within(&wanted.workspace);
        let after = after.map(|customer| CustomerKey {
            workspace: wanted.workspace.clone(),
            customer,
        });
        let mut scan = handle.scan(after.as_ref());
        while let Some(batch) = next_batch(&mut scan).await? {
            for scanned in batch
                .iter()
                .filter(|it| it.key().workspace == wanted.workspace)
            {
                let state = scanned.state().map_err(internal)?;
                let customer = state.and_then(|it| wanted.shown(partition, &it, catalog));
                let token = token_text(partition.get(), scanned.key().customer.as_str());
                listing.take(token, customer);
                if listing.page.is_full() {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    async fn list_customers_once(
        &self,
        scope: &RequestScope,
        request: &wire::ListCustomersRequest,
    ) -> Result<wire::ListCustomersResponse, Status> {
        let n_max = page_size(request.page_size)?;
        let workspace = workspace_id(&request.workspace)
            .map_err(|error| ServerError::invalid("workspace", error.to_string()))?;
        scope.workspaces.admit(&workspace)?;
        let catalog = self.node.catalog().serving(&workspace);
        let condition = match request.segment.as_str() {
            "" => None,
            segment => Some(segments::condition_of(&catalog, segment)?),
        };
        let place = inside::place_of(&catalog, request)?;
        let (first, after) = match token_parts(&request.page_token)? {
            None => (PartitionId::new(0), None),
            Some((partition, customer)) => (PartitionId::new(partition), Some(customer)),
        };
        let after = after.filter(|after| !after.is_empty());
        let mut after = after
            .map(CustomerId::new)
            .transpose()
            .map_err(|error| ServerError::invalid("page_token", error.to_string()))?;
        let wanted = Wanted {
            request: request.clone(),
            workspace,
            condition,
            place,
        };
        let mut listing = Listing::new(n_max);
        let partitions = self.node.partition_ids();
        for partition in partitions.filter(|of| *of >= first && scope.means(*of)) {
            let after = after.take();
            let start = ScanStart { partition, after };
            self.fill(scope, start, &wanted, &mut listing).await?;
            if listing.page.is_full() {
                break;
            }
        }
        let is_last = !listing.page.is_full();
        Ok(wire::ListCustomersResponse {
            customers: listing.page.into_items(),
            next_page_token: if is_last {
                String::new()
            } else {
                listing.looked_at
            },
        })
    }

    /// The customer with what is kept of it for people.
    fn remembered(&self, state: Arc<CustomerState>) -> Result<Remembered, ServerError> {
        let handle = self.node.partition(self.node.partition_of(&state.key));
        let read = handle.map(|handle| handle.remembered(&state.key, self.node.now()));
        let found = read.transpose().map_err(internal)?.flatten();
        // A replica that has just left has nothing beside what was read of it.
        Ok(found.unwrap_or_else(|| Remembered {
            state,
            segments: Vec::new(),
            is_cut: true,
        }))
    }
}

/// Which customers a list is of.
struct Wanted {
    request: wire::ListCustomersRequest,
    workspace: WorkspaceId,
    /// What they have to meet.
    condition: Option<ConditionId>,
    /// Where they have to be.
    place: Option<Place>,
}

impl Wanted {
    /// The customer as the list shows it, if it is one of those that are meant.
    fn shown(
        &self,
        partition: PartitionId,
        state: &CustomerState,
        catalog: &Catalog,
    ) -> Option<wire::Customer> {
        let mut condition = self.condition.iter();
        if !state.is_person() || !condition.all(|condition| state.standing.met.contains(condition))
        {
            return None;
        }
        let inside = self.place.as_ref().map(|place| {
            let instances = place.instances_of(state);
            instances
                .map(|it| instance_to_wire(it, state, catalog))
                .collect::<Vec<_>>()
        });
        if inside.as_ref().is_some_and(Vec::is_empty) {
            return None;
        }
        let customer = match self.request.only_ids {
            true => wire::Customer {
                customer_id: state.key.customer.to_string(),
                partition: partition.get(),
                ..Default::default()
            },
            false => customer_to_wire(partition, state, catalog),
        };
        Some(wire::Customer {
            inside: inside.unwrap_or_default(),
            ..customer
        })
    }
}

/// A page while it is filled. Of a segment it may take many customers to find a few.
struct Listing {
    page: Page<wire::Customer>,
    /// The token of the last customer that was looked at.
    looked_at: String,
    n_looked_at: usize,
}

impl Listing {
    const fn new(n_max: usize) -> Self {
        Self {
            page: Page::new(n_max),
            looked_at: String::new(),
            n_looked_at: 0,
        }
    }

    /// How many more customers may be looked at for it.
    const fn n_to_look_at(&self) -> usize {
        CUSTOMERS_LOOKED_AT_PER_PAGE.saturating_sub(self.n_looked_at)
    }

    /// Takes note of a customer, and puts it on the page if it is one of those that are meant. What
    /// has no room begins the next page.
    fn take(&mut self, at: String, customer: Option<wire::Customer>) {
        if customer.is_none_or(|customer| self.page.push(customer)) {
            self.looked_at = at;
            self.n_looked_at += 1;
        }
        if self.n_to_look_at() == 0 {
            self.page.end();
        }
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
            let catalog = catalog.within(&state.key.workspace);
            let customer = customer_to_wire(partition, &state, catalog);
            let caps = contact::caps_to_wire(&state, catalog, self.node.now());
            Ok(wire::GetCustomerResponse {
                customer: Some(wire::Customer { caps, ..customer }),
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
        let request = request.into_inner();
        let read = self
            .node
            .read(&scope, || self.list_customers_once(&scope, &request));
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

    async fn get_timeline(
        &self,
        request: Request<wire::GetTimelineRequest>,
    ) -> Result<Response<wire::GetTimelineResponse>, Status> {
        let answer = |request: &_, _, state| timeline::answer(&self.remembered(state)?, request);
        let ask =
            |mut service: Service, request| async move { service.get_timeline(request).await };
        self.read_one(request, answer, ask).await
    }

    async fn explain_customer(
        &self,
        request: Request<wire::ExplainCustomerRequest>,
    ) -> Result<Response<wire::ExplainCustomerResponse>, Status> {
        let answer = |request: &wire::ExplainCustomerRequest, _, state| {
            let remembered = self.remembered(state)?;
            let catalog = self.node.catalog();
            let catalog = catalog.within(&remembered.state.key.workspace);
            explain::answer(&remembered, catalog, &request.journey, self.node.now())
        };
        let ask =
            |mut service: Service, request| async move { service.explain_customer(request).await };
        self.read_one(request, answer, ask).await
    }
}

/// The instances behind a token, as many as a page takes.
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
) -> wire::Customer {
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
        suppressed: contact::suppressed_to_wire(state),
        segments: segment_ids(state, catalog),
        caps: Vec::new(),
        inside: Vec::new(),
        identifiers: state.identifiers().map(ToString::to_string).collect(),
    }
}

fn segment_ids(state: &CustomerState, catalog: &Catalog) -> Vec<String> {
    let segments = state.segments(&catalog.conditions);
    let ids = segments.iter().filter_map(Value::as_text);
    ids.map(str::to_owned).collect()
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

fn instance_to_wire(
    instance: &Instance,
    state: &CustomerState,
    catalog: &Catalog,
) -> wire::Instance {
    let waits = waits(instance, state, catalog);
    wire::Instance {
        number: instance.number.get(),
        journey: instance.journey.to_string(),
        version: instance.version.get(),
        key: instance.key.clone().unwrap_or_default(),
        state: instance.state_word().to_owned(),
        step: instance.step.to_string(),
        entered_at: Some(timestamp_to_wire(instance.entered_at)),
        step_entered_at: Some(timestamp_to_wire(instance.step_entered_at)),
        parked_reason: instance.parked.clone().unwrap_or_default(),
        waits_for: waits_text(&waits),
        waits,
        next_timer_at: instance
            .wait
            .timers
            .iter()
            .map(|timer| timer.due_at)
            .min()
            // In a pause nobody knows when.
            .filter(|_| !catalog.is_paused(&instance.journey))
            .filter(|_| !state.steering.pauses.contains_key(&instance.number))
            .map(timestamp_to_wire),
        vars: Some(struct_from_map(&instance.vars)),
        vars_json: exact_text(&instance.vars),
    }
}
