//! Warnings about how a file was read.

use std::fmt;
use std::sync::Arc;

use encoding_rs::Encoding;

/// A warning about a file. Its `Display` output includes the file name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Remark {
    file: Arc<str>,
    kind: Kind,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Kind {
    /// The list of ignored event fields.
    IgnoredFields(String),
    /// The file is not UTF-8. Holds the encoding used, and the setting that overrides it.
    EncodingGuessed(&'static str, &'static str),
    /// The number of rows without a time, which were skipped as totals.
    SkippedTotals(u64),
}

impl Remark {
    pub(crate) fn ignored_fields(file: &Arc<str>, fields: &impl ToString) -> Self {
        Self {
            file: Arc::clone(file),
            kind: Kind::IgnoredFields(fields.to_string()),
        }
    }

    pub(crate) fn encoding_guessed(
        file: &Arc<str>,
        encoding: &'static Encoding,
        remedy: &'static str,
    ) -> Self {
        Self {
            file: Arc::clone(file),
            kind: Kind::EncodingGuessed(encoding.name(), remedy),
        }
    }

    pub(crate) fn skipped_totals(file: &Arc<str>, n_rows: u64) -> Self {
        Self {
            file: Arc::clone(file),
            kind: Kind::SkippedTotals(n_rows),
        }
    }
}

impl fmt::Display for Remark {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let file = &self.file;
        match &self.kind {
            Kind::IgnoredFields(fields) => {
                write!(formatter, "{file}: unused fields were ignored: {fields}")
            }
            Kind::EncodingGuessed(encoding, remedy) => write!(
                formatter,
                "{file} is not UTF-8 and was read as {encoding}; if characters are wrong, set {remedy}"
            ),
            Kind::SkippedTotals(n_rows) => write!(
                formatter,
                "{file}: {n_rows} rows without a time were treated as totals and skipped"
            ),
        }
    }
}
