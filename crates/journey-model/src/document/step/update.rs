//! `update: { traits.x: CEL, vars.y: CEL, interests.z: CEL, lifecycle: CEL }`: writes to the
//! customer and the instance.

use std::fmt;

use journey_expression::{Position, is_name, nearest};
use journey_types::Value;

use super::{Authored, StepNames};
use crate::document::schema::fits;
use crate::plan::canonical::value_source;
use crate::plan::{Assignment, Place, ValueSource};
use crate::reader::{ExpressionSite, Fields, Reader};
use crate::yaml::{Entry, Key, Node};

const PLACES: &str =
    "an `update` writes `traits.<name>`, `vars.<name>`, `interests.<name>` and `lifecycle`";

pub(super) fn read(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Vec<Assignment>> {
    let n_errors = reader.problems.n_errors();
    let fields = Fields::of(node, "an `update`", reader.problems)?;
    let span = fields.span();
    let entries = fields.rest();
    if entries.is_empty() {
        let message = "this `update` writes nothing";
        reader.problems.error(span, message, PLACES);
    }
    let mut assignments = Vec::new();
    for Entry { key, value } in entries {
        let place = read_place(reader, key);
        let site = ExpressionSite::at(Position::Step);
        let source = reader.value_source(value, site);
        if let (Some(place), Some(source)) = (place, source) {
            check_type(reader, &place, &source, value);
            assignments.push(Assignment {
                place,
                value: source,
            });
        }
    }
    (reader.problems.n_errors() == n_errors).then_some(assignments)
}

fn read_place(reader: &mut Reader<'_, '_>, key: &Key) -> Option<Place> {
    let text = key.text.as_str();
    if text == "lifecycle" {
        return Some(Place::Lifecycle);
    }
    let (root, name) = text.split_once('.').unwrap_or((text, ""));
    match root {
        "interests" if is_name(name) => Some(Place::Interest(name.to_owned())),
        "emotion" => {
            reader.problems.error(
                key.span.clone(),
                "only signals change an emotion, so that each value has its evidence",
                "`emit` an event, and name it in the `signals` of a policy",
            );
            None
        }
        "consent" | "segments" => {
            let message = format!("an `update` cannot write `{root}`");
            let advice = match root {
                "consent" => "`emit` the event `consent` with `purpose` and `granted`",
                _ => "write a trait, and use it in the segment's `when`",
            };
            reader.problems.error(key.span.clone(), message, advice);
            None
        }
        "traits" if is_name(name) => {
            check_declared(reader, key, name);
            Some(Place::Trait(name.to_owned()))
        }
        "vars" if is_name(name) => Some(Place::Var(name.to_owned())),
        _ => {
            let message = format!("`{text}` is not a valid target of an `update`");
            let suggestion = match nearest(root, ["traits", "vars", "interests", "lifecycle"]) {
                Some("lifecycle") => "did you mean `lifecycle`?".to_owned(),
                Some(root) if is_name(name) => format!("did you mean `{root}.{name}`?"),
                _ if is_name(text) => format!("did you mean `traits.{text}` or `vars.{text}`?"),
                _ => format!("{PLACES}, where a name is letters, digits and `_`"),
            };
            reader.problems.error(key.span.clone(), message, suggestion);
            None
        }
    }
}

fn check_declared(reader: &mut Reader<'_, '_>, key: &Key, name: &str) {
    let Some(declared) = reader.known.schemas.trait_names() else {
        return;
    };
    if declared.contains(name) {
        return;
    }
    let suggestion = match nearest(name, declared.iter().map(String::as_str)) {
        Some(meant) => format!("did you mean `traits.{meant}`?"),
        None => "declare it in the schema's `traits`".to_owned(),
    };
    let message = format!("no schema declares the trait `{name}`");
    reader.problems.error(key.span.clone(), message, suggestion);
}

fn check_type(reader: &mut Reader<'_, '_>, place: &Place, source: &ValueSource, node: &Node) {
    let ValueSource::Literal(value) = source else {
        return;
    };
    let message = match place {
        Place::Trait(name) => match reader.known.schemas.trait_type(name) {
            Some(expected) if !fits(expected, value) => {
                let found = value.kind();
                format!("the trait `{name}` is declared {expected}, found {found}")
            }
            Some(_) | None => return,
        },
        Place::Lifecycle if !matches!(value, Value::Null) => {
            format!("a lifecycle stage must be text, found {}", value.kind())
        }
        Place::Interest(_) if !matches!(value, Value::Null | Value::Int(_) | Value::Double(_)) => {
            format!("an interest must be a number, found {}", value.kind())
        }
        Place::Lifecycle | Place::Var(_) | Place::Interest(_) => return,
    };
    reader.problems.error_only(node.span.clone(), message);
}

fn canonical(assignments: &[Assignment]) -> Value {
    let line = |assignment: &Assignment| {
        let place = assignment.place.to_string();
        (place, value_source(&assignment.value))
    };
    Value::Map(assignments.iter().map(line).collect())
}

/// Uses the document syntax.
impl fmt::Display for Place {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Trait(name) => write!(formatter, "traits.{name}"),
            Self::Var(name) => write!(formatter, "vars.{name}"),
            Self::Interest(name) => write!(formatter, "interests.{name}"),
            Self::Lifecycle => formatter.write_str("lifecycle"),
        }
    }
}

impl Authored for Vec<Assignment> {
    fn name(&self) -> &'static str {
        "update"
    }

    fn canonical(&self, _names: &StepNames) -> Value {
        canonical(self)
    }
}
