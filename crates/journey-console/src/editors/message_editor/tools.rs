//! The formatting buttons and the variable picker. `message.js` makes them work.

use maud::{Html, html};

use crate::widgets::ui::field;

/// The label of a button, and the text that it puts before and after the selection. A start that
/// ends in a space is put before each selected line.
type Format = (&'static str, &'static str, &'static str);

const MARKDOWN: [Format; 7] = [
    ("Bold", "**", "**"),
    ("Italic", "*", "*"),
    ("Heading", "## ", ""),
    ("List", "- ", ""),
    ("Link", "[", "](https://)"),
    ("Button", "[", "](https:// \"button\")"),
    ("Image", "![", "](https://)"),
];
const HTML: [Format; 3] = [
    ("Bold", "<strong>", "</strong>"),
    ("Italic", "<em>", "</em>"),
    ("Link", "<a href=\"https://\">", "</a>"),
];
/// The variables that are signed links, with their labels.
pub(super) const LINKS: [(&str, &str); 3] = [
    ("confirm_url", "Confirmation link"),
    ("unsubscribe_url", "Unsubscribe page"),
    ("preferences_url", "Preference center"),
];

/// The buttons for the body in the field `key`.
pub(super) fn formatting(key: &str) -> Html {
    let formats: &[Format] = match key {
        "markdown" => &MARKDOWN,
        "html" | "mjml" => &HTML,
        _ => return html! {},
    };
    html! { div.formatting.needs-script role="group" aria-label="Formatting" {
        @for (label, before, after) in formats {
            button type="button" data-format=(key) data-before=(before) data-after=(after) {
                (label)
            }
        }
    } }
}

/// Inserts a trait with a fallback, or a link, at the cursor.
pub(super) fn variable_picker(traits: &[&str]) -> Html {
    let first = ["first_name", "name"]
        .into_iter()
        .find(|it| traits.contains(it));
    let variables = html! { select #variable {
        @if !traits.is_empty() { optgroup label="Traits" { @for name in traits {
            option value=(trait_path(name)) selected[first == Some(*name)] data-fallback { (name) }
        } } }
        optgroup label="Customer" { option value="customer.id" { "Customer id" } }
        optgroup label="Links" { @for (path, label) in LINKS { option value=(path) { (label) } } }
    } };
    let fallback = html! { input #fallback data-enter="insert-variable" placeholder="if missing"; };
    html! {
        div.row.with-button.needs-script role="group" aria-label="Personalization" {
            (field("Variable", "", &variables))
            (field("Fallback", "", &fallback))
            button #insert-variable type="button" { "Insert variable" }
        }
        p.hint.no-script {
            "To insert a trait, write "
            code { "{{ customer.traits.first_name | default(\"there\") }}" } "."
        }
    }
}

/// How a template reads a trait.
pub(super) fn trait_path(name: &str) -> String {
    let is_word = name
        .chars()
        .all(|it| it.is_ascii_alphanumeric() || it == '_');
    if is_word && name.starts_with(|it: char| !it.is_ascii_digit()) {
        format!("customer.traits.{name}")
    } else {
        format!("customer.traits[{}]", serde_json::Value::from(name))
    }
}
