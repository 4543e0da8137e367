//! Reads and checks a text for customers.

use journey_content::canonical_locale;

use super::LocalizedText;
use crate::reader::{Fields, Form, Reader};
use crate::yaml::{Entry, Node, NodeValue};

/// A document field that contains a [`LocalizedText`].
#[derive(Clone, Copy)]
pub(crate) struct LocalizedField {
    pub(crate) name: &'static str,
    pub(crate) size_bytes_max: usize,
}

impl LocalizedField {
    /// Reads a text, or a map from locales to texts.
    pub(crate) fn read(self, reader: &mut Reader<'_, '_>, node: &Node) -> Option<LocalizedText> {
        reader.problems.note_as(node, || [Form::Text, Form::Map]);
        if !matches!(node.value, NodeValue::Map(_)) {
            return self.read_text(reader, node).map(LocalizedText::new);
        }
        let entries = Fields::of(node, format!("a `{}`", self.name), reader.problems)?.rest();
        if entries.is_empty() {
            let message = format!("a `{}` needs at least one text", self.name);
            reader.problems.error_only(node.span.clone(), message);
        }
        let texts = entries.into_iter();
        let texts: Vec<_> = texts
            .filter_map(|entry| self.read_translation(reader, entry))
            .collect();
        Some(LocalizedText {
            fallback: texts.first()?.1.clone(),
            by_locale: texts.into_iter().collect(),
        })
    }

    fn read_translation(
        self,
        reader: &mut Reader<'_, '_>,
        entry: &Entry,
    ) -> Option<(String, String)> {
        let locale = canonical_locale(&entry.key.text).map(|tag| tag.to_lowercase());
        if locale.is_none() {
            let message = format!("`{}` is not a locale", entry.key.text);
            let advice = "write a locale such as `en` or `de-AT`; the first text is the default";
            let span = entry.key.span.clone();
            reader.problems.error(span, message, advice);
        }
        locale.zip(self.read_text(reader, &entry.value))
    }

    fn read_text(self, reader: &mut Reader<'_, '_>, node: &Node) -> Option<String> {
        let Self {
            name,
            size_bytes_max,
        } = self;
        // A folded YAML text ends with a line break.
        let words = reader.text(node, "a text for the customer")?;
        let text = words.split_whitespace().collect::<Vec<_>>().join(" ");
        let span = node.span.clone();
        if text.is_empty() || text.len() > size_bytes_max {
            let message = format!(
                "a `{name}` has 1 to {size_bytes_max} bytes, this one has {}",
                text.len()
            );
            reader.problems.error_only(span, message);
            return None;
        }
        // These noncharacters are the placeholders of signed links in a stored message.
        let is_reserved = |c: char| c.is_control() || ('\u{FDD0}'..='\u{FDEF}').contains(&c);
        if text.contains("{{") || text.contains("{%") || text.contains(is_reserved) {
            let message = format!("a `{name}` is plain text, not a template");
            let advice = "write the text without variables or control characters";
            reader.problems.error(span, message, advice);
            return None;
        }
        Some(text)
    }
}
