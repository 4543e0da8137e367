//! A map as it is told: names for numbers, and the most frequent first.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::Serialize;

use super::MapOptions;
use super::sums::{Sums, without_loops};
use crate::chance::{MomentOfTruth, Outcomes};
use crate::frequent::{Frequent, Walked};
use crate::limits::VARIANTS_TOLD_MAX;
use crate::names::{Name, Names};
use crate::tally::Tally;
use crate::waits::{Times, Waits};

/// What people do.
#[derive(Debug, Clone, Serialize)]
pub struct Map {
    /// The event at which a case has succeeded.
    pub goal: Option<String>,
    /// Events, each once; not those of a case behind its goal.
    pub events: u64,
    /// People; not told of a group.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub people: Option<u64>,
    /// Cases.
    pub cases: u64,
    /// Those that reached the goal.
    pub reached: u64,
    /// Those that may still go on.
    pub open: u64,
    /// Events that lack the field of a case: those of a customer are one more case.
    pub events_without_case: u64,
    /// How long a case takes.
    pub took: Times,
    /// All steps, by their cases.
    pub steps: Vec<Step>,
    /// All transitions, by their count.
    pub transitions: Vec<Transition>,
    /// The most frequent paths.
    pub paths: Vec<Path>,
    /// The same of those that reached the goal.
    pub paths_to_goal: Vec<Path>,
    /// The most frequent loops.
    pub loops: Vec<Walk>,
    /// No count of a path, variant or loop lacks more cases; 0 where they are exact.
    pub shortfall: u64,
    /// Where there is a goal, and enough cases.
    pub moment_of_truth: Option<MomentOfTruth>,
    /// The same of each group.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<Group>,
    /// A journey to the goal as YAML, or why there is none; where one was asked for.
    #[serde(skip)]
    pub draft: Option<Result<String, String>>,
}

/// The map of some of the cases.
#[derive(Debug, Clone, Serialize)]
pub struct Group {
    /// What they have in common.
    pub name: String,
    /// What they do.
    #[serde(flatten)]
    pub map: Map,
}

/// Events of one name.
#[derive(Debug, Clone, Serialize)]
pub struct Step {
    /// The name, with its detail.
    pub name: String,
    /// How many there are: more than cases where it takes several tries.
    pub events: u64,
    /// The cases that came by.
    #[serde(flatten)]
    pub tally: Tally,
    /// Those that began with it.
    pub began: u64,
    /// Those whose last event it is.
    pub ended: u64,
    /// Those that went on to the goal.
    pub reached: u64,
    /// Those that ended with it, are over, and have not reached the goal.
    pub gave_up: Tally,
    /// Those in which a failure came next.
    pub failed: Tally,
    /// Until the next event.
    pub stay: Times,
}

/// One step directly after another.
#[derive(Debug, Clone, Serialize)]
pub struct Transition {
    /// The earlier.
    pub from: String,
    /// The later.
    pub to: String,
    /// How often.
    pub count: u64,
    /// In which cases.
    #[serde(flatten)]
    pub tally: Tally,
    /// The time between them.
    pub wait: Times,
}

/// Cases that are equal once their loops are cut out.
#[derive(Debug, Clone, Serialize)]
pub struct Path {
    /// What is left.
    #[serde(flatten)]
    pub walk: Walk,
    /// The most frequent ways in which it was really walked.
    pub variants: Vec<Walk>,
}

/// A row of steps.
#[derive(Debug, Clone, Serialize)]
pub struct Walk {
    /// In order; a loop leads from the last to the first.
    pub steps: Vec<String>,
    /// How often it was walked.
    pub count: u64,
    /// In which cases.
    #[serde(flatten)]
    pub tally: Tally,
    /// Those that reached the goal.
    pub reached: u64,
    /// How long it takes.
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
                .map(|(steps, walked)| Walk::of(steps, walked, names))
                .collect(),
            shortfall: walks.iter().map(|it| it.shortfall).max().unwrap_or(0),
            moment_of_truth: (goal.filter(|_| sums.n_reached > 0))
                .and_then(|goal| MomentOfTruth::among(&outcomes(sums, names, goal))),
            groups: Vec::new(),
            draft: None,
        }
    }

    /// The steps at which cases gave up, most first.
    #[must_use]
    pub fn given_up(&self) -> Vec<&Step> {
        let steps = self.steps.iter().filter(|it| it.gave_up.cases > 0);
        let mut steps: Vec<&Step> = steps.collect();
        steps.sort_by_key(|it| Reverse(it.gave_up.cases));
        steps
    }
}

impl Walk {
    /// The steps of a loop, back to its first.
    #[must_use]
    pub fn round(&self) -> Vec<String> {
        let steps = self.steps.iter().chain(self.steps.first());
        steps.cloned().collect()
    }

    fn of(steps: &[Name], walked: &Walked, names: &Names) -> Self {
        Self {
            steps: names.texts(steps),
            count: walked.n_times,
            tally: walked.tally.clone(),
            reached: walked.n_reached,
            mean_ms: walked.total_ms / walked.n_times.max(1),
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

fn ranked(frequent: &Frequent) -> impl Iterator<Item = (&Vec<Name>, &Walked)> {
    let mut walks: Vec<_> = frequent.walks.iter().collect();
    walks.sort_by_key(|(steps, it)| (Reverse(it.tally.cases), steps.len()));
    walks.into_iter()
}

fn paths<'s>(
    sums: &Sums,
    names: &Names,
    told: impl Iterator<Item = (&'s Vec<Name>, &'s Walked)>,
) -> Vec<Path> {
    let told: Vec<_> = told.collect();
    let mut variants: BTreeMap<&[Name], Vec<Walk>> =
        told.iter().map(|it| (&it.0[..], Vec::new())).collect();
    for (steps, walked) in ranked(&sums.variants) {
        let of_path = variants.get_mut(&without_loops(steps, |_, _| {})[..]);
        if let Some(of_path) = of_path.filter(|it| it.len() < VARIANTS_TOLD_MAX) {
            of_path.push(Walk::of(steps, walked, names));
        }
    }
    let path = |(steps, walked): (&Vec<Name>, &Walked)| Path {
        variants: variants.remove(&steps[..]).unwrap_or_default(),
        walk: Walk::of(steps, walked, names),
    };
    told.into_iter().map(path).collect()
}

/// The goal itself is no outcome, nor is the end of a case: both would say what everybody knows.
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
