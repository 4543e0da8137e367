//! The connectors of a node: one in-process worker each, which takes effects as a worker stream
//! does.
//!
//! Nothing bypasses claims: a connector subscribes at every partition, gets dispatches of applied
//! claims, and settles each by a command. What it may not send now, by rate or breaker, it gives no
//! credit for: the effect stays in its outbox.
//!
//! ```text
//!   Flow ─ credit ─► partitions ─ Dispatch ─► ConnectorWorker ─► attempt: deliver, settle ─► FinishedAttempt ─► Flow
//! ```

mod attempt;
mod bounces;
mod convert;
pub(crate) mod inbox;
mod sender_problem;
mod worker;

use std::sync::Arc;

use journey_delivery::{ConnectorEndpoint, FlowOptions};
pub use journey_node::connectors::status;
use journey_node::job::{Job, JobSpec, Next};
use journey_node::node::Node;
use journey_types::{Destination, TimeSpan, WorkspaceId};
use tokio_util::sync::CancellationToken;

use self::status::SharedStatus;
use self::worker::{ConnectorWorker, DRAIN_MAX};

/// The name of the development inbox's connector. It yields to workers that take its channel.
pub const DEV_INBOX: &str = "dev_inbox";

/// A configured connector.
#[derive(Debug)]
pub struct Connector {
    /// The name in the configuration.
    pub name: String,
    /// `webhook` or `smtp`.
    pub kind: &'static str,
    /// The server that receives the effects.
    pub endpoint: Arc<ConnectorEndpoint>,
    /// The workspace whose effects it delivers.
    pub workspace: WorkspaceId,
    /// The channels and calls that it serves.
    pub destinations: Vec<Destination>,
    /// Its concurrency, rate limit and circuit breaker.
    pub flow: FlowOptions,
    /// How long a claim lasts.
    pub claim_span: TimeSpan,
    /// Its metrics.
    pub status: SharedStatus,
}

/// The job of one connector. After a panic, its unsettled effects return when their claims expire.
#[derive(Clone)]
pub(crate) struct ConnectorJob {
    node: Arc<Node>,
    connector: Arc<Connector>,
}

impl Job for ConnectorJob {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_grace: 2 * DRAIN_MAX,
            ..JobSpec::new(format!("connector:{}", self.connector.name))
        }
    }

    async fn step(&mut self, stop: &CancellationToken) -> Next {
        let (worker, dispatches) = ConnectorWorker::subscribe(&self.connector, &self.node);
        worker.run(dispatches, stop.clone()).await;
        Next::Done
    }
}

impl ConnectorJob {
    pub(crate) fn new(node: Arc<Node>, connector: &Arc<Connector>) -> Self {
        let connector = Arc::clone(connector);
        Self { node, connector }
    }
}
