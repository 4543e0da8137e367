//! Transfers a node's leaderships to the remaining nodes before shutdown.
//!
//! A single node does not wait, and neither do the last nodes in a full cluster shutdown.

use std::time::Duration;

use journey_node::local_partitions::LocalPartitions;
use tokio::time::{sleep, timeout};

use crate::bulk_transfer::{BulkTransfer, TransferTargets};
use crate::local_member::LocalMember;

/// Timeout for all transfers. A node may lead 100 partitions, and shutdown grace periods are
/// typically 10 or 30 seconds.
const TRANSFER_ALL_MAX: Duration = Duration::from_secs(5);
/// Delay before the transfers, so that nodes that are stopped together learn of each other's
/// shutdown.
const TOGETHER_MAX: Duration = Duration::from_millis(100);

/// Transfers everything that this node leads.
pub async fn transfer_all(own: &LocalMember, partitions: &LocalPartitions) {
    let Some(bulk_transfer) = BulkTransfer::of(own, partitions) else {
        return;
    };
    let transferred = async {
        sleep(TOGETHER_MAX).await;
        bulk_transfer.run(TransferTargets::Anybody).await
    };
    match timeout(TRANSFER_ALL_MAX, transferred).await {
        Ok(n_transferred) => {
            tracing::info!(n_handed_over = n_transferred, "leaderships transferred")
        }
        Err(_) => tracing::warn!("not all leaderships were transferred in time"),
    }
}

const _: () = assert!(
    TOGETHER_MAX.as_millis() < TRANSFER_ALL_MAX.as_millis(),
    "there is time for the hand-overs themselves"
);
