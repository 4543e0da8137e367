//! Lists the erased customers of a partition that this node leads.

use std::sync::Arc;

use journey_customer::kernel::CustomerState;
use journey_partition::{Erasures, PartitionHandle};
use journey_proto::internal::{ErasedIdentifier, RelayRequest, RelayResponse};

use crate::error::{ServerError, internal};
use crate::limits::PAGE_SIZE_MAX;

/// Returns a partition's erasures. Reads on a blocking thread.
///
/// # Errors
/// When the replica cannot be read.
pub async fn found_in(handle: PartitionHandle) -> Result<Arc<Erasures>, ServerError> {
    let found = tokio::task::spawn_blocking(move || handle.erasures()).await;
    found.map_err(internal)?.map_err(internal)
}

/// Whether this is the record of an address that is stored only as a hash, because its last holder
/// was erased. The record of an address that no customer ever had is also without holders.
pub(crate) fn is_erased_address(state: &CustomerState) -> bool {
    let addresses = &state.addresses;
    let has_no_text = addresses
        .record
        .as_ref()
        .is_some_and(|it| it.address.is_none());
    addresses.holders.is_empty() && has_no_text && !state.identity.disowned.is_empty()
}

/// Some of those who were erased from a partition that is led here.
pub(super) async fn page(
    handle: PartitionHandle,
    request: &RelayRequest,
) -> Result<RelayResponse, ServerError> {
    let found = found_in(handle).await?;
    let since = found
        .customers()
        .filter(|it| it.at.unix_ms() >= request.since_ms);
    let page = since
        .skip(usize::try_from(request.skip).unwrap_or(usize::MAX))
        .take(PAGE_SIZE_MAX);
    let erased = page.map(|it| ErasedIdentifier {
        workspace: it.customer.workspace.to_string(),
        customer_id: it.customer.customer.to_string(),
        through: it.through.get(),
        at_ms: it.at.unix_ms(),
        disowned_by: it.disowned_by.map(|id| id.to_string()).unwrap_or_default(),
    });
    Ok(RelayResponse {
        erased: erased.collect(),
        ..Default::default()
    })
}
