//! Reads exported JSON, and writes CEL conditions that never fail.

use serde_json::Value as Json;

use crate::template::{excerpt, field, quoted};

pub(super) const TRAITS: &str = "customer.traits";
/// The properties of the incoming event, and of the event that started the instance.
pub(super) const EVENT: &str = "event.properties";
pub(super) const ENTRY: &str = "entry.properties";

/// A string or number as text. Empty for other values.
pub(super) fn text(json: &Json) -> String {
    match json {
        Json::String(text) => text.clone(),
        Json::Number(_) | Json::Bool(_) => json.to_string(),
        _ => String::new(),
    }
}

/// A whole number that is not negative, also in quotes.
pub(super) fn count(json: &Json) -> Option<i64> {
    let number = text(json).trim_end_matches(".0").parse::<u32>();
    number.ok().map(i64::from)
}

/// The items of an array, or any other value as one item. Null has none.
pub(super) fn items(json: &Json) -> &[Json] {
    match json {
        Json::Array(items) => items,
        Json::Null => &[],
        _ => std::slice::from_ref(json),
    }
}

/// Whether a setting has a value that is not empty, false or 0.
pub(super) fn is_set(json: &Json) -> bool {
    match json {
        Json::Array(items) => !items.is_empty(),
        Json::Object(fields) => !fields.is_empty(),
        _ => !["", "0", "false"].contains(&text(json).as_str()),
    }
}

/// A duration in its largest exact unit.
pub(super) fn duration(seconds: i64) -> String {
    let units = [(86_400, "d"), (3_600, "h"), (60, "m")];
    let unit = units.into_iter().find(|it| seconds % it.0 == 0);
    let (size, name) = unit.unwrap_or((1, "s"));
    format!("{}{name}", seconds / size)
}

/// A condition that fails `check` with this reason.
pub(super) fn untranslated(reason: &str) -> String {
    format!(
        "untranslated({})",
        quoted(&excerpt(&reason.replace('"', "'")))
    )
}

pub(super) fn unknown(condition: &Json) -> String {
    untranslated(&format!("the condition {condition}"))
}

/// Joins the conditions that exist.
pub(super) fn all(terms: impl IntoIterator<Item = Option<String>>) -> Option<String> {
    combined(terms, " && ")
}

pub(super) fn any(terms: impl IntoIterator<Item = Option<String>>) -> Option<String> {
    combined(terms, " || ")
}

fn combined(terms: impl IntoIterator<Item = Option<String>>, sign: &str) -> Option<String> {
    let mut terms: Vec<String> = terms.into_iter().flatten().collect();
    if terms.len() < 2 {
        return terms.pop();
    }
    for term in terms.iter_mut().filter(|it| it.contains(" || ")) {
        *term = format!("({term})");
    }
    Some(terms.join(sign))
}

pub(super) fn negated_if(is_negated: bool, condition: String) -> String {
    if is_negated {
        format!("!({condition})")
    } else {
        condition
    }
}

/// A test that is false if a value is missing or has another type.
pub(super) fn test(expression: &str) -> String {
    format!("isTrue({expression})")
}

/// Whether a field has a value that is not null or empty text.
pub(super) fn exists(map: &str, name: &str) -> String {
    let path = field(map, name);
    format!("isTrue({path} != null) && !isTrue({path} == \"\")")
}

/// A number, also in quotes, as a literal.
pub(super) fn number(json: &Json) -> Option<String> {
    text(json)
        .parse::<serde_json::Number>()
        .ok()
        .map(|it| it.to_string())
}
