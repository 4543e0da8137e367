//! Delivers the cross-partition messages of the customers that this node leads. The relay has no
//! durable state: the sender's timer or a recovery offers an undelivered message again.
//!
//! ```text
//!   senders of each partition ─► outbox ─► one batch for each receiving partition
//!                                  ▲  └──► one batch of receipts for each sending partition
//!                                  └────── the receipts of the messages that arrived
//! ```

mod lane;
mod limits;
mod outbox;

use std::sync::Arc;

use futures::future::{join, join_all};
use journey_customer::kernel::RelayLane;
use journey_node::job::{Job, JobSpec, Next, RESTART_QUICKLY, next_change};
use journey_node::node::Node;
use journey_node::work_budget::WorkKind;
use journey_partition::{LookupRecovery, PartitionHandle};
use tokio::sync::Mutex;
use tokio::task::coop::unconstrained;
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;

use self::limits::RECOVERY_PAUSE;

/// Delivers cross-partition messages, such as merges. Its only step runs until the node stops.
#[derive(Clone)]
pub(crate) struct Relay(pub(crate) Arc<Node>);

impl Job for Relay {
    fn spec(&self) -> JobSpec {
        JobSpec {
            restart: RESTART_QUICKLY,
            ..JobSpec::new("relay")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let lanes = join_all(RelayLane::ALL.map(|it| lane::run(&self.0, it)));
        // This task drives all calls. Tokio would defer it after every 128 operations, and a busy
        // node polls a deferred task only a few times a second. The outboxes bound its work.
        join(unconstrained(lanes), recover_all(&self.0)).await;
        Next::Done
    }
}

/// Queues the address lookups that were lost in a leader change, an overflow or a failed delivery.
async fn recover_all(node: &Node) {
    let mut hosted = node.hosted().watch();
    // All partitions count as one worker of the budget, so that erasures keep their share of it.
    let worker = Mutex::new(());
    loop {
        let handles = Arc::clone(&hosted.borrow_and_update());
        let recoveries = join_all(handles.values().map(|it| recover(node, it, &worker)));
        tokio::select! {
            _ = recoveries, if !handles.is_empty() => {}
            () = next_change(&mut hosted) => {}
        }
    }
}

async fn recover(node: &Node, handle: &PartitionHandle, worker: &Mutex<()>) {
    loop {
        run_pass(node, handle.lookup_recovery().await, worker).await;
        tokio::time::sleep(RECOVERY_PAUSE).await;
    }
}

async fn run_pass(node: &Node, mut recovery: LookupRecovery, worker: &Mutex<()>) {
    // Only unrelated timers are paced here. The relay's progress paces the lookups.
    let mut is_paced = true;
    while recovery.wants_page().await {
        let turn = if is_paced {
            Some(worker.lock().await)
        } else {
            None
        };
        let work = is_paced.then(|| node.work_budget().begin(WorkKind::Maintenance));
        let read = spawn_blocking(move || (recovery.read_page(), recovery));
        let Ok((found, returned)) = read.await else {
            return;
        };
        recovery = returned;
        match found {
            Ok(n_lookups) => is_paced = n_lookups == 0,
            Err(error) => {
                tracing::warn!(%error, "pending address lookups wait for their resend timers");
                break;
            }
        }
        if let Some(work) = work.filter(|_| is_paced) {
            work.rest().await;
        }
        drop(turn);
    }
    recovery.finish();
}
