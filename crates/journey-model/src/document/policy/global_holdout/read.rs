//! Reads the `global_holdout` section of a policy.

use journey_expression::Position;
use journey_types::EventName;

use super::GlobalHoldout;
use crate::document::journey::goal::{read_id, read_value};
use crate::document::policy::SERVICE_PURPOSE;
use crate::document::policy::names::check_purpose;
use crate::document::policy::purposes::read_purposes;
use crate::document::share::share_of;
use crate::plan::{EventMatch, Goal, HOLDOUT_WHOLE, MatchKey};
use crate::reader::{ExpressionSite, Fields, Form, Reader};
use crate::yaml::{Node, NodeValue};

/// Every event of a workspace is matched against the goals, and each goal is a column of the report.
const GOALS_MAX: usize = 10;

/// Invalid fields are reported, which makes the caller discard the whole policy.
pub(in crate::document::policy) fn read(
    reader: &mut Reader<'_, '_>,
    node: &Node,
) -> Option<GlobalHoldout> {
    let mut fields = Fields::of(node, "`global_holdout`", reader.problems)?;
    let share = fields.require("share", reader.problems);
    let period = fields.take("period");
    let purposes = fields.take("purposes");
    let goals = fields.require("goals", reader.problems);
    fields.finish(reader.problems);
    let share = share.and_then(|node| read_share(reader, node));
    let period = period.and_then(|node| read_period(reader, node));
    let purposes = purposes.map(|node| read_covered(reader, node));
    let goals = goals.map(|node| read_goals(reader, node));
    Some(GlobalHoldout {
        share: share?,
        period: period.unwrap_or_default(),
        purposes,
        goals: goals?,
    })
}

fn read_share(reader: &mut Reader<'_, '_>, node: &Node) -> Option<u16> {
    let text = reader.text(node, "a percentage such as `5%`")?;
    let share = share_of(text).filter(|it| (1..HOLDOUT_WHOLE).contains(it));
    if share.is_none() {
        let message = format!("`{text}` is not a valid share of customers");
        let advice =
            "write a percentage from `0.01%` to `99.99%`, or remove `global_holdout` to end it";
        reader.problems.error(node.span.clone(), message, advice);
    }
    share
}

fn read_period(reader: &mut Reader<'_, '_>, node: &Node) -> Option<String> {
    let (min, max) = (0, i32::MAX.into());
    let forms = || [Form::Text, Form::WholeNumber { min, max }];
    reader.problems.note_as(node, forms);
    if matches!(node.value, NodeValue::Int(_)) {
        return Some(reader.whole_number(node, min, max)?.to_string());
    }
    let text = reader.text(node, "the name of a period, such as `2026-q1`,")?;
    check_purpose(reader, text, &node.span)
}

fn read_covered(reader: &mut Reader<'_, '_>, node: &Node) -> Vec<String> {
    let purposes = read_purposes(reader, node);
    if purposes.iter().any(|it| it == SERVICE_PURPOSE) {
        let message = "a global holdout cannot cover `service`, which includes password resets";
        let advice = "give the journeys to measure another purpose, such as `marketing`";
        reader.problems.error(node.span.clone(), message, advice);
    }
    purposes
}

fn read_goals(reader: &mut Reader<'_, '_>, node: &Node) -> Vec<Goal> {
    let items = reader.items(node, "goals");
    if items.len() > GOALS_MAX {
        let message = format!("a global holdout has at most {GOALS_MAX} goals");
        reader.problems.error_only(node.span.clone(), message);
    }
    let mut goals: Vec<Goal> = Vec::new();
    for item in items {
        let Some(goal) = read_goal(reader, item) else {
            continue;
        };
        if goals.iter().any(|it| it.id == goal.id) {
            let message = format!("the goal `{}` is defined twice", goal.id);
            let advice = "give each goal its own id";
            reader.problems.error(item.span.clone(), message, advice);
        }
        goals.push(goal);
    }
    goals
}

fn read_goal(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Goal> {
    let mut fields = Fields::of(node, "a goal", reader.problems)?;
    let id = fields.require("id", reader.problems);
    let event = fields.require("event", reader.problems);
    let (condition, value) = (fields.take("where"), fields.take("value"));
    fields.finish(reader.problems);
    let id = id.and_then(|node| read_id(reader, node));
    let event: Option<EventName> = event.and_then(|node| reader.id(node));
    let site = ExpressionSite::of_event(Position::HoldoutGoal, event.as_ref());
    let condition = condition.and_then(|node| reader.condition(node, site));
    let value = value.and_then(|node| read_value(reader, node, site));
    Some(Goal {
        id: id?,
        reached_by: EventMatch {
            event: event?,
            condition,
            match_key: MatchKey::Any,
        },
        within: None,
        starts_at_message: false,
        exit: false,
        value,
    })
}
