//! A problem in one template.

use std::ops::Range;

/// A problem, located in the text of its template.
#[derive(Debug)]
pub struct Finding {
    /// The bytes of the template to underline.
    pub range: Range<usize>,
    /// The problem.
    pub message: String,
    /// The text to write instead.
    pub suggestion: Option<String>,
}

pub(crate) fn finding(range: Range<usize>, message: impl Into<String>) -> Finding {
    Finding {
        range,
        message: message.into(),
        suggestion: None,
    }
}
