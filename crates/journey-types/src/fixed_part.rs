//! The parts of an email's HTML that all of its copies share.

use std::sync::{Arc, OnceLock};

/// The fixed parts of a compiled email, in the order in which they appear in its HTML.
pub type FixedParts = Arc<[FixedPart]>;

/// A run of HTML between two holes. A connector encodes it once for all copies.
#[derive(Debug, PartialEq, Eq)]
pub struct FixedPart {
    /// The HTML, without white space at its ends.
    pub text: String,
    /// The text in the transfer encoding, once a connector has needed it.
    pub encoded: OnceLock<Vec<u8>>,
}

impl FixedPart {
    /// A part that is not encoded yet.
    #[must_use]
    pub fn new(text: &str) -> Self {
        Self {
            text: text.trim_ascii().to_owned(),
            encoded: OnceLock::new(),
        }
    }
}
