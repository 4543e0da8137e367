//! An in-memory network below the real peer protocol. As with TCP, a connection delivers its bytes
//! in order: it delays them, stalls during a network split, or breaks and loses the rest.

use std::collections::{BTreeMap, BTreeSet};
use std::future::{Ready, ready};
use std::io;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use http::Uri;
use hyper_util::rt::TokioIo;
use journey_consensus::{GroupId, PeerAddress, ReplicaDirectory, ReplicaId};
use journey_transport::Dialer;
use parking_lot::Mutex;
use rand::rngs::SmallRng;
use rand::{Rng as _, SeedableRng as _};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream, ReadHalf, WriteHalf};
use tokio::sync::mpsc;
use tokio::time::sleep;
use tonic::transport::{Channel, Endpoint};

use super::ledger::{SharedLedger, node_of};

/// The buffer of each direction of a connection.
const BUFFER_SIZE_BYTES: usize = 64 * 1024;
/// Connections that a node has not accepted yet. A frozen node refuses further ones.
const BACKLOG_MAX: usize = 64;
/// Interval between the retransmissions of a stalled connection.
const RETRANSMIT_INTERVAL: Duration = Duration::from_millis(50);
/// On a lossy network, one in so many writes breaks its connection, and as many are late.
const LOSS_EVERY: u32 = 40;

/// The network of one run. Clones share it.
#[derive(Debug, Clone)]
pub(super) struct Network(Arc<Mutex<State>>);

#[derive(Debug)]
struct State {
    listeners: BTreeMap<usize, mpsc::Sender<io::Result<DuplexStream>>>,
    /// The directions that deliver nothing, as (from, to).
    cut: BTreeSet<(usize, usize)>,
    is_lossy: bool,
    rng: SmallRng,
    ledger: SharedLedger,
}

/// The network as one node uses it.
#[derive(Debug, Clone)]
pub(super) struct Interface {
    network: Network,
    node: usize,
}

impl Network {
    pub(super) fn new(seed: u64, ledger: SharedLedger) -> Self {
        Self(Arc::new(Mutex::new(State {
            listeners: BTreeMap::new(),
            cut: BTreeSet::new(),
            is_lossy: false,
            rng: SmallRng::seed_from_u64(!seed),
            ledger,
        })))
    }

    /// Connects a node. Returns its interface and its incoming connections.
    pub(super) fn attach(
        &self,
        node: usize,
    ) -> (Interface, mpsc::Receiver<io::Result<DuplexStream>>) {
        let (listener, incoming) = mpsc::channel(BACKLOG_MAX);
        self.0.lock().listeners.insert(node, listener);
        let network = self.clone();
        (Interface { network, node }, incoming)
    }

    /// Replaces the faults of the network.
    pub(super) fn set_faults(&self, cut: BTreeSet<(usize, usize)>, is_lossy: bool) {
        let mut state = self.0.lock();
        (state.cut, state.is_lossy) = (cut, is_lossy);
    }

    /// Returns the latency of a write, or `None` if its connection breaks.
    fn draw_latency(&self) -> Option<Duration> {
        let state = &mut *self.0.lock();
        let latency_ms = match state.rng.random_range(0..LOSS_EVERY) {
            0 if state.is_lossy => {
                state
                    .ledger
                    .lock()
                    .count("connection lost", "with a message in transit");
                return None;
            }
            1 if state.is_lossy => state.rng.random_range(50..300),
            _ => state.rng.random_range(0..3),
        };
        Some(Duration::from_millis(latency_ms))
    }

    /// Copies one direction of a connection until it breaks.
    async fn carry(
        &self,
        direction: (usize, usize),
        mut from: ReadHalf<DuplexStream>,
        mut to: WriteHalf<DuplexStream>,
    ) -> Option<()> {
        let mut buffer = vec![0; BUFFER_SIZE_BYTES];
        loop {
            let n_bytes = from.read(&mut buffer).await.ok().filter(|n| *n > 0)?;
            sleep(self.draw_latency()?).await;
            while self.is_cut(direction) {
                sleep(RETRANSMIT_INTERVAL).await;
            }
            to.write_all(&buffer[..n_bytes]).await.ok()?;
        }
    }

    fn is_cut(&self, direction: (usize, usize)) -> bool {
        self.0.lock().cut.contains(&direction)
    }
}

impl Interface {
    fn connect(&self, peer: usize) -> Option<DuplexStream> {
        let (client, near) = tokio::io::duplex(BUFFER_SIZE_BYTES);
        let (far, server) = tokio::io::duplex(BUFFER_SIZE_BYTES);
        let listener = self.network.0.lock().listeners.get(&peer).cloned()?;
        listener.try_send(Ok(server)).ok()?;
        let Self { network, node } = self.clone();
        tokio::spawn(async move {
            let (near, far) = (tokio::io::split(near), tokio::io::split(far));
            tokio::select! {
                biased;
                _ = network.carry((node, peer), near.0, far.1) => {}
                _ = network.carry((peer, node), far.0, near.1) => {}
            }
        });
        Some(client)
    }
}

impl ReplicaDirectory for Interface {
    /// The port is the node's number. The host name is never resolved.
    fn address_of(&self, _: GroupId, replica: ReplicaId) -> Option<PeerAddress> {
        Some(PeerAddress::new(format!(
            "node.invalid:{}",
            node_of(replica)
        )))
    }

    fn dialer(&self) -> Dialer {
        Dialer::on_network(Arc::new(self.clone()))
    }
}

impl journey_transport::Network for Interface {
    fn channel(&self, endpoint: &Endpoint) -> Channel {
        endpoint.connect_with_connector_lazy(self.clone())
    }
}

impl tower_service::Service<Uri> for Interface {
    type Response = TokioIo<DuplexStream>;
    type Error = io::Error;
    type Future = Ready<io::Result<Self::Response>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let stream = uri.port_u16().and_then(|port| self.connect(port.into()));
        ready(
            stream
                .map(TokioIo::new)
                .ok_or_else(|| io::ErrorKind::ConnectionRefused.into()),
        )
    }
}
