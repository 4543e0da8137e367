//! Reports a restore log that is behind, missing backups, and lost customers.

use std::sync::Arc;
use std::time::Duration;

use journey_node::clock::monotonic_now;
use journey_node::health::Health;
use journey_node::job::{Job, JobSpec, Next};
use journey_node::node::Node;
use journey_node::restore_hold::RestoreHold;
use journey_proto::v1::{ClusterHealth, Finding};
use journey_types::{N_SLOTS, TimeSpan, Timestamp};
use journey_wire::FindingSubject;
use tokio_util::sync::CancellationToken;

use super::Backups;
use crate::parts::JobParts;

/// Interval between checks, which read only memory.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// The restore log is written within 2 seconds. This allows for one failed write and its retry.
const LOG_LAG_MAX: Duration = Duration::from_secs(30);
/// The time that a backup may take, beyond two intervals of its schedule.
const BACKUP_DURATION_MAX: Duration = Duration::from_secs(3_600);

impl Backups {
    /// Records that the restore log is complete.
    pub(super) fn note_logged(&self) {
        *self.logged_at.lock() = monotonic_now();
    }

    /// How far the restore log is behind, beyond the usual delay.
    pub fn restore_log_lag(&self) -> Duration {
        let lag = monotonic_now().duration_since(*self.logged_at.lock());
        let is_behind = self.has_restore_log() && lag > LOG_LAG_MAX;
        if is_behind { lag } else { Duration::ZERO }
    }

    /// Whether the schedule should have left a backup at the destination.
    pub(super) fn expects_backups(&self) -> bool {
        self.config.every.is_some() && self.last_success().is_some()
    }
}

/// Reports a restore log that is behind, missing backups, and lost customers.
#[derive(Clone)]
pub(crate) struct BackupHealth {
    node: Arc<Node>,
    health: Arc<Health>,
    backups: Arc<Backups>,
    /// The start of this job, or the end of a hold.
    free_since: Timestamp,
}

impl Job for BackupHealth {
    fn spec(&self) -> JobSpec {
        JobSpec::new("backup-health")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        if RestoreHold::is_active(&self.node.metadata().current()) {
            self.free_since = self.node.now();
        }
        let findings = [
            self.damage_finding(),
            self.log_finding(),
            self.age_finding(),
        ];
        self.health
            .set_findings("backups", findings.into_iter().flatten().collect());
        Next::After(CHECK_INTERVAL)
    }
}

impl BackupHealth {
    pub(crate) fn new(parts: &JobParts, backups: &Arc<Backups>) -> Self {
        Self {
            node: Arc::clone(&parts.node),
            health: Arc::clone(&parts.health),
            backups: Arc::clone(backups),
            free_since: parts.node.now(),
        }
    }

    fn damage_finding(&self) -> Option<Finding> {
        let damaged = self.backups.damaged_slots();
        let slots: Vec<_> = damaged
            .iter()
            .map(|it| format!("{}-{}", it.first(), it.end() - 1))
            .collect();
        let text = format!(
            "disk damage has destroyed customers in {} of {N_SLOTS} slots ({}); they get no messages",
            damaged.iter().map(|it| it.n_slots()).sum::<u16>(),
            slots.join(", ")
        );
        let advice = "stop the node, and take them from a backup with `journeyd repair`";
        let label = "customers".to_owned();
        (!slots.is_empty())
            .then(|| FindingSubject::Backup.finding(ClusterHealth::Degraded, label, text, advice))
    }

    fn log_finding(&self) -> Option<Finding> {
        let lag_secs = Some(self.backups.restore_log_lag().as_secs()).filter(|it| *it > 0)?;
        let text = format!(
            "not written for {lag_secs} s, so a restore would miss recent opt-outs and erasures"
        );
        let advice = "check that `backup.to` is mounted and writable; the node's log has the cause";
        Some(FindingSubject::Backup.finding(
            ClusterHealth::Degraded,
            "restore log".to_owned(),
            text,
            advice,
        ))
    }

    fn age_finding(&self) -> Option<Finding> {
        let (now, last) = (self.node.now(), self.backups.last_success());
        let is_older = |at: Timestamp, span| now.since(at) > TimeSpan::from_duration(span);
        let (severity, advice) = if let Some(every) = self.backups.config.every {
            let is_old = last.is_none_or(|at| is_older(at, every * 2 + BACKUP_DURATION_MAX));
            (is_old && is_older(self.free_since, BACKUP_DURATION_MAX)).then_some(())?;
            (
                ClusterHealth::Degraded,
                "run `journeyctl backup create`, which shows the cause",
            )
        } else {
            // Only a notice, because the operator may back up the disks instead.
            let is_production = self.node.access().requires_token();
            let is_old = last.is_none_or(|at| is_older(at, BACKUP_DURATION_MAX * 48));
            (is_production && is_old).then_some(())?;
            (
                ClusterHealth::Healthy,
                "set `backup.to`, `backup.key-file` and `backup.every`",
            )
        };
        let text = last.map_or("the cluster has no backup".to_owned(), |at| {
            format!("the last backup is from {at}")
        });
        Some(FindingSubject::Backup.finding(severity, "backup".to_owned(), text, advice))
    }
}
