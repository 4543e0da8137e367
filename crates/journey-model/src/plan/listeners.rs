//! An index from events to the parts of a journey that listen to them. It is built at publish time,
//! so that an irrelevant event skips an instance without a scan of its steps.

use std::collections::BTreeMap;

use journey_types::EventName;

use super::{ExitRule, ExitTrigger, Goal, Step, StepIdx, StepKind, WaitSince, WaitTrigger};

/// The listening parts of a journey, by the name of the event.
#[derive(Debug, Clone, Default)]
pub struct Listeners {
    by_event: BTreeMap<EventName, EventListeners>,
    has_condition_exits: bool,
}

/// The listeners of one event.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct EventListeners {
    /// Whether an exit rule listens to the event.
    pub exits: bool,
    /// Goals, by their position.
    pub goals: Vec<u16>,
    /// Whether a wait branch listens to the event.
    pub waits: bool,
    /// Branches that count the event before their wait begins (`since: entry`): the step and the
    /// position in it.
    pub early_branches: Vec<(StepIdx, u16)>,
}

impl Listeners {
    /// Builds the index from a journey's goals, exits and steps.
    pub(crate) fn of(goals: &[Goal], exits: &[ExitRule], steps: &[Step]) -> Self {
        let mut listeners = Self::default();
        for (goal_idx, goal) in (0..).zip(goals) {
            listeners.to(&goal.reached_by.event).goals.push(goal_idx);
        }
        for exit in exits {
            match &exit.trigger {
                ExitTrigger::Event(matching) => listeners.to(&matching.event).exits = true,
                ExitTrigger::When(_) => listeners.has_condition_exits = true,
            }
        }
        for (step_idx, step) in (0..).zip(steps) {
            let StepKind::WaitUntil(branches) = &step.kind else {
                continue;
            };
            for (branch_idx, branch) in (0..).zip(branches) {
                if let WaitTrigger::Event { matching, since } = &branch.trigger {
                    let of_event = listeners.to(&matching.event);
                    of_event.waits = true;
                    if *since == WaitSince::Entry {
                        let place = (StepIdx(step_idx), branch_idx);
                        of_event.early_branches.push(place);
                    }
                }
            }
        }
        listeners
    }

    /// Adds the events of milestones, so that a customer keeps them for a later merge.
    pub(crate) fn with_milestones(mut self, view: &super::CustomerView) -> Self {
        for matching in view.event_matches() {
            self.to(&matching.event);
        }
        self
    }

    fn to(&mut self, event: &EventName) -> &mut EventListeners {
        self.by_event.entry(event.clone()).or_default()
    }

    /// The names of all events that an exit, a goal, a wait or a milestone listens to.
    pub fn events(&self) -> impl Iterator<Item = &EventName> {
        self.by_event.keys()
    }

    /// The listeners of an event, if any.
    #[must_use]
    pub fn of_event(&self, event: &EventName) -> Option<&EventListeners> {
        self.by_event.get(event)
    }

    /// Whether the event can end an instance, through an event exit or by changing the result of an
    /// exit condition.
    #[must_use]
    pub fn may_exit(&self, event: &EventName) -> bool {
        self.has_condition_exits || self.of_event(event).is_some_and(|it| it.exits)
    }

    /// Whether any wait listens to the event.
    #[must_use]
    pub fn has_wait_for(&self, event: &EventName) -> bool {
        self.of_event(event).is_some_and(|it| it.waits)
    }
}
