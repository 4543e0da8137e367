//! The steps that an instance has passed.
//!
//! The timeline has every step only among its latest entries. For an older instance it still has
//! the messages, calls and tasks, which rule out the paths that were not taken. A step on every
//! remaining path to the current step is done, and a step on only some of them is possible.

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::journeys::Instance;
use journey_customer::reporting::TimelineItem;
use journey_model::{Plan, Step, StepKind};
use journey_types::{Sequence, Timestamp};

use super::paths::{Paths, branch_starts};

/// An instance with its running branches, and the timeline entries of all of them.
pub(super) struct Family<'a> {
    pub(super) root: &'a Instance,
    pub(super) branches: Vec<&'a Instance>,
    pub(super) items: &'a [&'a TimelineItem],
    /// The timeline has every step from this fact on.
    pub(super) steps_since: Sequence,
}

impl<'a> Family<'a> {
    pub(super) fn members(&self) -> impl Iterator<Item = &'a Instance> {
        std::iter::once(self.root).chain(self.branches.iter().copied())
    }
}

/// The past of an instance, by the index of each step.
#[derive(Debug, Default)]
pub(super) struct Trail {
    /// The passed steps, each with the time at which it was last left, if that is known.
    pub(super) done: BTreeMap<usize, Option<Timestamp>>,
    /// The steps that may have been passed.
    pub(super) possible: BTreeSet<usize>,
}

impl Trail {
    pub(super) fn of(family: &Family<'_>, plan: &Plan, paths: &Paths<'_>) -> Self {
        let mut trail = Self::default();
        if family.root.held_out {
            return trail;
        }
        let mut senders: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        for (idx, step) in plan.steps.iter().enumerate() {
            if let StepKind::Message(message) = &step.kind {
                senders
                    .entry(message.content.as_str())
                    .or_default()
                    .push(idx);
            }
        }
        let mut named: BTreeSet<usize> = BTreeSet::new();
        for item in family.items {
            let of_content = senders.get(item.field("content"));
            let of_content = of_content.map_or(&[][..], Vec::as_slice);
            let only_sender = of_content
                .first()
                .copied()
                .filter(|_| of_content.len() == 1);
            named.extend(of_content);
            if let Some(idx) = paths.index(item.field("step")).or(only_sender) {
                named.insert(idx);
                let left_at = trail.done.entry(idx).or_default();
                *left_at = (item.kind == "step").then_some(item.stamp).or(*left_at);
            }
        }
        match family.items.iter().find(|it| it.kind == "entered") {
            Some(entered) if entered.sequence >= family.steps_since => {}
            entered => {
                let current = |it: &Step| family.members().any(|member| member.step == it.id);
                let unused = plan.steps.iter().enumerate().filter(|(idx, step)| {
                    entered.is_some() && is_logged(step) && !named.contains(idx) && !current(step)
                });
                let unused: BTreeSet<usize> = unused.map(|(idx, _)| idx).collect();
                trail.infer(family, plan, paths, &unused);
            }
        }
        trail
    }

    /// Fills the gap that the timeline has left. No path passes through the `unused` steps.
    fn infer(
        &mut self,
        family: &Family<'_>,
        plan: &Plan,
        all_paths: &Paths<'_>,
        unused: &BTreeSet<usize>,
    ) {
        let paths = all_paths.without(unused);
        let Some(current) = paths.index(family.root.step.as_str()) else {
            return;
        };
        // An operation can put an instance at any step, also of another version.
        let operations = family.items.iter().filter(|it| it.kind == "operation");
        let placed = operations
            .map(|it| it.field("step"))
            .rfind(|it| !it.is_empty());
        let start = usize::from(plan.start.0);
        let origin = placed.map_or(Some(start), |it| paths.index(it));
        let origin = origin.unwrap_or(current);
        if placed.is_some() {
            self.possible.extend(all_paths.on_some_path(start, origin));
        }
        self.connect(&paths, origin, current);
        let behind = self.possible.iter().chain(self.done.keys());
        let starts: Vec<usize> = behind
            .flat_map(|it| branch_starts(&plan.steps[*it]))
            .collect();
        let used_starts = starts.iter().copied().filter(|it| !unused.contains(it));
        self.possible.extend(paths.reachable_from(used_starts));
        for branch in &family.branches {
            let parent = family.members().find(|it| Some(it.number) == branch.parent);
            let parallel = parent.and_then(|it| paths.index(it.step.as_str()));
            let Some((parallel, at)) = parallel.zip(paths.index(branch.step.as_str())) else {
                continue;
            };
            self.connect(&paths, parallel, at);
        }
    }

    fn connect(&mut self, paths: &Paths<'_>, from: usize, to: usize) {
        self.possible.extend(paths.on_some_path(from, to));
        for idx in paths.on_every_path(from, to) {
            self.done.entry(idx).or_default();
        }
    }
}

/// Whether every visit of the step leaves an entry that the timeline keeps.
fn is_logged(step: &Step) -> bool {
    let is_message = matches!(&step.kind, StepKind::Message(it) if it.ask.is_none());
    let is_work = matches!(step.kind, StepKind::Call(_) | StepKind::Task(_));
    step.only_if.is_none() && (is_message || (is_work && step.on_error.is_none()))
}
