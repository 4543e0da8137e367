//! The status of a node's background jobs, for health checks, metrics and `journeyctl job list`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use journey_proto::v1 as wire;
use journey_proto::v1::job::State;
use journey_types::Timestamp;
use journey_wire::timestamp_to_wire;
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::job::Scope;

/// A job is unhealthy for this long after a panic, so that a periodic health check sees the panic.
/// A later panic restarts the job's backoff.
const UNHEALTHY_AFTER_PANIC: Duration = Duration::from_secs(300);

/// The health entry of one job.
#[derive(Debug, Clone)]
pub struct JobStatus {
    /// Where the job is active.
    pub scope: Scope,
    /// What the job is doing.
    pub state: State,
    /// The number of restarts after a panic since the node started.
    pub n_restarts: u64,
    /// How far a long job has come, or what it is waiting for.
    progress: String,
    /// The time of the last panic, on the system clock and on the monotonic clock.
    last_panic: Option<(Timestamp, Instant)>,
}

impl JobStatus {
    /// Whether the job has run without a panic for some minutes.
    #[must_use]
    pub fn is_healthy(&self) -> bool {
        self.last_panic
            .is_none_or(|(_, at)| at.elapsed() >= UNHEALTHY_AFTER_PANIC)
    }
}

/// The status of all jobs of a node. Clones share the same entries.
#[derive(Debug, Clone, Default)]
pub struct JobStatuses(Arc<Mutex<BTreeMap<String, JobStatus>>>);

impl JobStatuses {
    /// Returns every job's status by name.
    #[must_use]
    pub fn all(&self) -> BTreeMap<String, JobStatus> {
        self.0.lock().clone()
    }

    /// Returns every job's status as the API reports it.
    #[must_use]
    pub fn to_wire(&self, node: u64) -> Vec<wire::Job> {
        let to_wire = |(name, status): (String, JobStatus)| wire::Job {
            node,
            name,
            scope: match status.scope {
                Scope::Node => wire::job::Scope::Node,
                Scope::Leader => wire::job::Scope::Leader,
                Scope::Cluster => wire::job::Scope::Cluster,
            }
            .into(),
            state: status.state.into(),
            healthy: status.is_healthy(),
            restarts: status.n_restarts,
            last_panic_at: status.last_panic.map(|(at, _)| timestamp_to_wire(at)),
            progress: status.progress,
        };
        self.all().into_iter().map(to_wire).collect()
    }

    /// Sets the text that `journeyctl job list` shows for a job.
    pub fn set_progress(&self, name: &str, progress: String) {
        if let Some(status) = self.0.lock().get_mut(name) {
            status.progress = progress;
        }
    }

    pub(crate) fn add(&self, name: &str, scope: Scope) {
        let status = JobStatus {
            scope,
            state: State::Idle,
            n_restarts: 0,
            progress: String::new(),
            last_panic: None,
        };
        let earlier = self.0.lock().insert(name.to_owned(), status);
        assert!(earlier.is_none(), "two jobs are named {name}");
    }

    pub(crate) fn set_state(&self, name: &str, state: State) {
        if let Some(status) = self.0.lock().get_mut(name) {
            status.state = state;
        }
    }

    /// Records a panic. Returns whether the job was healthy until now.
    pub(crate) fn record_panic(&self, name: &str, now: Timestamp) -> bool {
        self.0.lock().get_mut(name).is_some_and(|status| {
            let was_healthy = status.is_healthy();
            status.state = State::Restarting;
            status.n_restarts += 1;
            status.last_panic = Some((now, Instant::now()));
            was_healthy
        })
    }
}
