//! `when` branches and `when` exits, evaluated only if one of their inputs has changed.

use journey_expression::Expression;
use journey_model::{ExitTrigger, StepKind, WaitBranch, WaitTrigger};

use crate::journeys::instance::{Departure, Ending};
use crate::kernel::{Changes, ConditionPlace, EvaluationSubject, Position, Turn};

/// The effect of a true condition on its instance.
pub(crate) enum ConditionAction<'a> {
    /// The instance exits for this reason.
    Exit(String),
    /// The instance takes this branch of its wait.
    Branch(u16, &'a WaitBranch),
}

impl<'a> Turn<'a> {
    /// Evaluates the conditions affected by the facts since the last review.
    pub(crate) fn reevaluate_instances(&mut self) {
        if self.changes.is_empty() || self.budget.is_spent() {
            return;
        }
        let changes = std::mem::take(&mut self.changes);
        self.queues.depth = self.queues.deepest;
        for number in self.running() {
            let Some(position) = self.position(number) else {
                continue;
            };
            let is_touched =
                |condition: &Expression| changes.touch(condition.dependencies(), number);
            match self.consequence(&position, is_touched) {
                Some(consequence) => self.execute(&position, consequence),
                None => self.reevaluate_wait(&position, &changes),
            }
        }
        self.reevaluate_changed(&changes);
    }

    /// The first consequence of the conditions that `is_looked_at` selects: exits, then branches in
    /// listed order.
    pub(crate) fn consequence(
        &self,
        position: &Position<'a>,
        is_looked_at: impl Fn(&Expression) -> bool,
    ) -> Option<ConditionAction<'a>> {
        let Position { instance, plan, .. } = position;
        let subject = EvaluationSubject::of(instance, plan);
        for exit in &plan.exits {
            if let ExitTrigger::When(condition) = &exit.trigger
                && is_looked_at(condition)
                && self.holds(condition, subject, ConditionPlace::Exit(&exit.reason))
            {
                return Some(ConditionAction::Exit(exit.reason.clone()));
            }
        }
        let mut branches = (0..).zip(self.branches_waited_on(position));
        let taken = branches.find(|(branch_idx, branch)| {
            matches!(&branch.trigger, WaitTrigger::When { condition, rising }
                if is_looked_at(condition)
                    && self.branch_turned_true(position, *branch_idx, condition, *rising))
        });
        taken.map(|(branch_idx, branch)| ConditionAction::Branch(branch_idx, branch))
    }

    /// Moves or ends an instance by a condition.
    pub(crate) fn execute(&mut self, position: &Position<'a>, consequence: ConditionAction<'a>) {
        match consequence {
            ConditionAction::Exit(reason) => self.end(&position.instance, Ending::Exited(reason)),
            ConditionAction::Branch(branch_idx, branch) => {
                self.go_to(position, Departure::Branch(branch_idx), branch.next);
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
        let subject = position.subject();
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
            && !self.is_in_progress(instance.number)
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
    fn reevaluate_wait(&mut self, position: &Position<'a>, changes: &Changes) {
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
}
