//! Destinations whose effects no worker or connector can take.

use std::collections::BTreeMap;
use std::fmt;

use journey_partition::{Destinations, Subscription, WorkerId};
use journey_types::{Destination, Timestamp, WorkspaceId};
use parking_lot::Mutex;

/// How to get the waiting effects delivered.
pub const ADVICE: &str = "start a worker, or add a connector with this `workspace` to every node";

/// A destination of one workspace that nothing serves.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Unserved {
    /// The workspace of the waiting effects.
    pub workspace: WorkspaceId,
    /// Their destination.
    pub destination: Destination,
}

impl fmt::Display for Unserved {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (effects, name) = match &self.destination {
            Destination::Channel(it) => ("messages on", it.as_str()),
            Destination::Queue(it) => ("calls of the queue", it.as_str()),
            Destination::Connector(it) => ("calls to", it.as_str()),
        };
        write!(
            formatter,
            "no connector or worker takes {effects} `{name}` in workspace `{}`",
            self.workspace
        )
    }
}

/// The subscriptions at this node's partitions: connectors, workers, and the workers of other nodes.
#[derive(Debug, Default)]
pub struct Subscribers(
    Mutex<BTreeMap<WorkerId, (WorkspaceId, Destinations)>>,
    /// The number of connector attempts in flight, by the time of their claim.
    Mutex<BTreeMap<Timestamp, u32>>,
);

/// An attempt of a connector, which is in flight until this is dropped.
#[derive(Debug)]
pub struct AttemptInFlight<'s>(&'s Subscribers, Timestamp);

impl Drop for AttemptInFlight<'_> {
    fn drop(&mut self) {
        let mut attempts = self.0.1.lock();
        let n_left = attempts.remove(&self.1).unwrap_or(1) - 1;
        attempts.extend((n_left > 0).then_some((self.1, n_left)));
    }
}

impl Subscribers {
    /// Registers an attempt of a connector.
    pub fn begin_attempt(&self, claimed_at: Timestamp) -> AttemptInFlight<'_> {
        *self.1.lock().entry(claimed_at).or_default() += 1;
        AttemptInFlight(self, claimed_at)
    }

    /// The oldest claim that a connector of this node is working on.
    #[must_use]
    pub fn oldest_attempt(&self) -> Option<Timestamp> {
        self.1.lock().keys().next().copied()
    }

    pub(crate) fn add(&self, subscription: &Subscription) {
        let served = (
            subscription.workspace.clone(),
            subscription.destinations.clone(),
        );
        self.0.lock().insert(subscription.worker, served);
    }

    pub(crate) fn remove(&self, worker: WorkerId) {
        self.0.lock().remove(&worker);
    }

    /// The workspace and the destinations of each subscription.
    #[must_use]
    pub fn list(&self) -> Vec<(WorkspaceId, Destinations)> {
        self.0.lock().values().cloned().collect()
    }

    /// Whether a subscription takes the destination's effects in the workspace.
    #[must_use]
    pub fn serve(&self, workspace: &WorkspaceId, destination: &Destination) -> bool {
        let all = self.0.lock();
        all.values()
            .any(|it| it.0 == *workspace && it.1.contains(destination))
    }
}
