//! Indexes distant timers before they come near, so that a leader finds them ready.

use std::sync::Arc;
use std::time::Duration;

use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::local_partitions::LocalPartitions;
use journey_node::work_budget::WorkKind;
use journey_partition::index_approaching_timers;
use tokio_util::sync::CancellationToken;

/// The index reaches days ahead, so the interval matters only for a new replica.
const POLL_INTERVAL: Duration = Duration::from_secs(60);

/// Keeps the timer index of every replica ahead of the timers that a leader loads.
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
                // The replica records a failure as damage or as its reason to stop.
                if !matches!(step.await, Ok(Ok(true))) {
                    break;
                }
                work.rest().await;
            }
        }
        Next::After(POLL_INTERVAL)
    }
}
