//! Counts the customers of the partitions that this node leads, and their sizes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use journey_node::error::internal;
use journey_node::job::{Job, JobSpec, Next, next_change};
use journey_node::layout::Layout;
use journey_node::node::Node;
use journey_node::quotas::Quota;
use journey_node::work_budget::WorkKind;
use journey_partition::PartitionHandle;
use journey_types::{PartitionId, WorkspaceId};
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::limits::{CUSTOMERS_COUNTED_AT_ONCE, QUOTA_COUNT_INTERVAL, UNBOUNDED_COUNT_INTERVAL};
use crate::parts::JobParts;

/// Measures the usage of workspaces in the partitions that this node leads, for quotas. It calls no
/// other node.
#[derive(Clone)]
pub(crate) struct UsageCount {
    node: Arc<Node>,
    leaders: watch::Receiver<u64>,
    /// The quotas at the last step.
    quotas: Arc<BTreeMap<WorkspaceId, Quota>>,
    layouts: watch::Receiver<Arc<Layout>>,
    /// The number of slot moves that the counts include.
    n_moves: u64,
    /// When the last count of all led partitions began.
    counted_at: Option<Instant>,
    /// The partitions whose count is in progress.
    pending: BTreeSet<PartitionId>,
}

impl Job for UsageCount {
    fn spec(&self) -> JobSpec {
        JobSpec::new("usage")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let node = &*self.node;
        self.leaders.mark_unchanged();
        self.quotas = node.quotas().all();
        let layout = Arc::clone(&self.layouts.borrow_and_update());
        // One count after a resize is far cheaper than one after each move.
        if layout.resize.is_none() && layout.n_moves != self.n_moves {
            self.n_moves = layout.n_moves;
            for handle in node.partitions().values() {
                node.quotas().reset_usage(handle);
            }
        }
        // Sizes change slowly, so only a quota needs a continuous count.
        let interval = if self.quotas.values().any(Quota::limits_usage) {
            QUOTA_COUNT_INTERVAL
        } else {
            UNBOUNDED_COUNT_INTERVAL
        };
        let is_due = self.counted_at.is_none_or(|at| at.elapsed() >= interval);
        let begins = is_due && self.pending.is_empty();
        let partitions = node.partitions();
        let led = partitions.values().filter(|it| it.leads());
        let led: Vec<&PartitionHandle> = led.collect();
        let mut pending = BTreeSet::new();
        for handle in &led {
            let is_wanted =
                begins || self.pending.contains(&handle.partition()) || !handle.is_counted();
            if is_wanted && count_on(node, handle).await {
                pending.insert(handle.partition());
            }
        }
        if begins {
            self.counted_at = Some(Instant::now());
        }
        self.pending = pending;
        if !self.pending.is_empty() {
            return Next::After(Duration::ZERO);
        }
        // A partition cannot be counted while it replays its journal.
        if led.iter().any(|it| !it.is_counted()) {
            return Next::After(QUOTA_COUNT_INTERVAL);
        }
        let elapsed = self.counted_at.map(|at| at.elapsed());
        Next::After(interval.saturating_sub(elapsed.unwrap_or_default()))
    }

    async fn changed(&mut self) {
        tokio::select! {
            () = next_change(&mut self.leaders) => {}
            () = next_change(&mut self.layouts) => {}
            () = self.node.quotas().changed(&self.quotas) => {}
            () = self.node.quotas().usage_was_reset() => {}
        }
    }
}

impl UsageCount {
    pub(crate) fn new(parts: &JobParts) -> Self {
        Self {
            node: Arc::clone(&parts.node),
            leaders: parts.partitions.watch_leaders(),
            quotas: Arc::default(),
            layouts: parts.node.watch_layout(),
            n_moves: parts.node.layout().n_moves,
            counted_at: None,
            pending: BTreeSet::new(),
        }
    }
}

/// Counts the next customers of a partition. Returns whether any are left.
async fn count_on(node: &Node, handle: &PartitionHandle) -> bool {
    let kind = if handle.is_counted() {
        WorkKind::Recount
    } else {
        WorkKind::Maintenance
    };
    let work = node.work_budget().begin(kind);
    let handle = handle.clone();
    let step = spawn_blocking(move || {
        let has_more = handle.measure_on(CUSTOMERS_COUNTED_AT_ONCE);
        has_more.map_err(internal)
    });
    let has_more = step.await.map_err(internal).flatten();
    // Requests to the partition report the error.
    let has_more = has_more.unwrap_or_else(|error| {
        tracing::debug!(%error, "failed to count the customers of a partition");
        false
    });
    work.rest().await;
    has_more
}
