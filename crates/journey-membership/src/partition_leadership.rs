//! Passes the leadership of each Raft group on to its partition.

use std::sync::Arc;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use journey_consensus::ReplicaId;
use journey_node::job::{Job, JobSpec, Next, RESTART_QUICKLY, StopStage, next_change};
use journey_node::local_partitions::{LocalPartition, LocalPartitions, Locals};
use journey_node::node_error::{Failed, NodeError};
use tokio_util::sync::CancellationToken;

/// Notifies the partition whenever its replica gains or loses leadership. If a group with one voter
/// stops permanently, the node fails, because no other node could serve the partition.
async fn follow_leadership(
    local: Arc<LocalPartition>,
    partitions: &LocalPartitions,
    failed: &Failed,
) {
    let mut leadership = local.group.leadership();
    // Unknown at first: after a restart of the job, the partition may believe either.
    let mut leads = None;
    let mut leader = None;
    loop {
        let seen = leadership.borrow_and_update().clone();
        if local.is_retired() {
            return;
        }
        if let Some(reason) = seen.stopped {
            let group = format!("partition {}", local.id());
            // The replica's own words say what it was; those of the group only that it was the
            // replica.
            let own = local.replica.lock().stopped().map(str::to_owned);
            let reason = own.unwrap_or_else(|| reason.to_string());
            tracing::debug!(group, reason, "group stopped");
            local.handle.set_leads(false);
            partitions.notify_leader_change();
            if !local.is_only_voter() {
                // Others serve it; this replica's health tells of it.
                tracing::error!(group, reason, "partition replica stopped on this node");
                return;
            }
            failed.send_replace(Some(Arc::new(NodeError::GroupStopped {
                group,
                partition: Some(local.id()),
                reason,
            })));
            return;
        }
        let is_new = Some(seen.is_leader) != leads || seen.leader != leader;
        if leads.replace(seen.is_leader) != Some(seen.is_leader) {
            local.handle.set_leads(seen.is_leader);
        }
        leader = seen.leader;
        if is_new {
            let (partition_id, leader) = (local.id().get(), leader.map(ReplicaId::get));
            tracing::debug!(
                partition_id,
                seen.term,
                leader,
                seen.is_leader,
                "leader changed"
            );
            partitions.notify_leader_change();
        }
        if leadership.changed().await.is_err() {
            return;
        }
    }
}

/// Notifies each partition when its Raft leader changes. Follows every partition of this node,
/// including those that are opened later.
#[derive(Debug, Clone)]
pub struct PartitionLeadership {
    /// The partitions to follow.
    pub partitions: Arc<LocalPartitions>,
    /// Receives the error that stops the node.
    pub failed: Failed,
}

impl Job for PartitionLeadership {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::Last,
            restart: RESTART_QUICKLY,
            ..JobSpec::new("partition-leadership")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let mut changes = self.partitions.watch_leaders();
        let mut followed = Locals::default();
        let mut followers = FuturesUnordered::new();
        loop {
            let all = self.partitions.all();
            for (id, local) in all.iter() {
                if !followed.get(id).is_some_and(|it| Arc::ptr_eq(it, local)) {
                    followers.push(follow_leadership(
                        Arc::clone(local),
                        &self.partitions,
                        &self.failed,
                    ));
                }
            }
            followed = all;
            tokio::select! {
                biased;
                Some(()) = followers.next() => {}
                () = next_change(&mut changes) => {}
            }
        }
    }
}
