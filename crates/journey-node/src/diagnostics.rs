//! The diagnostic texts of a node, as the API needs them.

use std::fmt;
use std::time::Duration;

/// Where all of it comes from, as whoever puts the node together has it. Nothing of a customer may
/// be in it.
pub trait Diagnostics: fmt::Debug + Send + Sync {
    /// The release that runs.
    fn release(&self) -> String;
    /// What `/metrics` answers.
    fn metrics(&self) -> String;
    /// What `/healthz?verbose` answers.
    fn health(&self) -> String;
    /// The active configuration, without secrets.
    fn configuration(&self) -> String;
    /// The latest lines of the log.
    fn log(&self) -> String;
    /// Sets what is logged, for ever or for a while; an empty text is what the configuration says.
    /// Answers what is in effect now.
    ///
    /// # Errors
    /// When the text is no level and no filter; says what to write.
    fn set_log_level(&self, level: &str, span: Option<Duration>) -> Result<String, String>;
}
