//! The totals of a process map. They add up over disjoint sets of customers.

use std::collections::BTreeMap;

use journey_types::TimeSpan;
use serde::{Deserialize, Serialize};

use crate::chance::Share;
use crate::encoding::pairs;
use crate::frequent::{CaseContext, Frequent};
use crate::limits::{KINDS_MAX, LEAD_STEPS_MAX, LOOP_STEPS_MAX, WALK_STEPS_MAX};
use crate::names::Name;
use crate::sighting::Sighting;
use crate::tally::{Tally, mergeable};
use crate::waits::Waits;

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Sums {
    /// The duration of each case.
    pub(crate) cases: Waits,
    pub(crate) n_reached: u64,
    pub(crate) n_open: u64,
    /// Events of cases without a key.
    pub(crate) n_keyless: u64,
    pub(crate) steps: BTreeMap<Name, StepSums>,
    #[serde(with = "pairs")]
    pub(crate) transitions: BTreeMap<(Name, Name), TransitionSums>,
    /// From the first visit of a step to the first visit of a later step. Kept only for drafts.
    #[serde(with = "pairs")]
    pub(crate) leads: BTreeMap<(Name, Name), Lead>,
    pub(crate) paths: Frequent,
    pub(crate) variants: Frequent,
    pub(crate) loops: Frequent,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct StepSums {
    pub(crate) n_events: u64,
    #[serde(with = "mergeable")]
    pub(crate) tally: Tally,
    pub(crate) n_began: u64,
    pub(crate) n_ended: u64,
    pub(crate) n_reached: u64,
    /// Finished cases that passed the step and did not reach the goal.
    pub(crate) n_lost: u64,
    #[serde(with = "mergeable")]
    pub(crate) gave_up: Tally,
    /// Cases whose next event was a failure.
    #[serde(with = "mergeable")]
    pub(crate) failed: Tally,
    /// The relative position of the first visit in thousandths, summed over the cases that reached
    /// the goal.
    pub(crate) places: u64,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct TransitionSums {
    #[serde(with = "mergeable")]
    pub(crate) tally: Tally,
    pub(crate) waits: Waits,
    /// The share that reached the goal, among the finished cases that took this transition after
    /// their first visit of the step.
    pub(crate) outcome: Share,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Lead {
    /// The waits of the cases that reached the goal.
    pub(crate) waits: Waits,
    pub(crate) n_lost: u64,
}

impl Sums {
    /// Adds a case, which must have at least one event.
    pub(crate) fn count(&mut self, events: &[Sighting], context: &CaseContext, keeps_leads: bool) {
        let (case, n_examples) = (&context.case, context.n_examples);
        let is_lost = !context.has_reached && !context.is_open;
        let mut first_visits = Vec::new();
        for (event_idx, event) in events.iter().enumerate() {
            let step = self.steps.entry(event.seen.step).or_default();
            step.n_events += 1;
            step.n_began += u64::from(event_idx == 0);
            let is_first = step.tally.count(case, n_examples);
            if is_first && context.has_reached {
                step.n_reached += 1;
                step.places += (1_000 * event_idx / events.len()) as u64;
            }
            step.n_lost += u64::from(is_first && is_lost);
            if is_first && keeps_leads && first_visits.len() < LEAD_STEPS_MAX {
                first_visits.push(event);
            }
            let Some(next) = events.get(event_idx + 1) else {
                step.n_ended += 1;
                if is_lost {
                    step.gave_up.count(case, n_examples);
                }
                break;
            };
            if next.seen.mark != 0 {
                step.failed.count(case, n_examples);
            }
            let transition = self.transitions.entry((event.seen.step, next.seen.step));
            let transition = transition.or_default();
            transition.tally.count(case, n_examples);
            transition.waits.record(next.at.since(event.at));
            if is_first && !context.is_open {
                transition.outcome.count(context.has_reached);
            }
        }
        let took = events[events.len() - 1].at.since(events[0].at);
        self.cases.record(took);
        self.n_reached += u64::from(context.has_reached);
        self.n_open += u64::from(context.is_open);
        self.n_keyless += events.len() as u64 * u64::from(events[0].case == Name::NONE);
        self.count_walks(events, took, context);
        if !context.is_open {
            self.count_leads(&first_visits, context.has_reached);
        }
    }

    fn count_walks(&mut self, events: &[Sighting], took: TimeSpan, context: &CaseContext) {
        let steps: Vec<Name> = events.iter().map(|it| it.seen.step).collect();
        let mut round = Vec::new();
        let path = without_loops(&steps, |body, (from_idx, to_idx)| {
            if body.len() <= LOOP_STEPS_MAX {
                // Rotate to a canonical start, so that the entry point of a loop does not matter.
                let least_idx = (0..body.len()).min_by_key(|idx| body[*idx]);
                body.clone_into(&mut round);
                round.rotate_left(least_idx.unwrap_or(0));
                let took = events[to_idx].at.since(events[from_idx].at);
                self.loops.count(&round, took, context);
            }
        });
        self.paths.count(&path, took, context);
        if steps.len() <= WALK_STEPS_MAX {
            self.variants.count(&steps, took, context);
        }
    }

    fn count_leads(&mut self, first_visits: &[&Sighting], has_reached: bool) {
        for (visit_idx, visit) in first_visits.iter().enumerate() {
            for later in &first_visits[visit_idx + 1..] {
                let pair = (visit.seen.step, later.seen.step);
                // The pairs of a common path are added long before the limit is reached.
                if self.leads.len() >= KINDS_MAX && !self.leads.contains_key(&pair) {
                    continue;
                }
                let lead = self.leads.entry(pair).or_default();
                if has_reached {
                    lead.waits.record(later.at.since(visit.at))
                } else {
                    lead.n_lost += 1
                }
            }
        }
    }

    /// Adds the totals of other cases.
    pub(crate) fn add(&mut self, other: &Self, n_examples: usize) {
        self.cases.add(&other.cases);
        self.n_reached += other.n_reached;
        self.n_open += other.n_open;
        self.n_keyless += other.n_keyless;
        for (name, theirs) in &other.steps {
            let ours = self.steps.entry(*name).or_default();
            ours.n_events += theirs.n_events;
            ours.n_began += theirs.n_began;
            ours.n_ended += theirs.n_ended;
            ours.n_reached += theirs.n_reached;
            ours.n_lost += theirs.n_lost;
            ours.places += theirs.places;
            ours.tally.add(&theirs.tally, n_examples);
            ours.gave_up.add(&theirs.gave_up, n_examples);
            ours.failed.add(&theirs.failed, n_examples);
        }
        for (pair, theirs) in &other.transitions {
            let ours = self.transitions.entry(*pair).or_default();
            ours.tally.add(&theirs.tally, n_examples);
            ours.waits.add(&theirs.waits);
            ours.outcome.add(theirs.outcome);
        }
        for (pair, theirs) in &other.leads {
            let ours = self.leads.entry(*pair).or_default();
            ours.waits.add(&theirs.waits);
            ours.n_lost += theirs.n_lost;
        }
        self.paths.add(&other.paths, n_examples);
        self.variants.add(&other.variants, n_examples);
        self.loops.add(&other.loops, n_examples);
    }
}

/// Removes all loops. `on_loop` receives each loop with its start and end index.
pub(super) fn without_loops(
    steps: &[Name],
    mut on_loop: impl FnMut(&[Name], (usize, usize)),
) -> Vec<Name> {
    let (mut path, mut visited_at) = (Vec::new(), Vec::new());
    for (step_idx, step) in steps.iter().enumerate() {
        if let Some(back) = path.iter().rposition(|it| it == step) {
            on_loop(&path[back..], (visited_at[back], step_idx));
            path.truncate(back);
            visited_at.truncate(back);
        }
        if path.len() < WALK_STEPS_MAX {
            path.push(*step);
            visited_at.push(step_idx);
        }
    }
    path
}
