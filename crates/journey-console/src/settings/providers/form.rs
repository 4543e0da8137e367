//! The form of a provider, and the settings that it submits.

use std::collections::BTreeMap;

use journey_client::{ClientError, wire};
use maud::{Markup, html};

use super::SAVE;
use super::presets::{Control, Field, Preset};
use crate::fault::Fault;
use crate::ui;
use crate::visit::Sent;

/// The name of the checkboxes that remove stored secrets.
const REMOVE: &str = "remove";

/// After an error, `data-enhance` leaves the page as it is, so no secret needs to be sent back.
pub(super) fn render(preset: &Preset, connector: &wire::Connector) -> Markup {
    html! { form.panel.fields method="post" action=(SAVE) data-enhance {
        h2 { "Connection" }
        input type="hidden" name="preset" value=(preset.id);
        input type="hidden" name="version" value=(connector.version);
        @if connector.version == 0 {
            (ui::field("Name", "Lower-case letters, digits and underscores. You cannot change it later.", &html! {
                input name="name" value=(preset.id) required autocomplete="off";
            }))
        } @else {
            input type="hidden" name="name" value=(connector.name);
        }
        @for field in preset.fields { (control(field, connector)) }
        details {
            summary { "Advanced" }
            div.fields { @for field in preset.advanced_fields() { (control(field, connector)) } }
        }
        button.first { "Save" }
    } }
}

fn control(field: &Field, connector: &wire::Connector) -> Markup {
    let stored = connector.settings.get(field.key);
    let value = stored.map_or("", String::as_str);
    let has_secret = field.control == Control::Secret && stored.is_some();
    let input = match field.control {
        Control::Choice(options) => ui::select(field.key, options, value),
        Control::Text => html! {
            input name=(field.key) value=(value) required[field.is_required] autocomplete="off";
        },
        Control::Secret => html! {
            input type="password" name=(field.key) required[field.is_required && !has_secret]
                placeholder=[has_secret.then_some("Saved. Leave empty to keep it.")] autocomplete="new-password";
        },
    };
    html! {
        (ui::field(field.label, field.hint, &input))
        @if has_secret && !field.is_required {
            label {
                input type="checkbox" name=(REMOVE) value=(field.key);
                " Remove saved value" span.visually-hidden { " of " (field.label) }
            }
        }
    }
}

/// Applies the form to the current settings, so that keys without a field stay.
pub(super) fn settings(
    preset: &Preset,
    sent: &Sent,
    mut settings: BTreeMap<String, String>,
) -> BTreeMap<String, String> {
    let fields = preset.all_fields().map(|it| (it.key, sent.field(it.key)));
    for (key, value) in fields.chain([("kind", preset.kind), ("provider", preset.provider)]) {
        if value.is_empty() && sent.all(REMOVE).any(|it| it == key) {
            settings.remove(key);
        } else {
            settings.insert(key.to_owned(), value.to_owned());
        }
    }
    settings
}

/// Names each invalid setting by its label.
pub(super) fn fault(preset: &Preset, error: ClientError) -> Fault {
    let violations = error.violations();
    if violations.is_empty() {
        return error.into();
    }
    let labels = || (preset.all_fields().map(|it| (it.key, it.label))).chain([("name", "Name")]);
    let lines = violations.into_iter().map(|(key, mut problem)| {
        for (key, label) in labels() {
            problem = problem.replace(&format!("`{key}`"), &format!("“{label}”"));
        }
        let label = labels().find(|it| it.0 == key).map_or(&*key, |it| it.1);
        format!("{label}: {problem}.")
    });
    Fault::unusable(lines.collect::<Vec<_>>().join("\n"))
}

#[cfg(test)]
mod tests {
    use super::super::presets::PRESETS;
    use super::*;

    #[test]
    fn a_form_keeps_other_keys_and_finds_its_preset_again() {
        let stored = [("password", ""), ("timeout", "5s")];
        let stored = stored.map(|(key, value)| (key.to_owned(), value.to_owned()));
        let sent = Sent::of(vec![(REMOVE.to_owned(), "password".to_owned())]);
        let edited = settings(&PRESETS[0], &sent, stored.into());
        assert!(edited["timeout"] == "5s" && !edited.contains_key("password"));
        for preset in PRESETS {
            let created = settings(preset, &sent, BTreeMap::new());
            assert_eq!(Preset::of(&created).unwrap().id, preset.id);
        }
    }
}
