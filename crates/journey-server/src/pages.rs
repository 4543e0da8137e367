//! Lists the customers of a workspace across all partitions, one page per call.
//!
//! A list runs in slot order, so it returns each customer once even if slots move between pages.

mod cursor;

use std::sync::Arc;

use futures::future::BoxFuture;
use journey_analysis::limits::SEARCH_PAGE_MAX;
use journey_customer::kernel::{CustomerState, Projection};
use journey_model::Catalog;
use journey_node::error::{ServerError, internal};
use journey_node::node::Node;
use journey_node::paging::{Page, not_of_this_list, page_size};
use journey_node::router::scope::{RequestScope, peer_request};
use journey_node::routes::{Leader, Target};
use journey_node::work_budget::WorkKind;
use journey_partition::{OperationPreview, PartitionHandle, ScannedCustomer};
use journey_transport::CallChannel;
use journey_types::{CustomerId, CustomerKey, PartitionId, Slot, WorkspaceId, slot_of};
use prost::Message;
use tokio::time::Instant;
use tonic::{Request, Response, Status};

use self::cursor::Cursor;
use crate::limits::{CUSTOMERS_LOOKED_AT_PER_PAGE, INDEX_ENTRIES_PER_CUSTOMER};
use crate::slot_scan::SlotScan;

/// The items of a page, and the token of the next page.
pub(crate) type Found<T> = (Vec<T>, String);

/// What a list selects from each customer.
pub(crate) trait Selection: Sync {
    /// The entry of one customer.
    type Item: Message;
    /// Whether a page ends after [`SEARCH_PAGE_MAX`], even if it is empty.
    const HAS_DEADLINE: bool = true;

    fn workspace(&self) -> &WorkspaceId;

    /// Whether the list has this kind of record.
    fn includes(state: &CustomerState) -> bool {
        state.is_person()
    }

    /// Whether [`Self::matches`] evaluates a condition.
    fn needs_evaluator(&self, _is_sweeping: bool) -> bool {
        false
    }

    /// The data that [`Self::matches`] reads. With `None`, the list decodes every customer.
    fn projection(&self, _source: &Source<'_>) -> Option<Projection> {
        None
    }

    /// Whether [`Self::select`] reads more than the projection.
    fn needs_whole_customer(&self) -> bool {
        true
    }

    /// Whether [`Self::select`] reads the message history.
    fn needs_messages(&self) -> bool {
        false
    }

    /// Whether the partition is known to have no match.
    fn is_empty_in(&self, _partition: &PartitionHandle) -> bool {
        false
    }

    /// The list's filter.
    fn matches(&self, _source: &Source<'_>, _state: &CustomerState) -> bool {
        true
    }

    /// The entry of a customer who passes the filter.
    fn select(&self, source: &Source<'_>, state: &CustomerState) -> Option<Self::Item>;

    fn customer_id(item: &Self::Item) -> &str;

    /// Requests the same list from another node. The request holds the page size and token.
    fn forward(
        &self,
        channel: CallChannel,
        page: Request<(u32, String)>,
    ) -> BoxFuture<'_, Result<Response<Found<Self::Item>>, Status>>;
}

/// The partition that is being scanned.
pub(crate) struct Source<'s> {
    pub(crate) partition: PartitionId,
    pub(crate) catalog: &'s Catalog,
    /// Whether the customers may lack the memberships of new segments.
    pub(crate) is_sweeping: bool,
    pub(crate) evaluator: Option<Box<OperationPreview>>,
}

/// Returns the page with this size and token. A forwarded request covers only adjacent slots of one
/// partition.
pub(crate) async fn page<S: Selection>(
    node: &Node,
    scope: &RequestScope,
    selection: &S,
    size: u32,
    token: &str,
) -> Result<Found<S::Item>, Status> {
    let mut listing = Listing {
        node,
        selection,
        page: Page::new(page_size(size)?),
        cursor: Cursor::parse(token)?,
        n_scanned: 0,
        deadline: S::HAS_DEADLINE.then(|| Instant::now() + SEARCH_PAGE_MAX),
    };
    while !listing.page.is_full() {
        let partition = listing.owner();
        let next = match node.reader_of(scope, partition).await? {
            Target::Here(handle) => {
                let scan = Box::pin(listing.scan(&handle));
                node.work_budget().pace(WorkKind::Query, scan).await?
            }
            Target::There(leader) => listing.forward(partition, leader).await?,
        };
        if listing.page.is_full() {
            break;
        }
        let Some(next) = next else {
            return Ok((listing.page.into_items(), String::new()));
        };
        listing.cursor = Cursor::Slot(next);
        if scope.is_forwarded || listing.deadline.is_some_and(|it| Instant::now() > it) {
            break;
        }
    }
    let token = listing.cursor.token();
    Ok((listing.page.into_items(), token))
}

/// A page while it is filled.
struct Listing<'l, S: Selection> {
    node: &'l Node,
    selection: &'l S,
    page: Page<S::Item>,
    /// The position up to which the page is complete.
    cursor: Cursor,
    /// The effort of scanning the workspace's customers so far, in index entries.
    n_scanned: usize,
    deadline: Option<Instant>,
}

impl<S: Selection> Listing<'_, S> {
    /// Scans adjacent slots from the cursor. Returns the next slot, unless the page is full or the
    /// list has ended.
    async fn scan(&mut self, handle: &PartitionHandle) -> Result<Option<Slot>, ServerError> {
        let (selection, partition) = (self.selection, handle.partition());
        let mut scan = SlotScan::new(self.node, handle, self.slot(), self.deadline);
        if let Cursor::After(customer) = &self.cursor {
            scan.skip_through(&self.key_of(customer));
        }
        if selection.is_empty_in(handle) {
            return scan.next_slot();
        }
        let (workspace, catalog) = (selection.workspace(), self.node.catalog());
        let mut source = Source {
            partition,
            catalog: catalog.within(workspace),
            is_sweeping: handle.n_sweeps() < catalog.n_sweeps(),
            evaluator: None,
        };
        if selection.needs_evaluator(source.is_sweeping) {
            let preview = handle.preview(Arc::clone(&catalog)).await;
            source.evaluator = Some(Box::new(
                preview.map_err(|_| self.node.not_leader(partition))?,
            ));
        }
        let projection = selection.projection(&source);
        if projection.is_some() {
            scan = scan.indexed();
        }
        while let Some(batch) = scan.next_batch().await? {
            for scanned in batch.iter().filter(|it| it.key().workspace == *workspace) {
                let item = match &projection {
                    Some(projection) => self.select_projected(handle, &source, scanned, projection),
                    None => self.select_whole(handle, &source, scanned),
                };
                self.take(scanned.key().customer.clone(), item?);
                if self.page.is_full() {
                    return Ok(None);
                }
            }
        }
        scan.next_slot()
    }

    fn select_projected(
        &mut self,
        handle: &PartitionHandle,
        source: &Source<'_>,
        scanned: &ScannedCustomer,
        projection: &Projection,
    ) -> Result<Option<S::Item>, ServerError> {
        let state = scanned.projected(projection).map_err(internal)?;
        match state.filter(|state| self.selection.matches(source, state)) {
            Some(_) if self.selection.needs_whole_customer() => {
                self.select_whole(handle, source, scanned)
            }
            state => {
                self.n_scanned += 1;
                Ok(state.and_then(|state| self.selection.select(source, &state)))
            }
        }
    }

    fn select_whole(
        &mut self,
        handle: &PartitionHandle,
        source: &Source<'_>,
        scanned: &ScannedCustomer,
    ) -> Result<Option<S::Item>, ServerError> {
        self.n_scanned += INDEX_ENTRIES_PER_CUSTOMER;
        let (selection, state) = (self.selection, scanned.state().map_err(internal)?);
        let is_listed = |state: &Arc<_>| S::includes(state) && selection.matches(source, state);
        let Some(mut state) = state.filter(is_listed) else {
            return Ok(None);
        };
        if source.is_sweeping {
            let (catalog, cluster_key) = (self.node.catalog(), self.node.cluster_key());
            state = Arc::new(state.with_new_segments(&catalog, cluster_key));
        }
        if selection.needs_messages() {
            return Ok(selection.select(source, &*handle.stored_messages().include(&state)?));
        }
        Ok(selection.select(source, &state))
    }

    /// Runs [`Self::scan`] on another node.
    async fn forward(
        &mut self,
        partition: PartitionId,
        leader: Leader,
    ) -> Result<Option<Slot>, Status> {
        let size = u32::try_from(self.page.n_left()).unwrap_or(u32::MAX);
        let (selection, token) = (self.selection, self.cursor.token());
        let call =
            |channel| selection.forward(channel, peer_request((size, token.clone()), &[partition]));
        let (items, next_token) = self.node.forward(partition, leader, call).await?;
        for item in items {
            let customer =
                CustomerId::new(S::customer_id(&item)).map_err(|_| not_of_this_list())?;
            self.take(customer, Some(item));
        }
        if self.page.is_full() || next_token.is_empty() {
            return Ok(None);
        }
        match Cursor::parse(&next_token)? {
            Cursor::Slot(next) => Ok(Some(next)),
            cursor @ Cursor::After(_) => {
                self.cursor = cursor;
                self.page.end();
                Ok(None)
            }
        }
    }

    /// Moves the cursor past a customer. An item that does not fit starts the next page.
    fn take(&mut self, customer: CustomerId, item: Option<S::Item>) {
        if item.is_none_or(|item| self.page.push(item)) {
            self.cursor = Cursor::After(customer);
        }
        if self.n_scanned >= CUSTOMERS_LOOKED_AT_PER_PAGE * INDEX_ENTRIES_PER_CUSTOMER {
            self.page.end();
        }
    }

    fn owner(&self) -> PartitionId {
        self.node.partition_of_slot(self.slot())
    }

    fn slot(&self) -> Slot {
        match &self.cursor {
            Cursor::Slot(slot) => *slot,
            Cursor::After(customer) => slot_of(self.node.cluster_key(), &self.key_of(customer)),
        }
    }

    fn key_of(&self, customer: &CustomerId) -> CustomerKey {
        CustomerKey {
            workspace: self.selection.workspace().clone(),
            customer: customer.clone(),
        }
    }
}
