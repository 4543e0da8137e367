//! `experiment: { arms: { a: { weight: 50, next: s }, b: { weight: 50, next: t } },
//! control: { weight: 10, next: end }, salt: id }`: a random arm, stable for each customer.

use std::collections::BTreeMap;

use journey_types::{StepId, Value};

use super::{Authored, KindContext, StepNames};
use crate::limits::{EXPERIMENT_ARMS_MAX, WEIGHT_MAX, WEIGHT_MIN};
use crate::plan::{Experiment, ExperimentArm, Target};
use crate::reader::{Fields, Form, Reader};
use crate::yaml::{Entry, Node, NodeValue};

/// The name of the control arm, which has its own field.
const CONTROL: &str = "control";
/// Weights are stored as integer thousandths.
const PER_WEIGHT: f64 = 1_000.0;

pub(super) fn read(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    context: &KindContext<'_>,
) -> Option<Experiment> {
    let n_errors = reader.problems.n_errors();
    let mut fields = Fields::of(node, "an `experiment`", reader.problems)?;
    let span = fields.span();
    let arms = fields.require("arms", reader.problems);
    let control = fields.take_entry(CONTROL);
    let salt = fields.take("salt").map(|node| reader.line(node));
    fields.finish(reader.problems);
    let arms = read_arms(reader, arms?, context)?;
    let control = control.map(|entry| read_arm(reader, entry, context));
    let n_arms = arms.len() + usize::from(control.is_some());
    if n_arms < 2 {
        let message = format!("an experiment needs at least two arms, this one has {n_arms}");
        let advice = "add another arm, or a control group: `control: { weight: 50, next: end }`";
        reader.problems.error(span, message, advice);
    }
    if reader.problems.n_errors() > n_errors {
        return None;
    }
    Some(Experiment::new(arms, control.flatten(), salt.flatten()))
}

fn read_arms(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    context: &KindContext<'_>,
) -> Option<Vec<ExperimentArm>> {
    if let NodeValue::List(_) = node.value {
        let message = "`arms` must be a map of named arms, found a list";
        let advice =
            "write `arms: { a: { weight: 50, next: step }, b: { weight: 50, next: other } }`";
        reader.problems.error(node.span.clone(), message, advice);
        return None;
    }
    let entries = Fields::of(node, "`arms`", reader.problems)?.rest();
    if entries.len() > EXPERIMENT_ARMS_MAX {
        let message = format!(
            "an experiment has at most {EXPERIMENT_ARMS_MAX} arms, this one has {}",
            entries.len()
        );
        let advice =
            "each arm needs thousands of customers for a significant result: test fewer at once";
        reader.problems.error(node.span.clone(), message, advice);
        return None;
    }
    if let Some(entry) = entries.iter().find(|entry| entry.key.text == CONTROL) {
        let message = "`control` belongs next to `arms`, not inside it";
        let advice = "write `experiment: { arms: { … }, control: { … } }`";
        let span = entry.key.span.clone();
        reader.problems.error(span, message, advice);
        return None;
    }
    let arms = entries.into_iter();
    let arms = arms.map(|entry| read_arm(reader, entry, context));
    // Read every arm, even after an invalid one.
    arms.collect::<Vec<_>>().into_iter().collect()
}

fn read_arm(
    reader: &mut Reader<'_, '_>,
    entry: &Entry,
    context: &KindContext<'_>,
) -> Option<ExperimentArm> {
    let name = &entry.key.text;
    // Arm names have the same syntax as other authored ids.
    if let Err(error) = StepId::new(name) {
        let message = error.to_string().replacen("step id", "name of an arm", 1);
        reader.problems.error_only(entry.key.span.clone(), message);
        return None;
    }
    let mut fields = Fields::of(&entry.value, format!("arm `{name}`"), reader.problems)?;
    let weight = fields.require("weight", reader.problems);
    let next = fields.take("next");
    fields.finish(reader.problems);
    let weight = weight.and_then(|node| read_weight(reader, node));
    let next = match next {
        None => Some(context.next),
        Some(node) => context.step.names.target(reader, node),
    };
    Some(ExperimentArm {
        name: name.clone(),
        weight: weight?,
        next: next?,
    })
}

/// A weight in thousandths.
fn read_weight(reader: &mut Reader<'_, '_>, node: &Node) -> Option<u64> {
    reader.problems.note_as(node, || [Form::Number]);
    let number = match &node.value {
        #[expect(
            clippy::cast_precision_loss,
            reason = "what a double does not hold exactly lies far beyond the largest weight"
        )]
        NodeValue::Int(number) => *number as f64,
        NodeValue::Double(number) => *number,
        NodeValue::Text(text) if text.trim_end().ends_with('%') => {
            let message = format!("a weight must be a number, not a percentage, found `{text}`");
            let number = text.trim_end().trim_end_matches('%').trim_end();
            let advice = format!(
                "write `weight: {number}`: an arm gets customers in proportion to the weights of all"
            );
            reader.problems.error(node.span.clone(), message, advice);
            return None;
        }
        NodeValue::Null
        | NodeValue::Bool(_)
        | NodeValue::Text(_)
        | NodeValue::List(_)
        | NodeValue::Map(_)
        | NodeValue::Refused => {
            reader.expected(node, "a number");
            return None;
        }
    };
    if number == 0.0 {
        let message = "an arm with a weight of 0 gets no customers";
        let advice = "remove the arm, or give it a weight above 0";
        reader.problems.error(node.span.clone(), message, advice);
        return None;
    }
    if !(WEIGHT_MIN..=WEIGHT_MAX).contains(&number) {
        let message = format!("a weight must be a number from {WEIGHT_MIN} to {WEIGHT_MAX}");
        let advice = "weights are relative: 50 and 50 is the same as 1 and 1";
        reader.problems.error(node.span.clone(), message, advice);
        return None;
    }
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "it lies between the bounds"
    )]
    let thousandths = (number * PER_WEIGHT).round() as u64;
    Some(thousandths)
}

fn canonical(experiment: &Experiment, names: &StepNames) -> Value {
    let arm = |arm: &ExperimentArm| {
        #[expect(
            clippy::cast_precision_loss,
            reason = "no weight comes near what a double holds exactly"
        )]
        let weight = Value::number(arm.weight as f64 / PER_WEIGHT);
        let fields = [("weight", weight), ("next", names.canonical(arm.next))];
        crate::document::canonical::map(fields)
    };
    let arms = experiment.arms.iter();
    let arms = arms.map(|it| (it.name.clone(), arm(it))).collect();
    let mut fields = BTreeMap::from([("arms".to_owned(), Value::Map(arms))]);
    if let Some(control) = &experiment.control {
        fields.insert(CONTROL.to_owned(), arm(control));
    }
    if let Some(salt) = &experiment.salt {
        fields.insert("salt".to_owned(), Value::text(salt.as_str()));
    }
    Value::Map(fields)
}

impl Authored for Experiment {
    fn name(&self) -> &'static str {
        "experiment"
    }

    fn canonical(&self, names: &StepNames) -> Value {
        canonical(self, names)
    }

    fn targets(&self) -> Vec<Target> {
        self.all_arms().map(|arm| arm.next).collect()
    }

    /// The step always continues through an arm.
    fn falls_through(&self) -> bool {
        false
    }
}
