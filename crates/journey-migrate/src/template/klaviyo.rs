//! The variables, tags and filters of Klaviyo's Django templates.

use super::operand::{Operand, TRAITS, Type, field};
use super::writer::Outcome;

/// Whether a tag is typical of Klaviyo.
pub(super) fn is_sign(tag: &str) -> bool {
    let signs = [
        "person.",
        "person|",
        "organization.",
        "|lookup",
        "|default:",
        "floatformat",
        "forloop.counter",
    ];
    let name = tag.split(' ').next().unwrap_or_default();
    signs.iter().any(|it| tag.contains(it)) || name == "elif" || self::tag(name, "").is_some()
}

/// The equivalent of a variable. `None` if it may be a trait.
pub(super) fn variable(name: &str) -> Outcome<Option<&'static str>> {
    Ok(Some(match name {
        "person" => TRAITS,
        "event" => "entry.properties",
        "first_name" => "customer.traits.first_name",
        "last_name" => "customer.traits.last_name",
        "email" => "customer.traits.email",
        "phone_number" => "customer.traits.phone",
        "organization" => return Err("the brand has no such field; write it as text".to_owned()),
        "feeds" | "catalog_item" | "object" => return Err(format!("`{name}` has no equivalent")),
        _ => return Ok(None),
    }))
}

/// The column in which Klaviyo exports a profile property.
pub(crate) fn column_of(property: &str) -> &str {
    match property {
        "$region" => "State / Region",
        "$zip" => "Zip Code",
        _ => property,
    }
}

/// The brand's field for a field of `organization`.
pub(super) fn organization_field(name: &str) -> Option<&'static str> {
    match name {
        "name" => Some("name"),
        "full_address" => Some("address"),
        "url" => Some("website"),
        _ => None,
    }
}

pub(super) fn tag(name: &str, markup: &str) -> Option<String> {
    let (variable, label) = match name.trim_end_matches("_link") {
        "unsubscribe" => ("unsubscribe_url", "Unsubscribe"),
        "manage_preferences" => ("preferences_url", "Manage Preferences"),
        "web_view" => ("browser_url", "View in Your Browser"),
        "current_year" => return Some("{{ now | date(\"%Y\") }}".to_owned()),
        _ => return None,
    };
    let own = markup.strip_circumfix(['"', '\''], ['"', '\'']);
    let label = if markup.is_empty() {
        label
    } else {
        own.filter(|it| !it.contains('{'))?
    };
    Some(if name.ends_with("_link") {
        format!("{{{{ {variable} }}}}")
    } else {
        format!("<a href=\"{{{{ {variable} }}}}\">{label}</a>")
    })
}

pub(super) fn filter(value: Operand, name: &str, arguments: &[Operand]) -> Outcome<Operand> {
    Ok(match (name, arguments) {
        ("default", [fallback]) => {
            let filter = format!("default({}, true)", fallback.code);
            let is_name = fallback.kind == Type::Text && value.kind == Type::Text;
            let kind = if is_name { Type::Text } else { Type::Unknown };
            value.including(fallback).pipe(&filter, kind)
        }
        ("lookup", [key]) => match key
            .as_text()
            .filter(|_| value.code == TRAITS || value.code == "entry.properties")
        {
            Some(name) if value.code == TRAITS => Operand::data(field(TRAITS, column_of(name))),
            Some(name) => Operand::data(field(&value.code, name)),
            None => value.pipe(&format!("get({})", key.code), Type::Unknown),
        },
        ("upper" | "lower" | "title", []) => value.text().pipe(name, Type::Text),
        ("first" | "last", []) => value
            .pipe("or_else(\"\")", Type::Unknown)
            .pipe(name, Type::Unknown),
        ("length", []) => value.pipe("or_else(\"\") | length", Type::Number),
        ("join", [separator]) => {
            let filter = format!("joined({})", separator.clone().text().code);
            value.including(separator).pipe(&filter, Type::Text)
        }
        ("floatformat", [places]) if let Some(n_places @ 0..=9) = places.as_integer() => {
            value.pipe(&format!("decimals({n_places})"), Type::Text)
        }
        ("floatformat", _) => return Err("use `number(2)` or `money(\"USD\")`".to_owned()),
        _ => return Err(format!("the filter `{name}` has no exact equivalent")),
    })
}
