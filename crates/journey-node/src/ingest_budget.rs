//! Limits the events and bytes of ingest calls in flight, per node and per workspace.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::limits::{EVENTS_IN_FLIGHT_DEFAULT, INGEST_SIZE_BYTES_DEFAULT, WORKSPACE_SHARE_PERCENT};

/// The limits for concurrent `Ingest` calls on this node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IngestLimits {
    /// The maximum number of events in flight.
    pub events: usize,
    /// The maximum total size of the calls in flight, as received.
    pub size_bytes: usize,
}

impl Default for IngestLimits {
    fn default() -> Self {
        Self {
            events: EVENTS_IN_FLIGHT_DEFAULT,
            size_bytes: INGEST_SIZE_BYTES_DEFAULT,
        }
    }
}

/// Tracks the ingest load in flight against the limits.
#[derive(Debug)]
pub struct Budget {
    limits: IngestLimits,
    holding: Arc<Mutex<AdmittedLoad>>,
}

#[derive(Debug, Default)]
struct AdmittedLoad {
    n_events: usize,
    size_bytes: usize,
    /// The events in flight by workspace. Idle workspaces have no entry.
    by_workspace: BTreeMap<Box<str>, usize>,
}

/// Why a call was not admitted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Overload {
    /// The node has reached its limit.
    #[error("{n_events} events in {size_bytes} bytes are queued on this node, which is the limit")]
    Node {
        /// The events in flight.
        n_events: usize,
        /// Their size as received.
        size_bytes: usize,
    },
    /// The workspace has used up its share.
    #[error("{n_events} events of this workspace are queued, which is the limit per workspace")]
    Workspace {
        /// The workspace's events in flight.
        n_events: usize,
    },
}

impl Overload {
    /// The reason code for the API.
    pub const fn code(&self) -> &'static str {
        match self {
            Self::Node { .. } => "NODE_BUSY",
            Self::Workspace { .. } => "WORKSPACE_BUSY",
        }
    }
}

/// The capacity that a call reserves until it completes or is cancelled.
#[derive(Debug)]
pub struct AdmissionPermit {
    holding: Arc<Mutex<AdmittedLoad>>,
    workspace: Box<str>,
    n_events: usize,
    size_bytes: usize,
}

impl Budget {
    /// A budget with no calls in flight.
    pub fn new(limits: IngestLimits) -> Self {
        Self {
            limits,
            holding: Arc::default(),
        }
    }

    /// Admits a call if any capacity is left. The call may exceed the limit, so that large calls do
    /// not starve.
    ///
    /// # Errors
    /// When the node or the workspace has reached its limit.
    pub fn admit(
        &self,
        workspace: &str,
        n_events: usize,
        size_bytes: usize,
    ) -> Result<AdmissionPermit, Overload> {
        let mut holding = self.holding.lock();
        self.room_in(&holding, workspace)?;
        holding.n_events += n_events;
        holding.size_bytes += size_bytes;
        let workspace: Box<str> = workspace.into();
        *holding.by_workspace.entry(workspace.clone()).or_default() += n_events;
        drop(holding);
        Ok(AdmissionPermit {
            holding: Arc::clone(&self.holding),
            workspace,
            n_events,
            size_bytes,
        })
    }

    /// Checks whether a call would be admitted now.
    ///
    /// # Errors
    /// As [`Self::admit`].
    pub fn room(&self, workspace: &str) -> Result<(), Overload> {
        self.room_in(&self.holding.lock(), workspace)
    }

    fn room_in(&self, holding: &AdmittedLoad, workspace: &str) -> Result<(), Overload> {
        let IngestLimits { events, size_bytes } = self.limits;
        if holding.n_events >= events || holding.size_bytes >= size_bytes {
            return Err(Overload::Node {
                n_events: holding.n_events,
                size_bytes: holding.size_bytes,
            });
        }
        let n_events = holding.by_workspace.get(workspace).copied().unwrap_or(0);
        let share = events.saturating_mul(WORKSPACE_SHARE_PERCENT).div_ceil(100);
        if n_events >= share {
            return Err(Overload::Workspace { n_events });
        }
        Ok(())
    }

    /// The number of events in flight.
    #[must_use]
    pub fn n_events(&self) -> usize {
        self.holding.lock().n_events
    }
}

impl Drop for AdmissionPermit {
    fn drop(&mut self) {
        let mut holding = self.holding.lock();
        holding.n_events -= self.n_events;
        holding.size_bytes -= self.size_bytes;
        if let Some(n_events) = holding.by_workspace.get_mut(&self.workspace) {
            *n_events -= self.n_events;
            if *n_events == 0 {
                holding.by_workspace.remove(&self.workspace);
            }
        }
    }
}
