//! Errors that stop a source.

use std::error::Error;

use journey_types::with_sources;

/// An error that stops a source. It never contains record content or a password.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SourceError {
    /// A server, the directory or the cluster failed. The source retries.
    #[error("{0}")]
    Failed(String),
    /// The source's history was truncated or replaced. An operator must choose where to resume.
    #[error("{0}")]
    Broken(String),
    /// Another process has locked the directory.
    #[error("another node reads this directory")]
    Taken,
    /// The source changed since the reader connected. The reader restarts at the watermarks.
    #[error("the source changed while it was being inspected")]
    Changed,
}

impl SourceError {
    /// A failed operation, with the error's chain of causes.
    pub(crate) fn of(attempt: &str, error: &dyn Error) -> Self {
        // Some libraries repeat the cause in their own message.
        let message = with_sources(error);
        let mut parts: Vec<&str> = Vec::new();
        for part in message.split(": ") {
            if !parts.contains(&part) {
                parts.push(part);
            }
        }
        Self::Failed(format!("{attempt}: {}", parts.join(": ")))
    }
}
