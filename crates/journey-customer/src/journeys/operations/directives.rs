//! Applies bulk operations to one customer, in order, at the start of the customer's next turn.
//!
//! A sweep gives a turn to customers who have none of their own. An operation applies only to the
//! customer's state at the time of the operation. A customer who changes therefore records the newest
//! operation. An unchanged customer records nothing, because a repeat has the same result.

use std::ops::Range;

use journey_model::{Catalog, Directive, Operation};
use journey_types::{InstanceNumber, JourneyId, StepId, Timestamp, Verb};

use super::InstanceChange;
use super::controls::STOPPED;
use super::fact::OverrideFact;
use crate::journeys::instance::Instance;
use crate::journeys::segments::fact::ConditionFact;
use crate::kernel::{CustomerState, EvaluationSubject, InstanceRef, Position, Turn};

/// The operations that may not have been applied to a customer, newest first. All sweeps up to
/// `n_sweeps` are complete.
fn outstanding<'c>(
    state: &CustomerState,
    catalog: &'c Catalog,
    n_sweeps: u64,
) -> impl Iterator<Item = &'c Operation> + use<'c> {
    let later = catalog
        .operations
        .range(state.conditions.operation + 1..)
        .rev();
    let later = later.map(|(_, operation)| &**operation);
    later.take_while(move |operation| operation.sweep > n_sweeps)
}

/// Whether an operation or the deletion of a journey may still apply to a customer. All sweeps up
/// to `n_sweeps` are complete.
pub(crate) fn may_apply(state: &CustomerState, catalog: &Catalog, n_sweeps: u64) -> bool {
    let mut deleted = remembered(state, catalog);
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
    pub(crate) fn apply_operations(&mut self, is_new: bool) {
        let pending = outstanding(&self.state, self.context.catalog, self.context.n_sweeps);
        self.apply_pending_operations(pending.collect(), is_new);
    }

    /// Also applies the operations requested since the turn was paused. Their sweeps may be
    /// complete, because a sweep skips a parked customer.
    pub(crate) fn apply_operations_after_pause(&mut self) {
        let catalog = self.context.catalog;
        let first = self.state.conditions.operation + 1;
        let later = catalog.operations.range(first..).rev().map(|(_, it)| &**it);
        let is_missed = |it: &Operation| self.state.is_person() && it.said.at > self.stamp;
        let pending = later.take_while(|it| it.sweep > self.context.n_sweeps || is_missed(it));
        let pending: Vec<&'a Operation> = pending.collect();
        self.apply_pending_operations(pending, false);
    }

    /// `pending` lists the newest operation first.
    fn apply_pending_operations(&mut self, pending: Vec<&'a Operation>, is_new: bool) {
        self.forget_deleted_journeys();
        if !is_new {
            self.apply_selected(pending.into_iter().rev());
        }
        // A slot move can repeat a completed sweep, so its operations are recorded too.
        self.skip_earlier_operations();
    }

    /// Keeps all operations so far from applying to the state that this turn produces.
    pub(crate) fn skip_earlier_operations(&mut self) {
        if let Some((&newest, _)) = self.context.catalog.operations.last_key_value() {
            self.journeys.followed = newest;
        }
    }

    /// Applies the operations requested while the customer was parked, because sweeps skip a parked
    /// customer.
    pub(crate) fn apply_operations_since(&mut self, parked_at: Timestamp) {
        if !self.state.is_person() {
            return;
        }
        let later = self
            .context
            .catalog
            .operations
            .range(self.state.conditions.operation + 1..);
        self.apply_selected(
            later
                .map(|(_, it)| &**it)
                .filter(|it| it.said.at >= parked_at),
        );
    }

    /// Applies the operations requested while these instances were moving between customers.
    pub(crate) fn apply_operations_for(&mut self, arrivals: Range<InstanceNumber>, followed: u32) {
        self.journeys.arrivals = Some(arrivals);
        let later = self.context.catalog.operations.range(followed + 1..);
        self.apply_selected(later.map(|(_, it)| &**it));
        self.journeys.arrivals = None;
        self.apply_controls();
    }

    fn apply_selected(&mut self, operations: impl Iterator<Item = &'a Operation>) {
        let mut may_change_alone = false;
        for operation in operations {
            self.journeys.followed = operation.number;
            if operation.cancelled.is_some() {
                continue;
            }
            self.journeys.following = Some(operation);
            self.apply_controls();
            for directive in operation.directives.iter().filter(|it| it.visits()) {
                self.apply_directive(operation, directive);
                // Resumed instances make up for the pause before the next directive moves them.
                self.apply_controls();
                self.advance_if_moving();
                may_change_alone |= directive.condition.as_ref().is_some_and(|condition| {
                    let reads = condition.dependencies();
                    reads.ages || reads.time || !reads.context.is_empty()
                });
            }
            self.reconsider_groups_after(operation);
        }
        self.journeys.following = None;
        if may_change_alone {
            // The filter might give a different result if it were evaluated again later.
            self.record_applied();
        }
    }

    /// Wakes the exclusive groups whose leader the operation may have changed. This follows the
    /// last directive, because one operation can change several journeys of a group.
    fn reconsider_groups_after(&mut self, operation: &Operation) {
        if self.journeys.touched_by != operation.number || self.is_over_size {
            return;
        }
        for directive in &operation.directives {
            if matches!(directive.verb, Verb::Migrate(_) | Verb::Revert(_)) {
                self.on_precedence_changed(&directive.journey);
            }
        }
        self.advance_if_moving();
    }

    /// Records the last applied operation, in a turn that changes the customer anyway.
    pub(crate) fn record_applied(&mut self) {
        if self.journeys.followed > self.state.conditions.operation {
            let up_to = self.journeys.followed;
            self.record(ConditionFact::OperationsApplied { up_to });
        }
    }

    fn apply_directive(&mut self, operation: &'a Operation, directive: &'a Directive) {
        match &directive.verb {
            Verb::Launch { .. } if self.journeys.arrivals.is_some() => {}
            Verb::Launch { .. } => self.launch(operation, directive),
            Verb::Pause { timers_run, .. } => self.pause_targets(operation, directive, *timers_run),
            Verb::Resume => self.resume_targets(operation, directive),
            Verb::Revert(of) => self.revert(*of, operation, &directive.journey),
            Verb::WaitLonger(_) | Verb::WaitUntil(_) => self.reschedule(operation, directive),
            Verb::WaitAtMost(_) | Verb::WaitShorter(_) => {
                self.with_targets(directive, |turn, at| {
                    turn.move_wait(operation, &directive.verb, &at.instance);
                });
            }
            Verb::SkipTo(step) => {
                self.with_targets(directive, |turn, at| turn.skip(operation, at, step))
            }
            Verb::Migrate(to) => {
                self.with_targets(directive, |turn, at| turn.migrate(operation, at, *to))
            }
            Verb::Prioritize(to) => {
                self.with_targets(directive, |turn, at| turn.prioritize(operation, at, *to))
            }
            Verb::Stop { .. } => {
                self.with_targets(directive, |turn, at| {
                    turn.exit(operation, &at.instance, STOPPED)
                });
            }
            Verb::Promote | Verb::Publish { .. } => {}
        }
    }

    /// The instances that a directive targets. Held-out instances are excluded, because neither the
    /// journey nor operators act on them.
    pub(super) fn targets_of(&self, directive: &Directive) -> Vec<Position<'a>> {
        let inside = self.state.instances.values();
        let inside = inside.filter(|it| it.journey == directive.journey && !it.held_out);
        let inside = inside.filter(|it| {
            self.journeys
                .arrivals
                .as_ref()
                .is_none_or(|come| come.contains(&it.number))
        });
        let positions = inside.filter_map(|instance| self.position(instance.number));
        let is_meant = |at: &Position<'a>| {
            directive
                .step
                .as_ref()
                .is_none_or(|step| *step == at.instance.step)
                && self.satisfies(directive, at.subject())
        };
        positions.filter(is_meant).collect()
    }

    fn with_targets(&mut self, directive: &Directive, change: impl Fn(&mut Self, &Position<'a>)) {
        for meant in self.targets_of(directive) {
            // The end of one instance may have changed the next.
            if let Some(position) = self.position(meant.instance.number) {
                change(self, &position);
            }
        }
    }

    pub(crate) fn satisfies(&self, directive: &Directive, subject: EvaluationSubject<'_>) -> bool {
        self.passes(directive.condition.as_ref(), subject)
    }

    fn prioritize(&mut self, operation: &Operation, at: &Position<'a>, priority: u8) {
        let instance = at.instance.number;
        if priority <= at.plan.policy.priority {
            return;
        }
        self.count_affected(operation, &at.instance, InstanceChange::Prioritized);
        self.record(OverrideFact::PrioritySet {
            instance,
            operation: operation.number,
            priority: Some(priority.into()),
        });
        if at.instance.is_deferred() {
            self.make_ready(instance);
        }
    }

    /// Counts an instance for an operation.
    pub(in crate::journeys) fn count_affected(
        &mut self,
        operation: &Operation,
        instance: &Instance,
        change: InstanceChange,
    ) {
        self.count_affected_at(operation, instance.to_ref(), instance.step.clone(), change);
    }

    pub(crate) fn count_affected_at(
        &mut self,
        operation: &Operation,
        instance: InstanceRef,
        step: StepId,
        change: InstanceChange,
    ) {
        if let Some(following) = self.journeys.following {
            self.mark_overdue(instance.number, following.said.at);
        }
        let operation = operation.number;
        let is_first = std::mem::replace(&mut self.journeys.touched_by, operation) != operation;
        self.record(OverrideFact::Touched {
            instance,
            operation,
            step,
            change,
            is_first,
        });
    }

    /// Withdraws the queued messages of deleted journeys, and forgets the customer's part in them.
    fn forget_deleted_journeys(&mut self) {
        let catalog = self.context.catalog;
        if catalog.deleted_journeys.is_empty() {
            return;
        }
        let deleted: Vec<JourneyId> = remembered(&self.state, catalog).cloned().collect();
        for journey in deleted {
            self.on_journey_deleted(&journey);
            self.record(OverrideFact::JourneyForgotten { journey });
        }
    }
}

/// The deleted journeys of which the customer still has state.
fn remembered<'s>(
    state: &'s CustomerState,
    catalog: &'s Catalog,
) -> impl Iterator<Item = &'s JourneyId> {
    let journeys = state.journeys.memories.keys();
    journeys.filter(|it| catalog.deleted_journeys.contains(*it))
}
