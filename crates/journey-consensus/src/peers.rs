//! The transport to the remote replicas of this node's groups.
//!
//! ```text
//!  Raft of group 1 ─ Connection ─┐                     ┌─► control: votes, heartbeats, transfers, proposals' leader
//!  Raft of group 2 ─ Connection ─┼─ address ─► Link ───┼─► data:    entries
//!  Raft of group n ─ Connection ─┘  (directory)        └─► bulk:    snapshots
//!
//!  Exchange: batched requests of all groups in one stream ─► PeerService ─► the group
//! ```
//!
//! Each peer has three connections, so that entries and snapshots never block a heartbeat. A stream
//! is opened on demand and dropped when the peer is unresponsive. Every request has a deadline. A
//! request that cannot be sent fails immediately, and Raft retries it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use journey_proto::internal::{peer_answer, peer_request};
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;

use crate::limits::{PEER_LINKS_MAX, SNAPSHOTS_SENT_MAX};
use crate::{GroupId, ReplicaId};

mod address;
mod append;
mod connection;
mod convert;
mod link;
mod network;
mod send_snapshot;
mod service;

pub use address::{NoPeers, PeerAddress, ReplicaDirectory};
pub(crate) use connection::{Connections, PeerTimeouts};
pub(crate) use convert::{PeerRecollection, answer_to_recall, holding_of, recalled_of};
pub(crate) use convert::{answer_to_append, answer_to_transfer, answer_to_vote};
pub(crate) use convert::{append_of, transfer_of, vote_of, vote_question_of, vote_to_wire};
use link::{Link, PendingAnswer};
pub(crate) use service::{Groups, PeerService};

/// Which of the connections to a peer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Lane {
    /// Small and urgent.
    Control,
    /// Entries.
    Data,
}

/// The replica that a request is addressed to.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Recipient {
    group: GroupId,
    replica: ReplicaId,
}

impl Recipient {
    pub(crate) const fn new(group: GroupId, replica: ReplicaId) -> Self {
        Self { group, replica }
    }
}

/// Why a request to a peer has no answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum PeerFault {
    /// The peer has not seen it.
    NotSent(String),
    /// The peer may have processed the request.
    Unanswered(String),
    /// The peer rejected the request without processing it.
    Refused(String),
}

impl std::fmt::Display for PeerFault {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::NotSent(reason) | Self::Unanswered(reason) | Self::Refused(reason) => {
                formatter.write_str(reason)
            }
        }
    }
}

/// The links of one node to its peers. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Peers {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    directory: Arc<dyn ReplicaDirectory>,
    runtime: Handle,
    links: Mutex<BTreeMap<(PeerAddress, Lane), Link>>,
    /// Snapshots sent at a time.
    snapshots: Semaphore,
}

impl Peers {
    pub(crate) fn new(directory: Arc<dyn ReplicaDirectory>, runtime: Handle) -> Self {
        Self {
            inner: Arc::new(Inner {
                directory,
                runtime,
                links: Mutex::new(BTreeMap::new()),
                snapshots: Semaphore::new(SNAPSHOTS_SENT_MAX),
            }),
        }
    }

    /// Sends a request to a replica and waits for the response.
    pub(crate) async fn ask(
        &self,
        to: Recipient,
        lane: Lane,
        body: peer_request::Body,
        wait_max: Duration,
    ) -> Result<peer_answer::Body, PeerFault> {
        let asked = self.begin(to, lane, body)?;
        asked.answer(wait_max).await
    }

    /// Enqueues a request without waiting. Each lane sends in FIFO order.
    fn begin(
        &self,
        to: Recipient,
        lane: Lane,
        body: peer_request::Body,
    ) -> Result<PendingAnswer, PeerFault> {
        let link = self.link(to.group, to.replica, lane)?;
        Ok(link.begin(to.group, to.replica, body))
    }

    /// The replicas of that group that the directory knows.
    pub(crate) fn replicas_of(&self, group: GroupId) -> Vec<ReplicaId> {
        self.inner.directory.replicas_of(group)
    }

    fn address(&self, group: GroupId, replica: ReplicaId) -> Result<PeerAddress, PeerFault> {
        let address = self.inner.directory.address_of(group, replica);
        address.ok_or_else(|| {
            PeerFault::NotSent(format!(
                "the address of replica {replica} of {} is unknown",
                group.described()
            ))
        })
    }

    fn link(&self, group: GroupId, replica: ReplicaId, lane: Lane) -> Result<Link, PeerFault> {
        let address = self.address(group, replica)?;
        let mut links = self.inner.links.lock();
        if links.len() >= PEER_LINKS_MAX && !links.contains_key(&(address.clone(), lane)) {
            // Addresses change now and then; a link that is dropped is opened again when it is
            // needed.
            links.pop_first();
        }
        let link = links.entry((address.clone(), lane)).or_insert_with(|| {
            let directory = Arc::clone(&self.inner.directory);
            Link::open(&self.inner.runtime, address, lane, directory)
        });
        Ok(link.clone())
    }
}

#[cfg(test)]
mod tests;
