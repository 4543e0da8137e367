//! A problem in one template.

use std::ops::Range;

/// A problem, located in the text of its template.
#[derive(Debug)]
pub(crate) struct Finding {
    pub(crate) range: Range<usize>,
    pub(crate) message: String,
    /// The text to write instead.
    pub(crate) suggestion: Option<String>,
}

pub(super) fn finding(range: Range<usize>, message: impl Into<String>) -> Finding {
    Finding {
        range,
        message: message.into(),
        suggestion: None,
    }
}
