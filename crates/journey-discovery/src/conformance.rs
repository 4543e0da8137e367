//! Conformance checking: compares a journey's design with actual behavior. Each instance is tracked
//! through the facts of a replay, so the engine itself interprets the design.

mod lived;
mod totals;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::journeys::{BranchFact, Departure, Ending, InstanceEntered, InstanceFact};
use journey_customer::kernel::{Fact, FactBody, InstanceRef};
use journey_customer::profile::HistoryFact;
use journey_model::{JourneyGraph, MatchKey, Plan, StepKind, WaitTrigger};
use journey_types::{CustomerKey, EventName, InstanceNumber, StepId, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

pub use self::lived::{Instead, Lived, LivedStep, Way};
pub use self::totals::{LivedQuestion, LivedTotals};
use crate::limits::GOAL_ATTRIBUTION_WINDOW;

/// Tracks the instances of one journey.
#[derive(Debug)]
pub struct Conformance {
    plan: Arc<Plan>,
    graph: JourneyGraph,
    runs: BTreeMap<CustomerKey, Vec<Run>>,
    n_held_out: u64,
}

/// One instance with its branches.
#[derive(Debug)]
struct Run {
    number: InstanceNumber,
    key: Option<String>,
    entered_at: Timestamp,
    /// The current step of the instance and of each branch. Empty once the instance has ended.
    stays: Vec<Stay>,
    /// The first occurrence of each combination of step and outcome.
    departures: Vec<(Stay, TimeSpan, Outcome)>,
    has_reached: bool,
}

#[derive(Debug)]
struct Stay {
    of: InstanceNumber,
    step: StepId,
    since: Timestamp,
    /// The customer's first event during the stay.
    first_event: Option<EventName>,
    n_events: u64,
}

/// How a step was left.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Outcome {
    /// Whether this deviates from the design: the step did not achieve its purpose.
    leaves_design: bool,
    words: String,
    /// The next step, or `None` if the instance ended.
    to: Option<String>,
    /// Whether the goal caused or may have caused this outcome, so that it cannot predict the goal.
    is_foregone: bool,
}

impl Conformance {
    /// Starts without instances.
    #[must_use]
    pub fn new(plan: Arc<Plan>) -> Self {
        Self {
            graph: JourneyGraph::of(&plan),
            plan,
            runs: BTreeMap::new(),
            n_held_out: 0,
        }
    }

    /// Applies the next fact of a customer.
    pub fn observe(&mut self, customer: &CustomerKey, fact: &Fact) {
        if let FactBody::Instance(body) = &fact.body {
            self.observe_instance(customer, body, fact.stamp);
        } else if let FactBody::Branch(body) = &fact.body {
            self.observe_branch(customer, body, fact.stamp);
        } else if let FactBody::History(HistoryFact::EventAccepted {
            event,
            fingerprint: Some(_),
            ..
        }) = &fact.body
        {
            let is_late_goal = self.late_goal() == Some(&event.name);
            for run in self.runs.get_mut(customer).into_iter().flatten() {
                let is_in_time = fact.stamp.since(run.entered_at) <= GOAL_ATTRIBUTION_WINDOW;
                run.has_reached |= is_late_goal && is_in_time;
                for stay in &mut run.stays {
                    stay.first_event.get_or_insert_with(|| event.name.clone());
                    stay.n_events += 1;
                }
            }
        }
    }

    /// The goal's event, if the engine stops tracking it when the instance ends and the event name
    /// alone identifies it.
    fn late_goal(&self) -> Option<&EventName> {
        let goal = self.plan.goals.first()?;
        let by = &goal.reached_by;
        let is_plain = by.condition.is_none()
            && (self.plan.key.is_none() || matches!(by.match_key, MatchKey::Any));
        (goal.within.is_none() && is_plain).then_some(&by.event)
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the other facts move no instance"
    )]
    fn observe_instance(&mut self, customer: &CustomerKey, fact: &InstanceFact, at: Timestamp) {
        match fact {
            InstanceFact::Entered(entered) if entered.journey == self.plan.journey => {
                self.enter(customer, entered, at);
            }
            InstanceFact::StepMoved {
                instance,
                from,
                how,
                to,
                ..
            } if instance.journey == self.plan.journey => {
                let outcome = self.outcome(from, how, to.clone());
                if let Some(run) = self.run(customer, instance) {
                    run.leave(instance.number, outcome, at);
                    let stay = |step| Stay::new(instance.number, step, at);
                    run.stays.extend(to.as_ref().map(stay));
                }
            }
            InstanceFact::GoalReached { instance, goal, .. } => {
                let is_first = self.plan.goals.first().is_some_and(|it| it.id == *goal);
                if let Some(run) = self.run(customer, instance) {
                    run.has_reached |= is_first;
                }
            }
            InstanceFact::Ended {
                instance, ending, ..
            } => {
                if let Some(run) = self.run(customer, instance) {
                    run.leave(instance.number, Outcome::of_ending(ending), at);
                }
            }
            _ => {}
        }
    }

    fn observe_branch(&mut self, customer: &CustomerKey, fact: &BranchFact, at: Timestamp) {
        match fact {
            BranchFact::Forked {
                branch,
                parent,
                step,
            } => {
                let parent = InstanceRef {
                    number: *parent,
                    ..branch.clone()
                };
                if let Some(run) = self.run(customer, &parent) {
                    run.stays.push(Stay::new(branch.number, step, at));
                }
            }
            BranchFact::Joined { branch, .. } => {
                if let Some(run) = self.run(customer, branch) {
                    let outcome = Outcome {
                        is_foregone: true,
                        ..Outcome::ending("cut short".to_owned(), false)
                    };
                    run.leave(branch.number, outcome, at);
                }
            }
        }
    }

    fn enter(&mut self, customer: &CustomerKey, entered: &InstanceEntered, at: Timestamp) {
        if entered.held_out_until.is_some() {
            self.n_held_out += 1;
            return;
        }
        self.runs.entry(customer.clone()).or_default().push(Run {
            number: entered.instance,
            key: entered.key.clone(),
            entered_at: at,
            stays: vec![Stay::new(entered.instance, &entered.step, at)],
            departures: Vec::new(),
            has_reached: false,
        });
    }

    fn run(&mut self, customer: &CustomerKey, instance: &InstanceRef) -> Option<&mut Run> {
        let number = instance.number;
        let mut runs = self.runs.get_mut(customer)?.iter_mut().rev();
        let found =
            runs.find(|it| it.number == number || it.stays.iter().any(|it| it.of == number));
        found.filter(|_| instance.journey == self.plan.journey)
    }

    fn outcome(&self, from: &StepId, how: &Departure, to: Option<StepId>) -> Outcome {
        let mut is_foregone = false;
        let (words, leaves_design) = match how {
            Departure::Branch(idx)
            | Departure::AlreadyDue {
                branch_idx: Some(idx),
                ..
            } => {
                let step = self.graph.steps.iter().find(|it| it.id == *from);
                let way = step.and_then(|it| it.transitions.get(usize::from(*idx)));
                let (is_timeout, is_goal) = self.branch(from, *idx);
                is_foregone = is_goal;
                (
                    way.map(|it| it.when.clone()).unwrap_or_default(),
                    is_timeout,
                )
            }
            Departure::Done | Departure::AlreadyDue { .. } => ("done".to_owned(), false),
            Departure::Skipped => ("skipped".to_owned(), false),
            Departure::TimedOut => ("timed out".to_owned(), true),
            Departure::Failed(_) => ("failed".to_owned(), true),
            Departure::Refused(reason) => (format!("refused: {reason}"), true),
        };
        Outcome {
            leaves_design,
            words,
            to: to.as_ref().map(ToString::to_string),
            is_foregone,
        }
    }

    /// Returns whether a branch is the timeout of a wait for something else, and whether it waits
    /// for the goal.
    fn branch(&self, step: &StepId, branch_idx: u16) -> (bool, bool) {
        let kind = self
            .plan
            .step_idx(step)
            .map(|idx| &self.plan.step(idx).kind);
        let Some(StepKind::WaitUntil(branches)) = kind else {
            return (false, false);
        };
        let is_time =
            |it: &WaitTrigger| matches!(it, WaitTrigger::After { .. } | WaitTrigger::At { .. });
        let goal = self.plan.goals.first().map(|it| &it.reached_by.event);
        match branches.get(usize::from(branch_idx)).map(|it| &it.trigger) {
            Some(WaitTrigger::Event { matching, .. }) => (false, Some(&matching.event) == goal),
            Some(trigger) => {
                let awaits = goal.is_some() || branches.iter().any(|it| !is_time(&it.trigger));
                (is_time(trigger) && awaits, false)
            }
            None => (false, false),
        }
    }
}

impl Run {
    fn leave(&mut self, of: InstanceNumber, outcome: Outcome, at: Timestamp) {
        let Some(stay_idx) = self.stays.iter().position(|it| it.of == of) else {
            return;
        };
        let stay = self.stays.remove(stay_idx);
        let mut earlier = self.departures.iter();
        if !earlier.any(|(it, _, how)| it.step == stay.step && *how == outcome) {
            let took = at.since(stay.since);
            self.departures.push((stay, took, outcome));
        }
    }
}

impl Stay {
    fn new(of: InstanceNumber, step: &StepId, since: Timestamp) -> Self {
        Self {
            of,
            step: step.clone(),
            since,
            first_event: None,
            n_events: 0,
        }
    }
}

impl Outcome {
    const fn ending(words: String, leaves_design: bool) -> Self {
        Self {
            leaves_design,
            words,
            to: None,
            is_foregone: false,
        }
    }

    fn of_ending(ending: &Ending) -> Self {
        match ending {
            Ending::Completed => Self::ending("done".to_owned(), false),
            Ending::Exited(reason) => Self::ending(format!("exit {reason}"), true),
            Ending::Goal(goal) => Self {
                is_foregone: true,
                ..Self::ending(format!("goal {goal}"), false)
            },
        }
    }
}
