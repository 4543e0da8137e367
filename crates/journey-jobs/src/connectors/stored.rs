//! Starts, replaces and stops the workers of the connectors that are stored in the cluster.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use journey_node::connectors::ConfiguredConnector;
use journey_node::job::{Job, JobSpec, Next, RESTART_QUICKLY, next_change};
use journey_node::node::Node;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::Connector;
use super::worker::{ConnectorWorker, DRAIN_MAX};

/// The version of each connector that runs, and the guard that stops its worker.
type Running = BTreeMap<String, (Arc<ConfiguredConnector>, DropGuard)>;

/// Runs the connectors that are stored in the cluster, and applies their changes.
#[derive(Clone)]
pub(crate) struct StoredConnectors(pub(crate) Arc<Node>);

impl Job for StoredConnectors {
    fn spec(&self) -> JobSpec {
        JobSpec {
            restart: RESTART_QUICKLY,
            stop_grace: 2 * DRAIN_MAX,
            ..JobSpec::new("stored-connectors")
        }
    }

    async fn step(&mut self, stop: &CancellationToken) -> Next {
        let node = &self.0;
        let (mut metadata, mut catalogs) = (node.metadata().watch(), node.hosted().watch_catalog());
        let (mut running, mut workers) = (Running::new(), FuturesUnordered::new());
        while !stop.is_cancelled() {
            let current = node.connectors();
            running
                .retain(|name, (old, _)| current.get(name).is_some_and(|it| Arc::ptr_eq(it, old)));
            for (name, stored) in current.iter().filter(|(_, it)| it.is_stored) {
                if running.contains_key(name) {
                    continue;
                }
                let (worker, dispatches) =
                    ConnectorWorker::subscribe(&Connector::new(name, stored), node);
                let stop = stop.child_token();
                workers.push(worker.run(dispatches, stop.clone()));
                running.insert(name.clone(), (Arc::clone(stored), stop.drop_guard()));
                tracing::info!(connector = name, channels = ?stored.channels, "connector started");
            }
            tokio::select! {
                () = stop.cancelled() => {}
                () = next_change(&mut metadata) => {}
                () = next_change(&mut catalogs) => {}
                Some(()) = workers.next() => {}
            }
        }
        while workers.next().await.is_some() {}
        Next::Done
    }
}
