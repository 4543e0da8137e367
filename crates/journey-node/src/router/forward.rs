//! Finds the leader of a partition and forwards requests to it.

use std::collections::BTreeSet;
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;

use futures::future::{BoxFuture, Either, select};
use journey_transport::{CLUSTER_HEADER, CallChannel};
use journey_types::{NodeId, PartitionId};
use tokio::time::{Instant, timeout_at};
use tonic::codegen::http::HeaderMap;
use tonic::{Response, Status};
use tonic_types::StatusExt as _;

use super::leader_search::LeaderSearch;
use super::scope::RequestScope;
use crate::error::ServerError;
use crate::limits::{FORWARD_ANSWER_MAX, FORWARD_REPLACED_GRACE};
use crate::node::Node;
use crate::routes::{Leader, RouteTable, Target};

/// The reason code of a redirect to the leader.
const NOT_LEADER: &str = "NOT_LEADER";
/// The reason code of a temporary failure that had no effect.
const UNAVAILABLE: &str = "UNAVAILABLE";

/// The reason code of an error status.
pub(crate) fn reason_of(status: &Status) -> Option<String> {
    status.get_details_error_info().map(|info| info.reason)
}

/// The leader that a `NOT_LEADER` status names.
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

/// The partition that a `NOT_LEADER` status names.
fn partition_named_by(status: &Status) -> Option<PartitionId> {
    let info = status.get_details_error_info()?;
    let number = info.metadata.get("partition")?.parse().ok()?;
    (info.reason == NOT_LEADER).then(|| PartitionId::new(number))
}

impl Node {
    /// Where a partition's commands go now. `None` if there is no local replica and no known leader.
    pub fn target(&self, partition: PartitionId) -> Option<Target> {
        let here = self.partition(partition);
        if self.routes().is_alone() || here.as_ref().is_some_and(|handle| handle.leads()) {
            return here.map(Target::Here);
        }
        let leader = self.routes().leader_elsewhere(partition);
        leader.map(Target::There).or(here.map(Target::Here))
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
        self.target(partition)
            .filter(|target| matches!(target, Target::Here(_)) || !scope.is_forwarded)
            .ok_or_else(|| self.not_leader(partition))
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
                Target::Here(_) | Target::There(_) => {
                    return Err(self.not_leader(partition));
                }
            }
        }
        Ok(())
    }

    /// Creates a `NOT_LEADER` error that names the leader, if known.
    pub fn not_leader(&self, partition: PartitionId) -> ServerError {
        ServerError::NotLeader {
            partition,
            leader: self.routes().leader_elsewhere(partition),
        }
    }

    /// Calls the leader of a partition. Retries at the new leader if leadership has moved.
    ///
    /// # Errors
    /// Returns the status of the last attempt, or [`ServerError::SlotMoving`] if the other node has
    /// a different slot map.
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
        let (mut asked, mut search) = (leader, LeaderSearch::start());
        loop {
            let status = match self.try_forward(&asked, &partitions, &call).await {
                Err(status) => status,
                answered => return answered,
            };
            asked = self
                .next_leader(partition, asked, &mut search, status)
                .await?;
        }
    }

    /// Returns the node to call after a failed attempt, or the error that ends the search. This step
    /// is outside [`Self::forward`], which is compiled for each caller.
    fn next_leader<'a>(
        &'a self,
        partition: PartitionId,
        asked: Leader,
        search: &'a mut LeaderSearch,
        status: Status,
    ) -> BoxFuture<'a, Result<Leader, Status>> {
        Box::pin(async move {
            let is_of_other = partition_named_by(&status).is_some_and(|it| it != partition);
            if is_of_other && self.layout().n_moves > 0 {
                return Err(ServerError::SlotMoving.into());
            }
            let reason = reason_of(&status).unwrap_or_default();
            match self.leader_instead(partition, &asked, &reason, hint_of(&status)) {
                Some(next) if search.may_continue(reason == NOT_LEADER).await => Ok(next),
                Some(_) | None => Err(status),
            }
        })
    }

    /// Returns the node to try after a rejection, if the request had no effect and another node may
    /// lead. The result can be this node, which is then called like any other.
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
        let next = match self.target(partition) {
            Some(Target::There(next)) => Some(next),
            Some(Target::Here(handle)) if handle.leads() => self.as_leader(),
            Some(Target::Here(_)) | None => None,
        };
        // Concurrent requests and changes of the table can reset the route to the failed node.
        next.filter(|next| next != asked)
            .or_else(|| self.routes().witness_after(partition, asked.node))
    }

    /// Records the leader that a rejection names, so that a retry goes to that leader.
    pub(crate) fn learn_leader(&self, status: &Status) {
        if let Some((partition, leader)) = partition_named_by(status).zip(hint_of(status)) {
            self.routes().learn(partition, leader);
        }
    }

    fn as_leader(&self) -> Option<Leader> {
        let (node, metadata) = (self.routes().own()?, self.metadata().current());
        let address = metadata.node(node)?.place.api_address.clone();
        Some(Leader { node, address })
    }

    /// Returns the rejection of a call that a node of another cluster has forwarded here.
    pub fn reject_other_cluster(&self, headers: &HeaderMap) -> Option<Status> {
        let meant: u64 = headers.get(CLUSTER_HEADER)?.to_str().ok()?.parse().ok()?;
        let own = self.origin().cluster_id;
        (meant != own).then(|| {
            let reason = format!(
                "a node of cluster {own:016x} has the address of a node of cluster {meant:016x}; \
                 stop it, or start it with --join and an empty data directory"
            );
            let mut status = Status::from(ServerError::Unavailable { reason });
            status.metadata_mut().insert(CLUSTER_HEADER, own.into());
            status
        })
    }

    /// Converts a failed call for its caller. After a connection failure, or a response from another
    /// cluster, the next request goes to another replica.
    pub(crate) fn forward_failed(
        &self,
        leader: &Leader,
        partitions: &BTreeSet<PartitionId>,
        status: Status,
    ) -> Status {
        if reason_of(&status).is_none() || status.metadata().contains_key(CLUSTER_HEADER) {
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
        let deadline = Instant::now() + FORWARD_ANSWER_MAX;
        let called = self
            .until_replaced(leader, partitions, deadline, call(channel))
            .await?;
        called
            .map(Response::into_inner)
            .map_err(|status| self.forward_failed(leader, partitions, status))
    }

    /// Waits for another node's response, until the deadline or until the node is replaced and
    /// silent.
    pub(crate) async fn until_replaced<A>(
        &self,
        leader: &Leader,
        partitions: &BTreeSet<PartitionId>,
        deadline: Instant,
        answer: impl Future<Output = A>,
    ) -> Result<A, Status> {
        match select(pin!(answer), self.abandoned(leader, partitions, deadline)).await {
            Either::Left((answered, _)) => Ok(answered),
            Either::Right((status, _)) => Err(status),
        }
    }

    /// Completes with an error when a response is no longer expected.
    fn abandoned<'a>(
        &'a self,
        leader: &'a Leader,
        partitions: &'a BTreeSet<PartitionId>,
        deadline: Instant,
    ) -> BoxFuture<'a, Status> {
        Box::pin(async move {
            let replaced = self.replaced(leader, partitions);
            timeout_at(deadline, replaced).await.ok();
            no_answer(leader).into()
        })
    }

    /// Completes when another node leads one of these partitions, and the former leader is silent.
    async fn replaced(&self, leader: &Leader, partitions: &BTreeSet<PartitionId>) {
        let mut table = self.routes().watch();
        // A leader from a redirect may not appear in the table, so only table changes count.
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
        let metadata = self.metadata().current();
        let address = metadata.node(leader.node).map(|it| &it.place.peer_address);
        loop {
            tokio::time::sleep(FORWARD_REPLACED_GRACE).await;
            let Some(address) = address else { return };
            if !self.liveness.responds(leader.node, address).await {
                return;
            }
        }
    }
}

/// Converts a connection failure to an API error. Another node's rejection is returned unchanged.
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

/// Whether the other node never saw the request: there was no connection, or it was closing.
fn was_never_sent(status: &Status) -> bool {
    let mut cause = std::error::Error::source(status);
    while let Some(error) = cause {
        let is_after_goaway = error.downcast_ref::<h2::Error>().is_some_and(|it| {
            (it.is_go_away() && it.is_remote() && it.reason() == Some(h2::Reason::NO_ERROR))
                || it.reason() == Some(h2::Reason::REFUSED_STREAM)
        });
        let is_unsent = error.downcast_ref().is_some_and(hyper::Error::is_canceled);
        if error.is::<tonic::ConnectError>() || is_after_goaway || is_unsent {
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
