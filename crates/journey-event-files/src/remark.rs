//! What whoever reads the events of a file should know of how it was read.

use std::fmt;
use std::sync::Arc;

use encoding_rs::Encoding;

/// A remark on a file that was read; as text it names the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Remark {
    file: Arc<str>,
    what: What,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum What {
    /// Fields of events that mean nothing here, as a list.
    FieldsLeftOut(String),
    /// No UTF-8: how the letters were found out, and what to set where they are wrong.
    EncodingGuessed(&'static str, &'static str),
    /// Rows without a time.
    TotalsLeftOut(u64),
}

impl Remark {
    pub(crate) fn fields_left_out(file: &Arc<str>, fields: &impl ToString) -> Self {
        Self {
            file: Arc::clone(file),
            what: What::FieldsLeftOut(fields.to_string()),
        }
    }

    pub(crate) fn encoding_guessed(
        file: &Arc<str>,
        encoding: &'static Encoding,
        remedy: &'static str,
    ) -> Self {
        Self {
            file: Arc::clone(file),
            what: What::EncodingGuessed(encoding.name(), remedy),
        }
    }

    pub(crate) fn totals_left_out(file: &Arc<str>, n_rows: u64) -> Self {
        Self {
            file: Arc::clone(file),
            what: What::TotalsLeftOut(n_rows),
        }
    }
}

impl fmt::Display for Remark {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let file = &self.file;
        match &self.what {
            What::FieldsLeftOut(fields) => {
                write!(formatter, "{file}: unused fields were ignored: {fields}")
            }
            What::EncodingGuessed(encoding, remedy) => write!(
                formatter,
                "{file} is not UTF-8 and was read as {encoding}; if characters are wrong, set {remedy}"
            ),
            What::TotalsLeftOut(n_rows) => write!(
                formatter,
                "{file}: {n_rows} rows without a time were treated as totals and skipped"
            ),
        }
    }
}
