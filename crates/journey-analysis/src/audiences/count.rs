//! `CountAudience`: scans the customers in slot order.
//!
//! A page ends at a slot. Each slot is therefore counted exactly once, also during a resize, and
//! the slots so far are a uniform sample of all customers.

use std::sync::Arc;

use journey_customer::kernel::{CustomerState, Projection};
use journey_customer::messaging::Reach;
use journey_customer::messaging::engagement::metric_named;
use journey_expression::{AggregateNeed, Expression};
use journey_model::Catalog;
use journey_node::error::{ServerError, internal};
use journey_node::node::Node;
use journey_node::paging::not_of_this_list;
use journey_node::router::scope::{RequestScope, peer_request};
use journey_node::routes::{Leader, Target};
use journey_partition::{OperationPreview, PartitionHandle, ScannedCustomer};
use journey_proto::v1 as wire;
use journey_proto::v1::audience_service_client::AudienceServiceClient;
use journey_types::{AddressId, Channel, N_SLOTS, Slot, Value, WorkspaceId};
use journey_wire::{add_audience, deduplicate_audience};
use tokio::time::Instant;
use tonic::Status;

use super::archived_events::ArchivedEvents;
use super::history::{Backfill, check_segments, is_backfilling, new_aggregates};
use super::limits::{
    ADDRESS_HASHES_MAX, CHANNELS_MAX, SAMPLE_CUSTOMERS_MAX, SAMPLE_TEXT_CHARS_MAX,
};
use crate::limits::SEARCH_PAGE_MAX;
use crate::requests::{admitted_workspace, compile_condition, unrecorded_history};
use crate::scan::next_batch;

/// A page while it is counted.
struct Count<'c> {
    node: &'c Node,
    request: &'c wire::CountAudienceRequest,
    workspace: WorkspaceId,
    catalog: Arc<Catalog>,
    condition: Option<Expression>,
    /// Set if the condition reads unpublished aggregates.
    backfill: Option<Backfill>,
    channels: Vec<Channel>,
    deadline: Instant,
    page: wire::CountAudienceResponse,
}

/// Counts the matching customers of one page.
pub async fn page(
    node: &Node,
    archived: &ArchivedEvents,
    scope: &RequestScope,
    request: &wire::CountAudienceRequest,
) -> Result<wire::CountAudienceResponse, Status> {
    let workspace = admitted_workspace(scope, &request.workspace)?;
    if request.sample_size > SAMPLE_CUSTOMERS_MAX {
        let text = format!("is more than {SAMPLE_CUSTOMERS_MAX}");
        return Err(ServerError::invalid("sample_size", text).into());
    }
    let (mut next, channels) = (
        slot_of_token(&request.page_token)?,
        channels(&request.channels)?,
    );
    let (condition, needs) = compile(node, request, &workspace)?;
    let mut backfill = None;
    if !needs.is_empty() {
        // The customer remembers messages, so only events need the archive.
        let mut of_events = needs.clone();
        of_events.retain(|need| metric_named(need.event.as_str()).is_none());
        let events = match of_events.as_slice() {
            [] => Arc::default(),
            of_events => archived.collect(node, &workspace, of_events).await?,
        };
        backfill = Some(Backfill::new(&node.catalog(), &workspace, &needs, events));
    }
    let mut count = Count {
        node,
        request,
        workspace,
        catalog: node.catalog(),
        condition,
        backfill,
        channels,
        deadline: Instant::now() + SEARCH_PAGE_MAX,
        page: wire::CountAudienceResponse::default(),
    };
    loop {
        let partition = node.partition_of_slot(next);
        let end = match node.reader_of(scope, partition).await? {
            Target::Here(handle) => count.scan(&handle, next).await?,
            Target::There(leader) => count.forward(leader, next).await?,
        };
        count.page.progress = f64::from(end) / f64::from(N_SLOTS);
        deduplicate_audience(&mut count.page);
        let Some(slot) = Slot::new(end) else {
            return Ok(count.page);
        };
        if scope.is_forwarded || count.is_full() {
            count.page.next_page_token = end.to_string();
            return Ok(count.page);
        }
        next = slot;
    }
}

fn slot_of_token(token: &str) -> Result<Slot, ServerError> {
    let number = match token {
        "" => Some(0),
        token => token.parse().ok(),
    };
    number.and_then(Slot::new).ok_or_else(not_of_this_list)
}

fn channels(names: &[String]) -> Result<Vec<Channel>, ServerError> {
    if names.len() > CHANNELS_MAX {
        let text = format!("has more than {CHANNELS_MAX} entries");
        return Err(ServerError::invalid("channels", text));
    }
    let default = names.is_empty().then_some("email");
    let channels = names.iter().map(String::as_str).chain(default);
    let channels: Result<_, _> = channels.map(Channel::new).collect();
    channels.map_err(|error| ServerError::invalid("channels", error.to_string()))
}

/// The condition, and the aggregates that it needs beyond the published ones.
fn compile(
    node: &Node,
    request: &wire::CountAudienceRequest,
    workspace: &WorkspaceId,
) -> Result<(Option<Expression>, Vec<AggregateNeed>), ServerError> {
    let source = request.condition.trim();
    if source.is_empty() {
        return Ok((None, Vec::new()));
    }
    let catalog = node.catalog().within(workspace).serving(workspace);
    let condition = compile_condition(source, &catalog)?;
    // A purpose asks what a send would do.
    if !request.purpose.is_empty() {
        check_sendable(node, &condition, &catalog)?;
    }
    let needs = new_aggregates(node, &condition, &catalog)?;
    Ok((Some(condition), needs))
}

/// Rejects an audience that a launch would reject, or for which it would select the wrong customers.
pub fn check_sendable(
    node: &Node,
    condition: &Expression,
    catalog: &Catalog,
) -> Result<(), ServerError> {
    // A turn counts the customer's own messages before it evaluates a condition.
    let mut needs = unrecorded_history(condition, catalog).into_iter();
    if let Some(need) = needs.find(|need| metric_named(need.event.as_str()).is_none()) {
        let reason = format!(
            "no published segment or journey counts `{}` events in this way; publish a segment \
             with this condition, and send to that segment",
            need.event
        );
        return Err(ServerError::Precondition { reason });
    }
    check_segments(condition, catalog, |id| is_backfilling(node, id))
}

impl Count<'_> {
    /// Whether the page ends at the next slot.
    fn is_full(&self) -> bool {
        Instant::now() > self.deadline || self.page.address_hashes.len() >= ADDRESS_HASHES_MAX
    }

    /// Counts adjacent slots of one partition. Returns the first slot that is left.
    async fn scan(&mut self, handle: &PartitionHandle, first: Slot) -> Result<u16, ServerError> {
        let (node, partition) = (self.node, handle.partition());
        let slots_before = move |end: u16| (first.get()..end).filter_map(Slot::new);
        let other = slots_before(N_SLOTS).find(|it| node.partition_of_slot(*it) != partition);
        let mut end = other.map_or(N_SLOTS, Slot::get);
        let planned = self.backfill.as_ref().map(|it| Arc::clone(&it.catalog));
        let preview = handle
            .preview(planned.unwrap_or_else(|| node.catalog()))
            .await;
        let preview = Box::new(preview.map_err(|_| node.not_leader(partition))?);
        let moves_before = handle.moves();
        let projection = self.projection(&preview);
        let (mut scan, mut current) = (handle.scan_from(first), first);
        if projection.is_some() {
            scan = scan.indexed();
        }
        'scan: while let Some(batch) = next_batch(&mut scan).await? {
            for customer in &batch {
                let slot = customer.slot();
                if slot.get() >= end || (slot != current && self.is_full()) {
                    end = end.min(slot.get());
                    break 'scan;
                }
                current = slot;
                if customer.key().workspace == self.workspace {
                    self.add(&preview, customer, projection.as_ref())?;
                }
            }
        }
        // A scan skips the slots that are moving.
        let moves = handle.moves();
        let is_whole = slots_before(end).all(|it| moves_before.serves(it) && moves.serves(it));
        if is_whole && end > first.get() {
            Ok(end)
        } else {
            Err(ServerError::SlotMoving)
        }
    }

    /// The data that the condition reads, or `None` if the count needs whole customers.
    fn projection(&self, preview: &OperationPreview) -> Option<Projection> {
        match &self.condition {
            Some(_) if self.backfill.is_some() => None,
            Some(condition) => preview.with_inputs(Projection::default(), condition),
            None => self.request.purpose.is_empty().then(Projection::default),
        }
    }

    fn add(
        &mut self,
        preview: &OperationPreview,
        customer: &ScannedCustomer,
        projection: Option<&Projection>,
    ) -> Result<(), ServerError> {
        let read = customer.projected(projection.unwrap_or(&Projection::default()));
        let Some(mut state) = read.map_err(internal)? else {
            return Ok(());
        };
        if let Some(backfill) = &self.backfill {
            state = backfill.apply(preview, state);
        }
        let page = &mut self.page;
        page.scanned += 1;
        let condition = self.condition.as_ref();
        match condition.map_or(Ok(true), |it| preview.satisfies(&state, it)) {
            Ok(true) => page.matching += 1,
            Ok(false) => return Ok(()),
            Err(error) => {
                page.failed += 1;
                if page.condition_error.is_empty() {
                    page.condition_error = error.reason;
                }
                return Ok(());
            }
        }
        let needs_sample = page.sample.len() < self.request.sample_size as usize;
        if projection.is_none() {
            self.add_member(preview, &state);
        } else if (needs_sample || !self.request.purpose.is_empty())
            && let Some(whole) = customer.state().map_err(internal)?
        {
            self.add_member(preview, &whole);
        }
        Ok(())
    }

    /// Adds a matching customer to the sample, and counts whether a message would reach it.
    fn add_member(&mut self, preview: &OperationPreview, state: &CustomerState) {
        let page = &mut self.page;
        if page.sample.len() < self.request.sample_size as usize {
            page.sample.push(member(state));
        }
        if self.request.purpose.is_empty() {
            return;
        }
        add_reach(
            page,
            preview.reach(state, &self.request.purpose, &self.channels),
        );
        if self.request.deduplicate {
            let (catalog, key) = (&*self.catalog, self.node.cluster_key());
            let address =
                state.broadcast_address(&self.request.purpose, &self.channels, catalog, key);
            page.address_hashes.extend(address.map(address_hash));
        }
    }

    /// Adds a page from the leader of a slot. Returns the first slot that is left.
    async fn forward(&mut self, leader: Leader, first: Slot) -> Result<u16, Status> {
        let partition = self.node.partition_of_slot(first);
        let request = wire::CountAudienceRequest {
            page_token: first.get().to_string(),
            ..self.request.clone()
        };
        let call = |channel| {
            let request = peer_request(request.clone(), &[partition]);
            async move {
                let mut service = AudienceServiceClient::new(channel);
                service.count_audience(request).await
            }
        };
        let other: wire::CountAudienceResponse = self.node.forward(partition, leader, call).await?;
        let end = match other.next_page_token.as_str() {
            "" => N_SLOTS,
            token => slot_of_token(token)?.get(),
        };
        add_audience(&mut self.page, other);
        self.page.sample.truncate(self.request.sample_size as usize);
        Ok(end)
    }
}

/// Counts a matching customer with this outcome.
pub const fn add_reach(page: &mut wire::CountAudienceResponse, reach: Reach) {
    match reach {
        Reach::NoConsent => page.no_consent += 1,
        Reach::NoAddress => page.no_address += 1,
        Reach::Suppressed => page.suppressed += 1,
        Reach::HeldOut => page.held_out += 1,
        Reach::Paused => page.paused += 1,
        Reach::Reachable => page.reachable += 1,
        Reach::Unverified => {
            page.reachable += 1;
            page.unverified += 1;
        }
    }
}

/// The last eight bytes of an address id. The API masks them for callers without the role `care`.
#[must_use]
pub fn address_hash(address: AddressId) -> u64 {
    u64::from_be_bytes(*address.bytes().last_chunk().expect("an id has ten bytes"))
}

fn member(state: &CustomerState) -> wire::AudienceMember {
    let text = |name: &str| state.profile.traits.get(name).and_then(Value::as_text);
    let parts: Vec<&str> = ["first_name", "last_name"]
        .into_iter()
        .filter_map(text)
        .collect();
    let short = |text: &str| text.chars().take(SAMPLE_TEXT_CHARS_MAX).collect::<String>();
    wire::AudienceMember {
        customer_id: state.key.customer.to_string(),
        name: short(text("name").unwrap_or(&parts.join(" "))),
        email: short(text("email").unwrap_or_default()),
    }
}
