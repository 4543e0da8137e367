//! The log level, which comes from the configuration and can be overridden at runtime.

use std::sync::OnceLock;
use std::time::Duration;

use journey_consensus::LOG_FILTER;
use parking_lot::Mutex;
use tracing_subscriber::{EnvFilter, Registry, reload};

use crate::config::{LogConfig, log_level_problem};

/// These client libraries log their traffic, including credentials and records, so they are always
/// silenced. The sources report failures themselves.
const SILENCED: &str = "async_nats=off,tokio_postgres=off";

/// Shared by all nodes in the process.
static LEVEL: OnceLock<LogLevel> = OnceLock::new();

#[derive(Debug)]
struct LogLevel {
    configured: String,
    filter: reload::Handle<EnvFilter, Registry>,
    /// The active level and a change counter. An expiring override checks the counter, so that it
    /// does not revert a later change.
    active: Mutex<(String, u64)>,
}

/// Creates the reloadable log filter.
pub(crate) fn of(config: &LogConfig) -> reload::Layer<EnvFilter, Registry> {
    let (layer, filter) = reload::Layer::new(filter_of(&config.level));
    LEVEL.get_or_init(|| LogLevel {
        configured: config.level.clone(),
        filter,
        active: Mutex::new((config.level.clone(), 0)),
    });
    layer
}

/// Builds the filter for a validated level. Falls back to `info` if parsing fails.
pub(crate) fn filter_of(level: &str) -> EnvFilter {
    EnvFilter::try_new(format!("{LOG_FILTER},{level},{SILENCED}"))
        .unwrap_or_else(|_| EnvFilter::new(format!("{LOG_FILTER},info,{SILENCED}")))
}

/// Sets the log level, temporarily if `span` is given, and returns the level in effect. An empty
/// `level` selects the configured level.
///
/// # Errors
/// If logging is not enabled, or the level is invalid. The latter error lists the valid forms.
pub(crate) fn set(level: &str, span: Option<Duration>) -> Result<String, String> {
    let Some(own) = LEVEL.get() else {
        return Err("logging is not enabled in this process".to_owned());
    };
    let level = if level.is_empty() {
        &own.configured
    } else {
        level
    };
    if let Some(problem) = log_level_problem(level) {
        return Err(problem);
    }
    let n_set = own.put(level);
    if let Some(span) = span {
        tokio::spawn(async move {
            tokio::time::sleep(span).await;
            if own.active.lock().1 == n_set {
                own.put(&own.configured);
            }
        });
    }
    Ok(level.to_owned())
}

impl LogLevel {
    /// Activates a level and returns the new value of the change counter.
    fn put(&self, level: &str) -> u64 {
        let mut active = self.active.lock();
        if let Err(error) = self.filter.reload(filter_of(level)) {
            tracing::warn!(%error, "the log level cannot be changed");
        }
        *active = (level.to_owned(), active.1 + 1);
        let n_set = active.1;
        drop(active);
        tracing::info!(level, "log level set");
        n_set
    }
}
