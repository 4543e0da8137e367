//! What opens the node's console to somebody, as whoever puts the node together has it.

use std::fmt;

/// Where links to the console come from.
pub trait ConsoleLinks: fmt::Debug + Send + Sync {
    /// An address at which changes are allowed, with the rights of whoever has this token, or why
    /// there is none.
    ///
    /// # Errors
    /// The reason, in words.
    fn open(&self, caller: Option<String>) -> Result<String, String>;

    /// The scheme and host of the console.
    fn origin(&self) -> String;

    /// The URL of a one-time page that creates the first administrator.
    fn setup_url(&self) -> String;

    /// Drops the console's cached customer data, unless the last call had the same `progress`: a
    /// number that changes with each erasure.
    fn clear_caches(&self, progress: u64);
}
