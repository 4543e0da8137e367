//! Limits the connections of one port, so that idle clients cannot use up the file descriptors that
//! the node needs for its peers, data and log.
//!
//! ```text
//!   accept ─┬─ below the limit: admit
//!           ├─ at the limit: evict an idle connection (never used first, then longest idle)
//!           └─ at the limit, none idle: reject
//! ```

mod calls;
mod incoming;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use journey_transport::Acceptor;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

pub use self::calls::ActiveCall;
pub(crate) use self::calls::CountCalls;
pub use self::incoming::{CallConnection, Connection, Incoming};
use crate::limits::{CONNECTION_CLOSE_MAX, CONNECTIONS_TOLD_INTERVAL};

/// The connections of a port.
#[derive(Debug)]
pub struct Connections {
    port: &'static str,
    n_max: usize,
    acceptor: Acceptor,
    open: Mutex<OpenConnections>,
    closed: Notify,
    n_closed_idle: AtomicU64,
    n_refused: AtomicU64,
}

#[derive(Debug, Default)]
struct OpenConnections {
    n: usize,
    /// Connections without a call in progress, in eviction order.
    idle: BTreeMap<Idleness, CancellationToken>,
    /// Sequence counter that orders the idle connections.
    n_changes: u64,
    told_at: Option<Instant>,
}

/// Eviction key: whether the connection has made a call, and `n_changes` when it became idle.
type Idleness = (bool, u64);

/// Connection metrics of a port.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ConnectionMetrics {
    /// Connections that are open.
    pub n_open: usize,
    /// Maximum number of open connections.
    pub n_max: usize,
    /// Idle connections evicted to admit new ones.
    pub n_closed_idle: u64,
    /// New connections rejected because none was idle.
    pub n_refused: u64,
}

impl Connections {
    /// Creates a limiter for `n_max` connections (at least one). `port` is the name used in logs
    /// and metrics.
    #[must_use]
    pub fn new(port: &'static str, n_max: usize, acceptor: Acceptor) -> Arc<Self> {
        Arc::new(Self {
            port,
            n_max: n_max.max(1),
            acceptor,
            open: Mutex::default(),
            closed: Notify::new(),
            n_closed_idle: AtomicU64::new(0),
            n_refused: AtomicU64::new(0),
        })
    }

    /// The port's name.
    #[must_use]
    pub const fn port(&self) -> &'static str {
        self.port
    }

    /// The current metrics.
    #[must_use]
    pub fn metrics(&self) -> ConnectionMetrics {
        ConnectionMetrics {
            n_open: self.open.lock().n,
            n_max: self.n_max,
            n_closed_idle: self.n_closed_idle.load(Ordering::Relaxed),
            n_refused: self.n_refused.load(Ordering::Relaxed),
        }
    }

    /// Closes connections that never made a call. They have no pending responses at shutdown.
    pub fn close_unused(&self) {
        let mut open = self.open.lock();
        let used = open.idle.split_off(&(true, 0));
        for close in std::mem::replace(&mut open.idle, used).into_values() {
            close.cancel();
        }
    }

    /// Admits a connection if a slot is free or an idle connection can be evicted.
    async fn admit(self: &Arc<Self>) -> Option<ConnectionSlot> {
        loop {
            let closed = self.closed.notified();
            tokio::pin!(closed);
            closed.as_mut().enable();
            if let Some(slot) = self.take_slot() {
                return Some(slot);
            }
            self.tell_full();
            if !self.close_idlest() {
                self.n_refused.fetch_add(1, Ordering::Relaxed);
                return None;
            }
            // The connection should close immediately. After the timeout, evict the next one.
            drop(timeout(CONNECTION_CLOSE_MAX, closed).await);
        }
    }

    fn take_slot(self: &Arc<Self>) -> Option<ConnectionSlot> {
        let mut open = self.open.lock();
        if open.n >= self.n_max {
            return None;
        }
        open.n += 1;
        let close = CancellationToken::new();
        let idleness = open.next_idleness(false);
        open.idle.insert(idleness, close.clone());
        let state = SlotState {
            n_calls: 0,
            idleness,
        };
        Some(ConnectionSlot {
            connections: Arc::clone(self),
            close,
            state: Mutex::new(state),
        })
    }

    /// Closes the first idle connection in eviction order. Returns whether there was one.
    fn close_idlest(&self) -> bool {
        let idlest = self.open.lock().idle.pop_first();
        if let Some((_, close)) = &idlest {
            close.cancel();
            self.n_closed_idle.fetch_add(1, Ordering::Relaxed);
        }
        idlest.is_some()
    }

    /// Logs a rate-limited warning that the limit is reached.
    fn tell_full(&self) {
        let now = Instant::now();
        let is_told = |at: Instant| now.duration_since(at) < CONNECTIONS_TOLD_INTERVAL;
        let mut open = self.open.lock();
        if open.told_at.is_some_and(is_told) {
            return;
        }
        open.told_at = Some(now);
        drop(open);
        let (port, n_max) = (self.port, self.n_max);
        tracing::warn!(
            port,
            n_max,
            "connection limit reached: closing idle connections"
        );
    }
}

impl OpenConnections {
    const fn next_idleness(&mut self, has_called: bool) -> Idleness {
        self.n_changes += 1;
        (has_called, self.n_changes)
    }
}

/// The slot of one open connection, released on drop.
#[derive(Debug)]
struct ConnectionSlot {
    connections: Arc<Connections>,
    close: CancellationToken,
    state: Mutex<SlotState>,
}

#[derive(Debug)]
struct SlotState {
    n_calls: usize,
    /// The connection's key in `idle` while it has no calls.
    idleness: Idleness,
}

impl ConnectionSlot {
    fn call_begins(&self) {
        let mut state = self.state.lock();
        if state.n_calls == 0 {
            let mut open = self.connections.open.lock();
            open.idle.remove(&state.idleness);
        }
        state.n_calls += 1;
    }

    fn call_ends(&self) {
        let mut state = self.state.lock();
        state.n_calls -= 1;
        if state.n_calls == 0 && !self.close.is_cancelled() {
            let mut open = self.connections.open.lock();
            state.idleness = open.next_idleness(true);
            open.idle.insert(state.idleness, self.close.clone());
        }
    }
}

impl Drop for ConnectionSlot {
    fn drop(&mut self) {
        let mut open = self.connections.open.lock();
        open.idle.remove(&self.state.get_mut().idleness);
        open.n -= 1;
        drop(open);
        self.connections.closed.notify_waiters();
    }
}

#[cfg(test)]
mod tests;
