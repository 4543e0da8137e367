//! The canonical form of a journey.

use std::collections::BTreeMap;

use journey_types::Value;

use super::{entry, exit, goal, migration, parallel_run, policy, reentry};
use crate::document::canonical::optional_text;
use crate::document::step::{self, StepNames};
use crate::plan::{Plan, Target};

/// The journey with defaults applied, without title, owner and tests. Steps are keyed by id,
/// because their order is irrelevant once `start` is explicit.
pub(crate) fn canonical(plan: &Plan) -> Value {
    let names = StepNames::of_plan(plan);
    let steps: BTreeMap<String, Value> = plan
        .steps
        .iter()
        .map(|step| (step.id.to_string(), step::canonical(step, &names)))
        .collect();
    let mut fields = BTreeMap::from([
        ("journey".to_owned(), Value::text(plan.journey.as_str())),
        (
            "entry".to_owned(),
            Value::List(plan.entry.iter().map(entry::canonical).collect()),
        ),
        ("reentry".to_owned(), reentry::canonical(plan.reentry)),
        (
            "start".to_owned(),
            names.canonical(Target::Step(plan.start)),
        ),
        ("steps".to_owned(), Value::Map(steps)),
    ]);
    fields.extend(optional_text("public_title", plan.public_title.as_deref()));
    fields.extend(super::customer_view::canonical(&plan.customer_view));
    let participants = plan.is_for_employees.then_some("employees");
    fields.extend(optional_text("participants", participants));
    if let Some(zone) = &plan.zone {
        fields.insert("zone".to_owned(), Value::text(zone.as_str()));
    }
    if let Some(key) = &plan.key {
        fields.insert("key".to_owned(), Value::text(key.source()));
    }
    if !plan.goals.is_empty() {
        let goals = plan.goals.iter().map(goal::canonical).collect();
        fields.insert("goals".to_owned(), Value::List(goals));
    }
    if !plan.exits.is_empty() {
        let exits = plan.exits.iter().map(exit::canonical).collect();
        fields.insert("exit".to_owned(), Value::List(exits));
    }
    if let Some(policy) = policy::canonical(&plan.policy) {
        fields.insert("policy".to_owned(), policy);
    }
    if let Some(run) = &plan.parallel_run {
        fields.insert("parallel_run".to_owned(), parallel_run::canonical(run));
    }
    if let Some(rules) = &plan.migration {
        fields.insert("migrate".to_owned(), migration::canonical(rules, &names));
    }
    fields.extend(
        plan.prediction
            .iter()
            .map(|it| ("predict".to_owned(), it.canonical())),
    );
    Value::Map(fields)
}
