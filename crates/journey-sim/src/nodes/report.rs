//! The observations of a run: faults, unfinished waits, and the logs of the nodes.

use std::collections::BTreeMap;
use std::fmt::{Debug, Display};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tracing::field::Field;
use tracing::{Dispatch, Event, Level, Metadata, Subscriber};
use tracing_subscriber::Layer;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::{Context, SubscriberExt as _};

use super::outage::Outage;

/// Clones share the observations.
#[derive(Clone)]
pub(super) struct Report(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    now: Duration,
    prints: bool,
    forbids_warnings: bool,
    counts: BTreeMap<&'static str, u64>,
    n_faults: u64,
    outage: Outage,
    /// The last error of each request that is being retried.
    waits: BTreeMap<String, String>,
    violation: Option<String>,
}

/// Receives the log of one node.
struct NodeLog {
    node: usize,
    report: Report,
}

impl Report {
    pub(super) fn new(prints: bool) -> Self {
        Self(Arc::new(Mutex::new(State {
            prints,
            ..State::default()
        })))
    }

    /// Makes each warning of a node a violation, for a run without faults.
    pub(super) fn forbid_warnings(&self) {
        self.0.lock().forbids_warnings = true;
    }

    pub(super) fn set_now(&self, now: Duration) {
        self.0.lock().now = now;
    }

    pub(super) fn trace(&self, line: impl Display) {
        let state = self.0.lock();
        if state.prints {
            eprintln!("{:.3} {line}", state.now.as_secs_f64());
        }
    }

    pub(super) fn count(&self, what: &'static str, n: u64) {
        *self.0.lock().counts.entry(what).or_default() += n;
    }

    pub(super) fn record_fault(&self, fault: &'static str, period: Range<Duration>) {
        self.count(fault, 1);
        let mut state = self.0.lock();
        state.n_faults += 1;
        state.outage.add_fault(period);
    }

    /// Counts the faults that begin while `work` runs.
    pub(super) async fn during<T>(&self, what: &'static str, work: impl Future<Output = T>) -> T {
        let n_before = self.0.lock().n_faults;
        let output = work.await;
        let n_after = self.0.lock().n_faults;
        self.count(what, n_after - n_before);
        output
    }

    pub(super) fn counts(&self) -> BTreeMap<&'static str, u64> {
        self.0.lock().counts.clone()
    }

    pub(super) fn note_wait(&self, what: &str, reason: &str) {
        let previous = self.0.lock().waits.insert(what.into(), reason.into());
        if previous.as_deref() != Some(reason) {
            self.trace(format_args!("client: {what}: {reason}"));
        }
    }

    pub(super) fn end_wait(&self, what: &str) {
        self.0.lock().waits.remove(what);
        self.trace(format_args!("client: {what}: done"));
    }

    pub(super) fn waits(&self) -> BTreeMap<String, String> {
        self.0.lock().waits.clone()
    }

    pub(super) fn fail(&self, violation: String) {
        self.0.lock().violation.get_or_insert(violation);
    }

    pub(super) fn take_violation(&self) -> Option<String> {
        self.0.lock().violation.take()
    }

    /// No fault of the run damages data, so every error is a violation, except a stall during a
    /// long outage. Nodes log an error for a panicked job, a stopped partition and a diverged
    /// replica.
    fn forbids(&self, event: &Metadata<'_>) -> bool {
        let state = self.0.lock();
        let is_stall =
            event.target() == "journey_node::health" && event.fields().field("subject").is_some();
        match *event.level() {
            Level::ERROR => !(is_stall && state.outage.explains_stall(state.now)),
            Level::WARN => state.forbids_warnings,
            _ => false,
        }
    }

    /// Returns the subscriber for a node's log.
    pub(super) fn log_of(&self, node: usize) -> Dispatch {
        let own = [
            ("journey", LevelFilter::INFO),
            ("cluster", LevelFilter::INFO),
        ];
        let registry = tracing_subscriber::registry().with(Targets::from_iter(own));
        let report = self.clone();
        Dispatch::new(registry.with(NodeLog { node, report }))
    }
}

impl<S: Subscriber> Layer<S> for NodeLog {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let level = *event.metadata().level();
        let mut fields = Vec::new();
        event.record(&mut |name: &Field, value: &dyn Debug| {
            fields.push(format!("{name}={value:?}"))
        });
        let line = format!("node-{}: {level} {}", self.node, fields.join(" "));
        self.report.trace(&line);
        if self.report.forbids(event.metadata()) {
            // A seed may not fail again, so the violation has the facts that the rule depends on.
            let state = self.report.0.lock();
            let when = format!("at {:?}, after {:?}", state.now, state.outage);
            drop(state);
            self.report
                .fail(format!("invariant quiet_logs: {line} ({when})"));
        }
    }
}
