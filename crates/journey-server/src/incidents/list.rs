//! Builds a page of incidents by reading local and remote partitions in order.

use std::collections::BTreeSet;
use std::future::Future;

use journey_customer::kernel::CustomerState;
use journey_node::limits::PAGE_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::paging::{page_size, token_text};
use journey_node::router::route::Routed;
use journey_node::router::scatter::Scatter;
use journey_node::router::scope::{RequestScope, peer_request};
use journey_proto::v1 as wire;
use journey_transport::CallChannel;
use journey_types::PartitionId;
use prost::Message;
use tonic::{Request, Response, Status};

use super::{Customers, Filter, PartitionsMeant, list_start, token_behind_all};

/// A page of dead letters or quarantined commands.
pub(crate) trait Listing: Message + Default {
    /// Number of items on the page.
    fn n(&self) -> usize;

    /// Adds a customer's incidents.
    fn add(&mut self, node: &Node, filter: &Filter, state: &CustomerState);

    /// Appends another node's page and returns its next page token.
    fn append(&mut self, page: Self) -> String;

    /// Removes the repeats of a customer who was found before and after a slot move.
    fn deduplicate(&mut self);

    /// Requests a page from another node.
    fn ask(
        channel: CallChannel,
        request: Request<wire::ListSetAsideRequest>,
    ) -> impl Future<Output = Result<Response<Self>, Status>> + Send;
}

/// Returns one page and the next page token. The partitions in `empty` are not read.
pub(crate) async fn list_page<L: Listing>(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ListSetAsideRequest,
    empty: &BTreeSet<PartitionId>,
) -> Result<(L, String), Status> {
    let (mut page, token) = gather::<L>(node, scope, request, empty).await?;
    page.deduplicate();
    Ok((page, token))
}

/// Keeps the first item with each ID.
pub(crate) fn keep_first<T>(items: &mut Vec<T>, id_of: impl Fn(&T) -> String) {
    let mut seen = BTreeSet::new();
    items.retain(|item| seen.insert(id_of(item)));
}

async fn gather<L: Listing>(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ListSetAsideRequest,
    empty: &BTreeSet<PartitionId>,
) -> Result<(L, String), Status> {
    let n_max = page_size(request.page_size)?;
    let filter = Filter::of(scope, request.filter.clone())?;
    let (first, mut after) = list_start(&request.page_token)?;
    let mut page = L::default();
    let mut size_bytes = 0;
    let mut partitions = PartitionsMeant::of(node, scope, &filter, first);
    while let Some(partition) = partitions.next_partition().await? {
        let n_left = n_max.saturating_sub(page.n());
        if n_left == 0 || size_bytes >= PAGE_SIZE_BYTES_MAX {
            return Ok((page, token_text(partition.get(), "")));
        }
        let after = std::mem::take(&mut after);
        if empty.contains(&partition) {
            continue;
        }
        let call = |channel| {
            let request = wire::ListSetAsideRequest {
                page_size: u32::try_from(n_left).unwrap_or(u32::MAX),
                page_token: token_text(partition.get(), &after),
                filter: request.filter.clone(),
            };
            L::ask(channel, peer_request(request, &[partition]))
        };
        match node.route_with(scope, partition, call).await? {
            Routed::Local(handle) => {
                let mut customers = Customers::of(&handle, &filter, &after)?;
                while let Some((token, state)) = customers.next(node)? {
                    let mut of_customer = L::default();
                    of_customer.add(node, &filter, &state);
                    size_bytes += of_customer.encoded_len();
                    page.append(of_customer);
                    if page.n() >= n_max || size_bytes >= PAGE_SIZE_BYTES_MAX {
                        return Ok((page, token));
                    }
                }
            }
            Routed::Forwarded(found) => {
                let found_bytes = found.encoded_len();
                if page.n() > 0 && size_bytes + found_bytes > PAGE_SIZE_BYTES_MAX {
                    // All of it goes on the next page.
                    return Ok((page, token_text(partition.get(), &after)));
                }
                size_bytes += found_bytes;
                let next = page.append(found);
                if !next.is_empty() {
                    return Ok((page, next));
                }
            }
        }
    }
    Ok((page, String::new()))
}

/// Requests an empty page with only the totals from the other partition leaders.
pub(crate) async fn sums_elsewhere<L: Listing>(
    node: &Node,
    scatter: &Scatter,
) -> Result<Vec<L>, Status> {
    // Any workspace that the caller can access works, because the page has no items.
    let workspace = scatter.workspaces.list().into_iter().next();
    let filter = wire::SetAsideFilter {
        workspace: workspace.unwrap_or_default(),
        ..Default::default()
    };
    let request = wire::ListSetAsideRequest {
        page_token: token_behind_all(),
        filter: Some(filter),
        ..Default::default()
    };
    scatter.ask(node, &request, L::ask).await
}
