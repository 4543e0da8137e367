//! Serves consensus and membership calls from other nodes.

use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::Duration;

use journey_membership::local_member::LocalMember;
use journey_membership::members::peer_routes;
use journey_node::job::{Job, JobSpec, Next, RESTART_QUICKLY, StopStage};
use journey_node::node_error::NodeError;
use journey_server::{Connections, Incoming, serve_peers};
use tokio_util::sync::CancellationToken;

/// How long a silent connection is kept before it is probed.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(5);
/// Delay before the server starts again after an error.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Binds the address where other nodes reach this one.
pub(crate) fn bind(address: SocketAddr) -> Result<TcpListener, NodeError> {
    let bind = || {
        let listener = TcpListener::bind(address)?;
        listener.set_nonblocking(true)?;
        Ok(listener)
    };
    bind().map_err(|reason| NodeError::BindPeers { address, reason })
}

/// Serves Raft and membership calls from other nodes. Run it on the consensus runtime, so that
/// other work delays no heartbeat.
#[derive(Clone)]
pub(crate) struct PeerServer {
    pub(crate) own: Arc<LocalMember>,
    pub(crate) listener: Arc<TcpListener>,
    pub(crate) connections: Arc<Connections>,
}

impl PeerServer {
    async fn serve(&self) -> anyhow::Result<()> {
        let listener = tokio::net::TcpListener::from_std(self.listener.try_clone()?)?;
        let incoming = Incoming::new(listener, Arc::clone(&self.connections));
        Ok(serve_peers(peer_routes(&self.own), incoming, KEEPALIVE_INTERVAL).await?)
    }
}

impl Job for PeerServer {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::Last,
            restart: RESTART_QUICKLY,
            ..JobSpec::new("peer-server")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        if let Err(error) = self.serve().await {
            tracing::error!(%error, "peer server failed");
        }
        Next::After(RETRY_DELAY)
    }
}
