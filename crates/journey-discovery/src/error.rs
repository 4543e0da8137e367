//! Errors of an analysis.

use std::io;

/// An analysis that failed.
#[derive(Debug, thiserror::Error)]
pub enum DiscoveryError {
    /// Events that do not fit in memory could not be written or read back.
    #[error(
        "cannot write sorted events to the temporary directory (set TMPDIR to use another one)"
    )]
    Spill(#[from] io::Error),
    /// There are too many distinct values to keep the totals bounded.
    #[error(
        "there are more than {n_max} distinct {what}; select fewer events, or a field with fewer values"
    )]
    TooMany {
        /// The kind of value.
        what: &'static str,
        /// The limit.
        n_max: usize,
    },
}

/// Fails if `n` exceeds `n_max`.
pub(crate) const fn check_limit(
    n: usize,
    n_max: usize,
    what: &'static str,
) -> Result<(), DiscoveryError> {
    if n > n_max {
        return Err(DiscoveryError::TooMany { what, n_max });
    }
    Ok(())
}
