//! The API's port while the node starts: whoever calls hears what the start waits for, which may be
//! nodes that never come.

use std::sync::Arc;
use std::time::Duration;

use journey_node::health::Health;
use journey_node::node_error::NodeError;
use journey_server::{Connections, Incoming, serve_unready};
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

/// How long callers may take to leave before the API begins: nothing of theirs is under way.
const LEAVE_MAX: Duration = Duration::from_millis(200);

/// Answers callers until the node serves.
#[derive(Debug)]
pub(super) struct UnreadyApi {
    listener: TcpListener,
    server: JoinHandle<()>,
    shutdown: oneshot::Sender<()>,
}

impl UnreadyApi {
    /// Answers on another handle of the socket, which stays open for the API.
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

    /// Lets the callers go, and gives the socket to the API.
    pub(super) async fn stop(mut self) -> TcpListener {
        drop(self.shutdown);
        let left = tokio::time::timeout(LEAVE_MAX, &mut self.server).await;
        if left.is_err() {
            self.server.abort();
        }
        self.listener
    }
}
