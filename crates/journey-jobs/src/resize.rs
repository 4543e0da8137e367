//! Moves slots to new partitions, one range at a time, until a resize is complete.
//!
//! The leader of a move's source runs it. The layout records the phase, and every step can be
//! repeated, so the next leader continues after a failover.
//!
//! ```text
//!   Claimed ─► Started ─► freeze, import, activate ─► Switched ─► release ─► next move
//! ```

mod copy;
mod waits;

use std::sync::Arc;
use std::time::Duration;

use journey_node::job::{Job, JobSpec, Next, Scope, StopStage, next_change};
use journey_node::layout::{Layout, MovePhase, Resize};
use journey_node::node::Node;
use journey_node::work_budget::WorkKind;
use journey_partition::PartitionHandle;
use journey_types::{Backoff, PartitionId, SlotMove};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use self::copy::Mover;

/// Target number of customers in one move, which pauses them for tens of milliseconds. A move has
/// at least one slot, however many customers that holds.
const CUSTOMERS_PER_MOVE: u64 = 1_000;
/// Interval between checks for the source's leadership, and for the end of a wait.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Delays after a failed step. The first is short, because customers may be frozen.
const RETRY: Backoff = Backoff::new(Duration::from_millis(10), Duration::from_secs(1));
/// Every so many consecutive failures are logged as a warning. A failover causes fewer.
const FAILURES_PER_WARNING: u32 = 15;
/// How long a shutdown waits for the current move, so that it leaves no customers frozen.
const STOP_GRACE: Duration = Duration::from_secs(2);

/// During a resize, moves slots from the partitions that this node leads to new partitions.
#[derive(Clone)]
pub(crate) struct Resizer {
    node: Arc<Node>,
    layouts: watch::Receiver<Arc<Layout>>,
    retry: Backoff,
    n_failures: u32,
}

impl Job for Resizer {
    fn spec(&self) -> JobSpec {
        JobSpec {
            scope: Scope::Leader,
            stop_stage: StopStage::BeforeTransfer,
            stop_grace: STOP_GRACE,
            ..JobSpec::new("resize")
        }
    }

    async fn step(&mut self, stop: &CancellationToken) -> Next {
        self.layouts.mark_unchanged();
        match advance(&self.node, stop).await {
            Ok(next) => {
                (self.retry, self.n_failures) = (RETRY, 0);
                next
            }
            Err(status) => {
                self.n_failures += 1;
                let error = status.message();
                if self.n_failures.is_multiple_of(FAILURES_PER_WARNING) {
                    tracing::warn!(error, "slot move keeps failing; retrying");
                } else {
                    tracing::debug!(error, "slot move failed; retrying");
                }
                Next::After(self.retry.next_delay())
            }
        }
    }

    async fn changed(&mut self) {
        next_change(&mut self.layouts).await;
    }
}

impl Resizer {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        Self {
            layouts: node.watch_layout(),
            node,
            retry: RETRY,
            n_failures: 0,
        }
    }
}

/// Takes the resize one phase further, if that is this node's task.
async fn advance(node: &Node, stop: &CancellationToken) -> Result<Next, Status> {
    let layout = node.layout();
    let Some(resize) = &layout.resize else {
        return Ok(Next::OnChange);
    };
    let next = resize.current.map(|(current, _)| current);
    let next = next.or_else(|| layout.slots.next_move(resize.n_partitions));
    let source = node.partition(next.map_or(PartitionId::new(0), |it| it.from));
    let Some(source) = source.filter(PartitionHandle::leads) else {
        return Ok(Next::After(POLL_INTERVAL));
    };
    match (next, resize.current) {
        (None, _) => finish(node, &layout).await?,
        (Some(next), None) => {
            let next = shortened(next, &layout, &source);
            if !claim(node, &layout, next).await? {
                return Ok(Next::After(POLL_INTERVAL));
            }
        }
        (Some(_), Some((moved, phase))) => {
            let work = node.work_budget().begin(WorkKind::Move);
            let mover = Mover {
                node,
                source,
                number: layout.n_moves,
                moved,
            };
            mover.run(phase).await?;
            stop.run_until_cancelled(work.rest()).await;
        }
    }
    Ok(Next::After(Duration::ZERO))
}

/// Limits a move to the slots that hold about [`CUSTOMERS_PER_MOVE`] customers.
fn shortened(next: SlotMove, layout: &Layout, source: &PartitionHandle) -> SlotMove {
    let ranges = layout.slots.ranges_of(next.from);
    let n_slots: u64 = ranges.map(|it| u64::from(it.n_slots())).sum();
    let n_max = CUSTOMERS_PER_MOVE * n_slots / source.replica_stats().n_customers.max(1);
    let slots = next.slots.last_slots(n_max.try_into().unwrap_or(u16::MAX));
    SlotMove { slots, ..next }
}

/// Claims a move, or records what it waits for. Returns whether it is claimed.
async fn claim(node: &Node, layout: &Layout, next: SlotMove) -> Result<bool, Status> {
    let waits_for = waits::before_claim(node, layout, next).await?;
    let mut new = layout.clone();
    if let Some(Resize {
        current,
        waits_for: recorded,
        ..
    }) = &mut new.resize
    {
        *recorded = waits_for;
        if waits_for.is_none() {
            *current = Some((next, MovePhase::Claimed));
            new.n_moves += 1;
        }
    }
    Ok(new != *layout && node.replace_layout(layout, new).await? && waits_for.is_none())
}

async fn finish(node: &Node, layout: &Layout) -> Result<(), Status> {
    let finished = Layout {
        resize: None,
        ..layout.clone()
    };
    if node.replace_layout(layout, finished).await? {
        let n_partitions = layout.slots.n_partitions();
        tracing::info!(n_partitions, "resize completed");
    }
    Ok(())
}
