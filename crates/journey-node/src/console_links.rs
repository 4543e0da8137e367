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
}
