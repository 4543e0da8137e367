//! The controls for the topics of a policy, and for the rules that refer to topics.

use std::collections::BTreeMap;

use journey_edit::{Value, id_from_title};
use journey_model::{Catalog, SERVICE_PURPOSE, TRACKING_PURPOSE};
use maud::html;

use super::controls::field;
use super::form::{Form, text_list};
use super::rows::{NAME, Rows, VALUE};

/// Starts the id of a row that has no name yet.
const UNNAMED: &str = "new_topic";

/// The id for a new topic with this name.
pub(crate) fn id_of(name: &str, is_taken: impl Fn(&str) -> bool) -> String {
    // Different names can have the same transliteration. For other names, a taken id is a duplicate.
    let is_generic = !name.contains(|c: char| c.is_ascii_alphanumeric());
    id_from_title(name, |id| {
        [SERVICE_PURPOSE, TRACKING_PURPOSE].contains(&id) || (is_generic && is_taken(id))
    })
}

/// The rows of the policy's topics, and the default topic. `published` is the workspace's catalog.
pub(super) fn controls(form: &mut Form<'_>, published: &Catalog) {
    let rows = Rows::named(
        "purposes",
        "Topic",
        UNNAMED,
        Value::map([("default", "denied".into())]),
    );
    // Tracking has its own switch, so its purpose has no row.
    let all = form.value.get(rows.key).cloned().unwrap_or_default();
    let tracking = form
        .value
        .get_mut(rows.key)
        .and_then(|purposes| purposes.remove(TRACKING_PURPOSE));
    let shown = form.value.get(rows.key).cloned().unwrap_or_default();
    form.entries(&rows, |form| row(form, published, &shown));
    if let Some(tracking) = tracking {
        let mut edited = form.value.get(rows.key).cloned().unwrap_or_default();
        let is_changed = edited != shown;
        edited.set(TRACKING_PURPOSE, tracking);
        form.write(rows.key, Some(if is_changed { edited } else { all }));
    }
    let topics = available(form, published);
    let others = topics.iter().filter(|(id, _)| shown.get(id).is_none());
    let others: Vec<&str> = others.map(|(_, label)| label.as_str()).collect();
    if !others.is_empty() {
        form.show(
            &html! { p.hint { "Also available, but not set here: " (others.join(", ")) "." } },
        );
    }
    let mut options = vec![("", "Not set")];
    options.extend(
        topics
            .iter()
            .map(|(id, label)| (id.as_str(), label.as_str())),
    );
    let hint = "For journeys that name no topic. Without it, they need no opt-in.";
    form.choice(
        field("default_purpose", "Default topic").hint(hint),
        &options,
    );
}

/// The first name of a topic gives it its id. Later names change only the label.
fn row(form: &mut Form<'_>, published: &Catalog, rows: &Value) {
    const DEFAULTS: [(&str, &str); 2] = [
        ("denied", "Only customers who opt in"),
        ("granted", "Everyone who has not opted out"),
    ];
    form.cover(&[NAME]);
    let id = form.text_of(NAME);
    let is_unnamed = id.starts_with(UNNAMED) && published.topics.get(&id).is_none();
    let (fallback, hint) = if is_unnamed {
        ("", "Customers see this name.".to_owned())
    } else {
        let label = published.topics.label(&id, None).unwrap_or(&id);
        (
            label,
            format!("Customers see this name. The ID stays {id}."),
        )
    };
    form.nested(VALUE, |topic| {
        label(topic, fallback, &hint);
        topic.choice(field("default", "Applies to").required(), &DEFAULTS);
        let hint = "The preference center shows it only after a customer has chosen it.";
        topic.toggle(field("hidden", "Hidden").hint(hint), Value::Bool(true));
    });
    if let Some(name) = form
        .value
        .get(VALUE)
        .and_then(default_label)
        .filter(|_| is_unnamed)
    {
        let id = id_of(name, |id| {
            rows.get(id).is_some() || published.topics.get(id).is_some()
        });
        form.write(NAME, Some(id.into()));
    }
}

/// One name, or a row for each language.
fn label(topic: &mut Form<'_>, fallback: &str, hint: &str) {
    let is_translated = matches!(topic.value.get("label"), Some(Value::Map(_)));
    if is_translated {
        let rows = Rows::named("label", "Language", "de", "".into()).required();
        topic.entries(&rows, |form| {
            form.row(|form| {
                form.text(field(NAME, "Language code").required());
                form.text(field(VALUE, "Topic name").hint(hint).required());
            });
        });
    } else {
        topic.cover(&["label"]);
        let shown = default_label(&topic.value).unwrap_or(fallback).to_owned();
        if let Some(name) = topic.input(field("label", "Topic name").hint(hint), &shown) {
            let name = name.trim();
            topic.write("label", (!name.is_empty()).then(|| name.into()));
        }
    }
    let switch =
        field("is_translated", "Translate the name").hint("The first language is the default.");
    if let Some(is_translated) = topic.checkbox(switch.switch(), is_translated) {
        let name = Value::from(default_label(&topic.value).unwrap_or(fallback));
        topic.write(
            "label",
            Some(if is_translated {
                Value::map([("en", name)])
            } else {
                name
            }),
        );
    }
}

/// The label of a purpose's rule, or its first translation.
fn default_label(rule: &Value) -> Option<&str> {
    let label = rule.get("label")?;
    let first = label.entries().first().map_or(label, |(_, text)| text);
    first.as_text().filter(|text| !text.is_empty())
}

/// The labels by id of the published topics, and of those in the policy as the form showed it.
fn available(form: &Form<'_>, published: &Catalog) -> BTreeMap<String, String> {
    let mut topics = published.topics.sendable();
    let own = form.surroundings.journey.value.get("purposes");
    for (id, rule) in own.map_or(&[][..], Value::entries) {
        let label = default_label(rule).or_else(|| topics.get(id.as_str()).copied());
        if label.is_some() || !id.starts_with(UNNAMED) {
            topics.insert(id, label.unwrap_or(id));
        }
    }
    topics.retain(|id, _| ![SERVICE_PURPOSE, TRACKING_PURPOSE].contains(id));
    let topics = topics.into_iter();
    topics
        .map(|(id, label)| (id.to_owned(), label.to_owned()))
        .collect()
}

/// A checkbox for each topic and for `service`, which together edit the list of ids in `key`.
pub(super) fn checkboxes(form: &mut Form<'_>, published: &Catalog, key: &str, legend: &str) {
    let listed = form.texts(key);
    let mut topics = available(form, published);
    topics.insert(SERVICE_PURPOSE.to_owned(), "Service messages".to_owned());
    for id in &listed {
        topics
            .entry(id.clone())
            .or_insert_with(|| format!("{id} (unknown topic)"));
    }
    let mut chosen = listed.clone();
    let boxes = form.capture(|form| {
        for (id, label) in &topics {
            match form.checkbox(field(&format!("{key}.{id}"), label), listed.contains(id)) {
                Some(true) => chosen.push(id.clone()),
                Some(false) => chosen.retain(|other| other != id),
                None => {}
            }
        }
    });
    form.show(&html! { fieldset { legend { (legend) } (boxes) } });
    if chosen != listed {
        form.write(key, (!chosen.is_empty()).then(|| text_list(&chosen)));
    }
}
