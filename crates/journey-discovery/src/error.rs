//! Why an analysis does not come to its end.

use std::io;

/// An analysis that failed.
#[derive(Debug, thiserror::Error)]
pub enum DiscoveryError {
    /// Events that do not fit into memory could not be written or read back.
    #[error(
        "cannot write sorted events to the temporary directory (set TMPDIR to use another one)"
    )]
    Spill(#[from] io::Error),
    /// The sums would grow with the events.
    #[error(
        "there are more than {n_max} distinct {what}; select fewer events, or a field with fewer values"
    )]
    TooMany {
        /// Of what.
        what: &'static str,
        /// The limit.
        n_max: usize,
    },
}

/// Refuses more than so many of something.
pub(crate) const fn at_most(
    n: usize,
    n_max: usize,
    what: &'static str,
) -> Result<(), DiscoveryError> {
    if n > n_max {
        return Err(DiscoveryError::TooMany { what, n_max });
    }
    Ok(())
}
