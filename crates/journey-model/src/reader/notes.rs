//! Records the accepted forms of each value and the allowed fields of each map during reading, to
//! generate the JSON Schema.

use std::collections::BTreeMap;

use crate::yaml::Node;

/// An accepted form of a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Form {
    /// Any value.
    Anything,
    Text,
    /// `true` or `false`.
    Flag,
    Null,
    Number,
    WholeNumber {
        min: i64,
        max: i64,
    },
    /// One of these texts.
    Word(Vec<&'static str>),
    List {
        n_items_min: usize,
    },
    Map,
}

/// The allowed fields of one map, which can depend on the other fields present.
#[derive(Debug, Clone, Default)]
pub(crate) struct FieldRules {
    pub(crate) known: Vec<&'static str>,
    /// The required fields.
    pub(crate) required: Vec<&'static str>,
    /// Exactly one of these fields is required.
    pub(crate) alternatives: Vec<&'static str>,
    /// At least one of these fields is required.
    pub(crate) any_of: Vec<&'static str>,
    /// Pairs of fields of which the first needs the second.
    pub(crate) dependencies: Vec<(&'static str, &'static str)>,
}

/// The constraints on one value.
#[derive(Debug, Default)]
pub(crate) struct Note {
    pub(crate) forms: Vec<Form>,
    /// `None` if the keys are arbitrary.
    pub(crate) rules: Option<FieldRules>,
}

/// The constraints on each value that was read.
///
/// Nodes are keyed by address, because two nodes can share a span, for example through an alias.
/// The tree must therefore not move after it is read.
#[derive(Debug, Default)]
pub(crate) struct Notes(BTreeMap<usize, Note>);

impl Notes {
    /// The recorded constraints on a value, if any.
    pub(crate) fn of(&self, node: &Node) -> Option<&Note> {
        self.0.get(&std::ptr::from_ref(node).addr())
    }

    pub(crate) fn add_forms(&mut self, node: &Node, forms: impl IntoIterator<Item = Form>) {
        self.note(node).forms.extend(forms);
    }

    pub(crate) fn add_rules(&mut self, node: &Node, rules: FieldRules) {
        self.note(node).rules = Some(rules);
    }

    fn note(&mut self, node: &Node) -> &mut Note {
        let address = std::ptr::from_ref(node).addr();
        self.0.entry(address).or_default()
    }
}
