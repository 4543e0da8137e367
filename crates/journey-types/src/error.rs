//! The validation error for ids.

/// The reason why a string is not a valid id.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidId {
    /// The id is empty.
    #[error("{kind} is empty; give it at least one character")]
    Empty {
        /// The expected kind of id, for example `customer id`.
        kind: &'static str,
    },
    /// More bytes than the kind allows.
    #[error("{kind} has {size_bytes} bytes, at most {size_bytes_max} are allowed")]
    TooLong {
        /// The expected kind of id.
        kind: &'static str,
        /// Its size.
        size_bytes: usize,
        /// The limit.
        size_bytes_max: usize,
    },
    /// A character that the kind does not allow.
    #[error("{kind} {text:?} is not of the form {form}")]
    Malformed {
        /// The expected kind of id.
        kind: &'static str,
        /// The text.
        text: String,
        /// A human-readable description of the expected format.
        form: &'static str,
    },
}
