//! Runs the public API on dedicated threads. A partition can spend milliseconds on a batch, which
//! must not delay rejections or control calls. The operating system shares the cores between the
//! API and the partitions.

use std::sync::Arc;

use futures::future::BoxFuture;
use journey_http::HttpServer;
use journey_node::cores::n_cores;
use journey_node::node::Node;
use journey_node::node_error::{Failed, NodeError};
use journey_node::received::erasure::flush;
use journey_server::{ApiServices, Connections, Inbox, Incoming, ServeError, serve};
use tokio::net::TcpListener;
use tokio::runtime::{Handle, Runtime};
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;

use super::DRAIN_MAX;
use crate::test_hooks::TestHooks;

/// With a single thread, converting a large batch would block all other calls.
const THREADS_MIN: usize = 2;

/// The running API server. Dropping it closes every connection.
#[derive(Debug)]
pub(super) struct Api {
    node: Arc<Node>,
    services: ApiServices,
    connections: Arc<Connections>,
    runtime: Handle,
    /// `None` in a simulation.
    own_runtime: Option<Runtime>,
    server: JoinHandle<()>,
    shutdown: Option<oneshot::Sender<()>>,
}

impl Api {
    /// Serves until it is stopped. An earlier end is reported to `failed`.
    pub(super) fn start(
        node: Arc<Node>,
        inbox: Option<Arc<Inbox>>,
        listener: TcpListener,
        connections: Arc<Connections>,
        serving: watch::Receiver<bool>,
        failed: Failed,
        test_hooks: &TestHooks,
    ) -> Result<Self, NodeError> {
        let own_runtime = test_hooks.simulation.is_none().then(build_runtime);
        let own_runtime = own_runtime.transpose()?;
        let runtime = (own_runtime.as_ref()).map_or_else(Handle::current, |it| it.handle().clone());
        // Move the listener from the runtime that bound it to the API's runtime.
        let listener = listener.into_std().map_err(NodeError::LocalAddress)?;
        let (shutdown, stop) = oneshot::channel();
        let stopped = Box::pin(async move { drop(stop.await) });
        let services = {
            let _entered = runtime.enter();
            ApiServices::new(&node, inbox)
        };
        let served = served(
            services.clone(),
            listener,
            Arc::clone(&connections),
            serving,
            stopped,
        );
        let server = runtime.spawn(async move {
            if let Err(error) = served.await {
                failed.send_replace(Some(Arc::new(error.into())));
            }
        });
        Ok(Self {
            node,
            services,
            connections,
            runtime,
            own_runtime,
            server,
            shutdown: Some(shutdown),
        })
    }

    /// Lets the HTTP routes ingest events and make calls on the API's threads.
    pub(super) fn serve_http(&self, http: &HttpServer, serving: watch::Receiver<bool>) {
        let (node, services) = (Arc::clone(&self.node), self.services.clone());
        http.attach(node, services, self.runtime.clone(), serving);
    }

    /// Stops accepting calls, and waits up to [`DRAIN_MAX`] for calls in flight.
    pub(super) async fn stop(&mut self) {
        self.node.end_streams();
        self.connections.close_unused();
        // Dropping the sender signals the shutdown.
        drop(self.shutdown.take());
        if tokio::time::timeout(DRAIN_MAX, &mut self.server)
            .await
            .is_err()
        {
            self.server.abort();
        }
        if let Err(error) = flush(&self.node).await {
            tracing::warn!(%error, "failed to write the latest rejected events");
        }
    }
}

impl Drop for Api {
    fn drop(&mut self) {
        if let Some(runtime) = self.own_runtime.take() {
            runtime.shutdown_background();
        }
    }
}

fn build_runtime() -> Result<Runtime, NodeError> {
    tokio::runtime::Builder::new_multi_thread()
        .worker_threads(n_cores().max(THREADS_MIN))
        .thread_name("journeyd-api")
        .enable_all()
        .build()
        .map_err(|error| NodeError::Task(format!("the API's runtime: {error}")))
}

async fn served(
    services: ApiServices,
    listener: std::net::TcpListener,
    connections: Arc<Connections>,
    serving: watch::Receiver<bool>,
    stopped: BoxFuture<'static, ()>,
) -> Result<(), ServeError> {
    let address = listener.local_addr();
    let listener = TcpListener::from_std(listener).map_err(|reason| ServeError::Bind {
        address: address.unwrap_or_else(|_| ([0, 0, 0, 0], 0).into()),
        reason,
    })?;
    let incoming = Incoming::new(listener, connections);
    serve(services, incoming, serving, stopped).await
}
