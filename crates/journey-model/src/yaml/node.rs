//! The tree of one YAML document, every node with its place in the text.

use std::ops::Range;

/// A value with its place.
#[derive(Debug, Clone)]
pub struct Node {
    /// The content.
    pub value: NodeValue,
    /// Bytes of the source; of a collection from its first to its last.
    pub span: Range<usize>,
    /// The style of a scalar.
    pub notation: Notation,
    /// Whether it stands inside `{ … }` or `[ … ]`.
    pub(crate) is_in_flow: bool,
    /// Whether it carries an anchor `&name`.
    pub is_anchored: bool,
    /// The bytes of `*name`, if the node is an alias. All other spans are those of the anchor.
    pub alias: Option<Range<usize>>,
}

/// How a scalar was written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Notation {
    /// Without quotes.
    Plain,
    /// In single or double quotes.
    Quoted,
    /// After `|` or `>`.
    Block,
}

/// What a node holds.
#[derive(Debug, Clone)]
pub enum NodeValue {
    /// `null`, or an omitted value.
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// An integer.
    Int(i64),
    /// Any other number.
    Double(f64),
    /// A string.
    Text(String),
    /// A sequence.
    List(Vec<Node>),
    /// A mapping, in source order.
    Map(Vec<Entry>),
    /// A problem has been reported; readers pass over it in silence.
    Refused,
}

/// One line of a map.
#[derive(Debug, Clone)]
pub struct Entry {
    /// The key.
    pub key: Key,
    /// The value.
    pub value: Node,
}

/// A name in a map.
#[derive(Debug, Clone)]
pub struct Key {
    /// The key without quotes.
    pub text: String,
    /// The bytes of the source.
    pub span: Range<usize>,
}

impl Node {
    /// What it is, for messages: "the number 5", "a list".
    pub(crate) fn description(&self) -> String {
        match &self.value {
            NodeValue::Null => "nothing".to_owned(),
            NodeValue::Bool(flag) => format!("`{flag}`"),
            NodeValue::Int(number) => format!("the number {number}"),
            NodeValue::Double(number) => format!("the number {number}"),
            NodeValue::Text(text) => format!("the text `{}`", shortened(text)),
            NodeValue::List(_) => "a list".to_owned(),
            NodeValue::Map(_) => "a map".to_owned(),
            NodeValue::Refused => "an invalid value".to_owned(),
        }
    }

    /// Its fields where it is a map, else none.
    pub(crate) fn entries(&self) -> &[Entry] {
        match &self.value {
            NodeValue::Map(entries) => entries,
            _ => &[],
        }
    }

    pub(crate) const fn is_refused(&self) -> bool {
        matches!(self.value, NodeValue::Refused)
    }
}

/// The first characters of a text for a message, on one line.
pub(crate) fn shortened(text: &str) -> String {
    const CHARS_MAX: usize = 60;
    let line: String = text.lines().next().unwrap_or("").to_owned();
    if line.chars().count() <= CHARS_MAX && line.len() == text.trim_end().len() {
        return line;
    }
    let start: String = line.chars().take(CHARS_MAX).collect();
    format!("{start}…")
}
