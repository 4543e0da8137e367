//! Reads, replaces, appends and removes whole documents, and verifies each result.

use std::ops::Range;

use journey_model::DocumentKind;

use crate::align::{Action, Change, changes};
use crate::render::Writer;
use crate::splice::Collection;
use crate::syntax::{self, Style, Syntax, Tree};
use crate::{EditError, Value};

const BYTE_ORDER_MARK: char = '\u{feff}';

/// One document of a text.
#[derive(Debug, Clone, PartialEq)]
pub struct Document {
    /// The key that names the document, such as `journey` or `content`.
    pub kind: String,
    /// The value of that key.
    pub id: String,
    /// The whole document, including that key.
    pub value: Value,
}

impl Document {
    pub(crate) fn of(value: Value) -> Option<Self> {
        let (kind, id) = header(&value)?;
        Some(Self {
            kind: kind.to_owned(),
            id: id.scalar_text(),
            value,
        })
    }
}

/// The entry that names the kind and id of a document.
fn header(document: &Value) -> Option<(&str, &Value)> {
    let mut entries = document.entries().iter();
    let (kind, id) = entries.find(|(key, _)| DocumentKind::from_word(key).is_some())?;
    Some((kind, id))
}

/// The documents of a text. Documents that do not declare a kind are left out.
///
/// # Errors
/// If the text is not valid YAML.
pub fn documents(text: &str) -> Result<Vec<Document>, EditError> {
    Ok(values(text)?.into_iter().filter_map(Document::of).collect())
}

/// One document of a text.
///
/// # Errors
/// If the text is not valid YAML or has no such document.
pub fn document(text: &str, kind: &str, id: &str) -> Result<Document, EditError> {
    let mut all = documents(text)?.into_iter();
    let found = all.find(|it| it.kind == kind && it.id == id);
    found.ok_or_else(|| EditError::not_found(kind, id))
}

/// Makes a document mean `value` with the smallest changes to the text. Comments and style stay.
///
/// # Errors
/// If the document is missing, or if the change affects an anchor or an alias.
pub fn replace(text: &str, kind: &str, id: &str, value: &Value) -> Result<String, EditError> {
    let found = Located::find(text, kind, id)?;
    let changes = changes(&found.values[found.idx], value, &[]).ok_or(EditError::Unverified)?;
    if changes.is_empty() {
        return Ok(text.to_owned());
    }
    let mut expected = found.values.clone();
    expected[found.idx] = value.clone();
    let old = &text[found.range.clone()];
    let attempt = |uses_block_scalars| {
        let mut new = old.to_owned();
        for change in &changes {
            new = found.apply(&new, change, uses_block_scalars)?;
        }
        if comments(&new)? != comments(old)? {
            return Err(EditError::Unverified);
        }
        verified(found.spliced(&new), &expected)
    };
    // A new block scalar can absorb the lines after it. Quoted text cannot.
    attempt(true).or_else(|_| attempt(false))
}

/// Adds a document at the end. `text` may be empty.
///
/// # Errors
/// If the text is not valid YAML, or already has a document of that kind and id.
pub fn append(text: &str, value: &Value) -> Result<String, EditError> {
    let Document { kind, id, .. } = Document::of(value.clone()).ok_or(EditError::Unverified)?;
    let mut expected = values(text)?;
    let is_same = |(known, value): (&str, &Value)| known == kind && value.scalar_text() == id;
    if expected.iter().filter_map(header).any(is_same) {
        let message = format!("This draft already has a {kind} `{id}`. Choose another id.");
        return Err(EditError::Invalid(message));
    }
    let mut new = String::new();
    if !text.trim_start_matches(BYTE_ORDER_MARK).is_empty() {
        new.push_str(if text.ends_with('\n') {
            "---\n"
        } else {
            "\n---\n"
        });
    }
    for (key, child) in value.children() {
        new.push_str(&Writer::DEFAULT.block_child(key, child, 0, None));
        new.push('\n');
    }
    expected.push(value.clone());
    verified(
        text.to_owned() + &new.replace('\n', newline(text)),
        &expected,
    )
}

/// Removes a document. Its comments stay.
///
/// # Errors
/// If the text is not valid YAML or has no such document.
pub fn remove(text: &str, kind: &str, id: &str) -> Result<String, EditError> {
    let found = Located::find(text, kind, id)?;
    let old = &text[found.range.clone()];
    let syntax = Syntax::of(old).ok_or(EditError::Unverified)?;
    let mut lines: Vec<&str> = syntax.comments.into_iter().map(|it| &old[it]).collect();
    if !lines.is_empty() && found.idx > 0 {
        lines.insert(0, "---");
    }
    let new: String = lines
        .into_iter()
        .flat_map(|it| [it, newline(text)])
        .collect();
    let mut expected = found.values.clone();
    expected.remove(found.idx);
    verified(found.spliced(&new), &expected)
}

/// The line of an anchor or alias that is inside the value at `keys`, or that contains the value.
pub(crate) fn shared(text: &str, kind: &str, id: &str, keys: &[&str]) -> Option<usize> {
    let found = Located::find(text, kind, id).ok()?;
    let own = &text[found.range.clone()];
    let syntax = Syntax::of(own)?;
    let (mut tree, mut value) = (&syntax.root, &found.values[found.idx]);
    for key in keys {
        if tree.is_shared {
            break;
        }
        let idx = value.entries().iter().position(|(name, _)| name == key)?;
        (tree, value) = (&tree.children[idx].tree, &value.entries()[idx].1);
    }
    Some(found.line_of(own, tree.find(&|it| it.is_shared)?))
}

/// A document with its position in the text.
struct Located<'t> {
    text: &'t str,
    /// All documents of the text.
    values: Vec<Value>,
    idx: usize,
    range: Range<usize>,
}

impl<'t> Located<'t> {
    fn find(text: &'t str, kind: &str, id: &str) -> Result<Self, EditError> {
        let parsed = syntax::parse(text)?;
        let values: Vec<Value> = parsed.iter().map(|it| Value::of_node(&it.root)).collect();
        let is_wanted = |(known, value): (&str, &Value)| known == kind && value.scalar_text() == id;
        let idx = values
            .iter()
            .position(|it| header(it).is_some_and(is_wanted));
        let idx = idx.ok_or_else(|| EditError::not_found(kind, id))?;
        let range = parsed[idx].range.clone();
        let own = text[range.clone()].trim_start_matches(BYTE_ORDER_MARK);
        Ok(Self {
            text,
            values,
            idx,
            range: range.end - own.len()..range.end,
        })
    }

    fn spliced(&self, new: &str) -> String {
        [
            &self.text[..self.range.start],
            new,
            &self.text[self.range.end..],
        ]
        .concat()
    }

    /// Applies a change to `own`, the document's current text. Each change parses the text again,
    /// so changes never overlap.
    fn apply(
        &self,
        own: &str,
        change: &Change<'_>,
        uses_block_scalars: bool,
    ) -> Result<String, EditError> {
        let Syntax { root, comments } = Syntax::of(own).ok_or(EditError::Unverified)?;
        let (mut tree, mut head_end) = (&root, None);
        for idx in &change.path {
            if tree.is_shared {
                break;
            }
            let child = tree.children.get(*idx).ok_or(EditError::Unverified)?;
            (tree, head_end) = (&child.tree, Some(child.head_end));
        }
        if tree.is_shared {
            let line = self.line_of(own, tree);
            return Err(EditError::Shared { line });
        }
        let is_insert = matches!(change.action, Action::Insert(..));
        let idx = change.idx.saturating_sub(usize::from(is_insert));
        let child = tree.children.get(idx).ok_or(EditError::Unverified)?;
        if let Some(shared) = child.tree.find(&|it| it.is_shared).filter(|_| !is_insert) {
            let line = self.line_of(own, shared);
            return Err(EditError::Shared { line });
        }
        let is_quoted = |child: &syntax::Child| own[child.start..].starts_with('"');
        let is_flow = |it: &Tree| it.style == Style::Flow && !it.children.is_empty();
        let collection = Collection {
            text: own,
            comments: &comments,
            writer: Writer {
                is_json: root.style == Style::Flow && root.children.iter().all(is_quoted),
                uses_flow: root.find(&is_flow).is_some(),
                uses_block_scalars,
            },
            newline: newline(self.text),
            tree,
            head_end,
        };
        Ok(collection.change(change.idx, &change.action))
    }

    fn line_of(&self, own: &str, tree: &Tree) -> usize {
        let before = [&self.text[..self.range.start], &own[..tree.span.start]];
        let n_breaks: usize = before.iter().map(|it| it.matches('\n').count()).sum();
        n_breaks + 1
    }
}

fn values(text: &str) -> Result<Vec<Value>, EditError> {
    let parsed = syntax::parse(text)?;
    Ok(parsed.iter().map(|it| Value::of_node(&it.root)).collect())
}

/// The comments of one document, sorted, because a change can move them.
fn comments(own: &str) -> Result<Vec<&str>, EditError> {
    let syntax = Syntax::of(own).ok_or(EditError::Unverified)?;
    let mut comments: Vec<_> = syntax.comments.into_iter().map(|it| &own[it]).collect();
    comments.sort_unstable();
    Ok(comments)
}

fn verified(text: String, expected: &[Value]) -> Result<String, EditError> {
    match values(&text) {
        Ok(found) if found == expected => Ok(text),
        _ => Err(EditError::Unverified),
    }
}

/// The line break of the text's first line.
fn newline(text: &str) -> &'static str {
    match text.split_once('\n') {
        Some((first, _)) if first.ends_with('\r') => "\r\n",
        _ => "\n",
    }
}
