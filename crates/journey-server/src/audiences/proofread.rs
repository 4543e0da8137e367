//! `Proofread`: reviews a broadcast in one pass over the customers, in slot order and within the
//! background budget. Counts the recipients, and groups their copies by problem.

use std::sync::Arc;
use std::time::Duration;

use journey_analysis::audiences::count::{add_reach, address_hash, check_sendable};
use journey_analysis::requests::{admitted_workspace, no_journey};
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::{ExpectedSend, ProofreadCopy, ReviewOutcome};
use journey_model::{Catalog, EntryTrigger, Plan};
use journey_node::catalogs;
use journey_node::convert::customer_key;
use journey_node::error::{ServerError, internal};
use journey_node::node::Node;
use journey_node::paging::not_of_this_list;
use journey_node::router::route::Routed;
use journey_node::router::scope::{RequestScope, peer_request};
use journey_node::work_budget::WorkKind;
use journey_partition::OperationPreview;
use journey_proto::v1::audience_service_client::AudienceServiceClient;
use journey_proto::v1::{
    BrokenLink, ChannelPace, ProblemGroup, ProofreadRequest, ProofreadResponse,
};
use journey_types::{Channel, JourneyId, N_SLOTS, Slot, WorkspaceId, slot_of};
use journey_wire::{add_proofreading, timestamp_to_wire};
use tokio::time::Instant;
use tonic::Status;

use super::pace;
use crate::limits::{
    COMPILE_MEMORY_BYTES, PROOFREAD_EXAMPLE_CHARS_MAX, PROOFREAD_PAGE_MAX,
    PROOFREAD_SKIPS_PER_YIELD, SCAN_MEMORY_BYTES,
};
use crate::operations::edit::catalog_with;
use crate::request_memory::admit_call;
use crate::slot_scan::{SlotScan, count_page, slot_of_token, token_of_slot};

/// A valid request.
struct Call<'c> {
    node: &'c Node,
    scope: &'c RequestScope,
    request: &'c ProofreadRequest,
    /// The published documents with those of the request.
    catalog: Arc<Catalog>,
    workspace: WorkspaceId,
    plan: Arc<Plan>,
    /// The limits of the message's channels, without counts.
    channels: Vec<ChannelPace>,
}

/// Proofreads one page of customers, or one customer.
pub(super) async fn page(
    node: &Node,
    scope: &RequestScope,
    request: &ProofreadRequest,
) -> Result<ProofreadResponse, Status> {
    let workspace = admitted_workspace(scope, &request.workspace)?;
    let size_bytes = if request.files.is_empty() {
        SCAN_MEMORY_BYTES
    } else {
        COMPILE_MEMORY_BYTES
    };
    let _memory = admit_call(node, scope, size_bytes).await?;
    let catalog = match &request.files[..] {
        [] => catalogs::current(node).await?.1,
        files => Arc::new(Box::pin(catalog_with(node, &scope.workspaces, files)).await?),
    };
    let own = catalog.within(&workspace).serving(&workspace);
    let id = JourneyId::new(&request.journey).ok();
    let plan = id.and_then(|id| own.newest_plan(&id).cloned());
    let plan = plan.ok_or_else(|| no_journey(&request.journey))?;
    let is_bulk = |it: &EntryTrigger| matches!(it, EntryTrigger::Api | EntryTrigger::Schedule(_));
    if plan.entry.len() != 1 || !is_bulk(&plan.entry[0].trigger) || plan.messages().count() != 1 {
        let text = "is not a broadcast, which has one `api` or `schedule` trigger and one message";
        return Err(ServerError::invalid("journey", text).into());
    }
    if let Some(audience) = &plan.entry[0].condition {
        check_sendable(node, audience, node.catalog().within(&workspace))?;
    }
    let channels = plan.messages().flat_map(|(_, message)| &message.channels);
    let (policies, purpose) = (&own.policies, &plan.policy.purpose);
    let channels = channels.map(|name| pace::of_channel(node, policies, &workspace, purpose, name));
    let call = Call {
        channels: channels.collect(),
        node,
        scope,
        request,
        catalog,
        workspace,
        plan,
    };
    let mut page = call.empty_page();
    let add = |more| {
        add_proofreading(&mut page, more);
        page.next_page_token.clone()
    };
    let (first, time_max) = call.start()?;
    count_page(
        node,
        scope,
        first,
        time_max,
        |at, end| call.scan(at, end),
        add,
    )
    .await?;
    if !request.customer_id.is_empty() {
        page.next_page_token.clear();
    }
    let end = slot_of_token(&page.next_page_token)?.map_or(N_SLOTS, Slot::get);
    page.progress = f64::from(end) / f64::from(N_SLOTS);
    page.untracked = own.is_untracked(&call.plan);
    if let Some(audience) = &mut page.audience {
        audience.progress = page.progress;
    }
    if request.page_token.is_empty() {
        page.broken_links = broken_links(node, &own, &call.plan);
    }
    Ok(page)
}

/// The broken links and missing images in the templates, which all copies share.
fn broken_links(node: &Node, catalog: &Catalog, plan: &Plan) -> Vec<BrokenLink> {
    let mut links: Vec<BrokenLink> = Vec::new();
    let mut add = |url: &str, message: &str, fix: &str| {
        if links.iter().all(|known| known.url != url) {
            let (url, problem) = (url.to_owned(), format!("{message}; {fix}"));
            links.push(BrokenLink { url, problem });
        }
    };
    for (field, source) in catalog.message_sources(plan) {
        for (range, message, fix) in journey_content::broken_links(field, source) {
            add(&source[range], &message, &fix);
        }
        for (path, message, fix) in crate::images::missing(node, source) {
            add(&path, &message, fix);
        }
    }
    links
}

impl Call<'_> {
    fn empty_page(&self) -> ProofreadResponse {
        ProofreadResponse {
            audience: Some(Default::default()),
            channels: self.channels.clone(),
            ..Default::default()
        }
    }

    /// The first slot, and the time for further ones.
    fn start(&self) -> Result<(Slot, Duration), ServerError> {
        let (id, token) = (&self.request.customer_id, &self.request.page_token);
        if !id.is_empty() {
            let key = customer_key(&self.request.workspace, id);
            let key = key.map_err(|it| ServerError::invalid("customer_id", it.to_string()))?;
            return Ok((slot_of(self.node.cluster_key(), &key), Duration::ZERO));
        }
        let first = slot_of_token(token)?.or(Slot::new(0).filter(|_| token.is_empty()));
        Ok((first.ok_or_else(not_of_this_list)?, PROOFREAD_PAGE_MAX))
    }

    /// Proofreads adjacent slots of one partition until the deadline.
    async fn scan(&self, first: Slot, deadline: Instant) -> Result<ProofreadResponse, Status> {
        let (node, partition) = (self.node, self.node.partition_of_slot(first));
        let call = |channel| {
            let mut request = peer_request(self.request.clone(), &[partition]);
            request.get_mut().page_token = token_of_slot(first);
            self.scope.workspaces.mark(&mut request);
            let mut service = AudienceServiceClient::new(channel);
            async move { service.proofread(request).await }
        };
        let handle = match node.route_with(self.scope, partition, call).await? {
            Routed::Local(handle) => handle,
            Routed::Forwarded(page) => return Ok(page),
        };
        let preview = handle.preview(Arc::clone(&self.catalog)).await;
        let preview = Box::new(preview.map_err(|_| node.not_leader(partition))?);
        let mut scan = SlotScan::new(node, &handle, first, Some(deadline));
        let (mut page, only) = (self.empty_page(), &self.request.customer_id);
        let work = async {
            let mut n_skipped = 0;
            while let Some(batch) = scan.next_batch().await? {
                for customer in &batch {
                    let key = customer.key();
                    if key.workspace == self.workspace
                        && (only.is_empty() || key.customer.as_str() == only)
                        && let Some(state) = customer.state().map_err(internal)?
                        && state.is_person()
                    {
                        n_skipped += 1;
                        let is_member = self.add(&preview, &state, &mut page);
                        if is_member || n_skipped == PROOFREAD_SKIPS_PER_YIELD {
                            n_skipped = 0;
                            // The budget can rest only between two polls.
                            tokio::task::yield_now().await;
                        }
                    }
                }
            }
            Ok::<_, ServerError>(())
        };
        node.work_budget().pace(WorkKind::Simulation, work).await?;
        page.next_page_token = scan.finish()?;
        Ok(page)
    }

    /// Adds a customer to a page. Returns whether the customer is in the audience.
    fn add(
        &self,
        preview: &OperationPreview,
        state: &CustomerState,
        page: &mut ProofreadResponse,
    ) -> bool {
        self.add_queued(state, page);
        let audience = page.audience.get_or_insert_default();
        audience.scanned += 1;
        let review = preview.review(state, &self.plan);
        audience.failed += u64::from(review.is_err());
        let Ok(Some(review)) = review else {
            return false;
        };
        audience.matching += 1;
        // A waiting copy with this address then counts as a duplicate.
        let served = review.served_address.map(address_hash);
        audience.address_hashes.extend(served);
        match &review.outcome {
            ReviewOutcome::Unreachable(reach) => add_reach(audience, *reach),
            ReviewOutcome::Finished => audience.finished += 1,
            ReviewOutcome::TimePassed => audience.time_passed += 1,
            ReviewOutcome::OtherPath => audience.other_path += 1,
            ReviewOutcome::Unsent => audience.unsent += 1,
            ReviewOutcome::HeldBack => audience.held_back += 1,
            ReviewOutcome::Sent(send) => {
                add_reach(audience, send.reach);
                audience
                    .address_hashes
                    .extend(send.address.map(address_hash));
                add_send(page, send);
            }
        }
        for step in review.assumed_steps.iter().map(ToString::to_string) {
            if !page.assumed_steps.contains(&step) {
                page.assumed_steps.push(step);
            }
        }
        // An edit does not change the copies that have left.
        let is_edit = !self.request.files.is_empty() && self.request.customer_id.is_empty();
        let is_unaffected = is_edit && review.outcome == ReviewOutcome::Finished;
        if let Some(copy) = review.copy.filter(|_| !is_unaffected) {
            page.unsent += u64::from(!matches!(review.outcome, ReviewOutcome::Sent(_)));
            self.add_copy(state, copy, page);
        }
        true
    }

    /// Counts the customer's messages of other journeys, which share the limits of their channel.
    fn add_queued(&self, state: &CustomerState, page: &mut ProofreadResponse) {
        for row in state.outbox.values() {
            if row.journey != self.plan.journey
                && !self.catalog.is_paused(&row.journey)
                && let Some(channel) = row.destination.channel()
                && let Some(pace) = pace_of(page, channel)
            {
                pace.queued += 1;
            }
        }
    }

    fn add_copy(&self, state: &CustomerState, copy: ProofreadCopy, page: &mut ProofreadResponse) {
        let plan = &*self.plan;
        page.copies += 1;
        page.unchecked += u64::from(copy.is_unchecked);
        for (problem, detail) in &copy.problems {
            let code = problem.code();
            match page.groups.iter_mut().find(|it| it.problem == code) {
                Some(group) => group.count += 1,
                None => page.groups.push(ProblemGroup {
                    problem: code.to_owned(),
                    count: 1,
                    excluded: plan.messages().any(|(_, it)| it.skip_if.contains(problem)),
                    example_customer_id: state.key.customer.to_string(),
                    example: detail.chars().take(PROOFREAD_EXAMPLE_CHARS_MAX).collect(),
                }),
            }
        }
        let is_example = !self.request.customer_id.is_empty();
        if let Some(stored) = copy.rendered.filter(|_| is_example) {
            let (catalog, purpose) = (self.catalog.within(&self.workspace), &plan.policy.purpose);
            let fields = journey_dry_run::compose_sample(catalog, &copy.channel, &stored, purpose);
            page.message.extend(fields);
        }
    }
}

fn pace_of<'p>(page: &'p mut ProofreadResponse, channel: &Channel) -> Option<&'p mut ChannelPace> {
    page.channels
        .iter_mut()
        .find(|pace| pace.channel == channel.as_str())
}

fn add_send(page: &mut ProofreadResponse, send: &ExpectedSend) {
    if let Some(pace) = pace_of(page, &send.channel) {
        pace.copies += 1;
    }
    if let Some(reason) = &send.deferred_by {
        *page.deferred.entry(reason.clone()).or_default() += 1;
    }
    page.late += u64::from(send.is_late);
    let at = timestamp_to_wire(send.at);
    if page
        .starts_at
        .is_none_or(|start| at.seconds < start.seconds)
    {
        page.starts_at = Some(at);
    }
    if page.ends_at.is_none_or(|end| at.seconds > end.seconds) {
        page.ends_at = Some(at);
    }
}
