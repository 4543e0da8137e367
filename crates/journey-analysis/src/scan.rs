//! Reads a partition's customer scan from an async task.

use journey_node::error::ServerError;
use journey_node::limits::CUSTOMERS_READ_AT_ONCE;
use journey_partition::{CustomerScan, ScannedCustomer};

/// Returns the next customers, or `None` at the end. Yields to other tasks after a full batch.
pub async fn next_batch(
    scan: &mut CustomerScan,
) -> Result<Option<Vec<ScannedCustomer>>, ServerError> {
    let batch: Result<Vec<_>, _> = scan.take(CUSTOMERS_READ_AT_ONCE).collect();
    let batch = batch.map_err(|error| ServerError::Internal {
        reason: error.to_string(),
    })?;
    if batch.len() == CUSTOMERS_READ_AT_ONCE {
        tokio::task::yield_now().await;
    }
    Ok(Some(batch).filter(|batch| !batch.is_empty()))
}
