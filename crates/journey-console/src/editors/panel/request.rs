//! The controls of the HTTP request of a `call` step. Nested JSON stays read-only.

use journey_edit::Value;

use super::controls::{field, number};
use super::form::Form;
use super::rows::{NAME, Rows, VALUE};

const METHODS: [(&str, &str); 6] = [
    ("", "Automatic"),
    ("GET", "GET"),
    ("POST", "POST"),
    ("PUT", "PUT"),
    ("PATCH", "PATCH"),
    ("DELETE", "DELETE"),
];
const BODIES: [(&str, &str); 4] = [
    ("none", "None"),
    ("json", "JSON"),
    ("form", "Form"),
    ("body", "Text"),
];

/// The request of a step that has just become an HTTP call.
pub(super) fn new() -> Value {
    Value::map([("path", "/".into())])
}

pub(super) fn controls(form: &mut Form<'_>) {
    let hint = "Automatic is POST with a body, and GET without one.";
    form.choice(field("method", "Method").hint(hint), &METHODS);
    let hint = "Follows the connector's URL, such as /contacts/{{ customer.id }}.";
    form.text(field("path", "Path").hint(hint));
    parameters(form, "query", "Query parameter");
    parameters(form, "headers", "Header");
    let (shown, chosen) = form.select_variant("Body type", &BODIES);
    match shown {
        "json" | "form" => parameters(form, shown, "Field"),
        "body" => template(form, shown, "Body"),
        _ => {}
    }
    if let Some(key) = chosen {
        let old = form
            .value
            .remove(shown)
            .filter(|it| !it.entries().is_empty());
        match key {
            "json" | "form" => {
                let first = || Value::map([("name", "".into())]);
                form.write(key, Some(old.unwrap_or_else(first)));
            }
            "body" => form.write(key, Some("".into())),
            _ => {}
        }
    }
    let hint = "Keeps customer data from becoming a mention or a link.";
    let escape = field("escape", "Escape for Slack").hint(hint);
    form.toggle(escape, "slack".into());
}

fn parameters(form: &mut Form<'_>, key: &str, noun: &str) {
    let rows = Rows::named(key, noun, "name", "".into());
    form.entries(&rows, |row| {
        row.text(field(NAME, "Name").required());
        template(row, VALUE, "Value");
    });
}

/// A template of one or more lines. A number or a boolean keeps its type if it can.
fn template(form: &mut Form<'_>, key: &str, label: &str) {
    let Some(shown) = form.scalar(key) else {
        return;
    };
    let changed = if key == "body" || shown.contains('\n') {
        // Browsers drop a line break at the start.
        form.multiline(field(key, label), shown.trim_start_matches('\n'))
    } else {
        form.input(field(key, label), &shown)
    };
    let Some(text) = changed else {
        return;
    };
    let was_text = matches!(form.value.get(key), Some(Value::Text(_)));
    let typed = number(text).or_else(|| text.parse().ok().map(Value::Bool));
    let value = typed.filter(|_| !was_text);
    let value = value.unwrap_or_else(|| text.into());
    form.write(key, Some(value));
}
