//! `await_journey: { journey: id, outcomes: [completed] }`: a wait for a condition, so that it is paused, migrated
//! and explained like any other.

use journey_expression::{Expression, Position, Site};

use super::KindContext;
use crate::plan::{WaitBranch, WaitTrigger};
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

pub(super) fn read(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    context: &KindContext<'_>,
) -> Option<Vec<WaitBranch>> {
    let mut fields = Fields::of(node, "an `await_journey`", reader.problems)?;
    let journey = fields
        .require("journey", reader.problems)
        .and_then(|node| reader.journey(node));
    let outcomes = fields
        .take("outcomes")
        .map_or(&[][..], |node| reader.items(node, "outcomes"));
    fields.finish(reader.problems);
    let outcomes: Vec<String> = outcomes.iter().filter_map(|it| reader.line(it)).collect();
    let journey = journey?;
    let listed = format!(
        "journeys.outcome('{journey}') in {}",
        serde_json::json!(outcomes)
    );
    let ended_so = match outcomes.iter().any(|it| it == "exited") {
        true => format!("(journeys.state('{journey}') == 'exited' || {listed})"),
        false if outcomes.is_empty() => format!("journeys.state('{journey}') == 'completed'"),
        false => listed,
    };
    let Ok(condition) = Expression::compile(
        &format!("journeys.active('{journey}') == 0 && {ended_so}"),
        &Site::at(Position::WaitWhen),
    ) else {
        reader.problems.error_only(
            node.span.clone(),
            "these outcomes are too many, or too long, for one condition",
        );
        return None;
    };
    Some(vec![WaitBranch {
        trigger: WaitTrigger::When {
            condition,
            rising: false,
        },
        next: context.next,
    }])
}
