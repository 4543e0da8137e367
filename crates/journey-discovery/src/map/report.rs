//! The process map report, with names resolved and the most frequent items first.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::Serialize;

use super::MapOptions;
use super::sums::{Sums, without_loops};
use crate::chance::{MomentOfTruth, Outcomes};
use crate::frequent::{Frequent, WalkSums};
use crate::limits::VARIANTS_REPORTED_MAX;
use crate::names::{Name, Names};
use crate::tally::Tally;
use crate::waits::{Times, Waits};

/// A process map.
#[derive(Debug, Clone, Serialize)]
pub struct Map {
    /// The event that ends a case successfully.
    pub goal: Option<String>,
    /// The number of distinct events, excluding those after a case's goal.
    pub events: u64,
    /// The number of customers. `None` in the map of a group.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub people: Option<u64>,
    /// The number of cases.
    pub cases: u64,
    /// Cases that reached the goal.
    pub reached: u64,
    /// Cases that may still continue.
    pub open: u64,
    /// Events without the case field. They form one additional case per customer.
    pub events_without_case: u64,
    /// The duration of cases.
    pub took: Times,
    /// All steps, most cases first.
    pub steps: Vec<Step>,
    /// All transitions, most frequent first.
    pub transitions: Vec<Transition>,
    /// The most frequent paths.
    pub paths: Vec<Path>,
    /// The most frequent paths that reached the goal.
    pub paths_to_goal: Vec<Path>,
    /// The most frequent loops.
    pub loops: Vec<Walk>,
    /// The maximum number of cases missing from the count of any path, variant or loop. 0 if the
    /// counts are exact.
    pub shortfall: u64,
    /// Present if there is a goal and there are enough cases.
    pub moment_of_truth: Option<MomentOfTruth>,
    /// The map of each group.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<Group>,
    /// If requested, a draft journey to the goal as YAML, or the reason why there is none.
    #[serde(skip)]
    pub draft: Option<Result<String, String>>,
}

/// The map of one group of cases.
#[derive(Debug, Clone, Serialize)]
pub struct Group {
    /// The group's name.
    pub name: String,
    /// The group's map.
    #[serde(flatten)]
    pub map: Map,
}

/// The events with one name.
#[derive(Debug, Clone, Serialize)]
pub struct Step {
    /// The name, with its detail.
    pub name: String,
    /// The number of events. It exceeds the number of cases if the step is repeated.
    pub events: u64,
    /// Cases that passed the step.
    #[serde(flatten)]
    pub tally: Tally,
    /// Cases that started with the step.
    pub began: u64,
    /// Cases that ended with the step.
    pub ended: u64,
    /// Cases that later reached the goal.
    pub reached: u64,
    /// Cases that dropped off here: they are finished and did not reach the goal.
    pub gave_up: Tally,
    /// Cases whose next event was a failure.
    pub failed: Tally,
    /// The time until the next event.
    pub stay: Times,
}

/// One step directly after another.
#[derive(Debug, Clone, Serialize)]
pub struct Transition {
    /// The earlier step.
    pub from: String,
    /// The later step.
    pub to: String,
    /// The number of occurrences.
    pub count: u64,
    /// Cases with this transition.
    #[serde(flatten)]
    pub tally: Tally,
    /// The time between the two steps.
    pub wait: Times,
}

/// Cases that are equal after their loops are removed.
#[derive(Debug, Clone, Serialize)]
pub struct Path {
    /// The sequence without loops.
    #[serde(flatten)]
    pub walk: Walk,
    /// The most frequent actual sequences, including loops.
    pub variants: Vec<Walk>,
}

/// A sequence of steps.
#[derive(Debug, Clone, Serialize)]
pub struct Walk {
    /// The steps in order. A loop continues from the last step to the first.
    pub steps: Vec<String>,
    /// The number of occurrences.
    pub count: u64,
    /// Cases with this sequence.
    #[serde(flatten)]
    pub tally: Tally,
    /// Cases with this sequence that reached the goal.
    pub reached: u64,
    /// The mean duration.
    pub mean_ms: u64,
}

impl Map {
    pub(super) fn of(sums: &Sums, names: &Names, options: &MapOptions) -> Self {
        let transitions = sums.transitions.iter().map(|((from, to), it)| Transition {
            from: names.text(*from).to_owned(),
            to: names.text(*to).to_owned(),
            count: it.waits.n,
            tally: it.tally.clone(),
            wait: it.waits.times(),
        });
        let mut transitions: Vec<Transition> = transitions.collect();
        transitions.sort_by_cached_key(|it| (Reverse(it.count), it.from.clone(), it.to.clone()));
        let loops = ranked(&sums.loops).take(options.n_walks);
        let to_goal = ranked(&sums.paths).filter(|(_, it)| it.n_reached > 0);
        let walks = [&sums.paths, &sums.variants, &sums.loops];
        let goal = options.goal.as_deref().map(Name::of);
        Self {
            goal: options.goal.clone(),
            events: sums.steps.values().map(|it| it.n_events).sum(),
            people: None,
            cases: sums.cases.n,
            reached: sums.n_reached,
            open: sums.n_open,
            events_without_case: sums.n_keyless * u64::from(options.case.is_some()),
            took: sums.cases.times(),
            steps: steps(sums, names),
            transitions,
            paths: paths(sums, names, ranked(&sums.paths).take(options.n_walks)),
            paths_to_goal: paths(sums, names, to_goal.take(options.n_walks)),
            loops: loops
                .map(|(steps, walk_sums)| Walk::of(steps, walk_sums, names))
                .collect(),
            shortfall: walks.iter().map(|it| it.shortfall).max().unwrap_or(0),
            moment_of_truth: (goal.filter(|_| sums.n_reached > 0))
                .and_then(|goal| MomentOfTruth::among(&outcomes(sums, names, goal))),
            groups: Vec::new(),
            draft: None,
        }
    }

    /// The steps at which cases dropped off, most cases first.
    #[must_use]
    pub fn drop_off_steps(&self) -> Vec<&Step> {
        let steps = self.steps.iter().filter(|it| it.gave_up.cases > 0);
        let mut steps: Vec<&Step> = steps.collect();
        steps.sort_by_key(|it| Reverse(it.gave_up.cases));
        steps
    }
}

impl Walk {
    /// The steps of a loop, with the first step repeated at the end.
    #[must_use]
    pub fn round(&self) -> Vec<String> {
        let steps = self.steps.iter().chain(self.steps.first());
        steps.cloned().collect()
    }

    fn of(steps: &[Name], walk_sums: &WalkSums, names: &Names) -> Self {
        Self {
            steps: names.texts(steps),
            count: walk_sums.n_times,
            tally: walk_sums.tally.clone(),
            reached: walk_sums.n_reached,
            mean_ms: walk_sums.total_ms / walk_sums.n_times.max(1),
        }
    }
}

fn steps(sums: &Sums, names: &Names) -> Vec<Step> {
    let mut stays: BTreeMap<Name, Waits> = BTreeMap::new();
    for ((from, _), transition) in &sums.transitions {
        stays.entry(*from).or_default().add(&transition.waits);
    }
    let steps = sums.steps.iter().map(|(name, it)| Step {
        name: names.text(*name).to_owned(),
        events: it.n_events,
        tally: it.tally.clone(),
        began: it.n_began,
        ended: it.n_ended,
        reached: it.n_reached,
        gave_up: it.gave_up.clone(),
        failed: it.failed.clone(),
        stay: stays.get(name).map(Waits::times).unwrap_or_default(),
    });
    let mut steps: Vec<Step> = steps.collect();
    steps.sort_by_cached_key(|it| (Reverse(it.tally.cases), it.name.clone()));
    steps
}

fn ranked(frequent: &Frequent) -> impl Iterator<Item = (&Vec<Name>, &WalkSums)> {
    let mut walks: Vec<_> = frequent.walks.iter().collect();
    walks.sort_by_key(|(steps, it)| (Reverse(it.tally.cases), steps.len()));
    walks.into_iter()
}

fn paths<'s>(
    sums: &Sums,
    names: &Names,
    reported: impl Iterator<Item = (&'s Vec<Name>, &'s WalkSums)>,
) -> Vec<Path> {
    let reported: Vec<_> = reported.collect();
    let mut variants: BTreeMap<&[Name], Vec<Walk>> =
        reported.iter().map(|it| (&it.0[..], Vec::new())).collect();
    for (steps, walk_sums) in ranked(&sums.variants) {
        let of_path = variants.get_mut(&without_loops(steps, |_, _| {})[..]);
        if let Some(of_path) = of_path.filter(|it| it.len() < VARIANTS_REPORTED_MAX) {
            of_path.push(Walk::of(steps, walk_sums, names));
        }
    }
    let path = |(steps, walk_sums): (&Vec<Name>, &WalkSums)| Path {
        variants: variants.remove(&steps[..]).unwrap_or_default(),
        walk: Walk::of(steps, walk_sums, names),
    };
    reported.into_iter().map(path).collect()
}

/// The outcomes of each step. The goal and the end of a case are omitted, because they predict the
/// goal trivially.
fn outcomes(sums: &Sums, names: &Names, goal: Name) -> Vec<Outcomes> {
    let mut steps: BTreeMap<&str, Vec<_>> = BTreeMap::new();
    for ((from, to), transition) in &sums.transitions {
        if *to != goal && transition.outcome.whole > 0 {
            let outcome = (format!("`{}` next", names.text(*to)), transition.outcome);
            steps.entry(names.text(*from)).or_default().push(outcome);
        }
    }
    let steps = steps.into_iter();
    steps.map(|(step, it)| (step.to_owned(), it)).collect()
}
