//! Tracks when overdue work was due, while the cluster is held after a restore.
//!
//! Timers wait for the release, but every turn catches up with launches, resumes and other
//! operations. The resulting messages store their due time, so that `SkipDuplicates` can decide
//! whether the old cluster may have sent them.

use std::collections::BTreeMap;

use journey_types::{InstanceNumber, TimeSpan, Timestamp};

use super::Turn;

impl Turn<'_> {
    fn tracks_due_times(&self) -> bool {
        self.context.is_restore_held && self.stores_messaging()
    }

    /// Starts tracking due times, if the cluster is held.
    pub(crate) fn begin_overdue_work(&mut self) {
        self.overdue = self.tracks_due_times().then(BTreeMap::new);
    }

    /// Stops tracking, because the rest of the turn has a new cause.
    pub(crate) fn end_overdue_work(&mut self) {
        self.overdue = None;
    }

    /// Notes that an instance's next steps were due at `at`. The latest of several times applies.
    pub(crate) fn mark_overdue(&mut self, number: InstanceNumber, at: Timestamp) {
        if let Some(mut overdue) = self.overdue.take() {
            let due_at = overdue.entry(self.root_of(number)).or_insert(at);
            *due_at = at.max(*due_at);
            self.overdue = Some(overdue);
        }
    }

    /// Notes that an overdue instance would have waited until `until`. Ignores other instances.
    pub(super) fn postpone_overdue(&mut self, number: InstanceNumber, until: Timestamp) {
        if self.overdue_since(number).is_some() {
            self.mark_overdue(number, until);
        }
    }

    /// Notes that an instance has passed a wait whose end is in the past. For an entry by a resent
    /// event or an overdue schedule, the old cluster would have waited until then.
    pub(super) fn mark_elapsed_wait(&mut self, number: InstanceNumber, until: Timestamp) {
        if !self.tracks_due_times() {
            return;
        }
        self.postpone_overdue(number, until);
        let root = self.root_of(number);
        if let Some(instance) = self.state.instances.get(&root)
            && instance.entered_at == self.stamp
            && instance.entry.occurred_at().is_some_and(|at| at < until)
        {
            let latest = self.elapsed_waits.entry(root).or_insert(until);
            *latest = until.max(*latest);
        }
    }

    /// The earliest time at which the old cluster could have run the instance's step. It is after
    /// the backup, which does not contain the step's result.
    pub(crate) fn overdue_since(&self, number: InstanceNumber) -> Option<Timestamp> {
        if !self.tracks_due_times() {
            return None;
        }
        let root = self.root_of(number);
        let overdue = self.overdue.as_ref().and_then(|it| it.get(&root));
        let due_at = *overdue.max(self.elapsed_waits.get(&root))?;
        let backup_at = self.context.former_incarnations.last()?.last_stamp;
        Some(due_at.max(backup_at.plus(TimeSpan::from_ms(1))))
    }
}
