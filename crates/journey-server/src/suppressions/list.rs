//! Lists suppressed addresses by scanning the address records of one partition after another.

use journey_customer::CustomerState;
use journey_node::error::{ServerError, internal};
use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::paging::{Page, not_of_this_list, page_size, token_parts, token_text};
use journey_node::router::scope::{RequestScope, peer_request};
use journey_node::routes::Target;
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_proto::v1::suppression_service_client::SuppressionServiceClient;
use journey_transport::CallChannel;
use journey_types::{AddressId, CustomerId, CustomerKey, PartitionId};
use tonic::Status;

use super::filter::Filter;
use super::records::{find, suppression_to_wire};
use crate::limits::CUSTOMERS_LOOKED_AT_PER_PAGE;
use crate::scan::next_batch;

/// Looks up one address, with the customers who have it.
pub(super) async fn look_up(
    node: &Node,
    filter: &Filter,
    address: &str,
) -> Result<wire::ListSuppressionsResponse, Status> {
    let found = find(node, &filter.workspace, address).await?;
    let entry = found.and_then(|(_, state)| {
        let holders = state.addresses.current_holders();
        Some(wire::AddressEntry {
            customer_ids: holders.map(ToString::to_string).collect(),
            ..entry_of(&state, filter)?
        })
    });
    let entry = entry.filter(|it| !it.suppressions.is_empty() || !it.customer_ids.is_empty());
    Ok(wire::ListSuppressionsResponse {
        entries: entry.into_iter().collect(),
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
    let (first, mut after) = token_parts(&request.page_token)?.unwrap_or_default();
    let mut scan = Scan {
        page: Page::new(page_size(request.page_size)?),
        position: String::new(),
        n_scanned: 0,
    };
    let mut walk = node.walk(scope, first);
    while let Some(partition) = walk.next_partition().await? {
        if scan.page.is_full() {
            break;
        }
        let after = std::mem::take(&mut after);
        match node.reader_of(scope, partition).await? {
            Target::Here(handle) => scan.read_local(&handle, &after, filter).await?,
            Target::There(leader) => {
                let request = wire::ListSuppressionsRequest {
                    page_size: u32::try_from(scan.page.n_left()).unwrap_or(u32::MAX),
                    page_token: token_text(partition.get(), &after),
                    ..request.clone()
                };
                let call = |channel: CallChannel| {
                    let request = peer_request(request.clone(), &[partition]);
                    let mut service = SuppressionServiceClient::new(channel)
                        .max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX);
                    async move { service.list_suppressions(request).await }
                };
                let remote = node.forward(partition, leader, call).await?;
                scan.add_remote(partition, remote);
            }
            Target::Nowhere => return Err(node.not_leader(partition).into()),
        }
    }
    if !scan.page.is_full() {
        scan.position.clear();
    }
    Ok(wire::ListSuppressionsResponse {
        entries: scan.page.into_items(),
        next_page_token: scan.position,
        scanned: u32::try_from(scan.n_scanned).unwrap_or(u32::MAX),
    })
}

/// A page while it is being filled.
struct Scan {
    page: Page<wire::AddressEntry>,
    /// The token of the last record that is on the page or does not match.
    position: String,
    n_scanned: usize,
}

impl Scan {
    async fn read_local(
        &mut self,
        handle: &PartitionHandle,
        after: &str,
        filter: &Filter,
    ) -> Result<(), ServerError> {
        let after = (!after.is_empty()).then(|| CustomerId::new(after));
        let after = after.transpose().map_err(|_| not_of_this_list())?;
        // All address records share one reserved workspace.
        let records = AddressId::new(Default::default()).record_key().workspace;
        let after = after.map(|customer| CustomerKey {
            workspace: records.clone(),
            customer,
        });
        let mut scan = handle.scan(after.as_ref());
        while let Some(batch) = next_batch(&mut scan).await? {
            for record in batch.iter().filter(|it| it.key().workspace == records) {
                let (key, state) = (record.key(), record.state().map_err(internal)?);
                let entry = state.and_then(|it| entry_of(&it, filter));
                let entry = entry.filter(|it| !it.suppressions.is_empty());
                if entry.is_none_or(|entry| self.page.push(entry)) {
                    self.position = token_text(handle.partition().get(), key.customer.as_str());
                }
                self.count(1);
                if self.page.is_full() {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    fn add_remote(&mut self, partition: PartitionId, remote: wire::ListSuppressionsResponse) {
        for entry in remote.entries {
            let position = token_text(partition.get(), &entry.address_id);
            if self.page.push(entry) {
                self.position = position;
            }
        }
        if !self.page.is_full() {
            if remote.next_page_token.is_empty() {
                self.position = token_text(partition.get() + 1, "");
            } else {
                self.position = remote.next_page_token;
                self.page.end();
            }
        }
        self.count(remote.scanned as usize);
    }

    const fn count(&mut self, n_records: usize) {
        self.n_scanned += n_records;
        if self.n_scanned >= CUSTOMERS_LOOKED_AT_PER_PAGE {
            self.page.end();
        }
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
