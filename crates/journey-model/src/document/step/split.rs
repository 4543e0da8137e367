//! `split: [ { when: CEL, next: s }, { else: s } ]`: takes the first arm whose condition is true.

use std::collections::BTreeMap;

use journey_expression::Position;
use journey_types::Value;

use super::{Authored, KindContext, StepNames};
use crate::plan::{SplitArm, Target};
use crate::reader::{ExpressionSite, Fields, Reader};
use crate::yaml::Node;

pub(super) fn read(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    context: &KindContext<'_>,
) -> Option<Vec<SplitArm>> {
    let n_errors = reader.problems.n_errors();
    let items = reader.items(node, "arms");
    // With an `else` arm, a condition that cannot be evaluated is skipped.
    let mut fields = items.iter().flat_map(Node::entries);
    let site = if fields.any(|field| field.key.text == "else") {
        ExpressionSite::at(Position::Step)
    } else {
        ExpressionSite::at(Position::Step).needed()
    };
    let mut arms: Vec<SplitArm> = Vec::new();
    for item in items {
        let follows_else = arms.last().is_some_and(|arm| arm.condition.is_none());
        if follows_else {
            let message = "arms after `else` are unreachable";
            let advice = "put `else` last";
            reader.problems.error(item.span.clone(), message, advice);
        }
        arms.extend(read_arm(reader, item, site, context));
    }
    (reader.problems.n_errors() == n_errors).then_some(arms)
}

fn read_arm(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    site: ExpressionSite<'_>,
    context: &KindContext<'_>,
) -> Option<SplitArm> {
    let mut fields = Fields::of(node, "an arm of `split`", reader.problems)?;
    let [when, otherwise] = fields.take_one_of(["when", "else"]);
    let next = fields.take("next");
    let arm = match (when, otherwise) {
        (Some(when), None) => {
            let condition = reader.condition(when, site);
            let next = match next {
                None => Some(context.next),
                Some(node) => context.step.names.target(reader, node),
            };
            condition.zip(next).map(|(condition, next)| SplitArm {
                condition: Some(condition),
                next,
            })
        }
        (None, Some(otherwise)) => {
            if let Some(next) = next {
                let message = "`else` takes the target step as its value";
                let advice = "write `{ else: step }` without `next`";
                reader.problems.error(next.span.clone(), message, advice);
            }
            let next = context.step.names.target(reader, otherwise);
            next.map(|next| SplitArm {
                condition: None,
                next,
            })
        }
        _ => {
            let message = "an arm of `split` needs exactly one of `when` and `else`";
            let advice = "write `{ when: condition, next: step }` or `{ else: step }`";
            reader.problems.error(fields.span(), message, advice);
            None
        }
    };
    fields.finish(reader.problems);
    arm
}

fn canonical(arms: &[SplitArm], names: &StepNames) -> Value {
    let arm = |arm: &SplitArm| {
        let next = names.canonical(arm.next);
        Value::Map(match &arm.condition {
            None => BTreeMap::from([("else".to_owned(), next)]),
            Some(condition) => BTreeMap::from([
                ("when".to_owned(), Value::text(condition.source())),
                ("next".to_owned(), next),
            ]),
        })
    };
    Value::List(arms.iter().map(arm).collect())
}

impl Authored for Vec<SplitArm> {
    fn name(&self) -> &'static str {
        "split"
    }

    fn canonical(&self, names: &StepNames) -> Value {
        canonical(self, names)
    }

    fn targets(&self) -> Vec<Target> {
        self.iter().map(|arm| arm.next).collect()
    }

    /// The step can continue to `next` only if it has no `else` arm.
    fn falls_through(&self) -> bool {
        self.iter().all(|arm| arm.condition.is_some())
    }
}
