//! Indexes distant timers before they come near, so that a leader finds them ready.

use std::sync::Arc;
use std::time::Duration;

use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::local_partitions::LocalPartitions;
use journey_node::work_budget::WorkKind;
use journey_partition::index_approaching_timers;
use journey_types::with_sources;
use tokio_util::sync::CancellationToken;

/// The index reaches days ahead, so a check is never urgent.
const POLL_INTERVAL: Duration = Duration::from_secs(60);

/// Adds distant timers to the timer index of each replica, at least a week before they are due.
#[derive(Clone)]
pub(crate) struct TimerIndex(pub(crate) Arc<LocalPartitions>);

impl Job for TimerIndex {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("timer-index")
        }
    }

    async fn step(&mut self, stop: &CancellationToken) -> Next {
        for local in self.0.all().values() {
            let is_due = || {
                local
                    .replica
                    .try_lock()
                    .is_none_or(|it| it.has_unindexed_timers())
            };
            while !stop.is_cancelled() && !local.is_retired() && is_due() {
                let work = self.0.work_budget().begin(WorkKind::Maintenance);
                let replica = Arc::clone(&local.replica);
                let step = tokio::task::spawn_blocking(move || index_approaching_timers(&replica));
                let step = step.await;
                if let Ok(Err(error)) = &step
                    && error.is_damage()
                {
                    let (partition_id, reason) = (local.id().get(), with_sources(error));
                    tracing::error!(partition_id, reason, "cannot index distant timers");
                }
                // Any other failure stops the replica, which the checkpoint job reports.
                if !matches!(step, Ok(Ok(true))) {
                    break;
                }
                work.rest().await;
            }
        }
        Next::After(POLL_INTERVAL)
    }
}
