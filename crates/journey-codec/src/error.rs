//! Decoding errors.

use journey_types::Lsn;

/// Stored bytes that cannot be read. None of these is worth a retry: either a newer release wrote
/// them, or they are damaged; the partition stops with this as its reason.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CodecError {
    /// Not even a version byte.
    #[error(
        "{message} is empty, a stored value starts with its format version: the bytes are damaged"
    )]
    Empty {
        /// The message type.
        message: &'static str,
    },
    /// A format this release does not know.
    #[error(
        "{message} has format version {version}, this release reads {known}: start a release that knows version {version}"
    )]
    UnknownVersion {
        /// The message type.
        message: &'static str,
        /// The version found.
        version: u8,
        /// The version this release reads.
        known: u8,
    },
    /// A kind of record this release does not know.
    #[error(
        "{message} is of the unknown kind {kind}: start the release that wrote it, or a newer one"
    )]
    UnknownKind {
        /// The message type.
        message: &'static str,
        /// The number of the kind.
        kind: u32,
    },
    /// A field this release does not know; skipping it would make replicas diverge.
    #[error(
        "{message} has the unknown field {field}: start the release that wrote it, or a newer one"
    )]
    UnknownField {
        /// The message type.
        message: &'static str,
        /// The number of the field.
        field: u32,
    },
    /// A required field is missing.
    #[error("{message} lacks its field {field}: the bytes are damaged")]
    MissingField {
        /// The message type.
        message: &'static str,
        /// The number of the field.
        field: u32,
    },
    /// Invalid protobuf, or a value out of range.
    #[error("{message}, field {field}: {reason}: the bytes are damaged")]
    Malformed {
        /// The message type.
        message: &'static str,
        /// The field number, or 0 if the framing is invalid.
        field: u32,
        /// What is wrong.
        reason: String,
    },
    /// The head row refers to a part whose row is missing.
    #[error(
        "the customer's part {part} written at {mark} is named by its head but its row is missing: restore this replica"
    )]
    MissingPart {
        /// The name of the part.
        part: String,
        /// The mark under which it was written.
        mark: Lsn,
    },
    /// A part does not match the hash in its head row.
    #[error(
        "the customer's part {part} written at {mark} does not match the hash in its head: restore this replica"
    )]
    PartMismatch {
        /// The name of the part.
        part: String,
        /// The mark under which it was written.
        mark: Lsn,
    },
}
