//! Finds the leader of a partition and forwards requests to it.

use std::collections::BTreeSet;
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use journey_transport::CallChannel;
use journey_types::{NodeId, PartitionId};
use tokio::time::Instant;
use tonic::{Response, Status};
use tonic_types::StatusExt as _;

use super::scope::RequestScope;
use crate::error::ServerError;
use crate::limits::{FORWARD_ANSWER_MAX, FORWARD_ATTEMPTS_MAX, FORWARD_REPLACED_GRACE};
use crate::node::Node;
use crate::routes::{Leader, RouteTable, Target};

/// The reason of the refusal that names the leader.
const NOT_LEADER: &str = "NOT_LEADER";
/// The reason of a refusal that took no effect.
const UNAVAILABLE: &str = "UNAVAILABLE";

/// The machine-readable reason of a refusal.
pub(crate) fn reason_of(status: &Status) -> Option<String> {
    status.get_details_error_info().map(|info| info.reason)
}

/// The leader that a refusal names.
pub(crate) fn hint_of(status: &Status) -> Option<Leader> {
    let info = status.get_details_error_info()?;
    if info.reason != NOT_LEADER {
        return None;
    }
    let node = info.metadata.get("leader_node")?.parse().ok()?;
    let address = info.metadata.get("leader_address")?.clone();
    let node = NodeId::new(node);
    Some(Leader { node, address })
}

/// How long to wait for the response to a forwarded request.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ForwardWait {
    deadline: Instant,
    /// The time that is left once another node leads one of the partitions.
    grace: Duration,
}

impl ForwardWait {
    /// The wait for a request that is sent now.
    pub(crate) fn start(grace: Duration) -> Self {
        let deadline = Instant::now() + FORWARD_ANSWER_MAX;
        Self { deadline, grace }
    }
}

impl Node {
    /// Where a partition's commands go now.
    pub fn target(&self, partition: PartitionId) -> Target {
        let here = self.partition(partition);
        if self.routes().is_alone() {
            return here.map_or(Target::Nowhere, Target::Here);
        }
        match here {
            Some(handle) if handle.leads() => Target::Here(handle),
            here => match (self.routes().leader_elsewhere(partition), here) {
                (Some(leader), _) => Target::There(leader),
                (None, Some(handle)) => Target::Here(handle),
                (None, None) => Target::Nowhere,
            },
        }
    }

    /// Like [`Self::target`], but never forwards a request that was already forwarded.
    ///
    /// # Errors
    /// [`ServerError::NotLeader`] when the request can be neither handled nor forwarded.
    pub fn target_for(
        &self,
        scope: &RequestScope,
        partition: PartitionId,
    ) -> Result<Target, ServerError> {
        let target = self.target(partition);
        match &target {
            Target::Here(_) => Ok(target),
            Target::There(_) if !scope.is_forwarded => Ok(target),
            Target::There(_) | Target::Nowhere => Err(self.not_leader(partition)),
        }
    }

    /// Checks that this node leads all partitions of a forwarded request.
    ///
    /// # Errors
    /// [`ServerError::NotLeader`], from which the forwarding node learns the leader.
    pub fn must_lead(
        &self,
        scope: &RequestScope,
        partitions: impl IntoIterator<Item = PartitionId>,
    ) -> Result<(), ServerError> {
        for partition in partitions.into_iter().filter(|_| scope.is_forwarded) {
            match self.target_for(scope, partition)? {
                Target::Here(handle) if handle.leads() || handle.stopped().is_some() => {}
                Target::Here(_) | Target::There(_) | Target::Nowhere => {
                    return Err(self.not_leader(partition));
                }
            }
        }
        Ok(())
    }

    /// The refusal that names the leader, where one is known.
    pub fn not_leader(&self, partition: PartitionId) -> ServerError {
        ServerError::NotLeader {
            partition,
            leader: self.routes().leader_elsewhere(partition),
        }
    }

    /// Calls the leader of a partition. Retries at the new leader if leadership has moved.
    ///
    /// # Errors
    /// Returns the status of the last attempt.
    pub async fn forward<R, F>(
        &self,
        partition: PartitionId,
        leader: Leader,
        call: impl Fn(CallChannel) -> F,
    ) -> Result<R, Status>
    where
        F: Future<Output = Result<Response<R>, Status>>,
    {
        let partitions = BTreeSet::from([partition]);
        let mut asked = leader;
        for _ in 1..FORWARD_ATTEMPTS_MAX {
            let status = match self.try_forward(&asked, &partitions, &call).await {
                Err(status) => status,
                answered => return answered,
            };
            let reason = reason_of(&status).unwrap_or_default();
            match self.leader_instead(partition, &asked, &reason, hint_of(&status)) {
                Some(next) => asked = next,
                None => return Err(status),
            }
        }
        self.try_forward(&asked, &partitions, &call).await
    }

    /// Who is to be asked instead of a node that has refused, if the refusal took no effect and
    /// somebody else may lead. That may be this node: it is called as any other.
    pub(crate) fn leader_instead(
        &self,
        partition: PartitionId,
        asked: &Leader,
        reason: &str,
        hint: Option<Leader>,
    ) -> Option<Leader> {
        match (reason, hint) {
            (NOT_LEADER, Some(hint)) => {
                self.routes().learn(partition, hint.clone());
                return (hint != *asked).then_some(hint);
            }
            (NOT_LEADER, None) => self.routes().unlearn(partition),
            (UNAVAILABLE, _) => {}
            _ => return None,
        }
        match self.target(partition) {
            Target::There(next) if next != *asked => Some(next),
            Target::There(_) | Target::Here(_) | Target::Nowhere => None,
        }
    }

    /// What a failed call means to its caller. One that could not even be sent is a reason to ask
    /// somebody else.
    pub(crate) fn forward_failed(
        &self,
        leader: &Leader,
        partitions: &BTreeSet<PartitionId>,
        status: Status,
    ) -> Status {
        if was_never_sent(&status) {
            for partition in partitions {
                self.routes().unreached(*partition, leader.node);
            }
        }
        named(leader, status)
    }

    /// Calls the leader of these partitions once.
    ///
    /// # Errors
    /// When the leader is unreachable, is replaced, times out or rejects the call.
    pub async fn try_forward<R, F>(
        &self,
        leader: &Leader,
        partitions: &BTreeSet<PartitionId>,
        call: &impl Fn(CallChannel) -> F,
    ) -> Result<R, Status>
    where
        F: Future<Output = Result<Response<R>, Status>>,
    {
        let channel = self.channels().of(leader)?;
        let wait = ForwardWait::start(FORWARD_REPLACED_GRACE);
        let called = self
            .until_replaced(leader, partitions, wait, call(channel))
            .await?;
        called
            .map(Response::into_inner)
            .map_err(|status| self.forward_failed(leader, partitions, status))
    }

    /// Waits for another node's response, until a deadline or until its leadership is replaced.
    pub(crate) async fn until_replaced<A>(
        &self,
        leader: &Leader,
        partitions: &BTreeSet<PartitionId>,
        wait: ForwardWait,
        answer: impl Future<Output = A>,
    ) -> Result<A, Status> {
        tokio::select! {
            biased;
            answered = answer => Ok(answered),
            () = self.replaced(leader, partitions, wait.grace) => Err(no_answer(leader).into()),
            () = tokio::time::sleep_until(wait.deadline) => Err(no_answer(leader).into()),
        }
    }

    /// Completes so long after another node leads one of these partitions.
    async fn replaced(&self, leader: &Leader, partitions: &BTreeSet<PartitionId>, grace: Duration) {
        let mut table = self.routes().watch();
        // A leader that another node named may not stand in the table at all: only what changes
        // counts.
        let before = Arc::clone(&table.borrow_and_update());
        let is_replaced = |table: &Arc<RouteTable>| {
            partitions.iter().any(|partition| {
                let now = table.leaders.get(partition);
                let is_other = now.is_some_and(|node| *node != leader.node);
                is_other && now != before.leaders.get(partition)
            })
        };
        if table.wait_for(is_replaced).await.is_err() {
            return std::future::pending().await;
        }
        tokio::time::sleep(grace).await;
    }
}

/// A refusal of another node as it is; a connection that failed as what it means to the caller.
pub(super) fn named(leader: &Leader, status: Status) -> Status {
    if reason_of(&status).is_some() {
        return status;
    }
    tracing::debug!(to = leader.node.get(), %status, "forwarded request failed");
    if was_never_sent(&status) {
        let (node, address) = (leader.node, &leader.address);
        let reason = format!(
            "node {node} at {address}, the last known leader, cannot be reached, and no other leader is known yet"
        );
        return ServerError::Unavailable { reason }.into();
    }
    no_answer(leader).into()
}

/// Whether there was no connection to send a request on.
fn was_never_sent(status: &Status) -> bool {
    let mut cause = std::error::Error::source(status);
    while let Some(error) = cause {
        if error.is::<tonic::ConnectError>() {
            return true;
        }
        cause = error.source();
    }
    false
}

/// Another node did not answer in time.
pub(crate) fn no_answer(leader: &Leader) -> ServerError {
    let node = leader.node;
    ServerError::OutcomeUnknown {
        reason: format!("node {node}, to which the request was forwarded, has not answered"),
    }
}
