//! Derives the fields of a task's result from the expressions that read it, so that a form can ask
//! for exactly those.

use std::collections::BTreeMap;

use journey_model::{Plan, StepKind};
use journey_proto::v1 as wire;

/// The paths below `vars.<step>` that the journey reads, with the values that it compares them with.
pub(super) fn result_fields(plan: &Plan, step: &str) -> Vec<wire::TaskResultField> {
    let mut fields: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    let mut add = |path, value: Option<String>| {
        if let Some(path) = below(path, step) {
            let values = fields.entry(path).or_default();
            let value = value.filter(|it| !values.contains(it));
            values.extend(value);
        }
    };
    for expression in plan.expressions() {
        let reads = expression.dependencies();
        reads.variables.iter().for_each(|it| add(it.as_str(), None));
        for (path, value) in &reads.variable_literals {
            add(path.as_str(), Some(value.to_string()));
        }
    }
    for step in &plan.steps {
        let mut conditions: Vec<_> = step.only_if.iter().collect();
        if let StepKind::Split(arms) = &step.kind {
            conditions.extend(arms.iter().flat_map(|arm| &arm.condition));
        }
        // A condition that is only a path needs a boolean.
        let paths = conditions.into_iter().map(|it| it.source().trim());
        for path in paths.filter_map(|it| it.strip_prefix("vars.")) {
            if path
                .chars()
                .all(|it| it.is_alphanumeric() || "._".contains(it))
            {
                add(path, Some("true".to_owned()));
            }
        }
    }
    let is_parent = |path: &str| {
        let mut others = fields.keys().filter(|other| **other != path);
        others.any(|other| path.is_empty() || below(other, path).is_some())
    };
    let leaves = fields.iter().filter(|(path, _)| !is_parent(path));
    leaves
        .map(|(path, values)| wire::TaskResultField {
            path: (*path).to_owned(),
            values_json: values.clone(),
        })
        .collect()
}

/// The rest of a path after `parent`; empty for `parent` itself.
fn below<'p>(path: &'p str, parent: &str) -> Option<&'p str> {
    let rest = path.trim_end_matches('?').strip_prefix(parent)?;
    rest.strip_prefix('.').or(rest.is_empty().then_some(rest))
}
