//! Prints results to standard output.

use std::io::Write as _;

use anyhow::Context as _;

/// Prints one line.
pub(crate) fn say(text: &str) -> anyhow::Result<()> {
    writeln!(std::io::stdout(), "{text}").context("printing the result")
}
