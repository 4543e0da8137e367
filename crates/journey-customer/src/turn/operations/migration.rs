//! Moves instances to another step or a later version.

use std::collections::BTreeMap;
use std::mem::discriminant;

use journey_model::{
    EventMatch, Expression, MigrationChoice, Operation, Plan, Step, StepKind, TimerRule, Verb,
};
use journey_types::{DefinitionVersion, StepId, Timestamp};

use crate::instance::{EarlyMatch, Instance, TimerKind, WaitState};
use crate::instance_ref::InstanceRef;
use crate::steering::InstanceChange;
use crate::steering::fact::{Placement, SteeringFact};
use crate::step::{message, timers_since_arrival, work};
use crate::turn::{Position, Turn};

/// The exit reason of an instance that a migration ends.
const MIGRATED: &str = "migrated";

impl<'a> Turn<'a> {
    pub(super) fn skip(&mut self, operation: &Operation, at: &Position<'a>, to: &StepId) {
        if let Some(to) = at
            .plan
            .step_idx(to)
            .filter(|idx| at.step.id != *to && self.may_skip(at, *idx))
        {
            self.touch(operation, &at.instance, InstanceChange::Skipped);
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
            MigrationChoice::Keep => self.touch(operation, instance, InstanceChange::Kept),
            MigrationChoice::Exit => self.exit(operation, instance, MIGRATED),
            MigrationChoice::Restart => {
                self.touch(operation, instance, InstanceChange::Restarted);
                self.save(operation, instance, None);
                self.run_at(at, plan, plan.step(plan.start));
            }
            MigrationChoice::Migrate(step) => {
                self.touch(operation, instance, InstanceChange::Migrated);
                self.save(operation, instance, None);
                if self.waits_alike(at, plan.step(step)) {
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
    fn waits_alike(&self, at: &Position<'a>, to: &Step) -> bool {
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
            && !self.is_on_its_way(instance.number);
        has_begun && is_wait(at.step) && is_wait(to)
    }

    /// Lets the instance run that step from its start.
    fn run_at(&mut self, at: &Position<'a>, plan: &Plan, step: &Step) {
        work::recall(self, at.instance.number, "its step was left");
        self.place(at, plan, step, None);
        self.make_ready(at.instance.number);
        self.look_at_conditions(at.instance.number);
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
        let Ok(mut timers) = timers_since_arrival(self, &there) else {
            // Run the step so that the failure is visible.
            return self.run_at(at, plan, step);
        };
        let ends_at = timers.iter().map(|timer| timer.due_at).min();
        timers.extend(
            instance
                .wait
                .timers
                .iter()
                .filter(|it| it.kind == TimerKind::Sla)
                .copied(),
        );
        timers.sort_unstable();
        let wait = WaitState {
            timers,
            ..instance.wait.clone()
        };
        self.place(at, plan, step, Some(wait));
        let from_now = || {
            let anew = Instance {
                step_entered_at: self.now_of(instance, operation),
                delayed_by: Default::default(),
                moved_by: BTreeMap::new(),
                ..Instance::clone(instance)
            };
            let timers = timers_since_arrival(
                self,
                &Position {
                    instance: anew.into(),
                    plan,
                    step,
                },
            );
            timers.ok()?.iter().map(|timer| timer.due_at).min()
        };
        let rule = plan.migration.as_ref().map(|it| it.timers);
        let wanted = match rule.unwrap_or_default() {
            TimerRule::Keep => instance.wait.ends_at().or_else(from_now),
            TimerRule::Recompute => {
                self.undo_timer_rules(instance);
                None
            }
            TimerRule::Restart => from_now(),
        };
        if let Some((wanted, ends_at)) = wanted.zip(ends_at) {
            self.shift_wait(instance, operation.number, wanted.since(ends_at));
        }
        self.refresh_wait(instance.number);
        message::resume_wait(self, instance.number);
        self.look_at_conditions(instance.number);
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
        self.record(SteeringFact::Placed(Box::new(Placement {
            instance: InstanceRef {
                version: plan.version,
                ..at.instance_ref()
            },
            step: step.id.clone(),
            is_anew: wait.is_none(),
            wait: wait.unwrap_or_default(),
            open_goals: open_goals_in(plan, at),
            early_matches: early_matches.collect(),
        })));
    }

    /// Removes the instance from its step and discards its pending work there.
    pub(super) fn leave(&mut self, instance: &Instance) {
        self.end_branches_of(instance.number);
        self.stop(instance.number);
        self.intents
            .retain(|it| !it.holds_its_instance() || it.instance.number != instance.number);
        self.record(SteeringFact::Left {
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
        let until = goal
            .within
            .map(|within| at.instance.entered_at.plus(within));
        // An experiment sets a deadline for goals that have none.
        let drawn = at.instance.open_goals.get(&goal.id).copied().flatten();
        let had_none = at
            .plan
            .goals
            .iter()
            .any(|it| it.id == goal.id && it.within.is_none());
        (goal.id.clone(), until.or(drawn.filter(|_| had_none)))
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
