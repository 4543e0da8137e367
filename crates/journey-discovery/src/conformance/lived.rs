//! The conformance report: the actual behavior of a journey's instances, by step.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use journey_model::GraphStep;
use serde::Serialize;

use super::Conformance;
use super::totals::{LivedTotals, StepSums, WaySums};
use crate::chance::{MomentOfTruth, Outcomes, Share};
use crate::tally::Tally;
use crate::waits::Times;

/// The actual behavior of a journey's instances.
#[derive(Debug, Clone, Serialize)]
pub struct Lived {
    /// The journey's ID.
    pub journey: String,
    /// The journey's first goal.
    pub goal: Option<String>,
    /// Instances that entered and were not held out.
    pub entered: Tally,
    /// Instances that were held out. No other count includes them.
    pub held_out: u64,
    /// Instances that reached the goal.
    pub reached: Tally,
    /// Instances that deviated from the design at some step.
    pub left_design: Tally,
    /// The steps, in the order of the design.
    pub steps: Vec<LivedStep>,
    /// Present if there is a goal and there are enough cases.
    pub moment_of_truth: Option<MomentOfTruth>,
}

/// The actual behavior at one step. An instance counts once in each number.
#[derive(Debug, Clone, Serialize)]
pub struct LivedStep {
    /// The step's ID.
    pub id: String,
    /// A description of the step as designed.
    pub designed: String,
    /// Instances that reached the step.
    pub came: Tally,
    /// Instances that are still at the step.
    pub still_there: Tally,
    /// Instances that deviated from the design at this step.
    pub left_design: Tally,
    /// The outcomes of the step, most frequent first.
    pub ways: Vec<Way>,
    /// The first event at this step of the instances that deviated, most frequent first.
    pub instead: Vec<Instead>,
    /// The time spent at the step.
    pub stay: Times,
    /// The mean number of customer events per stay.
    pub effort: f64,
}

/// One outcome of a step.
#[derive(Debug, Clone, Serialize)]
pub struct Way {
    /// The branch, the exit or the failure.
    pub outcome: String,
    /// The next step, or `None` if the instance ended.
    pub to: Option<String>,
    /// Whether the step timed out, failed or was suppressed, or an exit rule applied.
    pub leaves_design: bool,
    /// Instances with this outcome.
    #[serde(flatten)]
    pub tally: Tally,
    /// Instances with this outcome that reached the goal.
    pub reached: u64,
}

/// An event that customers had instead of the designed behavior.
#[derive(Debug, Clone, Serialize)]
pub struct Instead {
    /// The event name, or `None` if there was no event.
    pub event: Option<String>,
    /// The instances with this first event.
    #[serde(flatten)]
    pub tally: Tally,
}

impl Conformance {
    /// Builds the report from the totals of this journey.
    #[must_use]
    pub fn report(&self, totals: LivedTotals) -> Lived {
        let (mut steps, reached) = (totals.steps, totals.reached.0);
        let goal = self.plan.goals.first();
        let outcomes = self.outcomes(&steps);
        let step =
            |it: &GraphStep| report_step(it, steps.remove(it.id.as_str()).unwrap_or_default());
        Lived {
            journey: self.plan.journey.to_string(),
            goal: goal.map(|it| it.id.clone()),
            moment_of_truth: MomentOfTruth::among(&outcomes).filter(|_| reached.cases > 0),
            entered: totals.entered.0,
            held_out: totals.n_held_out,
            reached,
            left_design: totals.left_design.0,
            steps: self.graph.steps.iter().map(step).collect(),
        }
    }

    /// The outcomes of first visits. Omits outcomes that determine the goal: the goal itself, and
    /// an end after which the goal cannot count.
    fn outcomes(&self, steps: &BTreeMap<String, StepSums>) -> Vec<Outcomes> {
        let outlasts = self.late_goal().is_some()
            || (self.plan.goals.first()).is_some_and(|it| it.within.is_some());
        let share = |way: &WaySums| Share {
            part: way.n_first_reached,
            whole: way.n_first,
        };
        let of_step = |sums: &StepSums| {
            let ways = sums.ways.iter().filter(|(_, way)| way.n_first > 0);
            ways.filter(|(it, _)| !it.is_foregone && (outlasts || it.to.is_some()))
                .map(|(it, way)| (format!("`{}`", it.words), share(way)))
                .collect()
        };
        (steps.iter().map(|(id, it)| (id.clone(), of_step(it)))).collect()
    }
}

fn report_step(step: &GraphStep, sums: StepSums) -> LivedStep {
    let ways = sums.ways.into_iter().map(|(it, way)| Way {
        outcome: it.words,
        to: it.to,
        leaves_design: it.leaves_design,
        tally: way.cases.0,
        reached: way.n_reached,
    });
    let mut ways: Vec<Way> = ways.collect();
    ways.sort_by_key(|it| Reverse(it.tally.cases));
    let instead = sums.instead.into_iter().map(|(event, cases)| Instead {
        event,
        tally: cases.0,
    });
    let mut instead: Vec<Instead> = instead.collect();
    instead.sort_by_key(|it| Reverse(it.tally.cases));
    LivedStep {
        id: step.id.to_string(),
        designed: step.text.clone(),
        came: sums.came.0,
        still_there: sums.still_there.0,
        left_design: sums.left_design.0,
        ways,
        instead,
        stay: sums.stays.times(),
        effort: sums.n_events as f64 / sums.stays.n.max(1) as f64,
    }
}
