//! Interns text as hashes. A hash is the same in every partition and for any event order, so totals
//! can be added without translating IDs.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use crate::limits::NAME_SIZE_BYTES_MAX;

/// The hash of a text.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Name(pub(crate) u64);

impl Name {
    /// The empty text.
    pub(crate) const NONE: Self = Self(0);

    pub(crate) fn of(text: &str) -> Self {
        match truncate(text) {
            "" => Self::NONE,
            text => Self(xxh3_64(text.as_bytes())),
        }
    }
}

/// Maps hashes back to their texts.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Names(BTreeMap<Name, String>);

impl Names {
    pub(crate) fn intern(&mut self, text: &str) -> Name {
        let name = Name::of(text);
        self.0.entry(name).or_insert_with(|| printable(text));
        name
    }

    pub(crate) fn text(&self, name: Name) -> &str {
        self.0.get(&name).map_or("", String::as_str)
    }

    pub(crate) fn texts(&self, names: &[Name]) -> Vec<String> {
        names.iter().map(|it| self.text(*it).to_owned()).collect()
    }

    pub(crate) fn has(&self, name: Name) -> bool {
        self.0.contains_key(&name)
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn retain(&mut self, is_kept: impl Fn(&Name) -> bool) {
        self.0.retain(|name, _| is_kept(name));
    }

    pub(crate) fn add(&mut self, other: Self) {
        self.0.extend(other.0);
    }
}

/// Truncates customer input and replaces its control characters, so that it cannot control a
/// terminal or start a new line in a draft.
pub(crate) fn printable(text: &str) -> String {
    truncate(text).replace(char::is_control, "\u{fffd}")
}

fn truncate(text: &str) -> &str {
    &text[..text.floor_char_boundary(NAME_SIZE_BYTES_MAX)]
}
