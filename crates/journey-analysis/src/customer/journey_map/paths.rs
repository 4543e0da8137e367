//! Paths through the graph of a journey. A step is named by its index in the plan.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use journey_model::{JourneyGraph, Plan, Step, StepKind};

/// The transitions between steps.
#[derive(Debug, Clone)]
pub(super) struct Paths<'p> {
    indexes: BTreeMap<&'p str, usize>,
    targets: Vec<Vec<usize>>,
}

/// The first steps of the branches of a `parallel` step. Other steps have none.
pub(super) fn branch_starts(step: &Step) -> Vec<usize> {
    let StepKind::Parallel(parallel) = &step.kind else {
        return Vec::new();
    };
    parallel.branches.iter().map(|it| it.0.into()).collect()
}

impl<'p> Paths<'p> {
    pub(super) fn of(plan: &'p Plan, graph: &JourneyGraph) -> Self {
        let ids = plan.steps.iter().map(|step| step.id.as_str());
        let indexes: BTreeMap<&str, usize> = ids.zip(0..).collect();
        let mut targets = vec![Vec::new(); plan.steps.len()];
        for step in &graph.steps {
            let ids = step.transitions.iter().filter_map(|it| it.to.as_ref());
            targets[indexes[step.id.as_str()]] = ids.map(|id| indexes[id.as_str()]).collect();
        }
        Self { indexes, targets }
    }

    pub(super) fn index(&self, id: &str) -> Option<usize> {
        self.indexes.get(id).copied()
    }

    pub(super) fn targets(&self, idx: usize) -> impl Iterator<Item = usize> + '_ {
        self.targets[idx].iter().copied()
    }

    /// The same graph without the transitions into these steps.
    pub(super) fn without(&self, steps: &BTreeSet<usize>) -> Self {
        let mut paths = self.clone();
        for targets in &mut paths.targets {
            targets.retain(|it| !steps.contains(it));
        }
        paths
    }

    /// These steps, and all steps that can follow them.
    pub(super) fn reachable_from(
        &self,
        starts: impl IntoIterator<Item = usize>,
    ) -> BTreeSet<usize> {
        reachable(&self.targets, starts)
    }

    /// The steps on at least one path, including both of its ends.
    pub(super) fn on_some_path(&self, from: usize, to: usize) -> BTreeSet<usize> {
        let mut sources = vec![Vec::new(); self.targets.len()];
        for (source, targets) in self.targets.iter().enumerate() {
            for &target in targets {
                sources[target].push(source);
            }
        }
        &self.reachable_from([from]) & &reachable(&sources, [to])
    }

    /// The steps that every path passes before its end. A step of one path is such a step unless a
    /// detour from an earlier step rejoins that path behind it, so one search finds them all.
    pub(super) fn on_every_path(&self, from: usize, to: usize) -> Vec<usize> {
        let path = self.shortest_path(from, to);
        let places: BTreeMap<usize, usize> = path.iter().copied().zip(0..).collect();
        let (mut required, mut visited, mut furthest) = (Vec::new(), BTreeSet::new(), 0);
        for (place, &step) in path.iter().enumerate().filter(|(_, it)| **it != to) {
            if place >= furthest {
                required.push(step);
            }
            let mut open = self.targets[step].clone();
            while let Some(next) = open.pop() {
                match places.get(&next) {
                    Some(&rejoined) => furthest = furthest.max(rejoined),
                    None if visited.insert(next) => open.extend(self.targets(next)),
                    None => {}
                }
            }
        }
        required
    }

    /// Empty if there is no path.
    fn shortest_path(&self, from: usize, to: usize) -> Vec<usize> {
        let mut previous = BTreeMap::from([(from, None)]);
        let mut open = VecDeque::from([from]);
        while let Some(step) = open.pop_front() {
            for next in self.targets(step) {
                previous.entry(next).or_insert_with(|| {
                    open.push_back(next);
                    Some(step)
                });
            }
        }
        let end = previous.contains_key(&to).then_some(to);
        let mut path: Vec<usize> = std::iter::successors(end, |it| previous[it]).collect();
        path.reverse();
        path
    }
}

fn reachable(targets: &[Vec<usize>], starts: impl IntoIterator<Item = usize>) -> BTreeSet<usize> {
    let (mut found, mut open) = (BTreeSet::new(), Vec::from_iter(starts));
    while let Some(step) = open.pop() {
        if found.insert(step) {
            open.extend(&targets[step]);
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Compares the search with its definition on every graph of four steps.
    #[test]
    fn a_step_is_on_every_path_exactly_if_removing_it_cuts_the_way() {
        for edges in 0..=u16::MAX {
            let has_edge = |from: usize, to: &usize| (edges >> (from * 4 + to)) & 1 == 1;
            if (0..4).any(|it| has_edge(it, &it)) {
                continue;
            }
            let targets = (0..4).map(|from| (0..4).filter(|to| has_edge(from, to)).collect());
            let paths = Paths {
                indexes: BTreeMap::new(),
                targets: targets.collect(),
            };
            let arrives = |paths: &Paths<'_>| paths.reachable_from([0]).contains(&3);
            let cuts = |step: &usize| *step == 0 || !arrives(&paths.without(&[*step].into()));
            let expected: Vec<usize> = (0..3).filter(|it| arrives(&paths) && cuts(it)).collect();
            let mut found = paths.on_every_path(0, 3);
            found.sort_unstable();
            assert_eq!(found, expected, "{paths:?}");
        }
    }
}
