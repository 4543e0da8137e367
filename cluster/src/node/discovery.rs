//! Finds the other members wherever they have started: by every address that may be theirs, and by
//! what those who answer know of the rest. Needs no leader, since leaders are elected by nodes that
//! have found each other.
//!
//! ```text
//!   last known addresses ─┐                                        ┌─► NodeDirectory ─► consensus
//!   --join ───────────────┼─► Members.Identify: who, and where ────┤
//!   what others know ─────┘   (each tells the other)               └─► rows of the state database
//! ```

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use journey_consensus::{JoinKey, KnownNode, Leadership, PeerAddress, ReplicaDirectory as _};
use journey_storage::{Engine, StorageError};
use tokio::sync::watch;

use crate::node::directory::NodeDirectory;
use crate::node::member_calls;
use crate::node::members::{identity_in, known_of};

/// Pause after the first round: nodes that start together find each other within a few.
const PAUSE_MIN: Duration = Duration::from_millis(100);
/// Longest pause: whoever comes back asks for the others itself.
const PAUSE_MAX: Duration = Duration::from_secs(2);

/// What others are asked with, and where the answers go.
pub(crate) struct Discovery {
    pub(crate) directory: Arc<NodeDirectory>,
    pub(crate) state: Arc<dyn Engine>,
    pub(crate) join_key: JoinKey,
    pub(crate) seeds: Vec<String>,
}

impl Discovery {
    /// Goes on until the metadata group stops.
    pub(crate) async fn run(self, mut metadata: watch::Receiver<Leadership>) {
        let mut pause = PAUSE_MIN;
        let mut heard_of = BTreeSet::new();
        let mut stored = Vec::new();
        loop {
            heard_of = self.round(heard_of).await;
            let known = self.directory.others();
            if known != stored {
                match self.store(known.clone()).await {
                    Ok(()) => stored = known,
                    Err(error) => {
                        tracing::warn!(%error, "failed to store the addresses of other nodes")
                    }
                }
            }
            let stopped = metadata.wait_for(|now| now.stopped.is_some());
            if tokio::time::timeout(pause, stopped).await.is_ok() {
                return;
            }
            pause = (pause * 2).min(PAUSE_MAX);
        }
    }

    /// Asks everybody who may be one of those not found yet; answers where others have these.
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

    /// Asks whoever is there who it is, and tells it who this is.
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
