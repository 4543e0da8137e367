//! The form of a provider, and the settings that it submits.

use std::collections::BTreeMap;

use journey_client::{ClientError, wire};
use journey_delivery::{FormField, Key, ValueType};
use maud::{Html, html};

use super::presets::ProviderPreset;
use crate::routes;
use crate::shell::fault::Fault;
use crate::shell::visit::Sent;
use crate::widgets::ui;

/// The name of the checkboxes that remove stored secrets.
const REMOVE: &str = "remove";

/// After an error, `data-enhance` leaves the page as it is, so no secret needs to be sent back.
pub(super) fn render(provider: ProviderPreset, connector: &wire::Connector) -> Html {
    let preset = provider.preset;
    let fields = provider.fields();
    let controls = |is_advanced: bool| {
        html! {
            @for field in fields.iter().filter(|field| field.is_advanced == is_advanced) {
                (control(field, &hint(&field.key, &fields), connector))
            }
        }
    };
    html! { form.panel.fields method="post" action=(routes::PROVIDER_SAVE) data-enhance {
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
        (controls(false))
        details {
            summary { "Advanced" }
            div.fields { (controls(true)) }
        }
        button.first { "Save" }
    } }
}

fn control(field: &FormField, hint: &str, connector: &wire::Connector) -> Html {
    let key = &field.key;
    let stored = connector.settings.get(key.name);
    let value = stored.map_or("", String::as_str);
    let has_secret = key.is_secret() && stored.is_some();
    let input = if key.is_secret() {
        html! {
            input type="password" name=(key.name) required[field.is_required && !has_secret]
                placeholder=[has_secret.then_some("Saved. Leave empty to keep it.")] autocomplete="new-password";
        }
    } else if !key.choices.is_empty() {
        select(key, value)
    } else if matches!(key.value_type, ValueType::Certificates | ValueType::Toml) {
        html! {
            textarea.code name=(key.name) rows="4" required[field.is_required] spellcheck="false"
                placeholder=[key.example] { "\n" (value) }
        }
    } else {
        html! {
            input name=(key.name) value=(value) required[field.is_required] autocomplete="off"
                placeholder=[key.default.map(|default| default.trim_matches('"'))];
        }
    };
    html! {
        (ui::field(key.label, hint, &input))
        @if has_secret && !field.is_required {
            label {
                input type="checkbox" name=(REMOVE) value=(key.name);
                " Remove saved value" span.visually-hidden { " of " (key.label) }
            }
        }
    }
}

/// The default choice submits an empty value, unless it is stored. Saving then changes nothing.
fn select(key: &Key, selected: &str) -> Html {
    let mut options = key.choices.to_vec();
    if let Some((default, _)) = options.first_mut()
        && *default != selected
    {
        *default = "";
    }
    ui::select(key.name, &options, selected)
}

fn hint(key: &Key, fields: &[FormField]) -> String {
    let mut hint = with_labels(key.help, fields).replace('`', "");
    if key.value_type == ValueType::List {
        hint.push_str(" Separate them with commas, or leave empty for the provider's default.");
    }
    hint
}

/// Replaces the keys in a text with their labels.
fn with_labels(text: &str, fields: &[FormField]) -> String {
    let mut text = text.to_owned();
    for FormField { key, .. } in fields {
        text = text.replace(&format!("`{}`", key.name), &format!("“{}”", key.label));
    }
    text
}

/// Applies the form to the current settings, so that keys without a field stay.
pub(super) fn settings(
    provider: ProviderPreset,
    sent: &Sent,
    mut settings: BTreeMap<String, String>,
) -> BTreeMap<String, String> {
    let names = provider.fields().into_iter().map(|field| field.key.name);
    let entered = names.map(|name| (name, sent.field(name)));
    let fixed = [
        ("kind", provider.kind.name),
        ("provider", provider.preset.provider),
    ];
    for (key, value) in entered.chain(fixed) {
        if value.is_empty() && sent.all(REMOVE).any(|it| it == key) {
            settings.remove(key);
        } else {
            settings.insert(key.to_owned(), value.to_owned());
        }
    }
    settings
}

/// Names each invalid setting by its label.
pub(super) fn fault(provider: ProviderPreset, error: ClientError) -> Fault {
    let violations = error.violations();
    if violations.is_empty() {
        return error.into();
    }
    let fields = provider.fields();
    let lines = violations.into_iter().map(|(name, problem)| {
        let label = match fields.iter().find(|field| field.key.name == name) {
            Some(field) => field.key.label,
            None if name == "name" => "Name",
            None => &name,
        };
        format!("{label}: {}.", with_labels(&problem, &fields))
    });
    Fault::bad_request(lines.collect::<Vec<_>>().join("\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn smtp() -> ProviderPreset {
        ProviderPreset::of(&[("kind".to_owned(), "smtp".to_owned())].into()).unwrap()
    }

    #[test]
    fn a_form_keeps_other_keys_and_finds_its_preset_again() {
        let stored = [("password", ""), ("oauth.scope", "mail")];
        let stored = stored.map(|(key, value)| (key.to_owned(), value.to_owned()));
        let sent = Sent::of(vec![(REMOVE.to_owned(), "password".to_owned())]);
        let edited = settings(smtp(), &sent, stored.into());
        assert!(edited["oauth.scope"] == "mail" && !edited.contains_key("password"));
        for provider in ProviderPreset::all() {
            let created = settings(provider, &sent, BTreeMap::new());
            let found = ProviderPreset::of(&created).unwrap();
            assert_eq!(found.preset.id, provider.preset.id);
        }
    }

    #[test]
    fn a_form_shows_the_stored_certificate_and_choice() {
        let stored = [("ca", "first\nsecond"), ("tls", "starttls")];
        let connector = wire::Connector {
            settings: stored
                .map(|(key, value)| (key.to_owned(), value.to_owned()))
                .into(),
            ..Default::default()
        };
        let html = render(smtp(), &connector).into_string();
        assert!(html.contains("first\nsecond</textarea>"), "{html}");
        assert!(
            html.contains(r#"value="starttls" selected>STARTTLS"#),
            "{html}"
        );
    }
}
