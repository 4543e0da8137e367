//! Purges one group's log by bytes: a durable checkpoint first, then the entries it covers.

use std::sync::Arc;

use openraft::LogIdOptionExt as _;
use openraft::async_runtime::watch::WatchReceiver as _;

use super::PurgeOutcome;
use crate::adapter::Progress;
use crate::adapter::RaftGroup;
use crate::applier::WeakApplier;
use crate::limits::{
    CHECKPOINT_ASK_INTERVAL, CHECKPOINT_WAIT_MAX, PURGE_WAIT_MAX, STRAGGLER_LOG_FACTOR,
    UNREPLICATED_LOG_DIVISOR,
};
use crate::log_storage::GroupLog;
use crate::{ConsensusError, GroupId};

/// What a purge is for.
#[derive(Debug, Clone, Copy)]
pub(crate) enum PurgeGoal {
    /// The log takes at most so many bytes.
    Size(u64),
    /// Entries through this index become unreadable, even if a follower still needs them.
    Through(u64),
}

/// One attempt to purge.
pub(super) struct Purge {
    pub(super) group: GroupId,
    pub(super) raft: RaftGroup,
    pub(super) applier: WeakApplier,
    pub(super) log: Arc<GroupLog>,
    pub(super) progress: Arc<Progress>,
}

impl Purge {
    pub(super) async fn run(self, goal: PurgeGoal) -> Result<PurgeOutcome, ConsensusError> {
        let outcome = self.purge(goal).await?;
        // This includes entries that openraft purged itself after installing a snapshot.
        let forgotten = self.log.forget_purged().await;
        forgotten.map_err(|error| ConsensusError::LogFailed {
            reason: error.to_string(),
        })?;
        Ok(outcome)
    }

    async fn purge(&self, goal: PurgeGoal) -> Result<PurgeOutcome, ConsensusError> {
        let log_bytes_before = self.log.size_bytes();
        // Purge an earlier release's unencrypted entries as soon as possible.
        let log_bytes_max = match goal {
            PurgeGoal::Size(bytes) if !self.log.holds_unencrypted() => bytes,
            PurgeGoal::Through(index) if self.log.purged().index() >= Some(index) => u64::MAX,
            PurgeGoal::Size(_) | PurgeGoal::Through(_) => 0,
        };
        let purged_before = self.log.purged().index();
        if !self.prepare(log_bytes_before, log_bytes_max).await? {
            let log_bytes = log_bytes_before;
            return Ok(PurgeOutcome::NotNeeded { log_bytes });
        }
        let limit = self.progress.purge_limit();
        let needed = match goal {
            PurgeGoal::Size(_) => self.needed_by_stragglers(log_bytes_before, log_bytes_max),
            PurgeGoal::Through(index) => index,
        };
        let checkpoint_index = self.progress.checkpoint_index();
        let checkpoint_index =
            checkpoint_index.map(|checkpoint_index| checkpoint_index.min(limit).min(needed));
        let Some(checkpoint_index) =
            checkpoint_index.filter(|checkpoint_index| Some(*checkpoint_index) > purged_before)
        else {
            let log_bytes = log_bytes_before;
            return Ok(PurgeOutcome::NothingToPurge { log_bytes });
        };
        // openraft must register the checkpoint before it can purge up to it.
        let wait = self.raft.wait(Some(PURGE_WAIT_MAX));
        wait.metrics(
            |metrics| metrics.snapshot.index() >= Some(checkpoint_index),
            "checkpoint",
        )
        .await
        .map_err(|_| self.stopped_or("adopting a checkpoint"))?;
        let triggered = self.raft.trigger().purge_log(checkpoint_index).await;
        triggered.map_err(|_| self.stopped_or("starting a purge"))?;
        let wait = self.raft.wait(Some(PURGE_WAIT_MAX));
        wait.metrics(
            |metrics| metrics.purged.index() >= Some(checkpoint_index),
            "purge",
        )
        .await
        .map_err(|_| self.stopped_or("purging its log"))?;
        Ok(PurgeOutcome::Purged {
            log_bytes_before,
            log_bytes: self.log.size_bytes(),
            purged_index: checkpoint_index,
        })
    }

    /// The size up to which the log keeps entries that a checkpoint covers.
    pub(super) fn retained_bytes(&self, log_bytes_max: u64) -> u64 {
        if self.is_replicated() {
            log_bytes_max
        } else {
            log_bytes_max / UNREPLICATED_LOG_DIVISOR
        }
    }

    fn is_replicated(&self) -> bool {
        let metrics = self.raft.metrics();
        let membership = Arc::clone(&metrics.borrow_watched().membership_config);
        membership.nodes().count() > 1
    }

    /// Returns whether a purge is due, and if so provides its checkpoint. The last checkpoint is
    /// used if possible, because no entry is applied while a new one is written.
    async fn prepare(&self, log_bytes: u64, log_bytes_max: u64) -> Result<bool, ConsensusError> {
        if log_bytes <= self.retained_bytes(log_bytes_max) {
            return Ok(false);
        }
        let last = async { self.applier.upgrade()?.last_checkpoint().await };
        let (last_index, _) = self.of_applier(last).await?.durable;
        if log_bytes <= log_bytes_max && last_index <= self.log.purged().index().unwrap_or(0) {
            return Ok(false);
        }
        if last_index <= self.log.index_leaving(log_bytes_max) {
            self.checkpoint().await?;
        } else {
            self.report_checkpoint().await?;
        }
        Ok(true)
    }

    /// The index through which no follower needs entries. Unlimited once the log is too large: a
    /// lagging follower then gets a snapshot. Only the leader knows the followers' progress. Other
    /// replicas retain half of the size limit, because any of them may lead next.
    fn needed_by_stragglers(&self, log_bytes: u64, log_bytes_max: u64) -> u64 {
        if log_bytes > log_bytes_max.saturating_mul(STRAGGLER_LOG_FACTOR) {
            return u64::MAX;
        }
        let (is_replicated, metrics) = (self.is_replicated(), self.raft.metrics());
        let metrics = metrics.borrow_watched();
        let replication = metrics.replication.iter().flatten();
        let matched = replication.map(|(_, matched)| matched.index().unwrap_or(0));
        let needed = matched.min().unwrap_or(u64::MAX);
        if is_replicated {
            needed.min(self.log.index_leaving(log_bytes_max / 2))
        } else {
            needed
        }
    }

    /// Writes a checkpoint and reports it to openraft.
    pub(super) async fn checkpoint(&self) -> Result<(), ConsensusError> {
        let written = async { self.applier.upgrade()?.write_checkpoint().await };
        self.of_applier(written).await?;
        self.report_checkpoint().await
    }

    /// Waits for a call to the applier, and stops the group if the state machine has failed.
    async fn of_applier<T>(
        &self,
        call: impl Future<Output = Result<T, String>>,
    ) -> Result<T, ConsensusError> {
        match tokio::time::timeout(CHECKPOINT_WAIT_MAX, call).await {
            Ok(Ok(done)) => return Ok(done),
            // openraft then gets the same error from the applier, and stops the group.
            Ok(Err(_)) => self.report_checkpoint().await?,
            Err(_) => {}
        }
        Err(self.stopped_or("writing a checkpoint"))
    }

    /// Makes the last checkpoint openraft's snapshot, up to which the log can be purged.
    async fn report_checkpoint(&self) -> Result<(), ConsensusError> {
        let mut checkpoints = self.progress.watch_checkpoints();
        checkpoints.mark_unchanged();
        let finished = async {
            loop {
                let triggered = self.raft.trigger().snapshot().await;
                triggered.map_err(|_| self.stopped_or("starting a checkpoint"))?;
                tokio::select! {
                    biased;
                    changed = checkpoints.changed() => {
                        return changed.map_err(|_| self.stopped_or("writing a checkpoint"));
                    }
                    // A failed checkpoint stops the group without advancing the counter.
                    () = self.stopped() => return Err(self.stopped_or("writing a checkpoint")),
                    // openraft ignores requests until it has registered the previous checkpoint.
                    () = tokio::time::sleep(CHECKPOINT_ASK_INTERVAL) => {}
                }
            }
        };
        tokio::time::timeout(CHECKPOINT_WAIT_MAX, finished)
            .await
            .unwrap_or_else(|_| Err(self.stopped_or("writing a checkpoint")))
    }

    /// Returns when the group has stopped.
    async fn stopped(&self) {
        let mut metrics = self.raft.metrics();
        while metrics.borrow_watched().running_state.is_ok() && metrics.changed().await.is_ok() {}
    }

    fn stopped_or(&self, attempt: &str) -> ConsensusError {
        let group = self.group;
        match &self.raft.metrics().borrow_watched().running_state {
            Err(fatal) => ConsensusError::Stopped {
                group,
                reason: fatal.to_string(),
            },
            Ok(()) => ConsensusError::TimedOut {
                group,
                attempt: attempt.to_owned(),
            },
        }
    }
}

#[cfg(test)]
mod tests;
