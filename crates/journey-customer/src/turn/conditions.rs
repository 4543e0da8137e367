//! `when` branches and `when` exits, evaluated only if one of their inputs has changed.

use journey_model::{ExitTrigger, Expression, StepKind, WaitBranch, WaitTrigger};
use journey_types::InstanceNumber;

use super::{Changes, ConditionPlace, EvaluationSubject, Position, Turn};
use crate::instance::{Departure, Ending};

/// The effect of a true condition on its instance.
pub(crate) enum Consequence<'a> {
    /// It exits for this reason.
    Exit(String),
    /// It takes this branch of its wait.
    Branch(u16, &'a WaitBranch),
}

impl<'a> Turn<'a> {
    /// Evaluates the conditions affected by the facts since the last review.
    pub(super) fn review_conditions(&mut self) {
        if self.changes.is_empty() || self.budget.is_spent() {
            return;
        }
        let changes = std::mem::take(&mut self.changes);
        self.depth = self.deepest;
        for number in self.running() {
            let Some(position) = self.position(number) else {
                continue;
            };
            let is_touched =
                |condition: &Expression| changes.touch(condition.dependencies(), number);
            match self.consequence(&position, is_touched) {
                Some(consequence) => self.carry_out(&position, consequence),
                None => self.review_wait(&position, &changes),
            }
        }
        self.review_standing(&changes);
    }

    /// The first consequence of the conditions that `is_looked_at` selects: exits, then branches in
    /// listed order.
    pub(crate) fn consequence(
        &self,
        position: &Position<'a>,
        is_looked_at: impl Fn(&Expression) -> bool,
    ) -> Option<Consequence<'a>> {
        let Position { instance, plan, .. } = position;
        let subject = EvaluationSubject::of(instance, plan);
        for exit in &plan.exits {
            if let ExitTrigger::When(condition) = &exit.trigger
                && is_looked_at(condition)
                && self.holds(condition, subject, ConditionPlace::Exit(&exit.reason))
            {
                return Some(Consequence::Exit(exit.reason.clone()));
            }
        }
        let mut branches = (0..).zip(self.branches_waited_on(position));
        let taken = branches.find(|(branch_idx, branch)| {
            matches!(&branch.trigger, WaitTrigger::When { condition, rising }
                if is_looked_at(condition)
                    && self.branch_turned_true(position, *branch_idx, condition, *rising))
        });
        taken.map(|(branch_idx, branch)| Consequence::Branch(branch_idx, branch))
    }

    /// Moves or ends an instance by a condition.
    pub(crate) fn carry_out(&mut self, position: &Position<'a>, consequence: Consequence<'a>) {
        match consequence {
            Consequence::Exit(reason) => self.end(&position.instance, Ending::Exited(reason)),
            Consequence::Branch(branch_idx, branch) => {
                self.go(position, Departure::Branch(branch_idx), branch.next);
            }
        }
    }

    /// Whether a `when` branch matches: its condition holds and, if `rising`, did not hold before.
    pub(super) fn branch_turned_true(
        &self,
        position: &Position<'a>,
        branch_idx: u16,
        condition: &Expression,
        rising: bool,
    ) -> bool {
        let was_true = || position.instance.wait.when_values.get(&branch_idx) == Some(&true);
        let subject = EvaluationSubject::of(&position.instance, position.plan);
        !(rising && was_true())
            && self.holds(condition, subject, ConditionPlace::Step(&position.step.id))
    }

    /// The branches an instance waits on. Empty if it is moving, parked, held out, paused or at
    /// another kind of step.
    pub(super) fn branches_waited_on(&self, position: &Position<'a>) -> &'a [WaitBranch] {
        let Position { instance, step, .. } = position;
        let is_waiting = instance.parked.is_none()
            && !instance.held_out
            && !instance.held_back.as_ref().is_some_and(|it| it.runs_step)
            && !self.is_on_its_way(instance.number)
            && !self.is_paused(instance);
        if let StepKind::WaitUntil(branches) = &step.kind
            && is_waiting
        {
            branches
        } else {
            &[]
        }
    }

    /// Refreshes a wait's stored condition values and recheck time if a change affects them.
    fn review_wait(&mut self, position: &Position<'a>, changes: &Changes) {
        let number = position.instance.number;
        let is_touched = |condition: &Expression| changes.touch(condition.dependencies(), number);
        let exits = position.plan.exits.iter();
        let on_exits = exits.filter_map(|exit| match &exit.trigger {
            ExitTrigger::When(condition) => Some(condition),
            ExitTrigger::Event(_) => None,
        });
        let branches = self.branches_waited_on(position).iter();
        let on_branches = branches.filter_map(|branch| match &branch.trigger {
            WaitTrigger::When { condition, .. } => Some(condition),
            WaitTrigger::Event { .. } | WaitTrigger::After { .. } | WaitTrigger::At { .. } => None,
        });
        if on_exits.chain(on_branches).any(is_touched) {
            self.refresh_wait(number);
        }
    }

    /// Whether an instance stands before a step that it has not begun, or holds an intent.
    pub(super) fn is_on_its_way(&self, number: InstanceNumber) -> bool {
        self.ready.contains_key(&number.into())
            || self.out_of_steps.contains_key(&number.into())
            || self
                .intents
                .iter()
                .any(|intent| intent.holds_its_instance() && intent.instance.number == number)
    }
}
