//! Backfills new aggregates in the partitions that this node leads, a few at a time.
//!
//! The archive is read backwards from behind the publish, and each customer is sent its matching
//! events, the newest first. A customer records from which event on an aggregate counts, so an
//! interrupted backfill can start again.
//!
//! After a resize, a customer's earlier events are in the archives of lower partitions. A partition
//! that has lost slots therefore waits for the higher partitions, and then sends them these events.

pub(crate) mod pass;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use journey_consensus::MetadataState;
use journey_customer::profile::EarlierEvents;
use journey_node::archive::archive_of;
use journey_node::archive::backfill_delivery::BackfillTarget;
use journey_node::archive::backfill_requests::BackfillRequest;
use journey_node::archive::moved::{n_founded_partitions, was_resized};
use journey_node::error::ServerError;
use journey_node::job::{Job, JobSpec, Next, Scope, next_change};
use journey_node::limits::ADOPTION_TIMEOUT;
use journey_node::node::Node;
use journey_partition::PartitionHandle;
use journey_types::{CatalogRevision, PartitionId, Timestamp};
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

use self::pass::Pass;
use crate::customer_pass::postponed;

/// Interval between checks for pending backfills, such as after a leader change or a failure.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// An archive that cannot be read waits for an operator, and every attempt is an error in the log.
pub(crate) const UNREADABLE_PAUSE: Duration = Duration::from_secs(60);

/// Partitions that are backfilled at once, so that reads overlap the commits of turns.
const PARTITIONS_AT_ONCE: usize = 4;

/// Backfills the new aggregates of a publish from the event archive.
#[derive(Clone)]
pub(crate) struct AggregateBackfill {
    node: Arc<Node>,
    changes: watch::Receiver<Arc<MetadataState>>,
    /// Partitions with an unreadable archive, and the time of their next attempt.
    paused: BTreeMap<u32, Instant>,
}

impl AggregateBackfill {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        Self {
            changes: node.metadata().watch(),
            node,
            paused: BTreeMap::new(),
        }
    }
}

impl Job for AggregateBackfill {
    fn spec(&self) -> JobSpec {
        JobSpec {
            scope: Scope::Leader,
            ..JobSpec::new("aggregate-backfill")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        self.paused.retain(|_, until| *until > Instant::now());
        let metadata = self.node.metadata().current();
        if BackfillRequest::all(&metadata).next().is_none() {
            return Next::After(POLL_INTERVAL);
        }
        drop(metadata);
        let is_due = |handle: &&PartitionHandle| {
            let partition_id = handle.partition().get();
            handle.leads()
                && partition_id < self.node.n_partitions()
                && !self.paused.contains_key(&partition_id)
        };
        let due: Vec<_> = self
            .node
            .partitions()
            .values()
            .filter(is_due)
            .cloned()
            .collect();
        let node = &self.node;
        let backfill = |handle: PartitionHandle| async move {
            let result = Box::pin(backfill_partition(node, &handle)).await;
            (handle.partition().get(), result)
        };
        let backfills = futures::stream::iter(due).map(backfill);
        let mut results = backfills.buffer_unordered(PARTITIONS_AT_ONCE);
        while let Some((partition_id, result)) = results.next().await {
            if let Err(error) = result {
                tracing::debug!(partition_id, %error, "aggregate backfill postponed");
                if matches!(error, ServerError::Internal { .. }) {
                    self.paused
                        .insert(partition_id, Instant::now() + UNREADABLE_PAUSE);
                }
            }
        }
        Next::After(POLL_INTERVAL)
    }

    async fn changed(&mut self) {
        next_change(&mut self.changes).await;
    }
}

/// The requests that a partition has not finished, and may work on now.
pub(crate) async fn due_requests(
    node: &Node,
    handle: &PartitionHandle,
    mut requests: Vec<BackfillRequest>,
) -> Result<Vec<BackfillRequest>, ServerError> {
    let partition = handle.partition();
    requests.retain(|request| !request.is_done_in(partition));
    // A move that began before the request must end first. No further move starts.
    if requests.is_empty() || node.layout().is_moving() {
        return Ok(Vec::new());
    }
    if was_resized(node) {
        handle.prove_leadership().await.map_err(postponed)?;
    }
    if !handle.moves().released.is_empty() {
        let higher = n_founded_partitions(node).max(partition.get() + 1)..node.n_partitions();
        requests.retain(|it| higher.clone().all(|id| it.is_done_in(PartitionId::new(id))));
    }
    Ok(requests)
}

async fn backfill_partition(node: &Node, handle: &PartitionHandle) -> Result<(), ServerError> {
    let partition = handle.partition();
    let mut requests: Vec<_> = BackfillRequest::all(&node.metadata().current()).collect();
    // The other requests belong to the upgrade backfill.
    requests.retain(|request| !request.aggregates.is_empty());
    let mut requests = due_requests(node, handle, requests).await?;
    // Totals come first: an event that a window already has would be added to it again.
    if !requests.iter().all(BackfillRequest::is_window_only) {
        requests.retain(|it| !it.is_window_only());
    }
    let Some(revision) = requests.iter().map(|it| it.revision).max() else {
        return Ok(());
    };
    // From there on events are counted as they come.
    let adopted = handle.wait_catalog(CatalogRevision::new(revision));
    let adopted = timeout(ADOPTION_TIMEOUT, adopted).await;
    if !matches!(adopted, Ok(Ok(()))) || node.catalog().revision.get() < revision {
        return Err(postponed("the publish is not in effect yet"));
    }
    if node.archives().are_kept() {
        requests.sort_by_key(|it| it.revision);
        let aggregates = requests.iter().flat_map(|request| {
            let revision = if request.is_window_only() {
                EarlierEvents::WINDOW_ONLY
            } else {
                CatalogRevision::new(request.revision)
            };
            request.aggregates.iter().map(move |id| (*id, revision))
        });
        let target = BackfillTarget::Aggregates(Arc::new(aggregates.collect()));
        let mut pass = Pass::new(node, handle, target, revision);
        let archive = archive_of(node, handle, None).await?;
        pass.send_archive(archive, Timestamp::MAX).await?;
    }
    for request in requests {
        request.note_done(node, partition).await?;
    }
    Ok(())
}
