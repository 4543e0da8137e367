//! The published versions that an author has seen. Overwriting a newer version needs a
//! confirmation.

use std::collections::BTreeMap;
use std::fmt;

use journey_client::wire::Document;

/// Versions by `kind:id`. A form carries them as `journey:hello@3 content:hi@1`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Seen(BTreeMap<String, u32>);

impl Seen {
    /// Parses the field of a form, and skips malformed entries.
    pub(super) fn read(text: &str) -> Self {
        let named = text.split_whitespace();
        let read = named.filter_map(|seen| {
            let (name, version) = seen.rsplit_once('@')?;
            Some((name.to_owned(), version.parse().ok()?))
        });
        Self(read.collect())
    }

    /// Records that the author has seen this version.
    pub(super) fn note(&mut self, kind: &str, id: &str, version: u32) {
        self.0.insert(format!("{kind}:{id}"), version);
    }

    /// The version of a document that the author has seen.
    pub(super) fn version_of(&self, kind: &str, id: &str) -> Option<u32> {
        self.0.get(&format!("{kind}:{id}")).copied()
    }

    /// Whether the author has seen this version.
    pub(super) fn has(&self, document: &Document) -> bool {
        self.version_of(&document.kind, &document.id) == Some(document.version)
    }
}

impl<'d> FromIterator<&'d Document> for Seen {
    fn from_iter<I: IntoIterator<Item = &'d Document>>(documents: I) -> Self {
        let mut seen = Self::default();
        for document in documents {
            seen.note(&document.kind, &document.id, document.version);
        }
        seen
    }
}

impl fmt::Display for Seen {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (place, (name, version)) in self.0.iter().enumerate() {
            let gap = if place == 0 { "" } else { " " };
            write!(formatter, "{gap}{name}@{version}")?;
        }
        Ok(())
    }
}
