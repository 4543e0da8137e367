//! What is logged: as the configuration says, until an operator says otherwise.

use std::sync::OnceLock;
use std::time::Duration;

use journey_consensus::LOG_FILTER;
use parking_lot::Mutex;
use tracing_subscriber::{EnvFilter, Registry, reload};

use crate::config::{LogConfig, log_level_problem};
use crate::log_targets::with_moved_targets;

/// The libraries of sources log what they send and receive, logins and records too, at any level
/// that is asked for. What fails is told by the sources themselves.
const SILENCED: &str = "async_nats=off,tokio_postgres=off";

/// The level of the process's log, however many nodes run in it.
static LEVEL: OnceLock<LogLevel> = OnceLock::new();

#[derive(Debug)]
struct LogLevel {
    configured: String,
    filter: reload::Handle<EnvFilter, Registry>,
    /// What is in effect, and how often it was set: whoever takes it back looks whether it is still
    /// his.
    active: Mutex<(String, u64)>,
}

/// The filter of the log, which can be changed later.
pub(crate) fn of(config: &LogConfig) -> reload::Layer<EnvFilter, Registry> {
    let (layer, filter) = reload::Layer::new(filter_of(&config.level));
    LEVEL.get_or_init(|| LogLevel {
        configured: config.level.clone(),
        filter,
        active: Mutex::new((config.level.clone(), 0)),
    });
    layer
}

/// The filter of a level that was checked; what is refused counts as `info`.
pub(crate) fn filter_of(level: &str) -> EnvFilter {
    let level = with_moved_targets(level);
    EnvFilter::try_new(format!("{LOG_FILTER},{level},{SILENCED}"))
        .unwrap_or_else(|_| EnvFilter::new(format!("{LOG_FILTER},info,{SILENCED}")))
}

/// Logs by another level from now on, or for so long; an empty one is that of the configuration.
/// Answers what is in effect.
///
/// # Errors
/// When it is none, with what to write.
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
    /// Puts a level in effect; answers how many were set by now.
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
