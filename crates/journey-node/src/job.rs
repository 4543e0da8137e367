//! The definition of a background job. The [supervisor](crate::supervisor) runs it.

use std::future::{Future, pending};
use std::time::Duration;

use journey_types::Backoff;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// The default restart policy. A job that panics at every step logs two errors a minute.
const RESTART_DEFAULT: Backoff = Backoff::new(Duration::from_millis(100), Duration::from_secs(30));
/// The restart policy of a job that requests wait for.
pub const RESTART_QUICKLY: Backoff =
    Backoff::new(Duration::from_millis(10), Duration::from_secs(1));

/// A background task that works in steps.
///
/// The supervisor keeps the value that it was given and runs a clone. A job therefore starts from
/// its initial state after a panic, and after a standby.
pub trait Job: Clone + Send + Sync + 'static {
    /// Returns the name and the policies of the job.
    fn spec(&self) -> JobSpec;

    /// Does one round of work. Expensive work goes through the
    /// [budget](crate::work_budget::WorkBudget).
    ///
    /// # Cancel safety
    /// The step is dropped [`JobSpec::stop_grace`] after `stop` is cancelled.
    fn step(&mut self, stop: &CancellationToken) -> impl Future<Output = Next> + Send;

    /// Completes when the next step should start early. By default, it never completes.
    ///
    /// # Cancel safety
    /// Must be safe.
    fn changed(&mut self) -> impl Future<Output = ()> + Send {
        pending()
    }
}

/// When a job takes its next step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Next {
    /// After this delay, or when [`Job::changed`] completes.
    After(Duration),
    /// When [`Job::changed`] completes.
    OnChange,
    /// Never: the job has finished.
    Done,
}

/// The nodes on which a job is active. On other nodes, it is on standby.
///
/// The scope is checked before each step. Leaving it interrupts neither a step nor a wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// Every node.
    Node,
    /// Every node that leads a partition.
    Leader,
    /// One node of the cluster: the leader of the metadata group.
    Cluster,
}

/// The point in a node's shutdown at which a job stops.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StopStage {
    /// Before the node transfers its leaderships.
    BeforeTransfer,
    /// After the API has finished its calls.
    AfterApi,
    /// Before the partitions stop.
    BeforePartitions,
    /// Before consensus stops.
    Last,
}

/// The name and the policies of a job.
#[derive(Debug, Clone)]
pub struct JobSpec {
    /// The name in `journeyctl job list`, logs and metrics. It is unique within a node.
    pub name: String,
    /// Where the job is active.
    pub scope: Scope,
    /// The delay before the first step.
    pub start_delay: Duration,
    /// The delays before restarts after consecutive panics.
    pub restart: Backoff,
    /// When the job stops.
    pub stop_stage: StopStage,
    /// How long a shutdown waits for the current step.
    pub stop_grace: Duration,
}

impl JobSpec {
    /// A job that starts at once on every node, and stops at once after the API.
    #[must_use]
    pub fn new(name: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            scope: Scope::Node,
            start_delay: Duration::ZERO,
            restart: RESTART_DEFAULT,
            stop_stage: StopStage::AfterApi,
            stop_grace: Duration::ZERO,
        }
    }
}

/// Waits for a new value. Never completes once the sender is gone, so that the job does not spin.
///
/// # Cancel safety
/// Safe.
pub async fn next_change<T>(receiver: &mut watch::Receiver<T>) {
    if receiver.changed().await.is_err() {
        pending::<()>().await;
    }
}
