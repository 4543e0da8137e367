//! The controls for named values: the writes of an `update`, inputs and event properties.

use journey_edit::Value;

use super::controls::{field, not_a_number, number};
use super::form::Form;
use super::rows::{NAME, Rows, VALUE};

const TYPES: [(&str, &str); 6] = [
    ("text", "Text"),
    ("number", "Number"),
    ("true", "True"),
    ("false", "False"),
    ("null", "No value"),
    ("expression", "Expression"),
];
const LIFECYCLE: &str = "lifecycle";
const PLACES: [(&str, &str); 4] = [
    ("traits", "Trait"),
    (LIFECYCLE, "Lifecycle stage"),
    ("vars", "Journey variable"),
    ("interests", "Interest"),
];

/// The controls of an `update` step.
pub(super) fn update(step: &mut Form<'_>) {
    let rows = rows("update", "Change", "traits.unnamed").required();
    step.entries(&rows, |row| {
        row.cover(&[NAME]);
        let key = row.text_of(NAME);
        let (place, name) = key.split_once('.').unwrap_or((&key, ""));
        row.row(|row| {
            let new_place = row.select(field("place", "Set").switch(), &PLACES, place);
            let label = field(NAME, "Name");
            let new_name = match place {
                LIFECYCLE => None,
                "traits" => row.input(label.list("traits"), name),
                _ => row.input(label, name),
            };
            match (new_place.unwrap_or(place), new_name.unwrap_or(name).trim()) {
                _ if new_place.or(new_name).is_none() => {}
                (LIFECYCLE, _) => row.write(NAME, Some(LIFECYCLE.into())),
                (place, "") => row.write(NAME, Some(format!("{place}.unnamed").into())),
                (place, name) => row.write(NAME, Some(format!("{place}.{name}").into())),
            }
        });
        typed_value(row);
    });
}

/// The controls of an optional map from names to values.
pub(super) fn named_values(form: &mut Form<'_>, key: &str, noun: &str) {
    form.entries(&rows(key, noun, "name"), |row| {
        row.text(field(NAME, "Name").required());
        typed_value(row);
    });
}

fn rows<'r>(key: &'r str, noun: &'r str, name: &str) -> Rows<'r> {
    Rows::named(key, noun, name, text_literal("").into())
}

/// A type and a value. In these fields a YAML string is an expression, so text is quoted in it.
fn typed_value(row: &mut Form<'_>) {
    let Some(written) = row.scalar(VALUE) else {
        return;
    };
    let (kind, shown) = match row.value.get(VALUE) {
        Some(Value::Text(_)) => {
            literal_text(&written).map_or(("expression", written), |it| ("text", it))
        }
        Some(Value::Bool(true)) => ("true", String::new()),
        Some(Value::Bool(false)) => ("false", String::new()),
        Some(Value::Int(_) | Value::Float(_)) => ("number", written),
        _ => ("null", String::new()),
    };
    row.row(|row| {
        let new_kind = row.select(field("type", "Type").switch(), &TYPES, kind);
        let new_text = match kind {
            "text" | "number" | "expression" => row.input(field(VALUE, "Value"), &shown),
            _ => None,
        };
        let text = new_text.unwrap_or(&shown);
        let value = match new_kind.unwrap_or(kind) {
            _ if new_kind.or(new_text).is_none() => return,
            "text" => text_literal(text).into(),
            "expression" => text.trim().into(),
            "number" => match number(text.trim()) {
                Some(number) => number,
                None if new_text.is_none() => Value::Int(0),
                None => return row.reject(not_a_number("Value", text)),
            },
            "true" => Value::Bool(true),
            "false" => Value::Bool(false),
            _ => Value::Null,
        };
        row.write(VALUE, Some(value));
    });
}

/// The expression whose value is this text. JSON's string escapes are valid in CEL.
fn text_literal(text: &str) -> String {
    if text.contains(|c: char| matches!(c, '\'' | '\\') || c.is_control()) {
        serde_json::Value::from(text).to_string()
    } else {
        format!("'{text}'")
    }
}

/// The text of an expression that is a single string literal.
fn literal_text(expression: &str) -> Option<String> {
    let inner = expression.strip_circumfix('\'', '\'');
    let inner = inner.filter(|it| !it.contains(['\'', '\\']));
    inner
        .map(str::to_owned)
        .or_else(|| serde_json::from_str(expression).ok())
}
