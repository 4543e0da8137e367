//! Restarts a partition's actor when it fails. After repeated failures, it reports the partition as
//! stopped.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;

use journey_customer::messaging::DeliverySettings;
use journey_types::{ClusterKey, FormerIncarnation, PartitionId, TimeSpan, Timestamp};
use ractor::{Actor, ActorCell, ActorProcessingErr, ActorRef, SupervisionEvent};
use tokio::sync::watch;

use super::handle::{PartitionHandle, Shared};
use super::limits::{ACTOR_FAILURES_MAX, ACTOR_FAILURES_SPAN};
use super::partition_actor::PartitionActor;
use crate::clock::Clock;
use crate::core::{Decide, MemoryBounds, NodeTraffic};
use crate::error::PartitionError;
use crate::journal::Journal;
use crate::replica::SharedReplica;

/// The stop reason after repeated failures. It omits the panic message, which may name a customer.
const STAYS_DOWN: &str = "its actor keeps failing: it panicked; see the log";

/// The dependencies and settings of a partition.
#[derive(Clone)]
pub struct PartitionOptions {
    /// The partition.
    pub partition: PartitionId,
    /// The cluster's key.
    pub cluster_key: ClusterKey,
    /// The journal to which the leader proposes entries.
    pub journal: Arc<dyn Journal>,
    /// The replica from which committed state is read.
    pub replica: SharedReplica,
    /// The replica's applied index, from its [`crate::Applier`].
    pub applied: watch::Receiver<journey_types::Lsn>,
    /// The clock.
    pub clock: Arc<dyn Clock>,
    /// The runtime for the wake-up timer.
    pub runtime: tokio::runtime::Handle,
    /// The maximum number of active customers, at least 1.
    pub hosted_customers_max: usize,
    /// Limits on the memory of active customers and on their activation rate.
    pub memory: MemoryBounds,
    /// The traffic of the node, which throttles sweeps.
    pub traffic: NodeTraffic,
    /// The maximum number of pending requests. Further requests get `PARTITION_BUSY`.
    pub requests_max: usize,
    /// A random number, new for every start of the process.
    pub opener_seed: u64,
    /// A clock jump larger than this suspends the timers.
    pub clock_step_max: Option<TimeSpan>,
    /// Returns the state of the last restore or recovery.
    pub restore: Arc<dyn Fn() -> journey_customer::kernel::RestoreState + Send + Sync>,
    /// The incarnations of the cluster that a restore or a recovery has ended.
    pub former_incarnations: Arc<[FormerIncarnation]>,
    /// The retry budgets and backoff of effects, before they become dead letters.
    pub delivery: DeliverySettings,
    /// How many partitions the cluster has.
    pub n_partitions: u32,
    /// The function that decides commands: `journey_customer::kernel::decide`, unless a node test wraps it
    /// to inject a fault.
    pub decide: Decide,
}

impl fmt::Debug for PartitionOptions {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "PartitionOptions({})", self.partition)
    }
}

/// The supervisor of one partition.
#[derive(Debug)]
pub(super) struct PartitionSupervisor;

/// The supervisor's state.
#[derive(Debug)]
pub(super) struct Supervision {
    shared: Arc<Shared>,
    failures: Vec<Timestamp>,
}

impl PartitionHandle {
    /// Starts a partition: its supervisor and, below it, its actor.
    ///
    /// # Errors
    /// When the actor cannot start.
    ///
    /// # Cancel safety
    /// Not safe: an actor may be left running.
    pub async fn start(options: PartitionOptions) -> Result<Self, PartitionError> {
        Self::start_actors(options).await
    }

    /// A plain function that boxes the future, so that the actors are compiled in this crate. The
    /// futures that an `async fn` awaits are compiled in the crate that polls it.
    fn start_actors(
        options: PartitionOptions,
    ) -> Pin<Box<dyn Future<Output = Result<Self, PartitionError>> + Send>> {
        Box::pin(async move {
            let partition = options.partition;
            let shared = Arc::new(Shared::new(options));
            let (supervisor, _joined) =
                Actor::spawn(None, PartitionSupervisor, Arc::clone(&shared))
                    .await
                    .map_err(|error| PartitionError::NotStarted {
                        partition,
                        reason: error.to_string(),
                    })?;
            Ok(Self::new(shared, supervisor.get_cell()))
        })
    }
}

async fn spawn_actor(
    shared: &Arc<Shared>,
    supervisor: ActorCell,
) -> Result<(), ActorProcessingErr> {
    PartitionActor::spawn_linked(None, PartitionActor, Arc::clone(shared), supervisor).await?;
    Ok(())
}

impl Actor for PartitionSupervisor {
    type Msg = ();
    type State = Supervision;
    type Arguments = Arc<Shared>;

    async fn pre_start(
        &self,
        myself: ActorRef<()>,
        shared: Arc<Shared>,
    ) -> Result<Supervision, ActorProcessingErr> {
        spawn_actor(&shared, myself.get_cell()).await?;
        Ok(Supervision {
            shared,
            failures: Vec::new(),
        })
    }

    /// Overridden: by default a supervisor stops when any child ends.
    async fn handle_supervisor_evt(
        &self,
        myself: ActorRef<()>,
        event: SupervisionEvent,
        supervision: &mut Supervision,
    ) -> Result<(), ActorProcessingErr> {
        let SupervisionEvent::ActorFailed(_, error) = event else {
            // A child ends without failing only when the node stops.
            return Ok(());
        };
        tracing::debug!(%error, "partition actor failed");
        let partition_id = supervision.shared.partition().get();
        supervision.shared.count_failure();
        while !supervision.keeps_failing() {
            tracing::error!(partition_id, "partition actor failed; restarting it");
            match spawn_actor(&supervision.shared, myself.get_cell()).await {
                Ok(()) => return Ok(()),
                // A failure during startup counts as another failure of the actor. It must not fail
                // the supervisor.
                Err(error) => tracing::debug!(%error, "partition actor failed"),
            }
        }
        tracing::error!(
            partition_id,
            "partition actor keeps failing; not restarting it"
        );
        supervision.shared.set_stopped(STAYS_DOWN.to_owned());
        Ok(())
    }
}

impl Supervision {
    /// Records a failure, and returns whether the recent failures exceed the limit.
    fn keeps_failing(&mut self) -> bool {
        let now = self.shared.options.clock.now();
        self.failures
            .retain(|at| now.since(*at) < ACTOR_FAILURES_SPAN);
        self.failures.push(now);
        self.failures.len() > ACTOR_FAILURES_MAX
    }
}
