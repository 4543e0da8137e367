//! Logs to standard error, as text or JSON. Lines that cannot be written are dropped and counted,
//! so logging never blocks or fails.

use std::io::Write;
use std::sync::{Arc, LazyLock, OnceLock};

use journey_traces::{Exporter, Origin, Sampling};
use journey_types::{panic_words, terminal_line};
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

/// Shared by all nodes in the process.
static STANDARD_ERROR: OnceLock<BackgroundWriter> = OnceLock::new();
/// The trace exporter.
static EXPORTER: OnceLock<Exporter> = OnceLock::new();
/// The most recent log lines, for diagnostics.
static RECENT: LazyLock<RecentLines> = LazyLock::new(RecentLines::default);
/// The fixed level of the recent lines. More verbose levels can identify customers.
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

/// Creates the layer that exports traces, if tracing is enabled.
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
        // All nodes may listen on the same wildcard address.
        instance: (config.cluster.advertise.clone()).unwrap_or_else(|| config.listen.to_string()),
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

/// The number of spans that did not reach the collector, or `None` if tracing is disabled.
pub(crate) fn n_spans_lost() -> Option<u64> {
    EXPORTER.get().map(Exporter::n_lost)
}

/// Prints a line to standard error, without log formatting.
pub(crate) fn say(text: &str) {
    standard_error(LogFormat::Text).say(format!("{text}\n").into_bytes());
}

/// The recent lines at `info` level and above, oldest first.
pub(crate) fn recent() -> String {
    RECENT.text()
}

/// Log lines that could not be written.
pub(crate) fn n_lines_lost() -> u64 {
    STANDARD_ERROR.get().map_or(0, BackgroundWriter::n_lost)
}

/// Flushes traces and log lines before the process exits. Gives up if the reader stalls.
pub(crate) fn flush() {
    if let Some(exporter) = EXPORTER.get() {
        exporter.shutdown();
    }
    if let Some(out) = STANDARD_ERROR.get() {
        out.flush();
    }
}

/// The first caller determines the format of the dropped-lines warning.
fn standard_error(format: LogFormat) -> &'static BackgroundWriter {
    STANDARD_ERROR.get_or_init(|| {
        let tell_lost = Box::new(move |n_lines| lost_line(format, n_lines));
        BackgroundWriter::spawn("log", std::io::stderr(), tell_lost)
    })
}

/// Creates a layer that writes one line per event.
fn lines<S, W>(format: LogFormat, writer: W) -> Box<dyn Layer<S> + Send + Sync>
where
    S: Subscriber + for<'s> LookupSpan<'s>,
    W: for<'w> MakeWriter<'w> + Send + Sync + 'static,
{
    let layer = tracing_subscriber::fmt::layer()
        .with_writer(Escaping(writer))
        // Otherwise, the layer would report a failed write with another write.
        .log_internal_errors(false);
    match format {
        LogFormat::Text => layer.with_ansi(false).boxed(),
        LogFormat::Json => layer.json().boxed(),
    }
}

/// Escapes each log line, so that a quoted value can neither control a terminal nor forge a line.
struct Escaping<W>(W);

impl<'w, W: MakeWriter<'w>> MakeWriter<'w> for Escaping<W> {
    type Writer = Escaping<W::Writer>;

    fn make_writer(&'w self) -> Self::Writer {
        Escaping(self.0.make_writer())
    }

    fn make_writer_for(&'w self, event: &tracing::Metadata<'_>) -> Self::Writer {
        Escaping(self.0.make_writer_for(event))
    }
}

impl<W: Write> Write for Escaping<W> {
    /// The layer passes one whole line.
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        let text = String::from_utf8_lossy(bytes);
        let line = terminal_line(text.trim_end_matches('\n'));
        self.0.write_all(format!("{line}\n").as_bytes())?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        self.0.flush()
    }
}

/// Formats the dropped-lines warning as a log line.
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

/// An in-memory writer.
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

/// Logs a panic as one line, without a backtrace. The code that catches it reports the outcome.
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
        // A graceful shutdown is impossible, because all writes wait for the panicked thread.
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
