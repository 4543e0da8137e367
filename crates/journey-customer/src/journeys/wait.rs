//! Records the triggers that wake a waiting instance, and the next recheck of windowed conditions.

mod buffered_events;
mod conditions;
pub(crate) mod events;

use std::collections::BTreeMap;

use journey_expression::Expression;
use journey_model::{ExitTrigger, WaitTrigger};
use journey_types::{EffectKey, InstanceNumber, Timestamp};

use super::instance::fact::InstanceFact;
use super::instance::{ArmedTimer, ArmedTimers, TimerKind, WaitState};
use crate::kernel::{ConditionPlace, Position, Turn};

impl<'a> Turn<'a> {
    /// Makes an instance wait at its step on these timers and the step's own timeout.
    pub(crate) fn wait_on(
        &mut self,
        position: Position<'a>,
        mut timers: ArmedTimers,
        awaited_effect: Option<EffectKey>,
    ) {
        let is_new = position.instance.step_entered_at == self.stamp;
        let late_by = self.stamp.since(self.step_time(position.instance.number));
        timers.extend(position.times_out_at().map(|due_at| ArmedTimer {
            due_at: if is_new {
                due_at.minus(late_by)
            } else {
                due_at
            },
            kind: TimerKind::StepTimeout,
        }));
        let mut wait = self.with_conditions(&position, timers, awaited_effect);
        if awaited_effect.is_some() {
            wait.depth = self.queues.depth;
        }
        if awaited_effect.is_some() && position.step.loops_without_wait {
            let usage = self.budget.usage_of(position.instance.number);
            let held = position.instance.wait.usage.clone();
            wait.usage = usage.cloned().map(Box::new).or(held);
        }
        let number = position.instance.number;
        // Release the `Arc`, or the update would clone the instance.
        drop(position);
        self.record(InstanceFact::Waiting {
            position: number.into(),
            wait,
        });
    }

    /// Recomputes the wait of a waiting or parked instance, and records it if it changed.
    pub(crate) fn refresh_wait(&mut self, number: InstanceNumber) {
        let Some(position) = self.position(number) else {
            return;
        };
        if self.is_in_progress(number) {
            return;
        }
        let held = &position.instance.wait;
        let others = held.timers.iter();
        let others = others.filter(|timer| timer.kind != TimerKind::Recheck);
        let wait = WaitState {
            usage: held.usage.clone(),
            depth: held.depth,
            ..self.with_conditions(&position, others.copied().collect(), held.awaited_effect)
        };
        if wait != *held {
            self.record(InstanceFact::Waiting {
                position: number.into(),
                wait,
            });
        }
    }

    fn with_conditions(
        &self,
        position: &Position<'a>,
        mut timers: ArmedTimers,
        awaited_effect: Option<EffectKey>,
    ) -> WaitState {
        let subject = position.subject();
        let mut recheck: Option<Timestamp> = None;
        let mut look = |condition: &Expression, place: ConditionPlace<'_>| {
            let result = self.evaluate_condition(condition, subject, place);
            recheck = [
                recheck,
                result.changes_at,
                self.decay_flips_at(condition, subject, result.holds),
            ]
            .into_iter()
            .flatten()
            .min();
            result.holds
        };
        for exit in &position.plan.exits {
            if let ExitTrigger::When(condition) = &exit.trigger
                && condition.dependencies().ages
            {
                look(condition, ConditionPlace::Exit(&exit.reason));
            }
        }
        // Keep the values during a pause, so that a rising edge is detected on resume.
        let mut when_values = if self.is_paused(&position.instance) {
            position.instance.wait.when_values.clone()
        } else {
            BTreeMap::new()
        };
        for (branch_idx, branch) in (0..).zip(self.branches_waited_on(position)) {
            if let WaitTrigger::When { condition, rising } = &branch.trigger
                && (*rising || condition.dependencies().ages)
            {
                let holds = look(condition, ConditionPlace::Step(&position.step.id));
                if *rising {
                    when_values.insert(branch_idx, holds);
                }
            }
        }
        timers.extend(recheck.map(|due_at| ArmedTimer {
            due_at,
            kind: TimerKind::Recheck,
        }));
        timers.sort_unstable();
        WaitState {
            timers,
            when_values,
            awaited_effect,
            usage: None,
            depth: 0,
        }
    }
}
