//! Customers that wait in a journey for the whole resize.

use anyhow::ensure;
use journey_client::wire::event_result::Status;
use journey_client::{ClusterClient, wire};
use tests::wait_while_it_moves;

use crate::world::{counts, event, publish};

const JOURNEY: &str = "\
journey: onboarding
entry: [ { event: signed_up } ]
steps:
  wait: { wait_until: [ { event: confirmed, next: end }, { after: 30d, next: end } ] }
";
/// Events per call, so that a large population takes little memory.
const BATCH: usize = 5_000;

pub(super) struct Population {
    n_customers: u32,
}

impl Population {
    pub(super) async fn enroll(nodes: &ClusterClient, n_customers: u32) -> anyhow::Result<Self> {
        publish(&nodes.client().await?, JOURNEY).await?;
        send_to_all(nodes, "resident", n_customers, "signed_up", "1").await?;
        Ok(Self { n_customers })
    }

    /// Checks that each customer still has its event ID and its instance. Returns the number of
    /// customers that are now in a new partition.
    pub(super) async fn check(self, nodes: &ClusterClient, n_before: u32) -> anyhow::Result<u32> {
        let mut n_moved = 0;
        for result in send_to_all(nodes, "resident", self.n_customers, "signed_up", "1").await? {
            ensure!(result.status() == Status::Duplicate, "lost: {result:?}");
            n_moved += u32::from(result.partition >= n_before);
        }
        ensure!(n_moved > self.n_customers / 2, "only {n_moved} moved");
        let n = u64::from(self.n_customers);
        let waiting = counts(&nodes.client().await?, "onboarding").await?;
        ensure!((waiting.entered, waiting.active) == (n, n), "{waiting:?}");
        send_to_all(nodes, "resident", self.n_customers, "confirmed", "2").await?;
        let done = wait_completed(nodes, "onboarding", n).await?;
        ensure!((done.active, done.timers_fired) == (0, 0), "{done:?}");
        Ok(n_moved)
    }
}

/// Sends one event to each of the customers `{prefix}0`, `{prefix}1` and so on.
pub(super) async fn send_to_all(
    nodes: &ClusterClient,
    prefix: &str,
    n_customers: u32,
    name: &str,
    id: &str,
) -> anyhow::Result<Vec<wire::EventResult>> {
    let mut results = Vec::new();
    for first in (0..n_customers).step_by(BATCH) {
        let batch = (first..n_customers).take(BATCH);
        let events = batch.map(|n| event(&format!("{prefix}{n}"), id, name));
        results.extend(
            nodes
                .ingest(events.collect(), wire::IngestMode::Live)
                .await?,
        );
    }
    let failed = results.iter().find(|it| it.status() == Status::Rejected);
    ensure!(failed.is_none(), "{name} failed: {failed:?}");
    Ok(results)
}

/// Waits until the journey has exactly `n` instances, all of them completed.
pub(super) async fn wait_completed(
    nodes: &ClusterClient,
    journey: &str,
    n: u64,
) -> anyhow::Result<wire::JourneyCounts> {
    let waited = wait_while_it_moves(journey, || async {
        let counts = counts(&nodes.client().await.ok()?, journey).await.ok()?;
        Some(n.saturating_sub(counts.completed))
    });
    let waited = waited.await;
    let counts = counts(&nodes.client().await?, journey).await?;
    let is_exact = (counts.entered, counts.completed) == (n, n);
    ensure!(is_exact, "{n} instances expected: {waited:?}, {counts:?}");
    Ok(counts)
}
