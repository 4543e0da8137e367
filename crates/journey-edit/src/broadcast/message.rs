//! Changes the message in a content document: all of it, or the subject or body of its email.

use crate::error::EditError;
use crate::value::Value;

/// The fields that hold the body of an email. `body` is the text part of the others.
const BODY_FIELDS: [&str; 4] = ["markdown", "html", "mjml", "body"];

/// Replaces the message of `target`, which keeps its id and its workspace.
pub fn copy_message(source: &Value, target: &mut Value) {
    for key in ["traits", "learn_tones", "variants"] {
        match source.get(key) {
            Some(value) => target.set(key, value.clone()),
            None => drop(target.remove(key)),
        }
    }
}

/// Replaces the subject.
///
/// # Errors
/// Unless the content has exactly one email.
pub fn set_subject(content: &mut Value, subject: &str) -> Result<(), EditError> {
    only_email(content)?.set("subject", subject.into());
    Ok(())
}

/// Replaces the body with one in `format`, such as `markdown`.
///
/// # Errors
/// Unless the content has exactly one email.
pub fn set_body(content: &mut Value, format: &str, body: &str) -> Result<(), EditError> {
    let email = only_email(content)?;
    for field in BODY_FIELDS.into_iter().filter(|field| *field != format) {
        email.remove(field);
    }
    email.set(format, body.into());
    Ok(())
}

/// One text must not overwrite several translations.
fn only_email(content: &mut Value) -> Result<&mut Value, EditError> {
    let variants = content.get_mut("variants").into_iter();
    let variants = variants.flat_map(Value::items_mut);
    let emails = Vec::from_iter(variants.filter(|variant| variant.get("subject").is_some()));
    let n_emails = emails.len();
    let only = emails.into_iter().next().filter(|_| n_emails == 1);
    only.ok_or_else(|| {
        EditError::Invalid(format!(
            "the message has {n_emails} email variants, not one; change it in the console, or \
             publish a content and use that"
        ))
    })
}
