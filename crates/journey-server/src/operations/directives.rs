//! Parses a request's directives, and validates their targets before any is applied.

use std::collections::BTreeSet;

use journey_analysis::requests::published_id;
use journey_expression::{AggregateNeed, Expression, Site};
use journey_model::limits::RULES_PER_LIST_MAX;
use journey_model::{Catalog, Directive, DocumentKind, OperationDraft};
use journey_node::access::grant::Workspaces;
use journey_node::error::{ServerError, Violation};
use journey_proto::v1 as wire;
use journey_types::{DirectiveText, JourneyId, StepId, Verb};
use journey_wire::directive_from_wire;

use super::list::theirs;

/// Adds the caller's directives, which may target only journeys visible to the caller.
pub(super) fn add_directives(
    draft: &mut OperationDraft<'_>,
    catalog: &Catalog,
    workspaces: &Workspaces,
    directives: &[wire::Directive],
) -> Result<(), ServerError> {
    let n_directives = directives.len();
    if !(1..=RULES_PER_LIST_MAX).contains(&n_directives) {
        let text = format!("contains {n_directives}, 1 to {RULES_PER_LIST_MAX} are allowed");
        return Err(ServerError::invalid("directives", text));
    }
    let known = match workspaces {
        Workspaces::All => catalog,
        Workspaces::Only(only) => &catalog.of_workspaces(only),
    };
    for directive in directives {
        let text = directive_from_wire(directive.clone());
        let text = text.map_err(|(field, wrong)| ServerError::invalid(field, wrong))?;
        refuse_misplaced(&text, n_directives)?;
        let added = if let Verb::Revert(number) = text.verb {
            let mut canaries = known.journeys.keys().filter_map(|it| catalog.canary(it));
            if catalog.operations.contains_key(&number)
                || !canaries.any(|it| it.operation == number)
            {
                theirs(catalog, workspaces, number)?;
            }
            draft.revert(number)
        } else {
            draft.add(directive_of(known, text)?)
        };
        added.map_err(|reason| ServerError::Precondition { reason })?;
    }
    Ok(())
}

/// Rejects options that would otherwise be silently ignored.
fn refuse_misplaced(text: &DirectiveText, n_directives: usize) -> Result<(), ServerError> {
    let verb = &text.verb;
    let is_alone = matches!(
        verb,
        Verb::Revert(_)
            | Verb::Launch {
                is_by_list: true,
                ..
            }
    );
    let is_of_all = is_alone || *verb == Verb::Promote;
    let is_of_entries = matches!(
        verb,
        Verb::Launch { .. }
            | Verb::Stop {
                ends_running: false
            }
    );
    let (field, wrong) = if is_alone && n_directives > 1 {
        (
            "directives",
            format!("`{verb}` must be a separate operation"),
        )
    } else if is_of_all && text.condition.is_some() {
        ("where", format!("cannot be used with `{verb}`"))
    } else if (is_of_all || is_of_entries) && text.step.is_some() {
        ("step", format!("cannot be used with `{verb}`"))
    } else if matches!(verb, Verb::SkipTo(_)) && text.step.is_none() {
        (
            "step",
            format!("is missing: `{verb}` would also move back customers who are at later steps"),
        )
    } else if matches!(verb, Verb::Migrate(to) if to.get() != 0) {
        (
            "migrate",
            "must be 0: instances move to the newest version".to_owned(),
        )
    } else {
        return Ok(());
    };
    Err(ServerError::invalid(field, wrong))
}

fn directive_of(catalog: &Catalog, text: DirectiveText) -> Result<Directive, ServerError> {
    let (journey, verb) = (published_id(catalog, &text.journey)?, text.verb);
    let newest = catalog.newest_plan(&journey);
    if matches!(verb, Verb::Launch { .. })
        && newest.is_some_and(|it| it.api_entries().next().is_none())
    {
        let text = format!(
            "journey `{journey}` has no entry by `api`; add `entry: [ {{ api: enroll }} ]` to it and publish it"
        );
        return Err(ServerError::invalid("journey", text));
    }
    let step_of = |field, id: &str| {
        let mut plans = catalog.journeys[&journey].versions.values();
        let step = StepId::new(id)
            .ok()
            .filter(|step| plans.any(|plan| plan.step_idx(step).is_some()));
        step.ok_or_else(|| {
            ServerError::invalid(
                field,
                format!("no version of journey `{journey}` has a step `{id}`"),
            )
        })
    };
    if let Verb::SkipTo(step) = &verb {
        step_of("skip_to", step.as_str())?;
    }
    let step = text.step.map(|id| step_of("step", &id)).transpose()?;
    let condition = text
        .condition
        .map(|it| condition_of(catalog, &journey, &verb, &it))
        .transpose()?;
    Ok(Directive {
        journey,
        verb,
        step,
        condition,
    })
}

fn condition_of(
    catalog: &Catalog,
    journey: &JourneyId,
    verb: &Verb,
    text: &str,
) -> Result<Expression, ServerError> {
    let journeys: BTreeSet<_> = catalog.journeys.keys().cloned().collect();
    let segments: BTreeSet<_> = catalog.segments.keys().cloned().collect();
    let declared = &catalog.context.declared.facts;
    let context: BTreeSet<String> = declared.keys().cloned().collect();
    let site = Site {
        journeys: Some(&journeys),
        segments: Some(&segments),
        context: Some(&context),
        ..Site::of_filter(verb)
    };
    let condition = Expression::compile(text, &site).map_err(|problems| {
        let violations = problems.into_iter().map(|problem| {
            let meant = problem.suggestion;
            let meant = meant.map_or_else(String::new, |it| format!("; did you mean `{it}`?"));
            Violation {
                field: "where".to_owned(),
                description: format!("{}{meant}", problem.message),
            }
        });
        ServerError::invalid_all(violations.collect())
    })?;
    // An aggregate exists only if a document uses it, and covers only the longest window in use.
    let id = journey.as_str();
    let around = catalog.around(catalog.owners.of(DocumentKind::Journey, id));
    let is_counted = |need: &&AggregateNeed| {
        let mut specs = around.aggregates.values().flatten();
        specs.any(|spec| spec.id == need.id && spec.window_max >= need.window)
    };
    let mut needs = condition.aggregates().iter();
    if let Some(need) = needs.find(|need| !is_counted(need)) {
        let over = need
            .window
            .map_or_else(String::new, |window| format!(" over {window}"));
        let text = format!(
            "uses `{}`{over}, which no published document counts: use it in a segment, and refer to that segment here",
            need.label
        );
        return Err(ServerError::invalid("where", text));
    }
    Ok(condition)
}
