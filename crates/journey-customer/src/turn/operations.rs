//! Applies bulk operations to one customer, in order, at the start of the customer's next turn.
//!
//! A sweep gives a turn to customers who have none of their own. An operation applies only to the
//! customer's state at the time of the operation. A customer who changes therefore records the newest
//! operation. An unchanged customer records nothing, because a repeat has the same result.

mod deleted_journeys;
mod launch;
mod migration;
mod pauses;
mod revert;
mod shifts;
mod waits;

use std::ops::Range;

use journey_model::{Catalog, Directive, Operation, Verb};
use journey_types::{InstanceNumber, StepId, StoredFormat, Timestamp};

use super::control::STOPPED;
use super::{EvaluationSubject, Position, Turn};
use crate::instance::Instance;
use crate::instance_ref::InstanceRef;
use crate::standing::fact::StandingFact;
use crate::state::CustomerState;
use crate::steering::InstanceChange;
use crate::steering::fact::SteeringFact;

/// The operations that a customer may not have followed, the newest first, where everybody has been
/// visited up to this sweep.
fn outstanding<'c>(
    state: &CustomerState,
    catalog: &'c Catalog,
    n_sweeps: u64,
) -> impl Iterator<Item = &'c Operation> + use<'c> {
    let later = catalog
        .operations
        .range(state.standing.operation + 1..)
        .rev();
    let later = later.map(|(_, operation)| &**operation);
    later.take_while(move |operation| operation.sweep > n_sweeps)
}

/// Whether a customer may have to follow an operation or the deletion of a journey, where everybody
/// has been visited up to this sweep.
pub(crate) fn may_follow(state: &CustomerState, catalog: &Catalog, n_sweeps: u64) -> bool {
    let mut deleted = deleted_journeys::remembered(state, catalog);
    // A timer records the runs that have passed, also for a customer who never entered.
    let mut timed = state.journeys.timers.keys();
    if deleted.next().is_some() || timed.any(|it| catalog.deleted_journeys.contains(it)) {
        return true;
    }
    let asked = outstanding(state, catalog, n_sweeps).filter(|it| it.cancelled.is_none());
    asked.flat_map(|it| &it.directives).any(|directive| {
        matches!(directive.verb, Verb::Launch { .. })
            || state.journeys.memories.contains_key(&directive.journey)
            || state
                .journeys
                .pending
                .iter()
                .any(|it| it.journey == directive.journey)
    })
}

impl<'a> Turn<'a> {
    /// Applies the operations whose sweep is not complete. They skip a customer that this turn creates.
    pub(crate) fn follow_operations(&mut self, is_new: bool) {
        let pending = outstanding(&self.state, self.context.catalog, self.context.n_sweeps);
        self.follow_pending_operations(pending.collect(), is_new);
    }

    /// Also applies the operations requested since the turn was paused. Their sweeps may be
    /// complete, because a sweep skips a parked customer.
    pub(super) fn follow_operations_after_pause(&mut self) {
        let catalog = self.context.catalog;
        let first = self.state.standing.operation + 1;
        let later = catalog.operations.range(first..).rev().map(|(_, it)| &**it);
        let is_missed = |it: &Operation| self.state.is_person() && it.said.at > self.stamp;
        let pending = later.take_while(|it| it.sweep > self.context.n_sweeps || is_missed(it));
        let pending: Vec<&'a Operation> = pending.collect();
        self.follow_pending_operations(pending, false);
    }

    /// `pending` lists the newest operation first.
    fn follow_pending_operations(&mut self, pending: Vec<&'a Operation>, is_new: bool) {
        self.forget_deleted_journeys();
        // A slot move can repeat a completed sweep, so its operations are recorded too.
        let may_repeat =
            !pending.is_empty() || self.context.stored_format >= StoredFormat::SLOT_MOVES;
        if !is_new {
            self.follow_those(pending.into_iter().rev());
        }
        if may_repeat {
            self.skip_earlier_operations();
        }
    }

    /// Keeps all operations so far from applying to the state that this turn produces.
    pub(super) fn skip_earlier_operations(&mut self) {
        if let Some((&newest, _)) = self.context.catalog.operations.last_key_value() {
            self.followed = newest;
        }
    }

    /// Follows what was asked while the customer was parked: those who visited everybody passed it
    /// over.
    pub(crate) fn follow_operations_since(&mut self, parked_at: Timestamp) {
        if !self.state.is_person() {
            return;
        }
        let later = self
            .context
            .catalog
            .operations
            .range(self.state.standing.operation + 1..);
        self.follow_those(
            later
                .map(|(_, it)| &**it)
                .filter(|it| it.said.at >= parked_at),
        );
    }

    /// Lets instances that came from another customer follow what was asked while they were on their way.
    pub(super) fn follow_operations_for(&mut self, arrivals: Range<InstanceNumber>, followed: u32) {
        self.arrivals = Some(arrivals);
        let later = self.context.catalog.operations.range(followed + 1..);
        self.follow_those(later.map(|(_, it)| &**it));
        self.arrivals = None;
        self.follow_controls();
    }

    fn follow_those(&mut self, operations: impl Iterator<Item = &'a Operation>) {
        let mut may_change_alone = false;
        for operation in operations {
            self.followed = operation.number;
            if operation.cancelled.is_some() {
                continue;
            }
            self.following = Some(operation);
            self.follow_controls();
            for directive in operation.directives.iter().filter(|it| it.visits()) {
                self.follow_directive(operation, directive);
                // Who is resumed makes up for the pause before the next directive moves them.
                self.follow_controls();
                self.advance_if_moving();
                may_change_alone |= directive.condition.as_ref().is_some_and(|condition| {
                    let reads = condition.dependencies();
                    reads.ages || reads.time || !reads.context.is_empty()
                });
            }
            self.reconsider_groups_after(operation);
        }
        self.following = None;
        if may_change_alone {
            // Asked again a moment later, the answer might be another one.
            self.record_followed();
        }
    }

    /// Wakes the exclusive groups whose leader the operation may have changed. This follows the
    /// last directive, because one operation can change several journeys of a group.
    fn reconsider_groups_after(&mut self, operation: &Operation) {
        if self.touched_by != operation.number || self.is_over_size {
            return;
        }
        for directive in &operation.directives {
            if matches!(directive.verb, Verb::Migrate(_) | Verb::Revert(_)) {
                self.reconsider_excluded(&directive.journey);
            }
        }
        self.advance_if_moving();
    }

    /// Notes what was followed, in a turn that changes the customer anyway.
    pub(super) fn record_followed(&mut self) {
        if self.followed > self.state.standing.operation {
            let up_to = self.followed;
            self.record(StandingFact::OperationsFollowed { up_to });
        }
    }

    fn follow_directive(&mut self, operation: &'a Operation, directive: &'a Directive) {
        match &directive.verb {
            Verb::Launch { .. } if self.arrivals.is_some() => {}
            Verb::Launch { .. } => self.launch(operation, directive),
            Verb::Pause { timers_run, .. } => self.pause_meant(operation, directive, *timers_run),
            Verb::Resume => self.resume_meant(operation, directive),
            Verb::Revert(of) => self.revert(*of, operation, &directive.journey),
            Verb::WaitLonger(_) | Verb::WaitUntil(_) => self.reschedule(operation, directive),
            Verb::WaitAtMost(_) | Verb::WaitShorter(_) => {
                self.with_meant(directive, |turn, at| {
                    turn.move_wait(operation, &directive.verb, &at.instance);
                });
            }
            Verb::SkipTo(step) => {
                self.with_meant(directive, |turn, at| turn.skip(operation, at, step))
            }
            Verb::Migrate(to) => {
                self.with_meant(directive, |turn, at| turn.migrate(operation, at, *to))
            }
            Verb::Prioritize(to) => {
                self.with_meant(directive, |turn, at| turn.prioritize(operation, at, *to))
            }
            Verb::Stop { .. } => {
                self.with_meant(directive, |turn, at| {
                    turn.exit(operation, &at.instance, STOPPED)
                });
            }
            Verb::Promote | Verb::Publish { .. } => {}
        }
    }

    /// The instances that a directive means. The journey does nothing for whoever is held out, and
    /// neither do operators.
    fn meant(&self, directive: &Directive) -> Vec<Position<'a>> {
        let inside = self.state.instances.values();
        let inside = inside.filter(|it| it.journey == directive.journey && !it.held_out);
        let inside = inside.filter(|it| {
            self.arrivals
                .as_ref()
                .is_none_or(|come| come.contains(&it.number))
        });
        let positions = inside.filter_map(|instance| self.position(instance.number));
        let is_meant = |at: &Position<'a>| {
            directive
                .step
                .as_ref()
                .is_none_or(|step| *step == at.instance.step)
                && self.meets(directive, EvaluationSubject::of(&at.instance, at.plan))
        };
        positions.filter(is_meant).collect()
    }

    fn with_meant(&mut self, directive: &Directive, change: impl Fn(&mut Self, &Position<'a>)) {
        for meant in self.meant(directive) {
            // The end of one instance may have changed the next.
            if let Some(position) = self.position(meant.instance.number) {
                change(self, &position);
            }
        }
    }

    fn meets(&self, directive: &Directive, subject: EvaluationSubject<'_>) -> bool {
        directive.condition.as_ref().is_none_or(|condition| {
            let (holds, _) = self.read(subject, |scope| condition.holds(scope));
            holds.unwrap_or(false)
        })
    }

    fn prioritize(&mut self, operation: &Operation, at: &Position<'a>, priority: u8) {
        let instance = at.instance.number;
        if priority <= at.plan.policy.priority {
            return;
        }
        self.touch(operation, &at.instance, InstanceChange::Prioritized);
        self.record(SteeringFact::PrioritySet {
            instance,
            operation: operation.number,
            priority: Some(priority.into()),
        });
        if at.instance.is_deferred() {
            self.make_ready(instance);
        }
    }

    /// Counts an instance for an operation.
    pub(super) fn touch(
        &mut self,
        operation: &Operation,
        instance: &Instance,
        change: InstanceChange,
    ) {
        self.touch_at(operation, instance.to_ref(), instance.step.clone(), change);
    }

    fn touch_at(
        &mut self,
        operation: &Operation,
        instance: InstanceRef,
        step: StepId,
        change: InstanceChange,
    ) {
        if let Some(following) = self.following {
            self.mark_overdue(instance.number, following.said.at);
        }
        let operation = operation.number;
        let is_first = std::mem::replace(&mut self.touched_by, operation) != operation;
        self.record(SteeringFact::Touched {
            instance,
            operation,
            step,
            change,
            is_first,
        });
    }
}
