//! Checks steps against the journey that they start, signal or await.

use std::ops::Range;

use journey_expression::one_of;
use journey_types::{EventName, JourneyId};

use super::{File, Part};
use crate::catalog::aggregates_of;
use crate::document::Document;
use crate::yaml::{Node, NodeValue, field};
use crate::{Catalog, Plan, Recipient, Step, StepKind};

/// A problem with a step.
struct StepProblem {
    span: Range<usize>,
    message: String,
    advice: String,
    is_error: bool,
}

pub(super) fn check(files: &mut [File<'_>], published: &Catalog) {
    let parts = files
        .iter()
        .enumerate()
        .flat_map(|(at, file)| file.parts.iter().map(move |part| (at, part)));
    let plans = parts.filter_map(|(at, part)| {
        if let Some(Document::Journey(plan)) = &part.document {
            Some((at, part, &**plan))
        } else {
            None
        }
    });
    let plan_of = |id: &JourneyId| {
        let mut checked = plans.clone().map(|(.., it)| it);
        let checked = checked.find(|it| it.journey == *id);
        checked.or_else(|| published.newest_plan(id).map(|it| &**it))
    };
    let mut found = Vec::new();
    for (at, part, plan) in plans.clone() {
        for step in &plan.steps {
            found.extend(misfit(part, plan, step, &plan_of).map(|it| (at, it)));
        }
    }
    for (at, it) in found {
        if it.is_error {
            files[at].problems.error(it.span, it.message, it.advice)
        } else {
            files[at].problems.warning(it.span, it.message, it.advice)
        }
    }
}

fn misfit<'p>(
    part: &Part,
    plan: &Plan,
    step: &Step,
    plan_of: &impl Fn(&JourneyId) -> Option<&'p Plan>,
) -> Option<StepProblem> {
    let written = field(field(&part.root, "steps")?, step.id.as_str())?;
    if let StepKind::StartJourney(start) = &step.kind {
        Some(StepProblem {
            message: start.misfit(plan_of(&start.journey)?)?,
            span: field(written, "start_journey")?.span.clone(),
            advice: "add it to that journey".to_owned(),
            is_error: true,
        })
    } else if let StepKind::Emit(emit) = &step.kind
        && let Recipient::Journey(journey) = &emit.to
    {
        let is_heard = listens_to(plan_of(journey)?, &emit.event);
        (!is_heard).then_some(StepProblem {
            span: field(written, "signal_journey")?.span.clone(),
            message: format!(
                "no wait, exit or goal of journey `{journey}` listens for `{}`",
                emit.event
            ),
            advice: "a signal only reaches running instances; use `emit` to trigger an entry"
                .to_owned(),
            is_error: false,
        })
    } else {
        // Read the source, because the plan has only the compiled condition.
        let written = field(written, "await_journey")?;
        let awaited = plan_of(&text(field(written, "journey")?)?.parse().ok()?)?;
        if awaited.journey == plan.journey {
            return Some(StepProblem {
                span: written.span.clone(),
                message: "a journey that awaits itself waits forever".to_owned(),
                advice: "await a different journey".to_owned(),
                is_error: true,
            });
        }
        unknown_outcome(field(written, "outcomes")?, awaited)
    }
}

fn listens_to(plan: &Plan, event: &EventName) -> bool {
    plan.event_matches().any(|it| it.event == *event)
        || aggregates_of(plan).any(|it| it.event == *event)
}

/// Operators can give custom exit reasons, so any `exited:…` is valid.
fn unknown_outcome(listed: &Node, awaited: &Plan) -> Option<StepProblem> {
    let NodeValue::List(listed) = &listed.value else {
        return None;
    };
    let goals = awaited.goals.iter().filter(|it| it.exit);
    let known = ["completed", "exited"].into_iter();
    let known: Vec<&str> = known.chain(goals.map(|it| it.id.as_str())).collect();
    listed.iter().find_map(|node| {
        let outcome = text(node).filter(|it| !known.contains(it) && !it.starts_with("exited:"))?;
        Some(StepProblem {
            span: node.span.clone(),
            message: format!("journey `{}` never ends as `{outcome}`", awaited.journey),
            advice: format!("expected {}", one_of(known.iter().copied())),
            is_error: false,
        })
    })
}

fn text(node: &Node) -> Option<&str> {
    if let NodeValue::Text(text) = &node.value {
        Some(text)
    } else {
        None
    }
}
