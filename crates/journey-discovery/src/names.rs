//! Texts as numbers. The number is a hash, so it is the same in every partition and in any order of
//! events, and sums add up without a translation.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use crate::limits::NAME_SIZE_BYTES_MAX;

/// Stands for a text.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Name(pub(crate) u64);

impl Name {
    /// Of the empty text.
    pub(crate) const NONE: Self = Self(0);

    pub(crate) fn of(text: &str) -> Self {
        match cut(text) {
            "" => Self::NONE,
            text => Self(xxh3_64(text.as_bytes())),
        }
    }
}

/// The texts behind the numbers.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Names(BTreeMap<Name, String>);

impl Names {
    pub(crate) fn learn(&mut self, text: &str) -> Name {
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

/// What customers typed must not steer a terminal, or begin a line of a draft.
pub(crate) fn printable(text: &str) -> String {
    cut(text).replace(char::is_control, "\u{fffd}")
}

fn cut(text: &str) -> &str {
    &text[..text.floor_char_boundary(NAME_SIZE_BYTES_MAX)]
}
