//! Unicode normalization. For example, `é` can be one code point or two, and both look the same.

use std::borrow::Cow;
use std::collections::BTreeMap;

use unicode_normalization::{IsNormalized, UnicodeNormalization as _, is_nfc_quick};

use crate::value::Value;

/// The text in Unicode's composed form (NFC).
#[must_use]
pub fn nfc(text: &str) -> Cow<'_, str> {
    if text.is_ascii() || is_nfc_quick(text.chars()) == IsNormalized::Yes {
        Cow::Borrowed(text)
    } else {
        Cow::Owned(text.nfc().collect())
    }
}

/// The name of an event or a property in NFC, without the spaces around it.
#[must_use]
pub fn normalized_name(name: &str) -> Cow<'_, str> {
    nfc(name.trim())
}

/// Removes the spaces around the names of an event's properties, and converts all names to NFC. If
/// a name comes with and without spaces, the latter wins. A second call must not rename a property,
/// because the first one's result has been authorized.
pub fn normalize_names(fields: &mut BTreeMap<String, Value>) {
    let padded: Vec<_> = fields
        .extract_if(.., |name, _| name.trim().len() < name.len())
        .collect();
    for (name, value) in padded {
        fields.entry(name.trim().to_owned()).or_insert(value);
    }
    names_in_nfc(fields);
}

/// Normalizes field names to NFC recursively, and leaves values unchanged. A name that would
/// collide with another keeps its original form, so that no field is lost.
fn names_in_nfc(fields: &mut BTreeMap<String, Value>) {
    fields.values_mut().for_each(names_inside_in_nfc);
    let is_other = |name: &&String| matches!(nfc(name), Cow::Owned(composed) if composed != **name);
    let others: Vec<String> = fields.keys().filter(is_other).cloned().collect();
    for name in others {
        let composed = nfc(&name).into_owned();
        if !fields.contains_key(&composed)
            && let Some(value) = fields.remove(&name)
        {
            fields.insert(composed, value);
        }
    }
}

fn names_inside_in_nfc(value: &mut Value) {
    match value {
        Value::Map(fields) => names_in_nfc(fields),
        Value::List(items) => items.iter_mut().for_each(names_inside_in_nfc),
        Value::Null
        | Value::Bool(_)
        | Value::Int(_)
        | Value::Double(_)
        | Value::Text(_)
        | Value::Time(_) => {}
    }
}

#[cfg(test)]
mod tests;
