//! Resolves the root of a path and validates its fields.

use cel::common::ast::{Expr, IdedExpr};
use journey_types::{JourneyId, SegmentId, Value};

use super::{Lowering, Variable};
use crate::care_field::{CareField, STRUGGLE_REASONS};
use crate::learned_field::LearnedField;
use crate::node::{EventField, Node, Place, SelectMode};
use crate::parse::quoted;
use crate::site::Root;
use crate::suggestions::{nearest, one_of};

const CUSTOMER_FIELDS: [&str; 8] = [
    "id",
    "traits",
    "locale",
    "zone",
    "lifecycle",
    "consent",
    "segments",
    "interests",
];
const INSTANCE_FIELDS: [&str; 4] = ["key", "step", "entered_at", "shift"];
const LOCAL_FIELDS: [&str; 4] = ["hour", "minute", "weekday", "date"];

impl Lowering<'_> {
    /// Lowers a bare identifier: a comprehension variable, `now`, `vars`, or an invalid name.
    pub(super) fn bare_name(&mut self, id: u64, name: &str) -> Option<Node> {
        if let Some(variable) = self.variable(name) {
            return Some(variable);
        }
        let range = self.parsed.range(id);
        let Some(root) = self.site.root(name) else {
            return self.unknown_name(id, name, true);
        };
        if let Some(reason) = self.site.restriction(root) {
            return self.reject(range, format!("`{name}` cannot be used here: {reason}"));
        }
        match root {
            Root::Now => Some(Node::Place(Place::Now)),
            Root::Vars => Some(Node::Place(Place::Vars)),
            Root::Input => Some(Node::Place(Place::Input)),
            Root::Headers => Some(Node::Place(Place::Headers)),
            Root::Body => Some(Node::Place(Place::Body)),
            Root::Context => Some(Node::Place(Place::Context)),
            Root::Intent => Some(Node::Place(Place::Care(CareField::Intent))), Root::History => self.reject(
                range,
                "`history` is not a value: call `history.count('name')`, `absent`, `first`, `last` or `sum`",
            ),
            Root::Journeys => self.reject(
                range,
                "`journeys` is not a value: call `journeys.active('id')`, `state` or `outcome`",
            ),
            Root::Event | Root::Entry | Root::Instance | Root::Customer | Root::Local | Root::Emotion | Root::Struggle | Root::Prediction | Root::Habits | Root::Hesitation => {
                let fields = one_of(fields_of(root));
                self.reject(range, format!("`{name}` is not a value by itself: add a field, {fields}"))
            }
        }
    }

    /// `a.b`, `a.?b`, `has(a.b)`.
    pub(super) fn select(
        &mut self,
        operand: &IdedExpr,
        field: &str,
        mode: SelectMode,
        id: u64,
    ) -> Option<Node> {
        if let Expr::Ident(name) = &operand.expr
            && self.variable(name).is_none()
        {
            match self.site.root(name) {
                // These are values; the others are only prefixes of places.
                Some(
                    Root::Vars
                    | Root::Input
                    | Root::Context
                    | Root::Intent
                    | Root::Headers
                    | Root::Body,
                ) => {}
                Some(Root::Now) if self.site.restriction(Root::Now).is_none() => {
                    let range = self.parsed.field_range(id, field);
                    return self.reject(
                        range,
                        "`now` is a time and has no fields: call `now.getHours()`, or use `local.hour`",
                    );
                }
                Some(root) => {
                    if let Some(reason) = self.site.restriction(root) {
                        let range = self.parsed.range(operand.id);
                        return self.reject(
                            range,
                            format!("`{}` cannot be used here: {reason}", root.name()),
                        );
                    }
                    return self.field_of_root(root, field, mode, id);
                }
                None => return self.unknown_name(operand.id, name, false),
            }
        }
        let operand = self.lower(operand)?;
        if let Node::Place(place) = &operand
            && !place.has_fields()
        {
            let range = self.parsed.field_range(id, field);
            return self.reject(range, format!("`{}` has no fields", place.path()));
        }
        self.check_declared(&operand, field, id);
        Some(Node::Select {
            operand: Box::new(operand),
            field: Box::from(field),
            mode,
        })
    }

    fn field_of_root(
        &mut self,
        root: Root,
        field: &str,
        mode: SelectMode,
        id: u64,
    ) -> Option<Node> {
        let name = root.name();
        let field_range = self.parsed.field_range(id, field);
        if let Some(place) = place_of(root, field) {
            if let Some(reason) = self.site.restriction_of(place) {
                let message = format!("`{}` cannot be used here: {reason}", place.path());
                return self.reject(field_range, message);
            }
            return Some(match mode {
                SelectMode::Must => Node::Place(place),
                SelectMode::Optional | SelectMode::Test => Node::PlaceIfAny { place, mode },
            });
        }
        if matches!(root, Root::History | Root::Journeys) {
            return self.reject(
                field_range,
                format!("`{name}.{field}` is a function: call it, such as `{name}.{field}('…')`"),
            );
        }
        let suggestion = nearest(field, fields_of(root)).map(str::to_owned);
        let suggestion = suggestion.or_else(|| self.place_for_stray_field(root, field));
        let fields = one_of(fields_of(root));
        self.report(
            field_range,
            format!("`{name}` has no field `{field}`: it has {fields}"),
            suggestion,
        );
        None
    }

    /// Suggests `event.properties.value` for `event.value`, and `customer.traits.first_name` for
    /// `customer.first_name`.
    fn place_for_stray_field(&self, root: Root, field: &str) -> Option<String> {
        match root {
            Root::Event | Root::Entry => Some(format!("properties.{field}")),
            Root::Customer => Some(format!("traits.{field}")),
            Root::Instance
            | Root::Input
            | Root::Vars
            | Root::History
            | Root::Journeys
            | Root::Context
            | Root::Now
            | Root::Emotion
            | Root::Struggle
            | Root::Hesitation
            | Root::Intent
            | Root::Prediction
            | Root::Habits
            | Root::Headers
            | Root::Body
            | Root::Local => None,
        }
    }

    /// Rejects unknown fields of an object that a schema declares.
    fn check_declared(&mut self, operand: &Node, field: &str, id: u64) {
        let (declared, what) = match operand {
            Node::Place(Place::Event(EventField::Properties)) => {
                (self.site.properties_of(false), "this event")
            }
            Node::Place(Place::Entry(EventField::Properties)) => {
                (self.site.properties_of(true), "the triggering event")
            }
            Node::Place(Place::CustomerTraits) => (self.site.traits, "a customer"),
            Node::Place(Place::Context) => return self.check_context(field, id),
            Node::Place(Place::Care(CareField::Risk)) => return self.check_risk(field, id),
            Node::Place(Place::Care(CareField::Intent)) => return self.check_intent(field, id),
            _ => (None, ""),
        };
        let Some(declared) = declared else { return };
        if declared.contains(field) || declared.contains(field.trim()) {
            return;
        }
        let suggestion = nearest(field, declared.iter().map(String::as_str)).map(str::to_owned);
        self.report(
            self.parsed.field_range(id, field),
            format!("the schema does not declare `{field}` for {what}"),
            suggestion,
        );
    }

    /// Checks that the global variable in `context.busy` is declared.
    fn check_context(&mut self, field: &str, id: u64) {
        let Some(declared) = self.site.context else {
            return;
        };
        if declared.contains(field) {
            return;
        }
        let message = if declared.is_empty() {
            format!(
                "no `context` document declares `{field}`: publish one, `context: {{ {field}: {{ type: text, default: none }} }}`"
            )
        } else {
            format!("the `context` document does not declare `{field}`")
        };
        let near = nearest(field, declared.iter().map(String::as_str));
        let range = self.parsed.field_range(id, field);
        self.report(range, message, near.map(str::to_owned));
    }

    /// `struggle.risk.cancelled` names a bad outcome that a policy declares.
    fn check_risk(&mut self, field: &str, id: u64) {
        if let Some(declared) = self.site.bad_outcomes.filter(|it| !it.contains(field)) {
            let near = nearest(field, declared.iter().map(String::as_str));
            let message = format!("no policy has `{field}` among its `bad_outcomes`");
            let range = self.parsed.field_range(id, field);
            self.report(range, message, near.map(str::to_owned));
        }
    }

    /// Checks that a policy declares the intent in `intent.leave`.
    fn check_intent(&mut self, field: &str, id: u64) {
        if let Some(declared) = self.site.intents.filter(|it| !it.contains(field)) {
            let near = nearest(field, declared.iter().map(String::as_str));
            let message = format!("no policy has `{field}` among its `intents`");
            self.report(
                self.parsed.field_range(id, field),
                message,
                near.map(str::to_owned),
            );
        }
    }

    /// `'rage_clicks' in struggle.reasons` names a detector, `'reset' in struggle.journeys` a journey.
    pub(super) fn check_struggle(&mut self, id: u64, operands: &[Node; 2]) {
        let (what, known): (_, Vec<&str>) = match (&operands[1], self.site.journeys) {
            (Node::Place(Place::Care(CareField::Reasons)), _) => {
                ("detector", STRUGGLE_REASONS.into())
            }
            (Node::Place(Place::Care(CareField::Journeys)), Some(journeys)) => {
                ("journey", journeys.iter().map(JourneyId::as_str).collect())
            }
            _ => return,
        };
        if let Some(name) = node_text(&operands[0]).filter(|it| !known.contains(it)) {
            let suggestion = nearest(name, known).map(quoted);
            self.report(
                self.parsed.range(id),
                format!("there is no {what} `{name}`"),
                suggestion,
            );
        }
    }

    /// Checks that the segment in `'vip' in customer.segments` exists.
    pub(super) fn check_segment(&mut self, id: u64, operands: &[Node; 2]) {
        let [segment, Node::Place(Place::CustomerSegments)] = operands else {
            return;
        };
        if let (Some(known), Some(name)) = (self.site.segments, node_text(segment))
            && !known.iter().any(|segment| segment.as_str() == name)
        {
            let near = nearest(name, known.iter().map(SegmentId::as_str));
            let suggestion = near.map(quoted);
            let range = self.parsed.range(id);
            self.report(range, format!("there is no segment `{name}`"), suggestion);
        }
    }

    fn unknown_name(&mut self, id: u64, name: &str, stands_alone: bool) -> Option<Node> {
        let range = self.parsed.range(id);
        if let Some(name) = name.strip_prefix('.') {
            return self.reject(range, format!("write `{name}` without the leading dot"));
        }

        let roots: Vec<&str> = self.site.roots().map(Root::name).collect();
        let known = roots.iter().copied();
        let near = nearest(
            name,
            known
                .clone()
                .chain(self.variables.iter().map(|it| it.name.as_str())),
        );
        let declares = |names: Option<&std::collections::BTreeSet<String>>| {
            names.is_some_and(|names| names.contains(name))
        };
        let suggestion = if let Some(near) = near {
            Some(near.to_owned())
        } else if declares(self.site.event_properties) {
            Some(format!("event.properties.{name}"))
        } else if declares(self.site.traits) {
            Some(format!("customer.traits.{name}"))
        } else if stands_alone {
            Some(quoted(name))
        } else {
            None
        };
        let hint = if near.is_none() && stands_alone {
            "; put literal text in quotes"
        } else {
            ""
        };
        let message = format!("unknown name `{name}`: expected {}{hint}", one_of(known));
        self.report(range, message, suggestion);
        None
    }

    /// Resolves a comprehension variable. Inner variables shadow outer ones.
    fn variable(&self, name: &str) -> Option<Node> {
        let is_it = |variable: &Variable| variable.name == name;
        let position = self.variables.iter().rposition(is_it)?;
        let is_given = self.variables[position].is_given;
        Some(Node::Variable { position, is_given })
    }
}

/// The text of a literal node.
pub(super) fn node_text(node: &Node) -> Option<&str> {
    if let Node::Literal(Value::Text(text)) = node {
        Some(text)
    } else {
        None
    }
}

fn fields_of(root: Root) -> Vec<&'static str> {
    match root {
        Root::Event | Root::Entry => EventField::ALL.map(EventField::name).to_vec(),
        Root::Instance => INSTANCE_FIELDS.to_vec(),
        Root::Customer => {
            let predictions = LearnedField::of(root.name()).map(LearnedField::name);
            CUSTOMER_FIELDS.into_iter().chain(predictions).collect()
        }
        Root::Local => LOCAL_FIELDS.to_vec(),
        Root::Prediction | Root::Habits => LearnedField::of(root.name())
            .map(LearnedField::name)
            .collect(),
        Root::Emotion | Root::Struggle | Root::Hesitation | Root::Intent => {
            CareField::of(root.name()).map(|(name, _)| name).collect()
        }
        Root::Vars
        | Root::Input
        | Root::History
        | Root::Journeys
        | Root::Context
        | Root::Now
        | Root::Headers
        | Root::Body => Vec::new(),
    }
}

fn place_of(root: Root, field: &str) -> Option<Place> {
    let event_field = || {
        EventField::ALL
            .into_iter()
            .find(|known| known.name() == field)
    };
    match (root, field) {
        (Root::Event, _) => event_field().map(Place::Event),
        (Root::Entry, _) => event_field().map(Place::Entry),
        (Root::Instance, "key") => Some(Place::InstanceKey),
        (Root::Instance, "step") => Some(Place::InstanceStep),
        (Root::Instance, "entered_at") => Some(Place::InstanceEnteredAt),
        (Root::Instance, "shift") => Some(Place::InstanceShift),
        (Root::Customer, "id") => Some(Place::CustomerId),
        (Root::Customer, "traits") => Some(Place::CustomerTraits),
        (Root::Customer, "locale") => Some(Place::CustomerLocale),
        (Root::Customer, "zone") => Some(Place::CustomerZone),
        (Root::Customer, "lifecycle") => Some(Place::CustomerLifecycle),
        (Root::Customer, "consent") => Some(Place::CustomerConsent),
        (Root::Customer, "segments") => Some(Place::CustomerSegments),
        (Root::Customer, "interests") => Some(Place::CustomerInterests),
        (Root::Local, "hour") => Some(Place::LocalHour),
        (Root::Local, "minute") => Some(Place::LocalMinute),
        (Root::Local, "weekday") => Some(Place::LocalWeekday),
        (Root::Local, "date") => Some(Place::LocalDate),
        (Root::Prediction | Root::Habits | Root::Customer, _) => LearnedField::of(root.name())
            .find(|it| it.name() == field)
            .map(Place::Learned),
        _ => CareField::of(root.name())
            .find(|(name, _)| *name == field)
            .map(|(_, it)| Place::Care(it)),
    }
}
