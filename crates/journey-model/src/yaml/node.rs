//! The tree of one YAML document, with a source span for every node.

use std::ops::Range;

use journey_expression::shortened;

/// A value with its source span.
#[derive(Debug, Clone)]
pub struct Node {
    /// The content.
    pub value: NodeValue,
    /// The byte range in the source. For a collection, it covers all items.
    pub span: Range<usize>,
    /// The style of a scalar.
    pub notation: Notation,
    /// Whether the node is inside `{ … }` or `[ … ]`.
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

/// The content of a node.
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
    /// An invalid value whose error has been reported. Readers skip it without another error.
    Refused,
}

/// A key-value pair of a map.
#[derive(Debug, Clone)]
pub struct Entry {
    /// The key.
    pub key: Key,
    /// The value.
    pub value: Node,
}

/// A map key.
#[derive(Debug, Clone)]
pub struct Key {
    /// The key without quotes.
    pub text: String,
    /// The bytes of the source.
    pub span: Range<usize>,
}

impl Node {
    /// Describes the node for diagnostics: "the number 5", "a list".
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

    /// The entries of a map; empty for any other node.
    pub(crate) fn entries(&self) -> &[Entry] {
        match &self.value {
            NodeValue::Map(entries) => entries,
            _ => &[],
        }
    }

    pub(crate) const fn is_rejected(&self) -> bool {
        matches!(self.value, NodeValue::Refused)
    }
}

/// The value of a key in a map.
pub(crate) fn field<'n>(node: &'n Node, name: &str) -> Option<&'n Node> {
    let entry = node.entries().iter().find(|it| it.key.text == name)?;
    Some(&entry.value)
}
