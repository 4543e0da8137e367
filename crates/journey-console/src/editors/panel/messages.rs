//! The controls of the steps that send a message: `message` and `ask`.

use journey_edit::{Document, Value};
use maud::html;

use super::controls::field;
use super::form::Form;
use crate::editors::drafts::{self, Editor};
use crate::widgets::ui::{Icon, icon};

const CHANNELS: [(&str, &str); 3] = [("email", "Email"), ("push", "Push"), ("sms", "SMS")];
const AWAITS: [(&str, &str); 3] = [
    ("granted", "Immediately"),
    ("sent", "When the message is sent"),
    ("delivered", "When the message is delivered"),
];

pub(super) fn message(form: &mut Form<'_>) {
    content(form);
    channels(form);
    form.more(
        "Delivery options",
        &["await", "keep", "placement"],
        |form| {
            form.choice(field("await", "Continue"), &AWAITS);
            form.toggle(
                field("keep", "Send even if the customer exits first"),
                true.into(),
            );
            let best = field("placement", "Use the customer's best channel and hour");
            form.toggle(best, "best".into());
        },
    );
}

pub(super) fn ask(form: &mut Form<'_>) {
    let hint = "Separate traits with commas. The step asks for the first one that is missing.";
    form.words(field("traits", "Traits").hint(hint).required());
    content(form);
    channels(form);
    form.nested("budget", |budget| {
        let old = budget.value.clone();
        budget.number(
            field("max", "Question limit").hint("Across all journeys. Default: 1 in 7 days."),
        );
        budget.duration(field("per", "Limit period"));
        // The two fields are only valid together.
        if budget.value != old && !budget.value.entries().is_empty() {
            for (key, default) in [("max", Value::Int(1)), ("per", "7d".into())] {
                let value = budget.value.get(key).cloned();
                budget.write(key, value.or(Some(default)));
            }
        }
    });
}

fn content(form: &mut Form<'_>) {
    let surroundings = form.surroundings;
    let (id, published) = (form.text_of("content"), &surroundings.suggestions.contents);
    let ids = surroundings.ids("content", published);
    let labels: Vec<String> = ids
        .iter()
        .map(|id| label(&surroundings.documents, id))
        .collect();
    let options: Vec<_> = ids
        .into_iter()
        .zip(labels.iter().map(String::as_str))
        .collect();
    form.choice(field("content", "Content").required().switch(), &options);
    let Some(draft) = surroundings.draft else {
        return;
    };
    if surroundings.ids("content", &[]).contains(&id.as_str()) {
        let url = drafts::address(&draft.id, Editor::Message(&id));
        form.show(
            &html! { div.actions { a.button href=(url) { (icon(Icon::Edit)) "Edit message" } } },
        );
    } else if published.contains(&id) {
        let button = drafts::include_button(draft, "content", &id, "Edit message");
        form.show(&html! { div.actions { (button) } });
    }
}

/// Names a content by its subject, if the draft has one without variables.
fn label(documents: &[Document], id: &str) -> String {
    let contents = documents
        .iter()
        .filter(|it| it.kind == "content" && it.id == id);
    let variants = contents
        .filter_map(|it| it.value.get("variants"))
        .flat_map(Value::items);
    let mut subjects = variants.filter_map(|it| it.get("subject")?.as_text());
    match subjects.find(|subject| !subject.contains('{')) {
        Some(subject) => format!("{subject} ({id})"),
        None => id.to_owned(),
    }
}

/// One drop-down list per channel in order of preference, and an empty one for another fallback.
fn channels(form: &mut Form<'_>) {
    form.cover(&["channels"]);
    let items = form.value.get("channels").map_or(&[][..], Value::items);
    let old: Vec<String> = items.iter().map(Value::scalar_text).collect();
    let mut options = vec![("", "None")];
    options.extend(CHANNELS);
    for channel in &form.surroundings.suggestions.channels {
        if options.iter().all(|(known, _)| *known != channel.as_str()) {
            options.push((channel, channel));
        }
    }
    let mut new: Vec<&str> = Vec::new();
    let mut has_changed = false;
    form.row(|form| {
        for (idx, shown) in old.iter().map(String::as_str).chain([""]).enumerate() {
            let (label, options) = match idx {
                0 => ("Channel".to_owned(), &options[1..]),
                1 => ("Fallback".to_owned(), &options[..]),
                _ => (format!("Fallback {idx}"), &options[..]),
            };
            let chosen = form.select(
                field(&format!("channels.{idx}"), &label).switch(),
                options,
                shown,
            );
            has_changed |= chosen.is_some();
            let channel = chosen.unwrap_or(shown);
            if !channel.is_empty() && !new.contains(&channel) {
                new.push(channel);
            }
        }
    });
    if has_changed {
        form.write(
            "channels",
            Some(Value::List(new.into_iter().map(Value::from).collect())),
        );
    }
}
