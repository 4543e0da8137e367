//! Reads `milestones`, `public_reason` and `show_key` of a journey.

use journey_content::PUBLIC_REASON;
use journey_expression::Position;
use journey_types::{EventName, StepId, Value};

use crate::document::event_match::read_event_match;
use crate::document::public_reason::canonical_field;
use crate::document::public_reason::read::read_public_reason;
use crate::plan::canonical::event_match;
use crate::plan::{CustomerView, Eta, MILESTONES, Milestone};
use crate::reader::{ExpressionSite, Fields, Reader};
use crate::yaml::{Node, NodeValue};

/// Each reached milestone takes about 100 bytes of the instance's variables.
const MILESTONES_MAX: usize = 20;

/// The fields before they are read.
#[derive(Clone, Copy)]
pub(super) struct ViewParts<'n> {
    reason: Option<&'n Node>,
    milestones: Option<&'n Node>,
    show_key: Option<&'n Node>,
}

impl<'n> ViewParts<'n> {
    pub(super) fn take(fields: &mut Fields<'n>) -> Self {
        Self {
            reason: fields.take(PUBLIC_REASON),
            milestones: fields.take(MILESTONES),
            show_key: fields.take("show_key"),
        }
    }

    /// Call it after the `key` is read and before the steps, which may read `vars.milestones`.
    pub(super) fn read(self, reader: &mut Reader<'_, '_>, is_keyed: bool) -> CustomerView {
        let shows_key = self.show_key.and_then(|node| reader.flag(node)) == Some(true);
        if let Some(node) = self.show_key.filter(|_| shows_key && !is_keyed) {
            let message = "`show_key` requires the journey to have a `key`";
            let advice = "add `key: …`, or remove `show_key`";
            reader.problems.error(node.span.clone(), message, advice);
        }
        let milestones = self.milestones.map(|node| read_all(reader, node, is_keyed));
        CustomerView {
            reason: (self.reason).and_then(|node| read_public_reason(reader, node)),
            milestones: milestones.unwrap_or_default(),
            shows_key,
        }
    }
}

fn read_all(reader: &mut Reader<'_, '_>, node: &Node, is_keyed: bool) -> Vec<Milestone> {
    if !reader.variables.insert(MILESTONES.to_owned()) {
        let message = "a step writes `vars.milestones`, which holds the reached milestones";
        let advice = "rename the step or the variable";
        reader.problems.error(node.span.clone(), message, advice);
    }
    let items = reader.items(node, "milestones");
    if let Some(beyond) = items.get(MILESTONES_MAX) {
        let message = format!("a journey has at most {MILESTONES_MAX} milestones");
        reader.problems.error_only(beyond.span.clone(), message);
    }
    let mut milestones: Vec<Milestone> = Vec::new();
    for item in items {
        let Some(milestone) = read_one(reader, item, is_keyed) else {
            continue;
        };
        if milestones.iter().any(|it| it.id == milestone.id) {
            let message = format!("duplicate milestone `{}`", milestone.id);
            let advice = "give each milestone a unique id";
            reader.problems.error(item.span.clone(), message, advice);
        }
        milestones.push(milestone);
    }
    milestones
}

fn read_one(reader: &mut Reader<'_, '_>, node: &Node, is_keyed: bool) -> Option<Milestone> {
    let mut fields = Fields::of(node, "a milestone", reader.problems)?;
    let id = fields.require("id", reader.problems);
    let title = fields.require("public_title", reader.problems);
    let reached_by = read_event_match(reader, &mut fields, is_keyed);
    let [eta, optional] = ["eta", "optional"].map(|name| fields.take(name));
    fields.finish(reader.problems);
    let id = id.and_then(|node| read_id(reader, node));
    let title = title.and_then(|node| reader.line(node));
    let event = reached_by.as_ref().map(|it| &it.event);
    let eta = eta.and_then(|node| read_eta(reader, node, event));
    let is_optional = optional.and_then(|node| reader.flag(node)) == Some(true);
    Some(Milestone {
        id: id?,
        public_title: title?,
        reached_by: reached_by?,
        eta,
        is_optional,
    })
}

fn read_id(reader: &mut Reader<'_, '_>, node: &Node) -> Option<String> {
    let text = reader.text(node, "the id of the milestone, as text,")?;
    if let Err(error) = StepId::new(text) {
        let message = error.to_string().replacen("step id", "milestone id", 1);
        reader.problems.error_only(node.span.clone(), message);
        return None;
    }
    Some(text.to_owned())
}

fn read_eta(reader: &mut Reader<'_, '_>, node: &Node, event: Option<&EventName>) -> Option<Eta> {
    if matches!(&node.value, NodeValue::Text(it) if it.starts_with(|first: char| first.is_ascii_digit()))
    {
        return reader.positive_duration(node).map(Eta::After);
    }
    // A missing property leaves the ETA unchanged, so the warning about failing steps does not apply.
    let was_caught = std::mem::replace(&mut reader.is_caught, true);
    let site = ExpressionSite::of_event(Position::EventWhere, event).needed();
    let expected = "a duration, or an expression that gives a time";
    let expression = reader.expression(node, site, expected);
    reader.is_caught = was_caught;
    expression.map(Eta::At)
}

/// The canonical fields. Unused ones are left out, so that other journeys keep their hash.
pub(super) fn canonical(view: &CustomerView) -> impl Iterator<Item = (String, Value)> {
    let milestones: Vec<Value> = view.milestones.iter().map(canonical_milestone).collect();
    let has_milestones = !milestones.is_empty();
    let fields = [
        canonical_field(view.reason.as_ref()),
        has_milestones.then(|| (MILESTONES.to_owned(), Value::List(milestones))),
        (view.shows_key).then(|| ("show_key".to_owned(), Value::Bool(true))),
    ];
    fields.into_iter().flatten()
}

fn canonical_milestone(milestone: &Milestone) -> Value {
    let eta = milestone.eta.as_ref().map(|eta| match eta {
        Eta::After(span) => Value::text(span.to_string()),
        Eta::At(expression) => Value::text(expression.source()),
    });
    let own = [
        ("id", Value::text(milestone.id.as_str())),
        ("public_title", Value::text(milestone.public_title.as_str())),
        ("eta", eta.unwrap_or_default()),
        ("optional", Value::Bool(milestone.is_optional)),
    ];
    let mut fields = event_match(&milestone.reached_by);
    fields.extend(own.map(|(name, value)| (name.to_owned(), value)));
    Value::Map(fields)
}
