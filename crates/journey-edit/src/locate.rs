//! Finds the document and the keys at a line and column, to show a diagnostic at its step.

use journey_model::yaml::{Node, NodeValue, YamlDocument};

use crate::{Document, Value, syntax};

/// A place in a document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Location {
    /// The kind of the document.
    pub kind: String,
    /// The id of the document.
    pub id: String,
    /// The keys and list indexes that lead to the place, such as `steps`, `wait`, `split`, `0`.
    pub path: Vec<String>,
    /// Whether the value is an empty string, which editors write for a field to be filled in.
    pub is_blank: bool,
}

/// The place of each line and column. Both count from 1, and columns count characters.
#[must_use]
pub fn locate(text: &str, positions: &[(u32, u32)]) -> Vec<Option<Location>> {
    let documents = syntax::parse(text).unwrap_or_default();
    let positions = positions.iter();
    positions
        .map(|&(line, column)| location(&documents, offset(text, line, column)?))
        .collect()
}

fn offset(text: &str, line: u32, column: u32) -> Option<usize> {
    let n_before = |number: u32| usize::try_from(number.checked_sub(1)?).ok();
    let lines = text.split_inclusive('\n').take(n_before(line)?);
    let start: usize = lines.map(str::len).sum();
    Some(start + text[start..].char_indices().nth(n_before(column)?)?.0)
}

fn location(documents: &[YamlDocument], at: usize) -> Option<Location> {
    let mut node = &documents.iter().find(|it| it.range.contains(&at))?.root;
    let Document { kind, id, .. } = Document::of(Value::of_node(node))?;
    let mut path = Vec::new();
    while let Some((key, child)) = child_at(node, at) {
        path.push(key);
        node = child;
    }
    let is_blank = matches!(&node.value, NodeValue::Text(text) if text.is_empty());
    Some(Location {
        kind,
        id,
        path,
        is_blank,
    })
}

fn child_at(node: &Node, at: usize) -> Option<(String, &Node)> {
    match &node.value {
        _ if node.alias.is_some() => None,
        NodeValue::Map(entries) => {
            let entry = entries.iter().rfind(|it| it.key.span.start <= at)?;
            Some((entry.key.text.clone(), &entry.value))
        }
        NodeValue::List(items) => {
            let has_begun = |it: &Node| it.alias.as_ref().unwrap_or(&it.span).start <= at;
            let idx = items.iter().rposition(has_begun)?;
            Some((idx.to_string(), &items[idx]))
        }
        _ => None,
    }
}
