//! `goals: [ { id: g, event: e, within: 14d, value: 3.5, exit: true } ]`: conversion goals.

mod first_message;

use journey_expression::{Position, optional};
use journey_types::{StepId, TimeSpan, Value};

use crate::document::event_match::read_event_match;
use crate::document::policy::purposes::require_format_6;
use crate::plan::canonical::{event_match, value_source};
use crate::plan::{Goal, Plan, StepKind, ValueSource};
use crate::reader::{ExpressionSite, Fields, Form, Reader};
use crate::yaml::{Node, NodeValue};

/// Outcomes reserved for the engine. A goal with such an id would be ambiguous.
const OUTCOMES_RESERVED: [&str; 1] = ["completed"];

pub(super) fn read(reader: &mut Reader<'_, '_>, node: &Node, is_keyed: bool) -> Option<Goal> {
    let mut fields = Fields::of(node, "a goal", reader.problems)?;
    let id = fields.require("id", reader.problems);
    let reached_by = read_event_match(reader, &mut fields, is_keyed);
    let within = optional(fields.take("within"), |node| reader.positive_duration(node));
    let since = optional(fields.take("since"), |node| {
        read_since(reader, node, within)
    });
    let exit = fields.take("exit").map(|node| reader.flag(node));
    let event = reached_by.as_ref().map(|it| &it.event);
    let site = ExpressionSite::of_event(Position::EventWhere, event);
    let value = optional(fields.take("value"), |node| read_value(reader, node, site));
    fields.finish(reader.problems);
    let id = id.and_then(|node| read_id(reader, node));
    Some(Goal {
        id: id?,
        reached_by: reached_by?,
        within: within?,
        starts_at_message: since? == Some(true),
        exit: exit.unwrap_or(Some(false))?,
        value: value?,
    })
}

/// Whether the window starts at the first message. `within` is `None` if it is invalid.
fn read_since(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    within: Option<Option<TimeSpan>>,
) -> Option<bool> {
    require_format_6(reader, node, "`since` in a goal");
    let is_message = reader.word(node, &[("entry", false), ("message", true)])?;
    if is_message && within == Some(None) {
        let message = "`since: message` needs the length of the window";
        reader
            .problems
            .error(node.span.clone(), message, "add, for example, `within: 3d`");
    }
    Some(is_message)
}

/// Reports the windows that do not fit the steps of the journey. `node` is the list of goals.
pub(super) fn check_windows(reader: &mut Reader<'_, '_>, node: &Node, plan: &Plan) {
    let wait = plan.longest_wait_for_message();
    let mut kinds = plan.steps.iter().map(|step| &step.kind);
    let has_control = plan.policy.holdout > 0
        || kinds.any(|kind| matches!(kind, StepKind::Experiment(it) if it.control.is_some()));
    for goal in &plan.goals {
        let (span, id) = (node.span.clone(), &goal.id);
        if goal.starts_at_message && (has_control || wait.is_none()) {
            let message =
                format!("the window of goal `{id}` never starts for a customer without a message");
            let advice = "remove `since: message` from a journey with a holdout, a control group or no message";
            reader.problems.error(span, message, advice);
        } else if let Some((within, wait)) = goal.within.zip(wait)
            && !goal.starts_at_message
            && within <= wait
        {
            let message = format!(
                "the window of goal `{id}` ends {within} after the entry, but the first message can take {wait}"
            );
            let advice = "add `since: message` to the goal, or lengthen `within`";
            reader.problems.warning(span, message, advice);
        }
    }
}

pub(crate) fn read_id(reader: &mut Reader<'_, '_>, node: &Node) -> Option<String> {
    let text = reader.text(node, "the id of the goal, as text,")?;
    // Goal ids have the same syntax as other authored ids.
    if let Err(error) = StepId::new(text) {
        let message = error.to_string().replacen("step id", "goal id", 1);
        reader.problems.error_only(node.span.clone(), message);
        return None;
    }
    if OUTCOMES_RESERVED.contains(&text) {
        let message = format!("the outcome `{text}` is reserved");
        let advice = "give the goal another id";
        reader.problems.error(node.span.clone(), message, advice);
        return None;
    }
    Some(text.to_owned())
}

pub(crate) fn read_value(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    site: ExpressionSite<'_>,
) -> Option<ValueSource> {
    reader.problems.note_as(node, || [Form::Number, Form::Text]);
    match node.value {
        NodeValue::Int(number) => Some(ValueSource::Literal(Value::Int(number))),
        NodeValue::Double(number) => Some(ValueSource::Literal(Value::number(number))),
        NodeValue::Text(_) => {
            // A missing property neither fails a step nor makes a condition false, so the warnings
            // about those two cases do not apply.
            let was_caught = std::mem::replace(&mut reader.is_caught, true);
            let expression = reader.expression(node, site.needed(), "an expression");
            reader.is_caught = was_caught;
            expression.map(ValueSource::Expression)
        }
        NodeValue::Null
        | NodeValue::Bool(_)
        | NodeValue::List(_)
        | NodeValue::Map(_)
        | NodeValue::Refused => {
            reader.expected(node, "a number or an expression");
            None
        }
    }
}

pub(crate) fn canonical(goal: &Goal) -> Value {
    let mut fields = event_match(&goal.reached_by);
    fields.insert("id".to_owned(), Value::text(goal.id.as_str()));
    fields.insert("exit".to_owned(), Value::Bool(goal.exit));
    if let Some(within) = goal.within {
        fields.insert("within".to_owned(), Value::text(within.to_string()));
    }
    if goal.starts_at_message {
        fields.insert("since".to_owned(), Value::text("message"));
    }
    if let Some(value) = &goal.value {
        fields.insert("value".to_owned(), value_source(value));
    }
    Value::Map(fields)
}
