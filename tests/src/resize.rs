//! Resizes a cluster, and waits for the result.

use std::time::Duration;

use anyhow::Context as _;
use journey_client::{ClusterClient, wire};

use crate::wait::wait_while_it_moves;

/// A status request polls every node, so frequent requests would slow the resize down.
const STATUS_INTERVAL: Duration = Duration::from_millis(150);

/// Grows the cluster at these addresses to `n_partitions`, and waits until the resize has finished.
///
/// # Errors
/// If the cluster rejects the resize, or stops making progress.
///
/// # Cancel safety
/// The resize continues.
pub async fn resize(addresses: &[String], n_partitions: u32) -> anyhow::Result<()> {
    start_resize(addresses, n_partitions).await?;
    wait_resized(addresses, n_partitions).await
}

/// Starts a resize.
///
/// # Errors
/// If the cluster rejects it.
///
/// # Cancel safety
/// The resize may have started.
pub async fn start_resize(addresses: &[String], n_partitions: u32) -> anyhow::Result<()> {
    let request = wire::ResizeClusterRequest {
        partitions: n_partitions,
        dry_run: false,
    };
    let nodes = ClusterClient::new(addresses.to_vec())?;
    let started = nodes.repeat(|client| async move { client.resize_cluster(request).await });
    started.await.context("starting a resize")?;
    Ok(())
}

/// Waits until the cluster has `n_partitions` and no resize is in progress.
///
/// # Errors
/// If the resize stops making progress.
///
/// # Cancel safety
/// Safe.
pub async fn wait_resized(addresses: &[String], n_partitions: u32) -> anyhow::Result<()> {
    wait_for_slots_left(addresses, n_partitions, 0).await
}

/// Waits until a resize to `n_partitions` has at most `percent` of its slots left to move. With 0,
/// waits until the resize has finished.
///
/// # Errors
/// If the resize stops making progress.
///
/// # Cancel safety
/// Safe.
pub async fn wait_for_slots_left(
    addresses: &[String],
    n_partitions: u32,
    percent: u32,
) -> anyhow::Result<()> {
    let nodes = ClusterClient::new(addresses.to_vec())?;
    let status = || async {
        let client = nodes.client().await.ok()?;
        let status = client.get_status(wire::GetStatusRequest::default()).await;
        status.ok()
    };
    let waited = wait_while_it_moves("slots of a resize", || async {
        tokio::time::sleep(STATUS_INTERVAL).await;
        let status = status().await?;
        let Some(progress) = status.resize else {
            // A node that has not yet learned of the resize reports none either.
            return (status.partitions?.total == n_partitions).then_some(0);
        };
        let n_left = progress.slots_total.saturating_sub(progress.slots_moved) + 1;
        let n_allowed = progress.slots_total * percent / 100;
        Some(u64::from(n_left.saturating_sub(n_allowed)))
    });
    match waited.await {
        Ok(()) => Ok(()),
        Err(error) => Err(error.context(format!("{:?}", status().await))),
    }
}
