//! After a restore, runs overdue work on the clock of the old cluster.
//!
//! A step counts as due at the time of its cause: a timer, an event or an operation. Its waits start
//! at that time, and its messages store it. `SkipDuplicates` then needs only one rule: a message
//! that was due before the old cluster stopped may have been sent.

use std::collections::BTreeMap;

use journey_types::{InstanceNumber, TimeSpan, Timestamp};

use crate::kernel::Turn;

/// How long before the backup an event can have occurred and still have arrived after it. After the
/// release, older events count as new, so that a later import sends its messages.
const EVENT_LATENESS_MAX: TimeSpan = TimeSpan::from_days(1);

impl Turn<'_> {
    fn tracks_due_times(&self) -> bool {
        let restore = self.context.restore;
        restore.is_held || restore.skips_before.is_some()
    }

    /// Starts to accept [`Self::mark_overdue`].
    pub(crate) fn begin_overdue_work(&mut self) {
        self.journeys.overdue.marks = self.tracks_due_times().then(BTreeMap::new);
    }

    /// Drops the marks, because the rest of the turn has a new cause.
    pub(crate) fn end_overdue_work(&mut self) {
        self.journeys.overdue.marks = None;
    }

    /// Notes the time of the timer or event from which the next steps follow.
    pub(crate) const fn set_cause_time(&mut self, at: Timestamp) {
        self.journeys.overdue.cause_at = Some(at);
    }

    /// Notes the due time of the timers that fire next.
    pub(crate) const fn set_timer_cause(&mut self, due_at: Timestamp) {
        (
            self.journeys.overdue.cause_at,
            self.journeys.overdue.has_fired,
        ) = (Some(due_at), true);
    }

    /// Whether a deferral ends at once, so that the release rules again and may skip the message.
    pub(crate) const fn defers_to_release(&self) -> bool {
        self.context.restore.is_held && !self.journeys.overdue.has_fired
    }

    /// Notes that this turn skips the messages that were due before `stopped_at`.
    pub(crate) const fn skip_before(&mut self, stopped_at: Timestamp) {
        self.journeys.overdue.stopped_at = Some(stopped_at);
    }

    /// Whether this turn skips a message with this due time.
    pub(crate) fn skips_as_duplicate(&self, due_at: Option<Timestamp>) -> bool {
        let restore = self.context.restore;
        let released = restore.skips_before.filter(|_| !restore.is_held);
        let stopped_at = self.journeys.overdue.stopped_at.or(released);
        due_at.zip(stopped_at).is_some_and(|(due, end)| due < end)
    }

    /// Notes that an instance's next steps were due at `at`. The latest of several times applies.
    pub(super) fn mark_overdue(&mut self, number: InstanceNumber, at: Timestamp) {
        if let Some(mut marks) = self.journeys.overdue.marks.take() {
            let due_at = marks.entry(self.root_of(number)).or_insert(at);
            *due_at = at.max(*due_at);
            self.journeys.overdue.marks = Some(marks);
        }
    }

    /// Notes that an overdue instance would have waited until `until`. Ignores other instances.
    pub(super) fn postpone_overdue(&mut self, number: InstanceNumber, until: Timestamp) {
        if self.overdue_since(number).is_some() {
            let root = self.root_of(number);
            let latest = self
                .journeys
                .overdue
                .elapsed_waits
                .entry(root)
                .or_insert(until);
            *latest = until.max(*latest);
        }
    }

    /// The time from which the waits of an instance's step count.
    pub(super) fn step_time(&self, number: InstanceNumber) -> Timestamp {
        let overdue = self.overdue_since(number);
        overdue.map_or(self.stamp, |it| it.min(self.stamp))
    }

    /// The earliest time at which the old cluster could have run the instance's step. It is after
    /// the backup, which does not contain the step's result.
    pub(crate) fn overdue_since(&self, number: InstanceNumber) -> Option<Timestamp> {
        if !self.tracks_due_times() {
            return None;
        }
        let (root, overdue, restore) = (
            self.root_of(number),
            &self.journeys.overdue,
            self.context.restore,
        );
        let marked = overdue.marks.as_ref().and_then(|it| it.get(&root)).copied();
        let of_entry = || {
            let instance = self.state.instances.get(&root)?;
            (instance.entry.occurred_at()).filter(|_| instance.entered_at == self.stamp)
        };
        let due_at = marked.max(overdue.cause_at).or_else(of_entry)?;
        let due_at = (overdue.elapsed_waits.get(&root)).map_or(due_at, |it| due_at.max(*it));
        let is_recent = due_at >= restore.backup_at.minus(EVENT_LATENESS_MAX);
        (restore.is_held || (is_recent && self.skips_as_duplicate(Some(due_at))))
            .then(|| due_at.max(restore.backup_at.plus(TimeSpan::from_ms(1))))
    }
}
