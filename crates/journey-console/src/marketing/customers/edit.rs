//! Edits a customer's traits. The changes are sent as one `identify` event.

use std::collections::BTreeMap;

use journey_client::wire::CustomerEvent;
use journey_model::Normaliser;
use journey_types::{
    ID_PROPERTIES, IDENTIFY, Value, email, imported_trait_name, json_of_map, read_json, trait_key,
};
use maud::{Html, html};

use super::list::{plain, traits};
use super::{changes, names, one};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::capitalized;
use crate::widgets::ui::{field, heading, select};

/// The traits that always have a field, with their check and an example.
const ADDRESSES: [(&str, Normaliser, &str); 2] = [
    ("email", Normaliser::Email, "ann@example.org"),
    ("phone", Normaliser::Phone, "+14155550131"),
];
const TYPES: [(&str, &str); 3] = [
    ("text", "Text"),
    ("number", "Number"),
    ("flag", "Yes or no"),
];

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let customer = one::read(&app, &visit).await?;
    let mut shown = BTreeMap::from(ADDRESSES.map(|(name, ..)| (name.to_owned(), Value::text(""))));
    shown.extend(traits(&customer));
    let title = format!("Edit {}", names::name(&customer));
    let subtitle = "Clear a field to remove its trait. A change can start a journey.";
    let main = html! { div.import {
        (heading(&title, subtitle, &html! {}))
        form.panel.fields method="post" data-enhance {
            input type="hidden" name="shown" value=(json_of_map(&shown));
            @for (idx, (name, value)) in shown.iter().enumerate() {
                (field(&capitalized(name), if tags(value).is_some() { "Separate the items with commas." } else { "" }, &control(&format!("value.{idx}"), value)))
            }
            fieldset {
                legend { "Add a trait" }
                div.row {
                    (field("Trait name", "", &html! { input name="new.name" autocomplete="off"; }))
                    (field("Type", "", &select("new.type", &TYPES, "text")))
                    (field("Value", "", &html! { input name="new.value" autocomplete="off"; }))
                }
            }
            div.actions {
                button.first { "Save profile" }
                a.button href=(routes::customer(&customer.workspace, &customer.customer_id)) { "Cancel" }
            }
        }
    } };
    Ok(Page::new(Section::Customers, title, main).help("docs/journeys/console.md#customers"))
}

fn control(name: &str, value: &Value) -> Html {
    let text = text_of(value);
    html! {
        @if matches!(value, Value::Bool(_)) {
            (select(name, &[("true", "Yes"), ("false", "No"), ("", "Not set")], &text))
        } @else if text.contains('\n') {
            // A browser drops the first line break.
            textarea name=(name) rows="3" { "\n" (text) }
        } @else {
            input name=(name) value=(text) autocomplete="off";
        }
    }
}

/// A list of texts as `a, b`, unless that form would lose an item's boundaries.
fn tags(value: &Value) -> Option<String> {
    let Value::List(items) = value else {
        return None;
    };
    let is_simple = |text: &&str| !text.is_empty() && text.trim() == *text && !text.contains(',');
    let texts = items.iter().map(|item| item.as_text().filter(is_simple));
    Some(texts.collect::<Option<Vec<_>>>()?.join(", "))
}

/// The text that a browser returns for a value that was not edited.
fn text_of(value: &Value) -> String {
    let text = tags(value).unwrap_or_else(|| plain(value));
    let text = text.replace("\r\n", "\n");
    text.replace('\r', "\n").replace('\0', "\u{fffd}")
}

pub(super) async fn save(app: App, sent: Sent) -> Result<Done, Fault> {
    let changed = changed_traits(&sent)?;
    // An event would create an erased customer again.
    let customer = one::read(&app, &sent.visit).await?;
    let next = routes::customer(&customer.workspace, &customer.customer_id);
    if changed.is_empty() {
        return Ok(Done::success(next, "Nothing was changed."));
    }
    let event = CustomerEvent {
        name: IDENTIFY.to_owned(),
        properties_json: json_of_map(&changed),
        ..Default::default()
    };
    match changes::record(&app, &sent.visit, event).await? {
        None => Ok(Done::success(next, "The profile was saved.")),
        Some(reason) => Err(Fault::bad_request(format!(
            "The profile was not saved: {reason}"
        ))),
    }
}

/// The traits that differ from those that the form showed. All others may have changed since then,
/// and must not be overwritten.
pub(super) fn changed_traits(sent: &Sent) -> Result<BTreeMap<String, Value>, Fault> {
    let Ok(Value::Map(shown)) = read_json(sent.field("shown")) else {
        return Err(Fault::bad_request("The form is invalid. Reload the page."));
    };
    let mut changed = BTreeMap::new();
    for (idx, (name, old)) in shown.iter().enumerate() {
        let key = format!("value.{idx}");
        if let Some(typed) = sent.all(&key).next().filter(|it| *it != text_of(old)) {
            changed.insert(name.clone(), parse(name, typed, old)?);
        }
    }
    match [
        sent.field("new.name").trim(),
        sent.field("new.value").trim(),
    ] {
        ["", ""] => {}
        ["", _] | [_, ""] => {
            return Err(Fault::bad_request(
                "Enter a name and a value for the new trait.",
            ));
        }
        [name, typed] => {
            let like = match sent.field("new.type") {
                "number" => Value::Int(0),
                "flag" => Value::Bool(false),
                _ => Value::text(""),
            };
            let name = existing_or_standard(name, &shown);
            changed.insert(name.clone(), parse(&name, typed, &like)?);
        }
    }
    Ok(changed)
}

/// The trait that a typed name such as “First name” means.
fn existing_or_standard(name: &str, shown: &BTreeMap<String, Value>) -> String {
    let standard = imported_trait_name(name);
    let is_meant = |other: &&String| trait_key(other) == trait_key(name);
    match shown.keys().find(is_meant) {
        Some(existing) => existing.clone(),
        None if standard.is_empty() => name.to_owned(),
        None => standard,
    }
}

/// The typed text as a value of the same type as `like`. Null removes the trait.
fn parse(name: &str, typed: &str, like: &Value) -> Result<Value, Fault> {
    let typed = typed.trim();
    let invalid = |expected: &str| {
        let label = capitalized(name);
        Fault::bad_request(format!("{label} cannot be “{typed}”. Enter {expected}."))
    };
    if ID_PROPERTIES.contains(&name) {
        let text = format!("`{name}` is reserved for merging customers. Choose another name.");
        return Err(Fault::bad_request(text));
    }
    if typed.is_empty() {
        return Ok(Value::Null);
    }
    if let Some((_, check, example)) = ADDRESSES.iter().find(|it| it.0 == name) {
        // A phone number needs its country code.
        let is_complete = |address: &String| {
            let is_single = name != "email" || email::domain_of(address).is_some();
            is_single && !address.contains(' ') && address.contains(['@', '+'])
        };
        let valid = check.normalise(typed).filter(is_complete);
        let valid = valid.map(|_| Value::text(typed));
        return valid.ok_or_else(|| invalid(&format!("an address such as {example}")));
    }
    match like {
        Value::Null | Value::Text(_) | Value::Time(_) => Ok(Value::text(typed)),
        Value::Int(_) | Value::Double(_) => {
            let mut number = Value::decimal(typed);
            if matches!(like, Value::Double(_)) {
                number = number.and_then(Value::nearest_double);
            }
            number.ok_or_else(|| invalid("a number such as 12.5"))
        }
        Value::Bool(_) => match typed.to_lowercase().as_str() {
            "yes" | "true" => Ok(Value::Bool(true)),
            "no" | "false" => Ok(Value::Bool(false)),
            _ => Err(invalid("yes or no")),
        },
        Value::List(_) if tags(like).is_some() => {
            let items = typed.split(',').map(str::trim).filter(|it| !it.is_empty());
            Ok(Value::List(items.map(Value::text).collect()))
        }
        Value::List(_) | Value::Map(_) => read_json(typed).map_err(|_| invalid("valid JSON")),
    }
}
