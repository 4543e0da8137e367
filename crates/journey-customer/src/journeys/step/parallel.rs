//! `parallel`: branches start together, share variables, and end with their parent.

use std::sync::Arc;

use journey_model::{ParallelStep, Plan, StepIdx, StepKind};
use journey_types::limits::INSTANCES_PER_CUSTOMER_MAX;
use journey_types::{InstanceNumber, StepId, Value};

use super::StepFailure;
use crate::journeys::instance::branch::BranchFact;
use crate::journeys::instance::fact::InstanceFact;
use crate::journeys::instance::{ArmedTimers, Departure, Instance};
use crate::kernel::{InstanceRef, Position, Turn};

impl<'a> Turn<'a> {
    pub(super) fn fork(
        &mut self,
        at: &Position<'a>,
        parallel: &ParallelStep,
    ) -> Result<(), StepFailure> {
        let parent = at.instance.number;
        self.end_branches_of(parent);
        if self.state.instances.len() + parallel.branches.len() > INSTANCES_PER_CUSTOMER_MAX {
            return Err(format!(
                "with its branches the customer would have more than {INSTANCES_PER_CUSTOMER_MAX} instances"
            ));
        }
        for idx in &parallel.branches {
            let number = self.state.next_instance;
            self.record(BranchFact::Forked {
                branch: InstanceRef {
                    number,
                    ..at.instance_ref()
                },
                parent,
                step: at.plan.step(*idx).id.clone(),
            });
            self.make_ready(number);
        }
        self.wait_on(at.clone(), ArmedTimers::new(), None);
        Ok(())
    }

    /// Ends a branch, and continues the parent if the join is complete.
    pub(in crate::journeys) fn join_parent(&mut self, branch: &Instance, parent: InstanceNumber) {
        let later = self.events_after_join(branch);
        self.end_branch(branch, None);
        if let Some(at) = self.position(parent)
            && let StepKind::Parallel(parallel) = &at.step.kind
            && (parallel.joins_first || self.branches_of(parent).is_empty())
        {
            // With `join: all`, these events may have arrived before another branch ended.
            if parallel.joins_first {
                self.drain_before_join(parent, later.len());
                self.pass_to_parent(&at, later);
            } else {
                self.drain_before_join(parent, 0);
            }
            self.go_to(&at, Departure::Done, at.step.next);
        }
    }

    pub(in crate::journeys) fn end_branches_of(&mut self, parent: InstanceNumber) {
        for branch in self.branches_of(parent) {
            self.end_branches_of(branch.number);
            self.end_branch(&branch, Some(branch.step.clone()));
        }
    }

    fn end_branch(&mut self, branch: &Instance, left: Option<StepId>) {
        self.stop(branch.number);
        self.recall_work(branch.number, "its branch ended");
        self.record(BranchFact::Joined {
            branch: branch.to_ref(),
            left,
            was_parked: branch.parked.is_some(),
        });
    }

    pub(in crate::journeys) fn branches_of(&self, parent: InstanceNumber) -> Vec<Arc<Instance>> {
        self.state
            .instances
            .values()
            .filter(|it| it.parent == Some(parent))
            .cloned()
            .collect()
    }

    /// Whether the instance is a branch or has branches.
    pub(in crate::journeys) fn is_forked(&self, instance: &Instance) -> bool {
        instance.parent.is_some() || !self.branches_of(instance.number).is_empty()
    }

    /// An instance's effective priority. A branch has at least the priority of its parent.
    pub(crate) fn priority_of(&self, number: InstanceNumber, plan: &Plan) -> u32 {
        let overrides = &self.state.overrides;
        let own = overrides.priority_of(number, plan.policy.priority);
        let parent = self.state.instances.get(&number).and_then(|it| it.parent);
        parent.map_or(own, |parent| own.max(self.priority_of(parent, plan)))
    }

    /// The branches below an instance, however deep.
    pub(in crate::journeys) fn all_branches_of(
        &self,
        number: InstanceNumber,
    ) -> Vec<InstanceNumber> {
        let own = self.branches_of(number).into_iter();
        own.flat_map(|it| {
            [it.number]
                .into_iter()
                .chain(self.all_branches_of(it.number))
        })
        .collect()
    }

    /// Writes a variable to the root instance and all its branches.
    pub(crate) fn write_variable(
        &mut self,
        number: InstanceNumber,
        name: &str,
        value: Option<Value>,
    ) {
        let root = self.root_of(number);
        for instance in self.all_branches_of(root) {
            self.record(InstanceFact::VarChanged {
                instance,
                name: name.to_owned(),
                value: value.clone(),
            });
        }
        self.record(InstanceFact::VarChanged {
            instance: root,
            name: name.to_owned(),
            value,
        });
    }

    /// A branch may skip only forward on its own path. A parent may not skip into a branch.
    pub(in crate::journeys) fn may_skip(&self, at: &Position<'a>, to: StepIdx) -> bool {
        let is_behind = |starts: &[StepIdx]| to.is_reached_from(starts, &at.plan.steps);
        let is_in_branch =
            matches!(&at.step.kind, StepKind::Parallel(it) if is_behind(&it.branches));
        !is_in_branch
            && (at.instance.parent.is_none() || is_behind(at.plan.step_idx(&at.step.id).as_slice()))
    }
}
