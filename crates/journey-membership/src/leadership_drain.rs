//! Transfers leadership away while this node should not lead: an operator has excluded it, or its
//! disk is full or slow. The same applies to a single partition whose replica has stopped.
//!
//! The node still takes part in elections. If only this node has all accepted entries, it leads
//! briefly, so that the group is not left without a leader.

use std::sync::Arc;
use std::time::Duration;

use journey_consensus::MetadataState;
use journey_node::job::{Job, JobSpec, Next, StopStage, next_change};
use journey_node::local_partitions::{LocalPartition, LocalPartitions};
use journey_node::member_calls::DRAINED_WAIT_MAX;
use journey_proto::internal::DrainLeadersAnswer;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::bulk_transfer::{BulkTransfer, TransferTargets};
use crate::leadership_transfer::TRANSFER_GRACE;
use crate::local_member::LocalMember;
use crate::parts::MembershipParts;

/// Interval between checks of which partitions this node leads.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Interval between checks for a disk fault or a stopped replica, which adds to the outage.
const FAULT_POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Retry delay after an incomplete transfer, when no other node may be available.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Transfers leadership away from this node on an operator's request, or because its disk or a
/// replica has failed.
#[derive(Clone)]
pub(crate) struct LeadershipDrain {
    own: Arc<LocalMember>,
    partitions: Arc<LocalPartitions>,
    drains: watch::Receiver<bool>,
    metadata: watch::Receiver<Arc<MetadataState>>,
    /// Whether the last step found no other node to transfer to.
    is_alone: bool,
}

impl Job for LeadershipDrain {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            stop_grace: TRANSFER_GRACE,
            ..JobSpec::new("leadership-drain")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let own = &self.own;
        let is_excluded = *self.drains.borrow_and_update();
        let metadata = Arc::clone(&self.metadata.borrow_and_update());
        self.is_alone = metadata.nodes().filter(|node| node.is_member()).count() == 1;
        if self.is_alone {
            return Next::OnChange;
        }
        let disk_fault = own.health.disk_fault();
        if !is_excluded && disk_fault.is_none() {
            return self.transfer_stopped().await;
        }
        if n_led(own) == 0 {
            return Next::After(POLL_INTERVAL);
        }
        let n_transferred = match BulkTransfer::of(own, &self.partitions) {
            Some(bulk_transfer) => bulk_transfer.run(TransferTargets::Willing).await,
            None => 0,
        };
        if n_transferred > 0 {
            tracing::info!(
                n_handed_over = n_transferred,
                ?disk_fault,
                "leaderships transferred because this node is excluded from leadership"
            );
        }
        Next::After(if n_led(own) > 0 {
            RETRY_PAUSE
        } else {
            POLL_INTERVAL
        })
    }

    async fn changed(&mut self) {
        tokio::select! {
            () = next_change(&mut self.drains) => {}
            () = next_change(&mut self.metadata), if self.is_alone => {}
        }
    }
}

impl LeadershipDrain {
    pub(crate) fn new(parts: &MembershipParts) -> Self {
        Self {
            own: Arc::clone(&parts.own),
            partitions: Arc::clone(&parts.partitions),
            drains: parts.own.drains_leaders.subscribe(),
            metadata: parts.metadata.watch(),
            is_alone: false,
        }
    }

    /// Transfers the partitions that this node leads with a stopped replica.
    async fn transfer_stopped(&self) -> Next {
        let is_stuck = |local: &&Arc<LocalPartition>| {
            let leads = local.group.leadership().borrow().is_leader;
            leads && local.handle.stopped_if_free().is_some() && !local.is_only_voter()
        };
        let stuck: Vec<_> = self
            .partitions
            .all()
            .values()
            .filter(is_stuck)
            .cloned()
            .collect();
        if !stuck.is_empty()
            && let Some(bulk_transfer) = BulkTransfer::of(&self.own, &self.partitions)
            && bulk_transfer.run_for(&stuck).await < stuck.len()
        {
            return Next::After(RETRY_PAUSE);
        }
        Next::After(FAULT_POLL_INTERVAL)
    }
}

/// Starts or ends this node's exclusion from leadership. On start, waits up to `DRAINED_WAIT_MAX`
/// for its leaderships to be transferred.
///
/// # Cancel safety
/// Safe: the drain continues in the background.
pub(crate) async fn drain_leaders(own: &LocalMember, begins: bool) -> DrainLeadersAnswer {
    let led = n_led(own);
    let before = own.drains_leaders.send_replace(begins);
    if before != begins {
        tracing::info!(leads_nothing = begins, "leadership exclusion changed");
    }
    if begins {
        let drained = async {
            while n_led(own) > 0 {
                sleep(POLL_INTERVAL).await;
            }
        };
        // After a timeout, the remaining leaderships are reported and drain in the background.
        drop(timeout(DRAINED_WAIT_MAX, drained).await);
    }
    DrainLeadersAnswer {
        changed: before != begins,
        led,
        leads: n_led(own),
    }
}

/// The number of groups that this node leads, including the metadata group.
fn n_led(own: &LocalMember) -> u32 {
    let groups = own.consensus.groups();
    let led = groups
        .iter()
        .filter(|group| group.leadership().borrow().is_leader);
    u32::try_from(led.count()).unwrap_or(u32::MAX)
}
