//! Designed against lived: follows each instance of a journey through the facts of a replay, so the
//! engine itself says what the design makes of what people did.

mod lived;
mod totals;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::{
    BranchFact, Departure, Ending, Fact, FactBody, HistoryFact, InstanceEntered, InstanceFact,
    InstanceRef,
};
use journey_model::{JourneyGraph, MatchKey, Plan, StepKind, WaitTrigger};
use journey_types::{CustomerKey, EventName, InstanceNumber, StepId, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

pub use self::lived::{Instead, Lived, LivedStep, Way};
pub use self::totals::{LivedQuestion, LivedTotals};
use crate::limits::GOAL_COUNTS_FOR;

/// The instances of one journey, as far as they have come.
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
    /// Where it and its branches stand; none once it has ended.
    stays: Vec<Stay>,
    /// Each way in which it has left a step, the first time.
    departures: Vec<(Stay, TimeSpan, Outcome)>,
    has_reached: bool,
}

#[derive(Debug)]
struct Stay {
    of: InstanceNumber,
    step: StepId,
    since: Timestamp,
    /// The first thing that the customer did meanwhile.
    first_event: Option<EventName>,
    n_events: u64,
}

/// How a step was left.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Outcome {
    /// What the step was there for has not happened.
    leaves_design: bool,
    words: String,
    /// `None`: the instance ended.
    to: Option<String>,
    /// It comes of the goal, or may, and says nothing of the chance to reach it.
    is_foregone: bool,
}

impl Conformance {
    /// Nobody has entered yet.
    #[must_use]
    pub fn new(plan: Arc<Plan>) -> Self {
        Self {
            graph: JourneyGraph::of(&plan),
            plan,
            runs: BTreeMap::new(),
            n_held_out: 0,
        }
    }

    /// Takes the next fact of a customer.
    pub fn note(&mut self, customer: &CustomerKey, fact: &Fact) {
        if let FactBody::Instance(body) = &fact.body {
            self.note_instance(customer, body, fact.stamp);
        } else if let FactBody::Branch(body) = &fact.body {
            self.note_branch(customer, body, fact.stamp);
        } else if let FactBody::History(HistoryFact::EventAccepted {
            event,
            fingerprint: Some(_),
            ..
        }) = &fact.body
        {
            let is_late_goal = self.late_goal() == Some(&event.name);
            for run in self.runs.get_mut(customer).into_iter().flatten() {
                let is_in_time = fact.stamp.since(run.entered_at) <= GOAL_COUNTS_FOR;
                run.has_reached |= is_late_goal && is_in_time;
                for stay in &mut run.stays {
                    stay.first_event.get_or_insert_with(|| event.name.clone());
                    stay.n_events += 1;
                }
            }
        }
    }

    /// The goal, where the engine forgets it with the instance and its name alone tells it.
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
    fn note_instance(&mut self, customer: &CustomerKey, fact: &InstanceFact, at: Timestamp) {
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

    fn note_branch(&mut self, customer: &CustomerKey, fact: &BranchFact, at: Timestamp) {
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
                let (is_in_vain, is_goal) = self.branch(from, *idx);
                is_foregone = is_goal;
                (
                    way.map(|it| it.when.clone()).unwrap_or_default(),
                    is_in_vain,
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

    /// Whether a branch is that of time in a wait for something else, and whether it is the goal's.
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
