//! The diagnostic texts of a node, as the API needs them.

use std::fmt;
use std::time::Duration;

use journey_proto::v1::NodeSettings;

/// Provides a node's diagnostics, which must not contain customer data. The code that assembles the
/// node implements it.
pub trait Diagnostics: fmt::Debug + Send + Sync {
    /// The running release.
    fn release(&self) -> String;
    /// The response body of `/metrics`.
    fn metrics(&self) -> String;
    /// The response body of `/healthz?verbose`.
    fn health(&self) -> String;
    /// The active configuration, without secrets.
    fn configuration(&self) -> String;
    /// The settings that `journeyctl doctor` checks.
    fn settings(&self) -> NodeSettings;
    /// The latest lines of the log.
    fn log(&self) -> String;
    /// Sets the log level for `span`, or indefinitely. An empty `level` restores the configured
    /// level. Returns the level now in effect.
    ///
    /// # Errors
    /// When `level` is neither a level nor a filter. The message describes the valid syntax.
    fn set_log_level(&self, level: &str, span: Option<Duration>) -> Result<String, String>;
}
