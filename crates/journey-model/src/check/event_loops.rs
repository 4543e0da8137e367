//! Detects loops in which journeys trigger each other or themselves through events without waiting.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{EventName, WorkspaceId};

use super::File;
use crate::catalog::Catalog;
use crate::check::cycles::cycles;
use crate::document::Document;
use crate::document::kind::DocumentKind;
use crate::document::step::{Rest, TransitionCause, rest_of, transitions_of};
use crate::plan::{EntryTrigger, Plan, StepIdx, StepKind, Target, WaitTrigger};

/// Warns if a checked journey forms an event loop with journeys for the same customers.
/// Published journeys are included, unless a checked version replaces them.
pub(super) fn warn(files: &mut [File<'_>], published: &Catalog) {
    let parts = files.iter().flat_map(|file| &file.parts);
    let workspaces: BTreeSet<_> = parts.map(|part| part.workspace.clone()).collect();
    for workspace in workspaces {
        warn_among(files, published, &workspace);
    }
}

fn warn_among(files: &mut [File<'_>], published: &Catalog, workspace: &Option<WorkspaceId>) {
    let replaced: BTreeSet<_> = files.iter().flat_map(File::journey_ids).collect();
    let running = published.journeys.keys();
    let running = running.filter(|journey| {
        let owners = &published.owners;
        let id = journey.as_str();
        !replaced.contains(*journey) && owners.serves(DocumentKind::Journey, id, workspace.as_ref())
    });
    let running = running.filter_map(|journey| published.newest_plan(journey).map(|plan| &**plan));
    let checked = files.iter().flat_map(|file| &file.parts);
    let checked = checked.filter(|part| part.serves(workspace));
    let checked = checked.filter_map(|part| match &part.document {
        Some(Document::Journey(plan)) => Some(&**plan),
        Some(
            Document::Content(_)
            | Document::Policy(_)
            | Document::Schema(_)
            | Document::Map(_)
            | Document::InboundWebhook(_)
            | Document::TouchpointMap(_)
            | Document::Form(_)
            | Document::Template(_)
            | Document::Segment(_)
            | Document::Identity(_)
            | Document::Context(_),
        )
        | None => None,
    });
    let graph = Graph::of(checked.chain(running).collect());
    let loops = graph.loops();
    for file in files {
        for part in file.parts.iter().filter(|it| it.workspace == *workspace) {
            let named = |found: &&Loop| part.id.as_deref() == Some(found.journey.as_str());
            for found in loops.iter().filter(named) {
                let message = format!("{} emit events that trigger them again", found.steps);
                let advice = "an instance is parked when a chain of emitted events is more than 16 deep; add a wait or an exit to the loop";
                file.problems.warning(part.id_span.clone(), message, advice);
            }
        }
    }
}

/// Steps that form a loop through an event.
struct Loop {
    /// The journey of the first step.
    journey: String,
    /// All steps, formatted for the warning.
    steps: String,
}

/// The steps of all journeys, numbered consecutively.
struct Graph<'p> {
    plans: Vec<&'p Plan>,
    /// The index of each journey's first step.
    offsets: Vec<usize>,
}

impl<'p> Graph<'p> {
    fn of(plans: Vec<&'p Plan>) -> Self {
        let offsets = plans.iter().scan(0, |next, plan| {
            let offset = *next;
            *next += plan.steps.len();
            Some(offset)
        });
        let offsets = offsets.collect();
        Self { plans, offsets }
    }

    fn loops(&self) -> Vec<Loop> {
        let mut edges = Vec::new();
        let mut raising = Vec::new();
        // Each event is a vertex after the steps. Direct edges would multiply emitters by listeners.
        let n_steps: usize = self.plans.iter().map(|it| it.steps.len()).sum();
        let mut events = BTreeMap::new();
        let mut listeners = Vec::new();
        for (plan_idx, plan) in self.plans.iter().enumerate() {
            for step in &plan.steps {
                let mut leads = Vec::new();
                if rest_of(step) < Rest::UntilAnswered {
                    let ways = transitions_of(step).into_iter();
                    let ways = ways.filter(|(_, way)| *way != TransitionCause::TimedOut);
                    leads.extend(ways.filter_map(|(to, _)| self.vertex(plan_idx, to)));
                }
                let woken = if let StepKind::Emit(emit) = &step.kind {
                    Some(*events.entry(&emit.event).or_insert_with(|| {
                        listeners.push(self.woken_by(&emit.event));
                        n_steps + listeners.len() - 1
                    }))
                } else if let StepKind::StartJourney(start) = &step.kind {
                    let started = self.plans.iter().position(|it| it.journey == start.journey);
                    started.and_then(|at| self.vertex(at, Target::Step(self.plans[at].start)))
                } else {
                    None
                };
                leads.extend(woken);
                raising.push(woken);
                edges.push(leads);
            }
        }
        edges.extend(listeners);
        let mut found = cycles(&edges);
        found.retain(|members| {
            let mut raised = members.iter().filter_map(|it| *raising.get(*it)?);
            raised.any(|to| members.binary_search(&to).is_ok())
        });
        for members in &mut found {
            members.retain(|it| *it < n_steps);
        }
        found.iter().map(|members| self.describe(members)).collect()
    }

    /// The steps that run right after an event: the first steps of the journeys that it triggers,
    /// and the successors of the waits that it ends.
    fn woken_by(&self, event: &EventName) -> Vec<usize> {
        let mut woken = Vec::new();
        for (plan_idx, plan) in self.plans.iter().enumerate() {
            let mut entries = plan.entry.iter();
            if entries.any(
                |rule| matches!(&rule.trigger, EntryTrigger::Event { name, .. } if name == event),
            ) {
                woken.extend(self.vertex(plan_idx, Target::Step(plan.start)));
            }
            let waits = plan.steps.iter().flat_map(|step| {
                if let StepKind::WaitUntil(branches) = &step.kind {
                    branches.as_slice()
                } else {
                    &[]
                }
            });
            let ended = waits.filter(|branch| {
                matches!(&branch.trigger, WaitTrigger::Event { matching, .. } if matching.event == *event)
            });
            woken.extend(ended.filter_map(|branch| self.vertex(plan_idx, branch.next)));
        }
        woken
    }

    fn vertex(&self, plan_idx: usize, target: Target) -> Option<usize> {
        match target {
            Target::End => None,
            Target::Step(StepIdx(step_idx)) => Some(self.offsets[plan_idx] + usize::from(step_idx)),
        }
    }

    fn describe(&self, members: &[usize]) -> Loop {
        let places = members.iter().map(|member| {
            let plan_idx = self.offsets.partition_point(|offset| offset <= member) - 1;
            let plan = self.plans[plan_idx];
            (plan, &plan.steps[member - self.offsets[plan_idx]].id)
        });
        let steps = places
            .clone()
            .map(|(plan, step)| format!("`{step}` of {}", plan.journey));
        let steps = steps.collect::<Vec<_>>().join(", ");
        let mut journeys = places.map(|(plan, _)| plan.journey.to_string());
        Loop {
            journey: journeys.next().unwrap_or_default(),
            steps: format!("steps {steps}"),
        }
    }
}

#[cfg(test)]
mod tests;
