//! Scans the customers of a workspace across all partitions, one page per call.

use futures::future::BoxFuture;
use journey_customer::CustomerState;
use journey_model::Catalog;
use journey_node::error::{ServerError, internal};
use journey_node::node::Node;
use journey_node::paging::{Page, not_of_this_list, page_size, token_parts, token_text};
use journey_node::router::scope::{RequestScope, peer_request};
use journey_node::routes::{Leader, Target};
use journey_partition::{OperationPreview, PartitionHandle};
use journey_types::{CustomerId, CustomerKey, PartitionId, Slot, WorkspaceId};
use prost::Message;
use tokio::time::Instant;
use tonic::{Request, Response, Status};

use super::{Service, service};
use crate::limits::{CUSTOMERS_LOOKED_AT_PER_PAGE, SEARCH_PAGE_MAX};
use crate::scan::next_batch;

/// Starts the token of a page that ended at a slot. The last scanned customer may then belong to
/// another workspace, whose ids must not appear in a token.
const SLOT_TOKEN: &str = "slot:";

/// The items of a page, and the token of the next page.
pub(super) type Found<T> = (Vec<T>, String);

/// What a list selects from each customer.
pub(super) trait Selection: Sync {
    /// The entry of one customer.
    type Item: Message;
    /// Whether a page ends after [`SEARCH_PAGE_MAX`], even if it is empty.
    const HAS_DEADLINE: bool = true;

    fn workspace(&self) -> &WorkspaceId;

    /// Whether [`Self::select`] evaluates a condition.
    fn needs_evaluator(&self) -> bool {
        false
    }

    /// Whether the partition is known to have no match.
    fn is_empty_in(&self, _partition: &PartitionHandle) -> bool {
        false
    }

    fn select(&self, source: &Source<'_>, state: &CustomerState) -> Option<Self::Item>;

    fn customer_id(item: &Self::Item) -> &str;

    /// Requests the same list from another node. The request holds the page size and token.
    fn forward(
        &self,
        service: Service,
        page: Request<(u32, String)>,
    ) -> BoxFuture<'_, Result<Response<Found<Self::Item>>, Status>>;
}

/// The partition that is being scanned.
pub(super) struct Source<'s> {
    pub(super) partition: PartitionId,
    pub(super) catalog: &'s Catalog,
    pub(super) evaluator: Option<Box<OperationPreview>>,
}

/// Where the scan of a partition starts.
#[derive(Default)]
enum Start {
    #[default]
    First,
    After(CustomerId),
    Slot(Slot),
}

impl Start {
    fn of_token(token: &str) -> Result<(PartitionId, Self), ServerError> {
        let of_slot = token.strip_prefix(SLOT_TOKEN);
        let (partition, rest) = token_parts(of_slot.unwrap_or(token))?.unwrap_or_default();
        let start = match of_slot {
            Some(_) => rest.parse().ok().and_then(Slot::new).map(Self::Slot),
            None if rest.is_empty() => Some(Self::First),
            None => CustomerId::new(rest).ok().map(Self::After),
        };
        Ok((
            PartitionId::new(partition),
            start.ok_or_else(not_of_this_list)?,
        ))
    }

    fn token(&self, partition: PartitionId) -> String {
        match self {
            Self::First => token_text(partition.get(), ""),
            Self::After(customer) => token_text(partition.get(), customer.as_str()),
            Self::Slot(slot) => format!("{SLOT_TOKEN}{}:{}", partition.get(), slot.get()),
        }
    }
}

/// Returns the page with this size and token.
pub(super) async fn page<S: Selection>(
    node: &Node,
    scope: &RequestScope,
    selection: &S,
    (size, token): (u32, &str),
) -> Result<Found<S::Item>, Status> {
    let (first, mut start) = Start::of_token(token)?;
    let mut listing = Listing {
        node,
        selection,
        page: Page::new(page_size(size)?),
        next_token: String::new(),
        n_scanned: 0,
        deadline: S::HAS_DEADLINE.then(|| Instant::now() + SEARCH_PAGE_MAX),
    };
    let mut walk = node.walk(scope, first.get());
    while let Some(partition) = walk.next_partition().await? {
        let start = std::mem::take(&mut start);
        if partition > first && listing.is_late() {
            listing.end_at(start.token(partition));
        } else {
            match node.reader_of(scope, partition).await? {
                Target::Here(handle) => listing.scan(&handle, start).await?,
                Target::There(leader) => listing.forward(partition, leader, &start).await?,
                Target::Nowhere => return Err(node.not_leader(partition).into()),
            }
        }
        if listing.page.is_full() {
            return Ok((listing.page.into_items(), listing.next_token));
        }
    }
    Ok((listing.page.into_items(), String::new()))
}

/// A page while it is filled.
struct Listing<'l, S: Selection> {
    node: &'l Node,
    selection: &'l S,
    page: Page<S::Item>,
    next_token: String,
    /// The number of the workspace's customers that were scanned.
    n_scanned: usize,
    deadline: Option<Instant>,
}

impl<S: Selection> Listing<'_, S> {
    async fn scan(&mut self, handle: &PartitionHandle, start: Start) -> Result<(), ServerError> {
        let (selection, partition) = (self.selection, handle.partition());
        if selection.is_empty_in(handle) {
            return Ok(());
        }
        let (workspace, catalog) = (selection.workspace(), self.node.catalog());
        let mut source = Source {
            partition,
            catalog: catalog.within(workspace),
            evaluator: None,
        };
        if selection.needs_evaluator() {
            let preview = handle.preview(std::sync::Arc::clone(&catalog)).await;
            source.evaluator = Some(Box::new(
                preview.map_err(|_| self.node.not_leader(partition))?,
            ));
        }
        let mut scan = match start {
            Start::First => handle.scan(None),
            Start::Slot(slot) => handle.scan_from(slot),
            Start::After(customer) => handle.scan(Some(&CustomerKey {
                workspace: workspace.clone(),
                customer,
            })),
        };
        let mut last_slot = None;
        while let Some(batch) = next_batch(&mut scan).await? {
            for scanned in &batch {
                let slot = scanned.slot();
                if last_slot.replace(slot).is_some_and(|it| it != slot) && self.is_late() {
                    self.end_at(Start::Slot(slot).token(partition));
                } else if scanned.key().workspace == *workspace {
                    let state = scanned
                        .state()
                        .map_err(internal)?
                        .filter(|it| it.is_person());
                    let item = state.and_then(|it| selection.select(&source, &it));
                    self.take(
                        token_text(partition.get(), scanned.key().customer.as_str()),
                        item,
                    );
                }
                if self.page.is_full() {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    async fn forward(
        &mut self,
        partition: PartitionId,
        leader: Leader,
        start: &Start,
    ) -> Result<(), Status> {
        let size = u32::try_from(self.page.n_left()).unwrap_or(u32::MAX);
        let selection = self.selection;
        let call = |channel| {
            let page = peer_request((size, start.token(partition)), &[partition]);
            selection.forward(service(channel), page)
        };
        let (items, next_token) = self.node.forward(partition, leader, call).await?;
        for item in items {
            self.take(
                token_text(partition.get(), S::customer_id(&item)),
                Some(item),
            );
        }
        if !self.page.is_full() && !next_token.is_empty() {
            self.end_at(next_token);
        }
        Ok(())
    }

    /// Counts a scanned customer. An item that does not fit starts the next page.
    fn take(&mut self, token: String, item: Option<S::Item>) {
        if item.is_none_or(|item| self.page.push(item)) {
            self.next_token = token;
            self.n_scanned += 1;
        }
        if self.n_scanned >= CUSTOMERS_LOOKED_AT_PER_PAGE {
            self.page.end();
        }
    }

    fn is_late(&self) -> bool {
        self.deadline.is_some_and(|it| Instant::now() > it)
    }

    fn end_at(&mut self, token: String) {
        self.next_token = token;
        self.page.end();
    }
}

#[cfg(test)]
mod tests {
    use super::Start;

    #[test]
    fn a_token_leads_back_to_its_position() {
        for token in ["3:", "3:ann", "3:slot:1:2", "slot:3:17"] {
            let (partition, start) = Start::of_token(token).unwrap();
            assert_eq!(start.token(partition), token);
        }
        for token in ["ann", "slot:", "slot:3:", "slot:3:65535"] {
            assert!(Start::of_token(token).is_err(), "{token}");
        }
    }
}
