//! What the reader takes each value as, and which fields each map may have: noted while it reads,
//! for whoever wants to describe the language.

use std::collections::BTreeMap;

use crate::yaml::Node;

/// As what a value is taken.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Form {
    /// Whatever is written.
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

/// The fields that one map may have, as far as they depend on which others are there.
#[derive(Debug, Clone, Default)]
pub(crate) struct FieldRules {
    pub(crate) known: Vec<&'static str>,
    /// Those that must be there.
    pub(crate) required: Vec<&'static str>,
    /// Those of which exactly one must be there.
    pub(crate) alternatives: Vec<&'static str>,
    /// Those of which at least one must be there.
    pub(crate) any_of: Vec<&'static str>,
    /// Pairs of fields of which the first needs the second.
    pub(crate) dependencies: Vec<(&'static str, &'static str)>,
}

/// What was asked of one value.
#[derive(Debug, Default)]
pub(crate) struct Note {
    pub(crate) forms: Vec<Form>,
    /// `None` where the names of fields are free.
    pub(crate) rules: Option<FieldRules>,
}

/// What was asked of each value that was read.
///
/// A node is known by its address: two may have one place in the text, be it by an alias. So the
/// tree has to stay where it was read.
#[derive(Debug, Default)]
pub(crate) struct Notes(BTreeMap<usize, Note>);

impl Notes {
    /// What was asked of a value, if anything was.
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
