//! Maintains the events that this node has received: the live view and the rejected events.

use std::sync::Arc;
use std::time::Duration;

use journey_node::coordinator::SharedValue;
use journey_node::erasure_counts;
use journey_node::job::{Job, JobSpec, Next};
use journey_node::node::Node;
use journey_node::received::erasure::{flush, named_partitions, remove_erased_by, remove_expired};
use journey_proto::internal::Topic;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::parts::JobParts;

/// Interval between writes. A crash loses the rejected events of at most this interval. A request
/// never waits for a write, because its duration would reveal a hidden rejection to a browser key.
const WRITE_INTERVAL: Duration = Duration::from_secs(1);

/// Minimum and maximum interval between checks for erased customers.
const CHECK_INTERVALS: (Duration, Duration) = (Duration::from_secs(2), Duration::from_secs(30));

/// The interval as a multiple of a check's duration, which bounds the load on partition leaders.
const REST_PER_CHECK: u32 = 10;

/// Ends unused live views, removes expired events, and writes the rejected events to disk.
#[derive(Clone)]
pub(crate) struct RejectedEventWriter(pub(crate) Arc<Node>);

impl Job for RejectedEventWriter {
    fn spec(&self) -> JobSpec {
        JobSpec::new("rejected-events")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        self.0.live_events().expire();
        remove_expired(&self.0);
        if let Err(error) = flush(&self.0).await {
            tracing::warn!(%error, "failed to write rejected events; retrying");
        }
        Next::After(WRITE_INTERVAL)
    }
}

/// Removes the received events of erased customers.
#[derive(Clone)]
pub(crate) struct RejectedEventErasure {
    node: Arc<Node>,
    counts: SharedValue,
}

impl RejectedEventErasure {
    pub(crate) fn new(parts: &JobParts) -> Self {
        let coordinator = &parts.coordinator;
        Self {
            node: Arc::clone(&parts.node),
            counts: coordinator.value(Topic::ErasureCounts, CHECK_INTERVALS.0),
        }
    }
}

impl Job for RejectedEventErasure {
    fn spec(&self) -> JobSpec {
        JobSpec::new("rejected-events-erasure")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let node = &*self.node;
        let named_at = Instant::now();
        let mut partitions = named_partitions(node);
        let mut busy = named_at.elapsed();
        partitions.extend(self.counts.requested());
        if partitions.is_empty() {
            return Next::After(CHECK_INTERVALS.0);
        }
        let compute = Box::pin(async { Ok(erasure_counts::poll(node, &partitions).await) });
        let (counts, _) = self.counts.next(&partitions, compute).await;
        let (counts, started_at) = (counts.ok(), Instant::now());
        if let Err(status) = remove_erased_by(node, counts.as_ref()).await {
            tracing::debug!(%status, "erasure check of rejected events postponed");
        }
        busy += started_at.elapsed();
        Next::After((busy * REST_PER_CHECK).clamp(CHECK_INTERVALS.0, CHECK_INTERVALS.1))
    }

    async fn changed(&mut self) {
        self.counts.newly_requested().await;
    }
}
