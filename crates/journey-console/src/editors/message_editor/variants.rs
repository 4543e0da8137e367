//! The variants of a content document: their names, and adding and removing them.

use journey_edit::Value;
use journey_types::ChannelKind;

use crate::shell::fault::Fault;

/// The text of a field. It is empty if the field is missing.
pub(crate) fn text_of(map: &Value, key: &str) -> String {
    map.get(key).map(Value::scalar_text).unwrap_or_default()
}

pub(crate) fn all(content: &Value) -> &[Value] {
    content.get("variants").map_or(&[], Value::items)
}

pub(super) fn get(content: &Value, idx: usize) -> Result<&Value, Fault> {
    all(content).get(idx).ok_or_else(missing)
}

pub(super) fn get_mut(content: &mut Value, idx: usize) -> Result<&mut Value, Fault> {
    let variants = content.get_mut("variants").ok_or_else(missing)?;
    variants.items_mut().get_mut(idx).ok_or_else(missing)
}

fn missing() -> Fault {
    Fault::not_found("This variant does not exist. Open the message again.")
}

/// A variant without text. An email starts in the visual editor.
pub(crate) fn blank(channel: &str, kind: ChannelKind) -> Value {
    let keys: &[&str] = if kind == ChannelKind::Email {
        &["subject", "mjml"]
    } else {
        &["body"]
    };
    let mut variant = Value::map([("channel", channel.into())]);
    for key in keys {
        variant.set(key, "".into());
    }
    variant
}

/// A content document with one blank email.
pub(crate) fn blank_content(id: &str) -> Value {
    let variants = vec![blank("email", ChannelKind::Email)];
    Value::map([("content", id.into()), ("variants", variants.into())])
}

pub(crate) fn channel_name(channel: &str) -> &str {
    match channel {
        "email" => "Email",
        "sms" => "SMS",
        "push" => "Push",
        "whatsapp" => "WhatsApp",
        other => other,
    }
}

/// Such as `Email · de`.
pub(crate) fn name_of(variant: &Value) -> String {
    let mut parts = identity(variant).to_vec();
    parts[0] = channel_name(&parts[0]).to_owned();
    parts.retain(|part| !part.is_empty());
    parts.join(" · ")
}

/// The fields in which two variants of a content must differ.
fn identity(variant: &Value) -> [String; 4] {
    ["channel", "locale", "tone", "stage"].map(|key| text_of(variant, key))
}

/// Adds a variant for a language, or for all languages if `locale` is empty. Returns its index.
pub(super) fn add(content: &mut Value, mut variant: Value, locale: &str) -> Result<usize, Fault> {
    match locale.trim() {
        "" => drop(variant.remove("locale")),
        locale => {
            let later = ["subject", "title", "markdown", "mjml", "html", "body"];
            variant.set_before("locale", language_tag(locale)?.into(), &later);
        }
    }
    let mut variants = all(content).to_vec();
    if variants.iter().any(|it| identity(it) == identity(&variant)) {
        return Err(Fault::bad_request(format!(
            "The variant “{}” already exists. Choose another channel or language.",
            name_of(&variant)
        )));
    }
    variants.push(variant);
    let idx = variants.len() - 1;
    content.set("variants", variants.into());
    Ok(idx)
}

pub(super) fn remove(content: &mut Value, idx: usize) -> Result<(), Fault> {
    let mut variants = all(content).to_vec();
    if variants.len() < 2 || idx >= variants.len() {
        return Err(Fault::bad_request("A message needs at least one variant."));
    }
    variants.remove(idx);
    content.set("variants", variants.into());
    Ok(())
}

fn language_tag(locale: &str) -> Result<String, Fault> {
    journey_content::canonical_locale(locale).ok_or_else(|| {
        Fault::bad_request(format!(
            "“{locale}” is not a language code. Enter a code such as de, fr or pt-BR."
        ))
    })
}
