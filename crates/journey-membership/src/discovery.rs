//! Discovers the other members by probing candidate addresses and the addresses that peers report.
//!
//! Discovery needs no leader, because nodes must find each other before they can elect one.
//!
//! ```text
//!   last known addresses ─┐                                        ┌─► NodeDirectory ─► consensus
//!   --join ───────────────┼─► Members.Identify: ID and address ────┤
//!   peer reports ─────────┘   (in both directions)                 └─► rows of the state database
//! ```

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use journey_consensus::{JoinKey, KnownNode, PeerAddress, ReplicaDirectory as _};
use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::member_calls;
use journey_storage::{Engine, StorageError};
use journey_types::Backoff;
use tokio_util::sync::CancellationToken;

use crate::directory::NodeDirectory;
use crate::identify::{identity_in, known_of};
use crate::local_member::LocalMember;

/// Delays between rounds. Nodes that start together find each other within a few rounds, and a node
/// that returns later contacts the others itself.
const ROUND_BACKOFF: Backoff = Backoff::new(Duration::from_millis(100), Duration::from_secs(2));

/// Finds the other nodes.
#[derive(Clone)]
pub(crate) struct Discovery {
    directory: Arc<NodeDirectory>,
    state: Arc<dyn Engine>,
    join_key: JoinKey,
    seeds: Vec<String>,
    backoff: Backoff,
    /// The addresses that other nodes reported in the last round.
    heard_of: BTreeSet<PeerAddress>,
    /// The addresses that are in the state database.
    stored: Vec<KnownNode>,
}

impl Job for Discovery {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::Last,
            ..JobSpec::new("peer-discovery")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let heard_of = std::mem::take(&mut self.heard_of);
        self.heard_of = self.round(heard_of).await;
        let known = self.directory.others();
        if known != self.stored {
            match self.store(known.clone()).await {
                Ok(()) => self.stored = known,
                Err(error) => {
                    tracing::warn!(%error, "failed to store the addresses of other nodes")
                }
            }
        }
        Next::After(self.backoff.next_delay())
    }
}

impl Discovery {
    pub(crate) fn new(own: &LocalMember, state: Arc<dyn Engine>, seeds: Vec<String>) -> Self {
        Self {
            directory: Arc::clone(&own.directory),
            state,
            join_key: own.join_key,
            seeds,
            backoff: ROUND_BACKOFF,
            heard_of: BTreeSet::new(),
            stored: Vec::new(),
        }
    }

    /// Probes all candidate addresses. Returns the addresses that peers report for unidentified
    /// nodes.
    async fn round(&self, heard_of: BTreeSet<PeerAddress>) -> BTreeSet<PeerAddress> {
        let unsettled = self.directory.unsettled();
        if unsettled.is_empty() && self.directory.is_in_metadata() {
            return BTreeSet::new();
        }
        let mut addresses: BTreeSet<PeerAddress> = unsettled.into_values().flatten().collect();
        addresses.extend(heard_of);
        addresses.extend(
            self.seeds
                .iter()
                .map(|seed| PeerAddress::new(seed.as_str())),
        );
        if let Some(own) = self.directory.own() {
            addresses.remove(&own.peer_address);
        }
        let asked = addresses.iter().map(|address| self.ask(address));
        join_all(asked).await.into_iter().flatten().collect()
    }

    /// Exchanges identities with the node at `address`.
    async fn ask(&self, address: &PeerAddress) -> Vec<PeerAddress> {
        let request = identity_in(&self.directory, self.join_key);
        let dialer = self.directory.dialer();
        let answer = match member_calls::identify(&dialer, address.as_str(), request).await {
            Ok(answer) => answer,
            Err(refused) => {
                tracing::debug!(%address, %refused, "failed to identify the node at this address");
                return Vec::new();
            }
        };
        if answer.is_caller || self.directory.cluster() != Some(answer.cluster) {
            return Vec::new();
        }
        if let Some(node) = answer.node.as_ref().and_then(known_of) {
            self.directory.identify(node);
        }
        let others = answer.others.iter().filter_map(known_of);
        let others = others.filter(|node| !self.directory.is_identified(node.node));
        others.map(|node| node.peer_address).collect()
    }

    async fn store(&self, known: Vec<KnownNode>) -> Result<(), StorageError> {
        let state = Arc::clone(&self.state);
        let written = tokio::task::spawn_blocking(move || KnownNode::write_all(&state, &known));
        // A panic of the engine stops the node elsewhere.
        written.await.unwrap_or(Ok(()))
    }
}
