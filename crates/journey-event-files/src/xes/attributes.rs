//! Converts the typed attributes of XES to values.

use std::collections::BTreeMap;

use journey_model::LineProblem;
use journey_types::{Timestamp, Value};

use super::CASE_NAME;
use super::elements::{Element, Elements, Tag};
use crate::texts::LINE_SIZE_BYTES_MAX;

pub(super) const NAME: &str = "concept:name";
pub(super) const TIMESTAMP: &str = "time:timestamp";

/// The attributes of one event or trace.
#[derive(Default)]
pub(super) struct Attributes {
    pub(super) values: BTreeMap<String, Value>,
    /// The first problem, which makes the event or all events of the trace invalid.
    pub(super) problem: Option<LineProblem>,
    /// The XML that was read for the attributes.
    size_bytes: u64,
}

impl Attributes {
    /// Adds the attribute whose start tag was just read.
    pub(super) fn read(&mut self, elements: &mut Elements, element: Element) {
        let attribute = self.read_attribute(elements, element);
        self.values.extend(attribute);
    }

    fn read_attribute(
        &mut self,
        elements: &mut Elements,
        element: Element,
    ) -> Option<(String, Value)> {
        self.size_bytes += element.size_bytes;
        let (key, text) = match element.key_and_value {
            Ok(both) if self.size_bytes <= LINE_SIZE_BYTES_MAX as u64 => both,
            failed => {
                let problem = failed.err().unwrap_or_else(too_large);
                self.problem.get_or_insert(problem);
                elements.skip();
                return None;
            }
        };
        let value = if matches!(element.tag, Tag::List | Tag::Values | Tag::Container) {
            Some(self.read_collection(elements, element.tag))
        } else {
            elements.has_skipped_nested |= elements.skip();
            text.and_then(|text| scalar(element.tag, &key, text))
        };
        Some((key, value?))
    }

    /// The items of a list are its children, or in IEEE 1849 the children of its `values` element.
    fn read_collection(&mut self, elements: &mut Elements, tag: Tag) -> Value {
        let (mut items, mut values) = (Vec::new(), None);
        while let Some(child) = elements.next_child() {
            let is_values = child.tag == Tag::Values;
            match self.read_attribute(elements, child) {
                Some((_, list)) if is_values => values = Some(list),
                item => items.extend(item),
            }
        }
        elements.has_skipped_nested |= values.is_some() && !items.is_empty();
        values.unwrap_or_else(|| {
            if tag == Tag::Container {
                Value::Map(items.into_iter().collect())
            } else {
                Value::List(items.into_iter().map(|(_, value)| value).collect())
            }
        })
    }
}

/// A text that does not fit its declared type stays text. NaN is `None`, because pandas writes it
/// for a missing value.
fn scalar(tag: Tag, key: &str, text: String) -> Option<Value> {
    // These keep their spelling, such as the leading zeros of a case id.
    if [NAME, TIMESTAMP, CASE_NAME].contains(&key) {
        return Some(Value::Text(text));
    }
    let trimmed = text.trim();
    let typed = match tag {
        Tag::Int => trimmed.parse().ok().map(Value::Int),
        Tag::Float => match trimmed.parse::<f64>() {
            Ok(number) if number.is_nan() => return None,
            Ok(number) if number.is_finite() => Some(Value::Double(number)),
            Ok(_) | Err(_) => None,
        },
        Tag::Boolean => match trimmed.to_ascii_lowercase().as_str() {
            "true" | "1" => Some(Value::Bool(true)),
            "false" | "0" => Some(Value::Bool(false)),
            _ => None,
        },
        Tag::Date => {
            let unix_ms = unix_ms_of(trimmed).filter(|it| *it >= 0);
            unix_ms.map(|it| Value::Time(Timestamp::from_unix_ms(it)))
        }
        Tag::Log
        | Tag::Trace
        | Tag::Event
        | Tag::List
        | Tag::Values
        | Tag::Container
        | Tag::Other => None,
    };
    Some(typed.unwrap_or(Value::Text(text)))
}

/// Parses a date with or without a time. Without an offset, it is in UTC.
pub(super) fn unix_ms_of(text: &str) -> Option<i64> {
    // Logs that were converted from tables may have `2026/01/05`.
    let text = text.trim().replacen('/', "-", 2);
    let parse = |suffix| Timestamp::parse_unix_ms(&format!("{text}{suffix}"));
    ["", "Z", "T00:00:00Z"].into_iter().find_map(parse)
}

fn too_large() -> LineProblem {
    let message = format!(
        "the attributes of the event or its trace take more than {LINE_SIZE_BYTES_MAX} bytes of \
         XML; an event's properties can take at most 128 KiB"
    );
    LineProblem::new("line_too_long", message)
}
