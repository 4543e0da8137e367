//! Logs on standard error: text for people, JSON for collectors. What cannot be written is lost and
//! counted; nobody who logs waits for it or fails with it.

use std::io::Write;
use std::sync::{Arc, LazyLock, OnceLock};

use journey_traces::{Exporter, Origin, Sampling};
use journey_types::panic_words;
use parking_lot::Mutex;
use tracing::Subscriber;
use tracing_subscriber::fmt::MakeWriter;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::registry::LookupSpan;
use tracing_subscriber::{EnvFilter, Layer, Registry};

use crate::background_writer::BackgroundWriter;
use crate::config::{Config, LogFormat};
use crate::log_level::{self, filter_of};
use crate::recent_lines::RecentLines;

/// Standard error, of which a process has one, however many nodes run in it.
static STANDARD_ERROR: OnceLock<BackgroundWriter> = OnceLock::new();
/// Where traces go.
static EXPORTER: OnceLock<Exporter> = OnceLock::new();
/// What was written there last.
static RECENT: LazyLock<RecentLines> = LazyLock::new(RecentLines::default);
/// What is kept of the log, whatever its level is: below it customers are named.
const RECENT_LEVEL: &str = "info";

/// Starts logging for the process; a second call changes nothing (two nodes may run in one
/// process).
pub(crate) fn start(config: &Config) {
    let out = standard_error(config.log.format);
    let log = lines(config.log.format, move || out).with_filter(log_level::of(&config.log));
    let subscriber = subscriber(log.boxed(), config);
    if tracing::dispatcher::set_global_default(subscriber.into()).is_err() {
        tracing::debug!("logging was already started");
        return;
    }
    std::panic::set_hook(Box::new(log_panic));
}

/// Adds the recent lines and the traces to the log.
fn subscriber(
    log: Box<dyn Layer<Registry> + Send + Sync>,
    config: &Config,
) -> impl Subscriber + Send + Sync + use<> {
    let recent = lines(config.log.format, || &*RECENT).with_filter(filter_of(RECENT_LEVEL));
    // An `Option` that is `None` counts as a layer without a filter, which enables all spans.
    let mut layers = vec![log, recent.boxed()];
    layers.extend(exporter_of(config).map(Layer::boxed));
    tracing_subscriber::registry().with(layers)
}

/// What sends traces, where that is switched on.
fn exporter_of<S>(config: &Config) -> Option<impl Layer<S> + Send + Sync + use<S>>
where
    S: Subscriber + for<'s> LookupSpan<'s> + Send + Sync,
{
    let report = |problem: String| say(&format!("journeyd: {problem}"));
    let collector = match config.traces.collector() {
        Ok(collector) => collector?,
        Err(problems) => {
            problems.into_iter().for_each(report);
            return None;
        }
    };
    let origin = Origin {
        release: env!("CARGO_PKG_VERSION").to_owned(),
        instance: config.listen.to_string(),
    };
    let per_million = config.traces.share.per_million();
    match Exporter::start(collector, origin, Sampling { per_million }) {
        Ok(exporter) => Some(EXPORTER.get_or_init(|| exporter).layer::<S>()),
        Err(error) => {
            report(error.to_string());
            None
        }
    }
}

/// Spans that no collector took; `None` where none is to.
pub(crate) fn n_spans_lost() -> Option<u64> {
    EXPORTER.get().map(Exporter::n_lost)
}

/// Writes a text of the program itself to standard error, as it is, with a line break.
pub(crate) fn say(text: &str) {
    standard_error(LogFormat::Text).say(format!("{text}\n").into_bytes());
}

/// The latest lines from `info` up, the oldest first.
pub(crate) fn recent() -> String {
    RECENT.text()
}

/// Log lines that could not be written.
pub(crate) fn n_lines_lost() -> u64 {
    STANDARD_ERROR.get().map_or(0, BackgroundWriter::n_lost)
}

/// Waits until what was said is written, unless nobody reads it: for the end of the process.
pub(crate) fn flush() {
    if let Some(exporter) = EXPORTER.get() {
        exporter.shutdown();
    }
    if let Some(out) = STANDARD_ERROR.get() {
        out.flush();
    }
}

/// The format is that of whoever comes first.
fn standard_error(format: LogFormat) -> &'static BackgroundWriter {
    STANDARD_ERROR.get_or_init(|| {
        let tell_lost = Box::new(move |n_lines| lost_line(format, n_lines));
        BackgroundWriter::spawn("log", std::io::stderr(), tell_lost)
    })
}

/// Writes what is logged line by line.
fn lines<S, W>(format: LogFormat, writer: W) -> Box<dyn Layer<S> + Send + Sync>
where
    S: Subscriber + for<'s> LookupSpan<'s>,
    W: for<'w> MakeWriter<'w> + Send + Sync + 'static,
{
    let layer = tracing_subscriber::fmt::layer()
        .with_writer(writer)
        // It would tell of a line that cannot be written by writing another one.
        .log_internal_errors(false);
    match format {
        LogFormat::Text => layer.with_ansi(false).boxed(),
        LogFormat::Json => layer.json().boxed(),
    }
}

/// The line that says how many are missing, in the log's own format.
fn lost_line(format: LogFormat, n_lines: u64) -> Vec<u8> {
    let line = Arc::new(Mutex::new(Vec::new()));
    let written = Arc::clone(&line);
    let collected = lines(format, move || Collected(Arc::clone(&written)));
    let subscriber =
        tracing_subscriber::registry().with(collected.with_filter(EnvFilter::new("warn")));
    tracing::dispatcher::with_default(&subscriber.into(), || {
        tracing::warn!(n_lines, "failed to write the log; lines were dropped");
    });
    std::mem::take(&mut line.lock())
}

/// Keeps what is written to it.
struct Collected(Arc<Mutex<Vec<u8>>>);

impl Write for Collected {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// One line for a panic instead of a trace. What catches it tells what became of it.
fn log_panic(panic: &std::panic::PanicHookInfo<'_>) {
    let thread = std::thread::current();
    let thread = thread.name().unwrap_or("unnamed");
    let place = panic.location().map(ToString::to_string);
    let place = place.unwrap_or_default();
    let message = panic_words(panic.payload());
    if let Some(text) = panic.payload_as_str() {
        tracing::debug!(thread, place, text, "panicked");
    }
    if journey_storage::panic_stops_flushes() {
        tracing::error!(
            thread,
            place,
            message,
            "storage engine panicked during a write; exiting: restart the node, acknowledged data \
             is intact"
        );
        // Nothing can be stopped in order: whatever writes waits for that thread.
        flush();
        std::process::exit(1);
    }
    if journey_storage::panic_is_contained() || journey_storage::is_engine_thread() {
        tracing::debug!(thread, place, message, "sled panicked");
    } else {
        tracing::error!(thread, place, message, "panicked; please report it");
    }
}

#[cfg(test)]
mod tests;
