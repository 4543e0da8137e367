//! The tasks of a node for one partition. They open and erase its replica, change the group's
//! members, watch the leadership and deliver effects.

use std::sync::Arc;
use std::time::Duration;

use journey_consensus::{ConsensusError, GroupHandle, GroupStart, LeadershipProof, ReplicaId};
use journey_node::local_partitions::{LocalPartition, LocalPartitions};
use journey_node::node_error::NodeError;
use journey_partition::core::limits::CLAIM_SPAN_MIN;
use journey_partition::{Destinations, Subscription, WorkerCredit, WorkerId};
use journey_types::{PartitionId, WorkspaceId};
use tokio::sync::{mpsc, oneshot};
use tokio::time::sleep;

use super::ledger::{LeaderId, Placement, SharedLedger, node_of};
use crate::oracle::effect_id;
use crate::traffic::Traffic;

const RECONCILE_INTERVAL: Duration = Duration::from_millis(100);
/// Effects that the worker takes at once.
const WORKER_CREDIT: u32 = 16;
/// The lag, in entries, up to which a learner becomes a voter.
const PROMOTION_LAG_MAX: u64 = 16;

pub(super) struct Reconciler {
    pub(super) node: usize,
    pub(super) partition: PartitionId,
    pub(super) partitions: Arc<LocalPartitions>,
    pub(super) ledger: SharedLedger,
}

impl Reconciler {
    pub(super) async fn run(self) {
        let mut rows = None;
        loop {
            if let Err(error) = self.place_replica().await {
                let (node, partition) = (self.node, self.partition);
                let violation = format!(
                    "invariant replicas_run: node {node}, partition {partition}: {error:?}"
                );
                return self.ledger.lock().fail(violation);
            }
            let local = self.partitions.all().get(&self.partition).cloned();
            // A snapshot replaces the replica's tree.
            let tree = local.as_ref().map(|it| it.replica.lock().options().tree);
            if let (Some(before), Some(now)) = (&rows, &tree)
                && !Arc::ptr_eq(before, now)
            {
                self.ledger
                    .lock()
                    .count("snapshot installed", format_args!("node {}", self.node));
            }
            rows = tree;
            if let Some(local) = local.filter(|it| it.handle.leads())
                && let Err(error) = self.change_members(&local.group).await
            {
                self.ledger
                    .lock()
                    .count("membership change interrupted", error);
            }
            sleep(RECONCILE_INTERVAL).await;
        }
    }

    fn placement(&self) -> Placement {
        self.ledger.lock().placement(self.partition).clone()
    }

    /// Erases a replica that has left the group, and opens the one that belongs on this node.
    async fn place_replica(&self) -> Result<(), NodeError> {
        let (partition, placement) = (self.partition, self.placement());
        let mut replicas = placement.voters.iter().copied().chain(placement.leaving);
        let wanted = replicas.find(|it| node_of(*it) == self.node);
        let running = self
            .partitions
            .all()
            .get(&partition)
            .map(|it| it.group.replica());
        if running.is_some() && running == wanted {
            return Ok(());
        }
        let stored = self.partitions.stored_replica(partition)?;
        if stored.is_some() && stored != wanted {
            self.partitions.erase(partition).await?;
        }
        let Some(replica) = wanted else {
            return Ok(());
        };
        let start = match stored == wanted {
            true => GroupStart::Resume,
            false if replica == placement.founder => GroupStart::Found,
            false => GroupStart::Join,
        };
        self.partitions.open(partition, replica, start).await?;
        let local = Arc::clone(&self.partitions.all()[&partition]);
        tokio::spawn(watch_leadership(
            Arc::clone(&local),
            Arc::clone(&self.ledger),
        ));
        tokio::spawn(deliver(local, Arc::clone(&self.ledger)));
        Ok(())
    }

    /// Takes one step toward the desired voters.
    async fn change_members(&self, group: &GroupHandle) -> Result<(), ConsensusError> {
        let (placement, members) = (self.placement(), group.membership());
        let wanted = &placement.voters;
        let is_member =
            |it: &&ReplicaId| members.voters.contains(*it) || members.learners.contains(*it);
        if let Some(missing) = wanted.iter().find(|it| !is_member(it)) {
            return group.add_learner(*missing).await;
        }
        let is_near = |it: &ReplicaId| {
            *it == group.replica()
                || group
                    .lag_of(*it)
                    .is_some_and(|lag| lag <= PROMOTION_LAG_MAX)
        };
        if !wanted.contains(&group.replica()) {
            return match members
                .settled_voters
                .intersection(wanted)
                .find(|it| is_near(it))
            {
                Some(successor) => group.transfer_leadership(*successor).await,
                None => Ok(()),
            };
        }
        if members.is_joint || members.voters != *wanted {
            let is_ready = wanted.difference(&members.voters).all(is_near);
            return if is_ready {
                group.change_voters(wanted.clone()).await
            } else {
                Ok(())
            };
        }
        if let Some(learner) = members.learners.first() {
            return group.remove_learner(*learner).await;
        }
        if !placement.is_settled && members.settled_voters == *wanted {
            // Only a leader that is confirmed now has the current membership.
            group.catch_up().await?;
            let is_unchanged = group.membership() == members;
            let mut ledger = self.ledger.lock();
            let placement = ledger.placement(self.partition);
            if is_unchanged && placement.voters == *wanted {
                (placement.leaving, placement.is_settled) = (None, true);
            }
        }
        Ok(())
    }
}

/// Checks that no quorum confirms a replaced leader, and that no replica stops by itself.
async fn watch_leadership(local: Arc<LocalPartition>, ledger: SharedLedger) {
    let mut leadership = local.group.leadership();
    let mut newest = ledger.lock().watch_newest_leader(local.id());
    loop {
        let seen = leadership.borrow_and_update().clone();
        if local.is_retired() {
            return;
        }
        if let Some(reason) = seen.stopped {
            let violation = format!(
                "invariant replicas_run: {:?} stopped: {reason}",
                local.group
            );
            return ledger.lock().fail(violation);
        }
        if seen.is_leader {
            let own = LeaderId {
                term: seen.term,
                replica: local.group.replica(),
            };
            ledger.lock().note_leader(local.id(), own);
            let successor = newest.borrow_and_update().filter(|it| *it > own);
            if let Some(successor) = successor {
                check_replaced_leader(&local, own, successor, &ledger).await;
            }
        }
        tokio::select! {
            biased;
            changed = leadership.changed() => if changed.is_err() {
                return;
            },
            _ = newest.changed(), if seen.is_leader => {}
        }
    }
}

/// Asks a leader that does not know of its successor yet to prove its leadership.
async fn check_replaced_leader(
    local: &LocalPartition,
    own: LeaderId,
    successor: LeaderId,
    ledger: &SharedLedger,
) {
    let (done, proof) = oneshot::channel();
    local
        .group
        .confirm_leadership(Box::new(|it| drop(done.send(it))));
    let is_confirmed = matches!(proof.await, Ok(LeadershipProof::Confirmed { .. }));
    let (mut ledger, partition) = (ledger.lock(), local.id());
    ledger.count(
        "replaced leader checked",
        format_args!("{own:?} of {partition}"),
    );
    // In a later term, the replica has won another election.
    if is_confirmed && local.group.metrics().term == own.term {
        ledger.fail(format!(
            "invariant one_leader: a quorum of partition {partition} confirmed {own:?} after it had elected {successor:?}"
        ));
    }
}

/// A worker that reports every message as sent.
async fn deliver(local: Arc<LocalPartition>, ledger: SharedLedger) {
    let (worker, credit) = (WorkerId(1), WorkerCredit::new());
    let (sender, mut dispatches) = mpsc::channel(WORKER_CREDIT as usize);
    credit.add(WORKER_CREDIT);
    let subscription = Subscription {
        worker,
        name: "sim".to_owned(),
        workspace: WorkspaceId::default_workspace(),
        destinations: Destinations::everything(),
        credit: credit.clone(),
        claim_span: CLAIM_SPAN_MIN,
    };
    local.handle.subscribe(subscription, sender);
    while let Some(dispatch) = dispatches.recv().await {
        let event = dispatch.row.message().map(|it| it.rendered["body"].clone());
        let event = event.expect("the journey only sends messages");
        ledger
            .lock()
            .effects
            .entry(event)
            .or_default()
            .insert(effect_id(&dispatch));
        // If the outcome is lost, the claim expires and the effect is dispatched again.
        drop(local.handle.submit(vec![Traffic::sent(&dispatch)], None));
        credit.add(1);
        local.handle.credit_added(worker);
    }
}
