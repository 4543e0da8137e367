//! Moves the node's customers from sled to the customer database.

use std::sync::Arc;
use std::time::Duration;

use journey_node::disk::DiskLevel;
use journey_node::health::{DiskReport, Health};
use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::node_error::{Failed, NodeError};
use journey_node::work_budget::{WorkBudget, WorkKind};
use journey_storage::{MigrationProgress, MigrationStep, StorageMigration};
use journey_types::Backoff;
use tokio_util::sync::CancellationToken;

const NAME: &str = "storage-migration";
/// Interval between attempts to take a step while other storage work blocks the migration.
const BLOCKED_INTERVAL: Duration = Duration::from_millis(100);
/// Interval between checks whether the node is ready and has disk space for a copy.
const START_INTERVAL: Duration = Duration::from_secs(1);
/// Delays before a failed copy starts again. Each attempt rewrites all customers.
const RETRY: Backoff = Backoff::new(Duration::from_secs(10), Duration::from_secs(3_600));
/// A copy needs free space of the size of `state/` divided by this value. sled takes several times
/// the size of its rows, and the customer database compresses them.
const FREE_SPACE_DIVISOR: u64 = 2;

/// Moves customers to the customer database after an upgrade. Runs a [`StorageMigration`] and
/// reports its progress in the job list.
#[derive(Debug, Clone)]
pub struct MigrationJob {
    migration: StorageMigration,
    health: Arc<Health>,
    budget: WorkBudget,
    failed: Failed,
    retry: Backoff,
    is_short_of_space: bool,
    n_trees_logged: Option<usize>,
}

impl MigrationJob {
    /// `failed` receives the error of a failed commit, which stops the node.
    #[must_use]
    pub const fn new(
        migration: StorageMigration,
        health: Arc<Health>,
        budget: WorkBudget,
        failed: Failed,
    ) -> Self {
        Self {
            migration,
            health,
            budget,
            failed,
            retry: RETRY,
            is_short_of_space: false,
            n_trees_logged: None,
        }
    }

    fn report(&self, progress: String) {
        self.health.jobs().set_progress(NAME, progress);
    }

    /// Returns whether the next step may run. A copy gives its space back before the node would
    /// reject events.
    fn may_step(&mut self) -> bool {
        let disk = self.health.disk();
        if self.migration.has_started() {
            if disk.level > DiskLevel::Ok {
                self.migration.abandon("disk space is low".to_owned());
            }
            return true;
        }
        let is_measured = disk.space.total_bytes > 0;
        let shortage = shortage(&disk).filter(|_| is_measured);
        if let Some(reason) = &shortage {
            if !self.is_short_of_space {
                tracing::warn!(reason, "storage migration is waiting for disk space");
            }
            self.report(format!("waiting for disk space: {reason}"));
        }
        self.is_short_of_space = shortage.is_some();
        // Writing to both databases would slow down the replay of the log.
        let is_ready = is_measured && *self.health.serving().borrow();
        if !is_ready && !self.is_short_of_space {
            self.report("waiting for the node to become ready".to_owned());
        }
        is_ready && !self.is_short_of_space
    }

    fn report_copying(&mut self, progress: MigrationProgress) {
        let MigrationProgress {
            n_rows,
            n_trees_copied,
            n_trees,
        } = progress;
        if self.n_trees_logged.replace(n_trees_copied) != Some(n_trees_copied) {
            tracing::info!(n_trees_copied, n_trees, n_rows, "migrating storage");
        }
        self.report(format!(
            "copied {n_trees_copied} of {n_trees} partitions, {n_rows} rows"
        ));
    }

    fn report_abandoned(&mut self, reason: &str) -> Duration {
        let delay = self.retry.next_delay();
        let retry_in_s = delay.as_secs();
        self.n_trees_logged = None;
        tracing::warn!(
            reason,
            retry_in_s,
            "storage migration failed; no data is lost"
        );
        self.report(format!("failed, retrying after {retry_in_s} s: {reason}"));
        delay
    }
}

/// Why the disk has no room for a copy, if it has none.
fn shortage(disk: &DiskReport) -> Option<String> {
    let needed_bytes = disk.space.state_bytes / FREE_SPACE_DIVISOR;
    if disk.space.free_bytes < needed_bytes {
        let (needed, free) = (needed_bytes.div_ceil(1 << 20), disk.space.free_bytes >> 20);
        return Some(format!("{needed} MiB are needed and {free} MiB are free"));
    }
    (disk.level > DiskLevel::Ok).then(|| "free space is below `disk.low`".to_owned())
}

impl Job for MigrationJob {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new(NAME)
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        if !self.may_step() {
            return Next::After(START_INTERVAL);
        }
        let work = self.budget.begin(WorkKind::Maintenance);
        let migration = self.migration.clone();
        let step = tokio::task::spawn_blocking(move || Ok(migration.step()?)).await;
        match step.unwrap_or_else(|error| Err(NodeError::Task(error.to_string()))) {
            Ok(MigrationStep::Copying(progress)) => {
                self.report_copying(progress);
                work.rest().await;
                Next::After(Duration::ZERO)
            }
            Ok(MigrationStep::Blocked) => {
                self.report("waiting for encryption, an erasure or a snapshot".to_owned());
                Next::After(BLOCKED_INTERVAL)
            }
            Ok(MigrationStep::Abandoned(reason)) => Next::After(self.report_abandoned(&reason)),
            Ok(MigrationStep::Done) => {
                tracing::info!("storage migration finished; the next start shrinks state/");
                self.report("finished; restart the node to reclaim the space in state/".to_owned());
                Next::Done
            }
            Err(error) => {
                self.failed.send_replace(Some(Arc::new(error)));
                Next::Done
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use journey_node::disk::Space;

    use super::*;

    #[test]
    fn copy_needs_half_the_size_of_the_state_and_a_disk_above_the_low_mark() {
        let shortage_at = |level, free_mib: u64| {
            let space = Space {
                free_bytes: free_mib << 20,
                state_bytes: 800 << 20,
                ..Space::default()
            };
            shortage(&DiskReport { level, space })
        };
        assert_eq!(shortage_at(DiskLevel::Ok, 400), None);
        let reason = shortage_at(DiskLevel::Ok, 399).unwrap();
        assert_eq!(reason, "400 MiB are needed and 399 MiB are free");
        assert!(shortage_at(DiskLevel::Low, 400).is_some());
    }
}
