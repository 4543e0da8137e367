//! The development inbox: a loopback SMTP server, and a connector that sends the node's emails to
//! it. The console therefore shows the same bytes that a real mail server would receive.

mod smtp;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use journey_node::connectors::DEV_INBOX;
use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::node::Node;
use journey_node::node_error::NodeError;
use journey_node::supervisor::Supervisor;
use journey_server::Inbox;
use journey_wire::timestamp_to_wire;
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::config::Config;
use crate::mail_catcher::MailCatcher;

/// More than the nine nodes of `journeyd dev` open together.
const CONNECTIONS_MAX: usize = 256;
/// Interval between the steps of the erasure check.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Delay after a failed `accept`, such as when no file descriptor is free.
const ACCEPT_RETRY: Duration = Duration::from_secs(1);

/// The inbox's listener, before the node serves.
#[derive(Debug)]
pub(super) struct InboxListener {
    listener: TcpListener,
    address: SocketAddr,
}

impl InboxListener {
    /// Binds the address of `dev-inbox`, if it is set.
    pub(super) async fn bind(config: &Config) -> Result<Option<Self>, NodeError> {
        let Some(address) = config.dev_inbox.address() else {
            return Ok(None);
        };
        let failed = |error| {
            let reason = format!(
                "cannot listen on {address}: {error}; choose another address with --dev-inbox"
            );
            let name = DEV_INBOX.to_owned();
            NodeError::Connector { name, reason }
        };
        let listener = TcpListener::bind(address).await.map_err(failed)?;
        let address = listener.local_addr().map_err(failed)?;
        Ok(Some(Self { listener, address }))
    }

    /// Adds the inbox's connector, and makes the links in emails lead to the console's port.
    pub(super) fn configure(&self, config: &mut Config, console: Option<SocketAddr>) {
        let connector = MailCatcher::from(self.address).connector().try_into();
        let connector = connector.expect("a catcher's keys are a valid connector");
        config.connectors.insert(DEV_INBOX.to_owned(), connector);
        if let Some(console) = console {
            config.default_public_url(console);
        }
    }

    /// Starts to receive emails.
    pub(super) fn start(self, jobs: &Supervisor, node: &Arc<Node>) -> Arc<Inbox> {
        let inbox = Arc::new(Inbox::default());
        jobs.spawn(InboxServer {
            node: Arc::clone(node),
            inbox: Arc::clone(&inbox),
            listener: Arc::new(self.listener),
        });
        jobs.spawn(InboxErasure {
            node: Arc::clone(node),
            inbox: Arc::clone(&inbox),
        });
        inbox
    }
}

/// Receives the emails of the development inbox over SMTP.
#[derive(Clone)]
struct InboxServer {
    node: Arc<Node>,
    inbox: Arc<Inbox>,
    listener: Arc<TcpListener>,
}

impl Job for InboxServer {
    fn spec(&self) -> JobSpec {
        JobSpec {
            // The connector finishes its attempts first.
            stop_stage: StopStage::BeforePartitions,
            ..JobSpec::new("dev-inbox")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let mut sessions = JoinSet::new();
        loop {
            let stream = match self.listener.accept().await {
                Ok((stream, _)) => stream,
                Err(error) => {
                    tracing::warn!(%error, "the development inbox failed to accept a connection");
                    return Next::After(ACCEPT_RETRY);
                }
            };
            while sessions.try_join_next().is_some() {}
            if sessions.len() >= CONNECTIONS_MAX {
                continue;
            }
            let (node, inbox) = (Arc::clone(&self.node), Arc::clone(&self.inbox));
            sessions.spawn(smtp::serve(stream, move |mut email| {
                email.received_at = Some(timestamp_to_wire(node.now()));
                inbox.add(email);
            }));
        }
    }
}

/// Removes the emails of erased customers from the development inbox.
#[derive(Clone)]
struct InboxErasure {
    node: Arc<Node>,
    inbox: Arc<Inbox>,
}

impl Job for InboxErasure {
    fn spec(&self) -> JobSpec {
        JobSpec::new("dev-inbox-erasure")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        if let Err(status) = self.inbox.remove_erased(&self.node).await {
            tracing::debug!(%status, "erasure check of the development inbox postponed");
        }
        Next::After(CHECK_INTERVAL)
    }
}
