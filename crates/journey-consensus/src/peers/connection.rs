//! The connection of one group to one of its replicas.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use futures::{FutureExt as _, TryFutureExt as _};
use journey_proto::internal::{peer_answer, peer_request};
use openraft::errors::{RPCError, Unreachable};
use openraft::raft::{AppendEntriesRequest, AppendResult};

use super::{Lane, PeerFault, Peers, Recipient, convert};
use crate::holdings::{Holding, Holdings};
use crate::limits::PEER_APPEND_WAIT_MAX;
use crate::log_storage::GroupLog;
use crate::raft_types::Types;
use crate::{GroupId, ReplicaId};

/// How long requests wait, from the timings of consensus.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PeerTimeouts {
    /// The timeout of a request without entries.
    pub(crate) control: Duration,
    /// The delay before retrying an unreachable replica.
    pub(crate) backoff: Duration,
}

/// Makes the connections of one group.
#[derive(Debug, Clone)]
pub(crate) struct Connections {
    pub(crate) group: GroupId,
    pub(crate) peers: Peers,
    pub(crate) timeouts: PeerTimeouts,
    /// The log positions that peers have acknowledged.
    pub(crate) heard: Arc<Holdings>,
    pub(crate) log: Arc<GroupLog>,
}

/// A connection to one replica. Holds nothing open: links are shared by all groups.
#[derive(Debug)]
pub(crate) struct Connection {
    pub(super) group: GroupId,
    pub(super) replica: ReplicaId,
    pub(super) peers: Peers,
    pub(super) timeouts: PeerTimeouts,
    heard: Arc<Holdings>,
    log: Arc<GroupLog>,
}

impl Connection {
    pub(super) fn new(connections: &Connections, replica: ReplicaId) -> Self {
        Self {
            group: connections.group,
            replica,
            peers: connections.peers.clone(),
            timeouts: connections.timeouts,
            heard: Arc::clone(&connections.heard),
            log: Arc::clone(&connections.log),
        }
    }

    pub(super) async fn ask<T>(
        &self,
        lane: Lane,
        body: peer_request::Body,
        wait_max: Duration,
        read: impl FnOnce(peer_answer::Body) -> Result<T, String>,
    ) -> Result<T, RPCError<Types>> {
        let to = Recipient::new(self.group, self.replica);
        let answer = self.peers.ask(to, lane, body, wait_max).await;
        let answer = answer.and_then(|answer| read(answer).map_err(PeerFault::Unanswered));
        answer.map_err(|fault| RPCError::Unreachable(self.unreachable(&fault)))
    }

    /// Enqueues an append at once, and returns its pending response. Entries may take as long as a
    /// disk needs.
    pub(super) fn append(
        &self,
        request: &AppendEntriesRequest<Types>,
        lane: Lane,
    ) -> BoxFuture<'_, Result<AppendResult<Types>, RPCError<Types>>> {
        let mut append = convert::append_to_wire(request);
        if request.entries.is_empty() {
            let others = self.heard.all_but(self.replica);
            append.others = others
                .iter()
                .map(|(replica, held)| convert::holding_to_wire(*replica, held))
                .collect();
        }
        // Followers can commit an entry before the leader's own flush ends.
        let last = self.log.durable_last();
        if last < request.leader_commit {
            let leader = request.vote.leader_id;
            let own = ReplicaId::new(leader.node_id);
            append
                .others
                .push(convert::holding_to_wire(own, &Holding { leader, last }));
        }
        let body = peer_request::Body::Append(append);
        let to = Recipient::new(self.group, self.replica);
        let asked = self.peers.begin(to, lane, body);
        let wait_max = match lane {
            Lane::Control => self.timeouts.control,
            Lane::Data => PEER_APPEND_WAIT_MAX,
        };
        let (previous, last) = (request.prev_log_id, request.last_log_id());
        let result = async move {
            let answer = asked?.answer(wait_max).await?;
            convert::append_result_of(answer, previous, last).map_err(PeerFault::Unanswered)
        };
        result
            .map_err(|fault| RPCError::Unreachable(self.unreachable(&fault)))
            .boxed()
    }

    /// Records the replica's durable log position.
    pub(super) fn acknowledged(&self, held: Holding) {
        self.heard.note(self.replica, held);
    }

    /// Maps any peer fault to `Unreachable`, so that openraft backs off and logs it once.
    pub(super) fn unreachable(&self, fault: &dyn std::fmt::Display) -> Unreachable<Types> {
        Unreachable::from_string(format!(
            "replica {} of {}: {fault}",
            self.replica,
            self.group.described()
        ))
    }
}
