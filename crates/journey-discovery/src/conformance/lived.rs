//! What the instances of a journey have lived, step by step.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use journey_model::GraphStep;
use serde::Serialize;

use super::Conformance;
use super::totals::{LivedTotals, StepSums, WaySums};
use crate::chance::{MomentOfTruth, Outcomes, Share};
use crate::tally::Tally;
use crate::waits::Times;

/// A journey as it was lived.
#[derive(Debug, Clone, Serialize)]
pub struct Lived {
    /// Its id.
    pub journey: String,
    /// Its first goal.
    pub goal: Option<String>,
    /// The instances that took steps.
    pub entered: Tally,
    /// Those that were held out, and are in no other number.
    pub held_out: u64,
    /// Those that reached the goal.
    pub reached: Tally,
    /// Those that left the design somewhere.
    pub left_design: Tally,
    /// In the order of the design.
    pub steps: Vec<LivedStep>,
    /// Where there is a goal, and enough cases.
    pub moment_of_truth: Option<MomentOfTruth>,
}

/// A step as it was lived. An instance counts once in each number.
#[derive(Debug, Clone, Serialize)]
pub struct LivedStep {
    /// Its id.
    pub id: String,
    /// What it does.
    pub designed: String,
    /// Who came to it.
    pub came: Tally,
    /// Who is there still.
    pub still_there: Tally,
    /// Who left the design here.
    pub left_design: Tally,
    /// How it was left, most first.
    pub ways: Vec<Way>,
    /// What those who left the design did first while they were here, most first.
    pub instead: Vec<Instead>,
    /// How long people stayed.
    pub stay: Times,
    /// How many events of theirs a stay took, on average.
    pub effort: f64,
}

/// One way in which a step was left.
#[derive(Debug, Clone, Serialize)]
pub struct Way {
    /// The branch, the exit or the failure.
    pub outcome: String,
    /// The step that followed; `None`: the end.
    pub to: Option<String>,
    /// Whether time ran out, an exit came, or the step failed or was refused.
    pub leaves_design: bool,
    /// Who went it.
    #[serde(flatten)]
    pub tally: Tally,
    /// Those of them who reached the goal.
    pub reached: u64,
}

/// What people did in the place of what was designed.
#[derive(Debug, Clone, Serialize)]
pub struct Instead {
    /// `None`: nothing.
    pub event: Option<String>,
    /// Who.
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

    /// How first visits ended. Outcomes that determine the goal are left out: the goal itself, and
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
