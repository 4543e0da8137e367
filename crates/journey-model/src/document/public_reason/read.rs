//! Reads and checks a `public_reason`.

use std::collections::BTreeMap;

use journey_content::canonical_locale;

use super::{PUBLIC_REASON_SIZE_BYTES_MAX, PublicReason};
use crate::reader::{Fields, Form, Reader};
use crate::yaml::{Entry, Node, NodeValue};

impl PublicReason {
    /// Reads a text, or a map from locales to texts.
    pub(crate) fn read(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Self> {
        reader.problems.note_as(node, || [Form::Text, Form::Map]);
        if !matches!(node.value, NodeValue::Map(_)) {
            let (fallback, by_locale) = (read_text(reader, node)?, BTreeMap::new());
            return Some(Self {
                fallback,
                by_locale,
            });
        }
        let entries = Fields::of(node, "a `public_reason`", reader.problems)?.rest();
        if entries.is_empty() {
            let message = "a `public_reason` needs at least one text";
            reader.problems.error_only(node.span.clone(), message);
        }
        let texts = entries.into_iter();
        let texts: Vec<_> = texts
            .filter_map(|it| read_translation(reader, it))
            .collect();
        Some(Self {
            fallback: texts.first()?.1.clone(),
            by_locale: texts.into_iter().collect(),
        })
    }
}

fn read_translation(reader: &mut Reader<'_, '_>, entry: &Entry) -> Option<(String, String)> {
    let locale = canonical_locale(&entry.key.text).map(|it| it.to_lowercase());
    if locale.is_none() {
        let message = format!("`{}` is not a locale", entry.key.text);
        let advice = "write a locale such as `en` or `de-AT`; the first text is the default";
        let span = entry.key.span.clone();
        reader.problems.error(span, message, advice);
    }
    locale.zip(read_text(reader, &entry.value))
}

fn read_text(reader: &mut Reader<'_, '_>, node: &Node) -> Option<String> {
    // A folded YAML text ends with a line break.
    let words = reader.text(node, "a text for the customer")?;
    let text = words.split_whitespace().collect::<Vec<_>>().join(" ");
    let span = node.span.clone();
    if text.is_empty() || text.len() > PUBLIC_REASON_SIZE_BYTES_MAX {
        let message = format!(
            "a `public_reason` has 1 to {PUBLIC_REASON_SIZE_BYTES_MAX} bytes, this one has {}",
            text.len()
        );
        reader.problems.error_only(span, message);
        return None;
    }
    // These noncharacters are the placeholders of signed links in a stored message.
    let is_reserved = |it: char| it.is_control() || ('\u{FDD0}'..='\u{FDEF}').contains(&it);
    if text.contains("{{") || text.contains("{%") || text.contains(is_reserved) {
        let message = "a `public_reason` is plain text, not a template";
        let advice = "write the reason without variables or control characters";
        reader.problems.error(span, message, advice);
        return None;
    }
    Some(text)
}
