//! TLS configuration errors.

use std::path::PathBuf;

/// A certificate or key cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// A file cannot be read.
    #[error("cannot read {}: {reason}", path.display())]
    Unreadable {
        /// The path of the file.
        path: PathBuf,
        /// The cause. Not exposed as `source`, because error chains would print it twice.
        reason: std::io::Error,
    },
    /// A file has invalid content.
    #[error("{}: {reason}", path.display())]
    File {
        /// The path of the file.
        path: PathBuf,
        /// The problem with the content.
        reason: String,
    },
    /// A setting is invalid, or a certificate cannot be created.
    #[error("{reason}")]
    Unusable {
        /// The cause.
        reason: String,
    },
}
