//! Serves the API port during startup. Callers get the reason for the delay, because a node can
//! wait for its peers indefinitely.

use std::sync::Arc;
use std::time::Duration;

use journey_node::health::Health;
use journey_node::node_error::NodeError;
use journey_server::{Connections, Incoming, serve_unready};
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

/// How long clients get to disconnect before the API starts. They have no work in progress.
const LEAVE_MAX: Duration = Duration::from_millis(200);

/// Answers callers until the node serves.
#[derive(Debug)]
pub(super) struct UnreadyApi {
    listener: TcpListener,
    server: JoinHandle<()>,
    shutdown: oneshot::Sender<()>,
}

impl UnreadyApi {
    /// Serves on a duplicate of the socket, so that the original stays open for the API.
    pub(super) fn start(
        listener: TcpListener,
        connections: &Arc<Connections>,
        health: &Arc<Health>,
    ) -> Result<Self, NodeError> {
        let listener = listener.into_std().map_err(NodeError::LocalAddress)?;
        let again = listener.try_clone().map_err(NodeError::LocalAddress)?;
        let again = TcpListener::from_std(again).map_err(NodeError::LocalAddress)?;
        let listener = TcpListener::from_std(listener).map_err(NodeError::LocalAddress)?;
        let health = Arc::clone(health);
        let reason = move || {
            let problems = health.problems().into_iter();
            let reasons: Vec<String> = problems.map(|problem| problem.reason).collect();
            reasons.join("; ")
        };
        let (shutdown, stop) = oneshot::channel();
        let stopped = Box::pin(async move { drop(stop.await) });
        let incoming = Incoming::new(again, Arc::clone(connections));
        let served = serve_unready(Arc::new(reason), incoming, stopped);
        let server = tokio::spawn(async move {
            if let Err(error) = served.await {
                tracing::info!(%error, "failed to serve the startup status to clients");
            }
        });
        Ok(Self {
            listener,
            server,
            shutdown,
        })
    }

    /// Disconnects the clients and returns the listener for the API.
    pub(super) async fn stop(mut self) -> TcpListener {
        drop(self.shutdown);
        let left = tokio::time::timeout(LEAVE_MAX, &mut self.server).await;
        if left.is_err() {
            self.server.abort();
        }
        self.listener
    }
}
