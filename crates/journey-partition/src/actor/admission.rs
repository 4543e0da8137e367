//! Admission control for a partition. It limits the pending requests and their events, and shares
//! both limits fairly between workspaces.
//!
//! Ingestion and settlements have separate permits, so that workers' outcomes are admitted while
//! events are rejected.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};

use journey_customer::kernel::{Command, RelayBody};
use journey_types::{CustomerKey, Sequence, WorkspaceId};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::limits::{COMMANDS_WAITING_MAX, SETTLEMENTS_MAX, WORKSPACE_SHARE_PERCENT};

/// The kinds of work that a partition admits. The node's disk monitor sets it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Intake {
    /// Everything.
    Open,
    /// No new events. Work in progress finishes, timers fire and workers settle effects.
    NoEvents,
    /// No writes, not even from timers. Reads continue.
    Nothing,
}

/// The reason why commands were not admitted. None of them took effect.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SubmitError {
    /// The partition has reached its limit of pending requests or commands.
    #[error("PARTITION_BUSY: {n_waiting} requests are queued, which is the limit")]
    Overloaded {
        /// The number of pending requests.
        n_waiting: usize,
    },
    /// A workspace has used its whole share of the pending requests or commands.
    #[error(
        "WORKSPACE_BUSY: {n_waiting} requests of this workspace are queued, which is the limit \
         per workspace"
    )]
    WorkspaceBusy {
        /// The number of the workspace's pending requests.
        n_waiting: usize,
    },
    /// The node's disk is nearly full.
    #[error("DISK_LOW: the node's disk is nearly full")]
    DiskLow,
    /// The partition's actor is not running.
    #[error("the partition is not running")]
    Closed,
}

/// Metrics of admission control.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct AdmissionStatus {
    /// The number of pending requests.
    pub n_waiting: usize,
    /// The maximum number of pending requests.
    pub n_waiting_max: usize,
    /// Requests rejected with `PARTITION_BUSY`.
    pub n_partition_busy: u64,
    /// Requests rejected with `WORKSPACE_BUSY`.
    pub n_workspace_busy: u64,
    /// Requests rejected with `DISK_LOW`.
    pub n_disk_low: u64,
}

/// The admission control state of one partition.
#[derive(Debug)]
pub(super) struct PartitionAdmission {
    ingest: Arc<Semaphore>,
    settling: Arc<Semaphore>,
    requests_max: usize,
    intake: AtomicU8,
    waiting: Arc<Mutex<Waiting>>,
    n_partition_busy: AtomicU64,
    n_workspace_busy: AtomicU64,
    n_disk_low: AtomicU64,
}

/// The pending ingest load.
#[derive(Debug, Default)]
struct Waiting {
    n_commands: usize,
    /// Contains only workspaces with pending requests.
    by_workspace: BTreeMap<WorkspaceId, Load>,
}

/// The pending load of one workspace.
#[derive(Debug, Clone, Copy, Default)]
struct Load {
    n_requests: usize,
    n_commands: usize,
}

/// Held until the request is answered, which bounds the actor's mailbox.
#[derive(Debug)]
pub(super) struct Permit {
    _permit: OwnedSemaphorePermit,
    _share: Option<Share>,
}

/// The load that one request adds to its workspaces.
#[derive(Debug)]
struct Share {
    waiting: Arc<Mutex<Waiting>>,
    /// The request's number of commands for each workspace.
    workspaces: Vec<(WorkspaceId, usize)>,
}

impl Drop for Share {
    fn drop(&mut self) {
        let mut waiting = self.waiting.lock();
        for (workspace, n_commands) in &self.workspaces {
            waiting.n_commands -= n_commands;
            if let Some(load) = waiting.by_workspace.get_mut(workspace) {
                load.n_requests -= 1;
                load.n_commands -= n_commands;
                if load.n_requests == 0 {
                    waiting.by_workspace.remove(workspace);
                }
            }
        }
    }
}

impl PartitionAdmission {
    pub(super) fn new(requests_max: usize) -> Self {
        Self {
            ingest: Arc::new(Semaphore::new(requests_max)),
            settling: Arc::new(Semaphore::new(SETTLEMENTS_MAX)),
            requests_max,
            intake: AtomicU8::new(0),
            waiting: Arc::default(),
            n_partition_busy: AtomicU64::new(0),
            n_workspace_busy: AtomicU64::new(0),
            n_disk_low: AtomicU64::new(0),
        }
    }

    pub(super) fn intake(&self) -> Intake {
        match self.intake.load(Ordering::Acquire) {
            0 => Intake::Open,
            1 => Intake::NoEvents,
            _ => Intake::Nothing,
        }
    }

    pub(super) fn set_intake(&self, intake: Intake) {
        let number = match intake {
            Intake::Open => 0,
            Intake::NoEvents => 1,
            Intake::Nothing => 2,
        };
        self.intake.store(number, Ordering::Release);
    }

    /// Admits or rejects a request. Never waits.
    pub(super) fn admit(&self, commands: &[(CustomerKey, Command)]) -> Result<Permit, SubmitError> {
        let is_ingest = !commands.iter().all(|(_, command)| frees(command));
        let intake = self.intake();
        if intake == Intake::Nothing || (is_ingest && intake == Intake::NoEvents) {
            self.n_disk_low.fetch_add(1, Ordering::Relaxed);
            return Err(SubmitError::DiskLow);
        }
        if !is_ingest {
            let permit = self.permit_of(&self.settling, SETTLEMENTS_MAX)?;
            return Ok(Permit {
                _permit: permit,
                _share: None,
            });
        }
        let share = self.share_of(commands)?;
        let permit = self.permit_of(&self.ingest, self.requests_max)?;
        Ok(Permit {
            _permit: permit,
            _share: Some(share),
        })
    }

    fn permit_of(
        &self,
        permits: &Arc<Semaphore>,
        n_waiting: usize,
    ) -> Result<OwnedSemaphorePermit, SubmitError> {
        Arc::clone(permits).try_acquire_owned().map_err(|_| {
            self.n_partition_busy.fetch_add(1, Ordering::Relaxed);
            SubmitError::Overloaded { n_waiting }
        })
    }

    /// A request with events of several workspaces counts for each of them. While any capacity is
    /// left, a request of any size is admitted, so that large requests do not starve.
    fn share_of(&self, commands: &[(CustomerKey, Command)]) -> Result<Share, SubmitError> {
        let mut workspaces: Vec<(WorkspaceId, usize)> = Vec::with_capacity(1);
        for (customer, _) in commands {
            match workspaces
                .iter_mut()
                .find(|(w, _)| *w == customer.workspace)
            {
                Some((_, n_commands)) => *n_commands += 1,
                None => workspaces.push((customer.workspace.clone(), 1)),
            }
        }
        let share = |n: usize| (n * WORKSPACE_SHARE_PERCENT).div_ceil(100);
        let (requests_max, commands_max) = (share(self.requests_max), share(COMMANDS_WAITING_MAX));
        let mut waiting = self.waiting.lock();
        if waiting.n_commands >= COMMANDS_WAITING_MAX {
            self.n_partition_busy.fetch_add(1, Ordering::Relaxed);
            return Err(SubmitError::Overloaded {
                n_waiting: self.n_waiting(),
            });
        }
        let is_busy = |(workspace, _): &(WorkspaceId, usize)| {
            let load = waiting.by_workspace.get(workspace);
            load.is_some_and(|load| {
                load.n_requests >= requests_max || load.n_commands >= commands_max
            })
        };
        if self.requests_max > 1
            && let Some((workspace, _)) = workspaces.iter().find(|w| is_busy(w))
        {
            // If no permit is left, report the partition as busy instead of the workspace.
            if self.ingest.available_permits() > 0 {
                self.n_workspace_busy.fetch_add(1, Ordering::Relaxed);
                let load = waiting.by_workspace.get(workspace);
                return Err(SubmitError::WorkspaceBusy {
                    n_waiting: load.map_or(0, |load| load.n_requests),
                });
            }
        }
        for (workspace, n_commands) in &workspaces {
            waiting.n_commands += n_commands;
            let load = waiting.by_workspace.entry(workspace.clone()).or_default();
            load.n_requests += 1;
            load.n_commands += n_commands;
        }
        drop(waiting);
        Ok(Share {
            waiting: Arc::clone(&self.waiting),
            workspaces,
        })
    }

    fn n_waiting(&self) -> usize {
        self.requests_max
            .saturating_sub(self.ingest.available_permits())
    }

    pub(super) fn status(&self) -> AdmissionStatus {
        AdmissionStatus {
            n_waiting: self.n_waiting(),
            n_waiting_max: self.requests_max,
            n_partition_busy: self.n_partition_busy.load(Ordering::Relaxed),
            n_workspace_busy: self.n_workspace_busy.load(Ordering::Relaxed),
            n_disk_low: self.n_disk_low.load(Ordering::Relaxed),
        }
    }
}

/// Whether the command frees resources: an outcome, a receipt for a cross-partition message, or an
/// operator's discard or release. Every other command is new work.
fn frees(command: &Command) -> bool {
    if let Command::Receive(message) = command {
        let is_receipt = matches!(
            message.body,
            RelayBody::Delivered { .. } | RelayBody::FromAddress(_)
        );
        // An address status with a number is a notification.
        return is_receipt && message.number == Sequence::default();
    }
    matches!(
        command,
        Command::Settle { .. } | Command::Discard { .. } | Command::Release
    )
}

#[cfg(test)]
mod tests;
