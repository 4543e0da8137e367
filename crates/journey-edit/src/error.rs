//! The reasons why an edit is rejected. The text is unchanged after any of them.

/// Why an edit was not made.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EditError {
    /// The text does not parse.
    #[error("The YAML has an error on line {line}: {message}. Fix it in the YAML view.")]
    Syntax {
        /// The line, counted from 1.
        line: u32,
        /// The parser's message.
        message: String,
    },
    /// A document, step or connection does not exist.
    #[error("There is no {kind} `{id}` in this draft.")]
    NotFound {
        /// The kind of the object, such as `journey` or `step`.
        kind: String,
        /// The id of the object.
        id: String,
    },
    /// The edit would change an anchored value or an alias.
    #[error(
        "This change affects a part that is shared through a YAML anchor or alias (near line {line}). \
         Make the change in the YAML view."
    )]
    Shared {
        /// The line of the anchor or alias, counted from 1.
        line: usize,
    },
    /// The edit makes no sense. The message says why.
    #[error("{0}")]
    Invalid(String),
    /// The edited text would not have exactly the intended meaning.
    #[error(
        "This change cannot be applied safely to the way this document is written. \
         Make the change in the YAML view."
    )]
    Unverified,
}

impl EditError {
    pub(crate) fn not_found(kind: &str, id: &str) -> Self {
        Self::NotFound {
            kind: kind.to_owned(),
            id: id.to_owned(),
        }
    }
}
