//! What the instances of a journey have lived, step by step.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use journey_model::GraphStep;
use journey_types::StepId;
use serde::Serialize;

use super::{Conformance, Outcome, Run};
use crate::chance::{MomentOfTruth, Outcomes, Share};
use crate::names::printable;
use crate::tally::{Case, Tally};
use crate::waits::{Times, Waits};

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

#[derive(Default)]
struct StepSums<'r> {
    came: Tally,
    still_there: Tally,
    left_design: Tally,
    ways: BTreeMap<&'r Outcome, (Tally, u64)>,
    instead: BTreeMap<Option<&'r str>, Tally>,
    stays: Waits,
    n_events: u64,
    /// How first visits ended.
    outcomes: BTreeMap<&'r Outcome, Share>,
}

impl Conformance {
    /// What has been lived so far, with so many cases named behind each number.
    #[must_use]
    pub fn report(&self, n_examples: usize) -> Lived {
        let mut steps: BTreeMap<&StepId, StepSums<'_>> = BTreeMap::new();
        let [mut entered, mut reached, mut left_design] = [(); 3].map(|()| Tally::default());
        let runs = self.runs.iter();
        let runs = runs.flat_map(|(customer, runs)| runs.iter().map(move |run| (customer, run)));
        for (number, (customer, run)) in (0..).zip(runs) {
            let key = printable(run.key.as_deref().unwrap_or_default());
            let whose = format!("{}\n{key}", customer.customer);
            let case = Case::new((number, 0), run.entered_at, &whose);
            entered.count(&case, n_examples);
            if run.has_reached {
                reached.count(&case, n_examples);
            }
            if run.departures.iter().any(|(_, _, it)| it.leaves_design) {
                left_design.count(&case, n_examples);
            }
            count(run, &case, n_examples, &mut steps);
        }
        let goal = self.plan.goals.first();
        let outcomes = self.outcomes(&steps);
        let step = |it: &GraphStep| told(it, steps.remove(&it.id).unwrap_or_default());
        Lived {
            journey: self.plan.journey.to_string(),
            goal: goal.map(|it| it.id.clone()),
            moment_of_truth: MomentOfTruth::among(&outcomes).filter(|_| reached.cases > 0),
            entered,
            held_out: self.n_held_out,
            reached,
            left_design,
            steps: self.graph.steps.iter().map(step).collect(),
        }
    }

    /// Without those that decide by themselves: the goal, and an end behind which it cannot count.
    fn outcomes(&self, steps: &BTreeMap<&StepId, StepSums<'_>>) -> Vec<Outcomes> {
        let outlasts = self.late_goal().is_some()
            || (self.plan.goals.first()).is_some_and(|it| it.within.is_some());
        let of_step = |sums: &StepSums<'_>| {
            let outcomes = sums.outcomes.iter();
            outcomes
                .filter(|(it, _)| !it.is_foregone && (outlasts || it.to.is_some()))
                .map(|(it, share)| (format!("`{}`", it.words), *share))
                .collect()
        };
        let steps = steps.iter();
        steps
            .map(|(id, it)| (id.to_string(), of_step(it)))
            .collect()
    }
}

fn count<'r>(
    run: &'r Run,
    case: &Case,
    n_examples: usize,
    steps: &mut BTreeMap<&'r StepId, StepSums<'r>>,
) {
    for (stay, took, outcome) in &run.departures {
        let step = steps.entry(&stay.step).or_default();
        if step.came.count(case, n_examples) {
            let share = step.outcomes.entry(outcome).or_default();
            share.count(run.has_reached);
        }
        let (tally, n_reached) = step.ways.entry(outcome).or_default();
        tally.count(case, n_examples);
        *n_reached += u64::from(run.has_reached);
        step.stays.record(*took);
        step.n_events += stay.n_events;
        if outcome.leaves_design && step.left_design.count(case, n_examples) {
            let event = stay.first_event.as_ref().map(|it| it.as_str());
            let instead = step.instead.entry(event).or_default();
            instead.count(case, n_examples);
        }
    }
    for stay in &run.stays {
        let step = steps.entry(&stay.step).or_default();
        step.came.count(case, n_examples);
        step.still_there.count(case, n_examples);
    }
}

fn told(step: &GraphStep, sums: StepSums<'_>) -> LivedStep {
    let ways = sums.ways.into_iter().map(|(it, (tally, reached))| Way {
        outcome: it.words.clone(),
        to: it.to.as_ref().map(ToString::to_string),
        leaves_design: it.leaves_design,
        tally,
        reached,
    });
    let mut ways: Vec<Way> = ways.collect();
    ways.sort_by_key(|it| Reverse(it.tally.cases));
    let instead = sums.instead.into_iter().map(|(event, tally)| Instead {
        event: event.map(str::to_owned),
        tally,
    });
    let mut instead: Vec<Instead> = instead.collect();
    instead.sort_by_key(|it| Reverse(it.tally.cases));
    LivedStep {
        id: step.id.to_string(),
        designed: step.text.clone(),
        came: sums.came,
        still_there: sums.still_there,
        left_design: sums.left_design,
        ways,
        instead,
        stay: sums.stays.times(),
        effort: sums.n_events as f64 / sums.stays.n.max(1) as f64,
    }
}
