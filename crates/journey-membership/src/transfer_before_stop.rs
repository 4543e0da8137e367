//! Before a node stops, what it leads goes to nodes that stay.
//!
//! A node alone, and the last ones of a cluster that is stopped as a whole, wait for nobody.

use std::time::Duration;

use journey_node::local_partitions::LocalPartitions;
use tokio::time::{sleep, timeout};

use crate::bulk_transfer::{BulkTransfer, TransferTargets};
use crate::local_member::LocalMember;

/// How long all of it may take: a node may lead a hundred partitions, and whoever stops it waits
/// ten seconds or thirty.
const TRANSFER_ALL_MAX: Duration = Duration::from_secs(5);
/// Nodes that are told to stop together are told so within that time; after it they know it of one
/// another.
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
