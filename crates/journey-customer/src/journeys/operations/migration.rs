//! Moves instances to another step or a later version.

use std::collections::BTreeMap;
use std::mem::discriminant;

use journey_expression::Expression;
use journey_model::{EventMatch, MigrationChoice, Operation, Plan, Step, StepKind, TimerRule};
use journey_types::{DefinitionVersion, StepId, TimeSpan, Timestamp, Verb};

use super::InstanceChange;
use super::fact::{OverrideFact, Placement};
use crate::journeys::instance::{
    ArmedTimer, ArmedTimers, EarlyMatch, Instance, TimerKind, WaitState,
};
use crate::journeys::step::{is_date, timers_since_arrival};
use crate::kernel::{InstanceRef, Position, Turn};

/// The exit reason of an instance that a migration ends.
const MIGRATED: &str = "migrated";

impl<'a> Turn<'a> {
    pub(super) fn skip(&mut self, operation: &Operation, at: &Position<'a>, to: &StepId) {
        if let Some(to) = at
            .plan
            .step_idx(to)
            .filter(|idx| at.step.id != *to && self.may_skip(at, *idx))
        {
            self.count_affected(operation, &at.instance, InstanceChange::Skipped);
            self.save(operation, &at.instance, None);
            self.run_at(at, at.plan, at.plan.step(to));
        }
    }

    pub(super) fn migrate(
        &mut self,
        operation: &Operation,
        at: &Position<'a>,
        to: DefinitionVersion,
    ) {
        let instance = &at.instance;
        // After the revert window, the version could be retired while an instance migrates to it.
        let is_asked = instance.parent.is_none()
            && instance.version < to
            && self.stamp <= operation.revertible_until();
        let Some(plan) = self
            .context
            .catalog
            .plan(&instance.journey, to)
            .filter(|_| is_asked)
        else {
            return;
        };
        match self.choice(at, plan) {
            MigrationChoice::Keep => self.count_affected(operation, instance, InstanceChange::Kept),
            MigrationChoice::Exit => self.exit(operation, instance, MIGRATED),
            MigrationChoice::Restart => {
                self.count_affected(operation, instance, InstanceChange::Restarted);
                self.save(operation, instance, None);
                self.run_at(at, plan, plan.step(plan.start));
            }
            MigrationChoice::Migrate(step) => {
                self.count_affected(operation, instance, InstanceChange::Migrated);
                self.save(operation, instance, None);
                if self.can_keep_wait(at, plan.step(step)) {
                    self.wait_at(operation, at, plan, plan.step(step));
                } else {
                    self.run_at(at, plan, plan.step(step));
                }
            }
        }
    }

    fn choice(&self, at: &Position<'a>, plan: &Plan) -> MigrationChoice {
        let previous = DefinitionVersion::new(plan.version.get() - 1);
        let previous = self.context.catalog.plan(&plan.journey, previous);
        // A revert republishes a version, so the original also counts as the previous version.
        let is_meant = plan
            .migration
            .as_ref()
            .is_none_or(|it| !it.is_from_previous)
            || previous.is_some_and(|previous| previous.hash == at.plan.hash);
        let choice = plan.migration_choice(&at.step.id);
        let fits = choice == MigrationChoice::Exit || self.keeps_key(at, plan);
        // All its branches would have to migrate together.
        let is_forked =
            matches!(choice, MigrationChoice::Migrate(_)) && self.is_forked(&at.instance);
        if is_meant && fits && !is_forked {
            choice
        } else {
            MigrationChoice::Keep
        }
    }

    /// Whether the instance would have the same key in that version. With another key, `match_key`
    /// would never find the instance.
    fn keeps_key(&self, at: &Position<'a>, plan: &Plan) -> bool {
        plan.key.as_ref().map(Expression::source) == at.plan.key.as_ref().map(Expression::source)
            || self.key_of(plan, &at.instance.entry).as_ref() == Ok(&at.instance.key)
    }

    /// Whether the current wait can continue at that step: a wait for time or events, or for the
    /// outcome of an in-flight effect that must not be resent.
    fn can_keep_wait(&self, at: &Position<'a>, to: &Step) -> bool {
        let instance = &at.instance;
        if instance.wait.awaited_effect.is_some() {
            return discriminant(&at.step.kind) == discriminant(&to.kind);
        }
        let is_wait =
            |step: &Step| matches!(step.kind, StepKind::Delay(_) | StepKind::WaitUntil(_));
        let has_begun = instance.parked.is_none()
            && instance
                .held_back
                .as_ref()
                .is_none_or(|held| !held.runs_step)
            && !self.is_in_progress(instance.number);
        has_begun && is_wait(at.step) && is_wait(to)
    }

    /// Lets the instance run that step from its start.
    fn run_at(&mut self, at: &Position<'a>, plan: &Plan, step: &Step) {
        self.recall_work(at.instance.number, "its step was left");
        self.place(at, plan, step, None);
        self.make_ready(at.instance.number);
        self.recheck_conditions(at.instance.number);
    }

    /// Continues the wait at that step, with the step's timers counted from the start of the
    /// original wait. The timer rule's adjustment is recorded as a move by this operation, so it
    /// combines with later pauses and moves.
    fn wait_at(
        &mut self,
        operation: &Operation,
        at: &Position<'a>,
        plan: &'a Plan,
        step: &'a Step,
    ) {
        let instance = &at.instance;
        let there = Position {
            plan,
            step,
            ..at.clone()
        };
        let Ok(timers) = timers_since_arrival(self, &there) else {
            // Run the step so that the failure is visible.
            return self.run_at(at, plan, step);
        };
        let rule = plan
            .migration
            .as_ref()
            .map(|it| it.timers)
            .unwrap_or_default();
        let (mut timers, by) = match (rule, instance.wait.ends_at()) {
            (TimerRule::Recompute, _) => (timers, TimeSpan::ZERO),
            (TimerRule::Keep, Some(ends_at)) => self.kept_timers(at, timers, ends_at),
            (TimerRule::Keep, None) | (TimerRule::Restart, _) => self
                .restarted_timers(operation, &there, &timers)
                .unwrap_or((timers, TimeSpan::ZERO)),
        };
        let armed = instance.wait.timers.iter().copied();
        timers.extend(armed.filter(|it| it.kind == TimerKind::Sla));
        timers.sort_unstable();
        let wait = WaitState {
            timers,
            ..instance.wait.clone()
        };
        self.place(at, plan, step, Some(wait));
        if matches!(rule, TimerRule::Recompute) {
            self.undo_timer_rules(instance);
        }
        self.shift_wait(instance, operation.number, by);
        self.refresh_wait(instance.number);
        self.resume_message_wait(instance.number);
        self.recheck_conditions(instance.number);
    }

    /// The timers to place and the move that together end the wait at `ends_at`. If the new step
    /// defines the same `timers` as the old step, each armed timer stays as it is.
    fn kept_timers(
        &self,
        at: &Position<'a>,
        timers: ArmedTimers,
        ends_at: Timestamp,
    ) -> (ArmedTimers, TimeSpan) {
        if timers_since_arrival(self, at).is_ok_and(|before| before == timers) {
            let armed = at.instance.wait.timers.iter().copied();
            return (
                armed.filter(|it| it.kind.ends_wait()).collect(),
                TimeSpan::ZERO,
            );
        }
        let first = timers.iter().map(|it| it.due_at).min();
        (timers, first.map_or(TimeSpan::ZERO, |it| ends_at.since(it)))
    }

    /// The timers to place and the move that together start the wait now. Durations determine the
    /// move, unless a date ends the wait with and without the restart. A move applies to all
    /// timers, so it is subtracted from the placed timers.
    fn restarted_timers(
        &self,
        operation: &Operation,
        there: &Position<'a>,
        since_arrival: &[ArmedTimer],
    ) -> Option<(ArmedTimers, TimeSpan)> {
        let instance = Instance {
            step_entered_at: self.now_of(&there.instance, operation),
            delayed_by: TimeSpan::ZERO,
            moved_by: BTreeMap::new(),
            ..Instance::clone(&there.instance)
        };
        let restarted = Position {
            instance: instance.into(),
            plan: there.plan,
            step: there.step,
        };
        let mut timers = timers_since_arrival(self, &restarted).ok()?;
        let has_date = |timer: &ArmedTimer| is_date(there.step, timer.kind);
        let ends_on_date =
            timers.first().is_some_and(has_date) && since_arrival.first().is_some_and(has_date);
        let end_of = |timers: &[ArmedTimer]| {
            let relevant = timers.iter().filter(|it| has_date(it) == ends_on_date);
            relevant.map(|it| it.due_at).min()
        };
        let ends = end_of(timers.as_slice()).zip(end_of(since_arrival));
        let by = ends.map_or(TimeSpan::ZERO, |(new, old)| new.since(old));
        for timer in &mut timers {
            timer.due_at = timer.due_at.minus(by);
        }
        Some((timers, by))
    }

    /// Undoes the moves that earlier migrations gave the current wait. An operation that also
    /// reschedules or accelerates has one combined move, which stays.
    fn undo_timer_rules(&mut self, instance: &Instance) {
        let catalog = self.context.catalog;
        let sets_end = |verb: &Verb| {
            matches!(
                verb,
                Verb::WaitUntil(_) | Verb::WaitAtMost(_) | Verb::WaitShorter(_)
            )
        };
        for number in instance.moved_by.keys().rev() {
            let Some(operation) = catalog.operations.get(number) else {
                continue;
            };
            let verbs = || operation.verbs_of(&instance.journey);
            if verbs().any(sets_end) {
                // This move was computed from the earlier moves, so it is wrong without them.
                return;
            }
            if !verbs().any(|it| matches!(it, Verb::WaitLonger(_))) {
                self.undo_move(instance, *number);
            }
        }
    }

    fn place(&mut self, at: &Position<'a>, plan: &Plan, step: &Step, wait: Option<WaitState>) {
        self.leave(&at.instance);
        let early_matches = at.instance.early_matches.iter();
        let early_matches = early_matches.filter_map(|it| early_match_in(plan, it, at.plan));
        self.record(OverrideFact::Placed(Box::new(Placement {
            instance: InstanceRef {
                version: plan.version,
                ..at.instance_ref()
            },
            step: step.id.clone(),
            is_restart: wait.is_none(),
            wait: wait.unwrap_or_default(),
            open_goals: open_goals_in(plan, at),
            early_matches: early_matches.collect(),
        })));
    }

    /// Removes the instance from its step and discards its pending work there.
    pub(super) fn leave(&mut self, instance: &Instance) {
        self.end_branches_of(instance.number);
        self.stop(instance.number);
        self.drop_step_intent(instance.number);
        self.record(OverrideFact::Left {
            instance: instance.to_ref(),
            step: instance.step.clone(),
            was_parked: instance.parked.is_some(),
        });
    }
}

/// The goals of that version, except ids that the instance has already reached.
fn open_goals_in(plan: &Plan, at: &Position<'_>) -> BTreeMap<String, Option<Timestamp>> {
    let open = plan.goals.iter().filter(|goal| !at.has_reached(&goal.id));
    let open = open.map(|goal| {
        let until = goal.deadline(at.instance.entered_at);
        // An experiment sets a deadline for goals that have none.
        let drawn = at.instance.open_goals.get(&goal.id).copied().flatten();
        let had_none = at
            .plan
            .goals
            .iter()
            .any(|it| it.id == goal.id && it.within.is_none());
        // A window that a message has started keeps its deadline.
        let started = drawn.filter(|_| goal.starts_at_message && !had_none);
        (
            goal.id.clone(),
            started.or(until).or(drawn.filter(|_| had_none)),
        )
    });
    open.collect()
}

/// Maps an early match to the corresponding branch in that version.
fn early_match_in(plan: &Plan, early: &EarlyMatch, before: &Plan) -> Option<EarlyMatch> {
    if plan.version == before.version {
        return Some(early.clone());
    }
    let MigrationChoice::Migrate(step) = plan.migration_choice(&early.step) else {
        return None;
    };
    let (step, before) = (plan.step(step), before.step(before.step_idx(&early.step)?));
    let (_, event) = before
        .awaited_events()
        .find(|(idx, _)| *idx == early.branch_idx)?;
    let is_alike = |(_, it): &(u16, &EventMatch)| it.event == event.event;
    // Several branches for the same event are mapped by their order.
    let nth = before
        .awaited_events()
        .filter(is_alike)
        .position(|(idx, _)| idx == early.branch_idx)?;
    let (branch_idx, _) = step.awaited_events().filter(is_alike).nth(nth)?;
    Some(EarlyMatch {
        step: step.id.clone(),
        branch_idx,
        ..early.clone()
    })
}
