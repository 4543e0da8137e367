//! Lists suppressed addresses by scanning the address records.

use std::sync::atomic::{AtomicU32, Ordering};

use futures::future::BoxFuture;
use journey_customer::kernel::CustomerState;
use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::suppression_service_client::SuppressionServiceClient;
use journey_transport::CallChannel;
use journey_types::{AddressId, WorkspaceId};
use tonic::{Request, Response, Status};

use super::filter::Filter;
use super::records::{find, suppression_to_wire};
use crate::pages::{self, Found, Selection, Source};

/// Looks up one address, with the customers who have it.
pub(super) async fn look_up(
    node: &Node,
    filter: &Filter,
    address: &str,
) -> Result<wire::ListSuppressionsResponse, Status> {
    let found = find(node, &filter.workspace, address).await?;
    let entries = found.into_iter().filter_map(|(_, state)| {
        let holders = state.addresses.current_holders();
        Some(wire::AddressEntry {
            customer_ids: holders.map(ToString::to_string).collect(),
            ..entry_of(&state, filter)?
        })
    });
    let (suppressed, others): (Vec<_>, Vec<_>) =
        entries.partition(|it| !it.suppressions.is_empty());
    let in_use = others
        .into_iter()
        .find(|it| suppressed.is_empty() && !it.customer_ids.is_empty());
    Ok(wire::ListSuppressionsResponse {
        entries: suppressed.into_iter().chain(in_use).collect(),
        ..Default::default()
    })
}

/// Scans from the page token until the page is full or the scan limit is reached.
pub(super) async fn page(
    node: &Node,
    scope: &RequestScope,
    filter: &Filter,
    request: &wire::ListSuppressionsRequest,
) -> Result<wire::ListSuppressionsResponse, Status> {
    let selection = Suppressed {
        request,
        filter,
        records: AddressId::new(Default::default()).record_key().workspace,
        n_scanned: AtomicU32::new(0),
    };
    let (entries, next_page_token) = pages::page(
        node,
        scope,
        &selection,
        request.page_size,
        &request.page_token,
    )
    .await?;
    Ok(wire::ListSuppressionsResponse {
        entries,
        next_page_token,
        scanned: selection.n_scanned.into_inner(),
    })
}

/// Replaces an address id, or the address id at the end of a page token. Other text stays as it is.
pub(super) fn replace_id(text: &mut String, replace: impl FnOnce(AddressId) -> AddressId) {
    let start = text.rfind('/').map_or(0, |slash| slash + 1);
    if let Ok(id) = text[start..].parse::<AddressId>() {
        text.replace_range(start.., &replace(id).to_string());
    }
}

/// Selects the address records that have a matching suppression.
struct Suppressed<'s> {
    request: &'s wire::ListSuppressionsRequest,
    filter: &'s Filter,
    /// The reserved workspace of all address records.
    records: WorkspaceId,
    n_scanned: AtomicU32,
}

impl Selection for Suppressed<'_> {
    type Item = wire::AddressEntry;

    fn workspace(&self) -> &WorkspaceId {
        &self.records
    }

    fn includes(state: &CustomerState) -> bool {
        state.key.is_address_record()
    }

    fn select(&self, _: &Source<'_>, state: &CustomerState) -> Option<Self::Item> {
        self.n_scanned.fetch_add(1, Ordering::Relaxed);
        entry_of(state, self.filter).filter(|it| !it.suppressions.is_empty())
    }

    fn customer_id(item: &Self::Item) -> &str {
        &item.address_id
    }

    fn forward(
        &self,
        channel: CallChannel,
        page: Request<(u32, String)>,
    ) -> BoxFuture<'_, Result<Response<Found<Self::Item>>, Status>> {
        let request = page.map(|(page_size, page_token)| wire::ListSuppressionsRequest {
            page_size,
            page_token,
            ..self.request.clone()
        });
        let mut service = SuppressionServiceClient::new(channel)
            .max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX);
        Box::pin(async move {
            Ok(service.list_suppressions(request).await?.map(|page| {
                self.n_scanned.fetch_add(page.scanned, Ordering::Relaxed);
                (page.entries, page.next_page_token)
            }))
        })
    }
}

/// The record with its matching suppressions, unless it belongs to another workspace.
fn entry_of(state: &CustomerState, filter: &Filter) -> Option<wire::AddressEntry> {
    let record = state.addresses.record.as_ref();
    let record = record.filter(|it| it.workspace == filter.workspace)?;
    let suppressions = record.restrictions.suppressions.iter();
    let matching = suppressions.filter(|it| filter.matches(it));
    Some(wire::AddressEntry {
        address_id: state.key.customer.to_string(),
        address: record.address.clone().unwrap_or_default(),
        suppressions: matching.map(suppression_to_wire).collect(),
        customer_ids: Vec::new(),
    })
}
