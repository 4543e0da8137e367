//! Why a source does not go on.

use std::error::Error;

use journey_types::with_sources;

/// Why a source does not go on. Names nothing of a record's content, and no password.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SourceError {
    /// A server, the directory or the cluster fails; it is tried again.
    #[error("{0}")]
    Failed(String),
    /// What is there does not follow what was read; an operator must say how it goes on.
    #[error("{0}")]
    Broken(String),
    /// Another process reads this directory.
    #[error("another node reads this directory")]
    Taken,
    /// Something is not as it was at the beginning: it begins again at the watermarks.
    #[error("the source changed while it was being inspected")]
    Changed,
}

impl SourceError {
    /// The failure of an attempt, with all that is behind it.
    pub(crate) fn of(attempt: &str, error: &dyn Error) -> Self {
        // Libraries tell a cause in their own words and give it once more.
        let told = with_sources(error);
        let mut parts: Vec<&str> = Vec::new();
        for part in told.split(": ") {
            if !parts.contains(&part) {
                parts.push(part);
            }
        }
        Self::Failed(format!("{attempt}: {}", parts.join(": ")))
    }
}
