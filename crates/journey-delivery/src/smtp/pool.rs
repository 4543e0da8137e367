//! The idle connections to one server.

use std::sync::{Mutex, PoisonError};

use journey_transport::IDLE_CONNECTION_SPAN_MAX;
use tokio::time::Instant;

use super::options::ServerAddress;
use super::session::Session;

pub(super) struct Pool {
    pub(super) server: ServerAddress,
    connections_max: usize,
    /// Idle connections and the time of their last use.
    idle: Mutex<Vec<(Session, Instant)>>,
}

impl Pool {
    pub(super) const fn new(server: ServerAddress, connections_max: usize) -> Self {
        Self {
            server,
            connections_max,
            idle: Mutex::new(Vec::new()),
        }
    }

    /// The connection that was used last.
    pub(super) fn take(&self) -> Option<Session> {
        let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Instant::now();
        idle.retain(|(_, since)| now.duration_since(*since) < IDLE_CONNECTION_SPAN_MAX);
        idle.pop().map(|(session, _)| session)
    }

    pub(super) fn keep(&self, session: Session) {
        let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        if idle.len() < self.connections_max {
            idle.push((session, Instant::now()));
        }
    }
}
