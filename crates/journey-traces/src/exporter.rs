//! Sends finished spans to a collector, from a thread of its own.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use journey_proto::otlp::any_value::Value;
use journey_proto::otlp::trace_service_client::TraceServiceClient;
use journey_proto::otlp::{
    AnyValue, ExportTraceServiceRequest, KeyValue, Resource, ResourceSpans, Scope, ScopeSpans, Span,
};
use tokio::sync::{mpsc, oneshot};
use tonic::Status;
use tonic::transport::{Channel, Endpoint};

use crate::layer::{Sampling, TraceLayer};

/// Spans that wait for the collector: a few seconds of a busy node's. What comes beyond is lost.
const SPANS_WAITING_MAX: usize = 8_192;
/// Spans of one call.
const SPANS_PER_CALL_MAX: usize = 512;
/// How long a span waits for others that go with it.
const GATHERED_FOR: Duration = Duration::from_secs(1);
/// How long the collector may take for a call.
const CALL_MAX: Duration = Duration::from_secs(5);
/// How long the end of the process waits for the last spans.
const FLUSH_MAX: Duration = Duration::from_secs(1);

/// Why nothing can be sent.
#[derive(Debug, thiserror::Error)]
pub enum ExporterError {
    /// The address is none.
    #[error("`{address}` is not a collector address; use one such as http://127.0.0.1:4317")]
    Address {
        /// What was given.
        address: String,
    },
    /// The thread cannot be started.
    #[error("cannot start the thread that sends traces")]
    Thread(#[from] std::io::Error),
}

/// Who sends.
#[derive(Debug, Clone)]
pub struct Origin {
    /// `service.version`
    pub release: String,
    /// `service.instance.id`: where the node is reached.
    pub instance: String,
}

/// The exporter. Its thread goes on until the process ends.
#[derive(Debug)]
pub struct Exporter {
    queue: Queue,
}

#[derive(Debug)]
enum Job {
    Span(Box<Span>),
    /// Answers when everything before it is sent or lost.
    Flush(oneshot::Sender<()>),
}

/// The way to the thread.
#[derive(Debug, Clone)]
pub(crate) struct Queue {
    jobs: mpsc::Sender<Job>,
    n_lost: Arc<AtomicU64>,
}

impl Queue {
    /// Takes a span on, or loses it where too many wait.
    pub(crate) fn put(&self, span: Span) {
        if self.jobs.try_send(Job::Span(Box::new(span))).is_err() {
            self.n_lost.fetch_add(1, Ordering::Relaxed);
        }
    }
}

impl Exporter {
    /// Starts the thread that sends to that collector; it connects when there is something to send,
    /// and again whenever the connection breaks.
    ///
    /// # Errors
    /// [`ExporterError`] when the address is none, or there can be no thread.
    pub fn start(address: &str, origin: &Origin) -> Result<Self, ExporterError> {
        let endpoint = endpoint(address)?;
        let resource = resource(origin);
        let (jobs, taken) = mpsc::channel(SPANS_WAITING_MAX);
        let n_lost = Arc::new(AtomicU64::new(0));
        let lost = Arc::clone(&n_lost);
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        std::thread::Builder::new()
            .name("traces".to_owned())
            .spawn(move || {
                runtime.block_on(async move {
                    let sender = Sender {
                        // Made here: it belongs to this runtime.
                        collector: TraceServiceClient::new(endpoint.connect_lazy()),
                        resource,
                        n_lost: lost,
                        is_failing: false,
                    };
                    sender.run(taken).await;
                });
            })?;
        let queue = Queue { jobs, n_lost };
        Ok(Self { queue })
    }

    /// Looks whether that can be the address of a collector.
    ///
    /// # Errors
    /// [`ExporterError::Address`].
    pub fn check(address: &str) -> Result<(), ExporterError> {
        endpoint(address).map(|_| ())
    }

    /// What records spans for it.
    #[must_use]
    pub fn layer(&self, sampling: Sampling) -> TraceLayer {
        TraceLayer::new(sampling, self.queue.clone())
    }

    /// Spans that no collector took.
    #[must_use]
    pub fn n_lost(&self) -> u64 {
        self.queue.n_lost.load(Ordering::Relaxed)
    }

    /// Waits until what was recorded is sent, but not for long. Not for use inside of a runtime.
    pub fn flush(&self) {
        let (done, is_done) = oneshot::channel();
        if self.queue.jobs.try_send(Job::Flush(done)).is_err() {
            return;
        }
        let (told, sent) = std::sync::mpsc::sync_channel(1);
        let waits = move || drop(told.send(is_done.blocking_recv()));
        if std::thread::Builder::new().spawn(waits).is_ok() {
            drop(sent.recv_timeout(FLUSH_MAX));
        }
    }
}

#[cfg(test)]
impl Queue {
    /// A queue whose other end a test reads.
    pub(crate) fn of_test(n_lost: Arc<AtomicU64>) -> (Self, Taken) {
        let (jobs, taken) = mpsc::channel(SPANS_WAITING_MAX);
        (Self { jobs, n_lost }, Taken(taken))
    }
}

/// What was put into a queue.
#[cfg(test)]
#[derive(Debug)]
pub(crate) struct Taken(mpsc::Receiver<Job>);

#[cfg(test)]
impl Taken {
    pub(crate) fn next(&mut self) -> Option<Span> {
        match self.0.try_recv() {
            Ok(Job::Span(span)) => Some(*span),
            Ok(Job::Flush(_)) | Err(_) => None,
        }
    }
}

/// Checks what somebody gave as the address of a collector.
fn endpoint(address: &str) -> Result<Endpoint, ExporterError> {
    let fault = || ExporterError::Address {
        address: address.to_owned(),
    };
    let endpoint = Endpoint::from_shared(address.to_owned()).map_err(|_| fault())?;
    let uri = endpoint.uri();
    let is_usable = uri.scheme_str() == Some("http") && uri.host().is_some();
    is_usable
        .then(|| endpoint.connect_timeout(CALL_MAX).timeout(CALL_MAX))
        .ok_or_else(fault)
}

fn resource(origin: &Origin) -> Resource {
    let attributes = [
        ("service.name", "journeyd"),
        ("service.version", &origin.release),
        ("service.instance.id", &origin.instance),
    ];
    let attributes = attributes.map(|(key, value)| KeyValue {
        key: key.to_owned(),
        value: Some(AnyValue {
            value: Some(Value::StringValue(value.to_owned())),
        }),
    });
    Resource {
        attributes: attributes.into(),
    }
}

/// The thread's side.
struct Sender {
    collector: TraceServiceClient<Channel>,
    resource: Resource,
    n_lost: Arc<AtomicU64>,
    /// The last call failed: one line tells of it, not one a second.
    is_failing: bool,
}

impl Sender {
    async fn run(mut self, mut jobs: mpsc::Receiver<Job>) {
        while let Some(first) = jobs.recv().await {
            let mut next = Some(first);
            let (mut spans, mut flush) = (Vec::new(), None);
            let gathered = tokio::time::sleep(GATHERED_FOR);
            tokio::pin!(gathered);
            while let Some(job) = next.take() {
                match job {
                    Job::Span(span) => spans.push(*span),
                    Job::Flush(done) => {
                        flush = Some(done);
                        break;
                    }
                }
                if spans.len() >= SPANS_PER_CALL_MAX {
                    break;
                }
                next = tokio::select! {
                    biased;
                    job = jobs.recv() => job,
                    () = &mut gathered => None,
                };
            }
            self.send(spans).await;
            if let Some(done) = flush {
                let is_awaited = done.send(()).is_ok();
                tracing::debug!(is_awaited, "traces sent");
            }
        }
    }

    async fn send(&mut self, spans: Vec<Span>) {
        if spans.is_empty() {
            return;
        }
        let n_spans = spans.len() as u64;
        let scope = Scope {
            name: "journeyd".to_owned(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
        };
        let request = ExportTraceServiceRequest {
            resource_spans: vec![ResourceSpans {
                resource: Some(self.resource.clone()),
                scope_spans: vec![ScopeSpans {
                    scope: Some(scope),
                    spans,
                }],
            }],
        };
        let n_refused = match self.collector.export(request).await {
            Ok(answer) => {
                if std::mem::take(&mut self.is_failing) {
                    tracing::info!("collector accepts traces again");
                }
                let partial = answer.into_inner().partial_success;
                let refused = partial.map_or(0, |partial| partial.rejected_spans);
                refused.unsigned_abs()
            }
            Err(status) => {
                self.tell(&status);
                n_spans
            }
        };
        self.n_lost.fetch_add(n_refused, Ordering::Relaxed);
    }

    fn tell(&mut self, status: &Status) {
        if !std::mem::replace(&mut self.is_failing, true) {
            let (code, reason) = (status.code(), status.message());
            tracing::warn!(
                ?code,
                reason,
                "collector does not accept traces; dropping them"
            );
        }
    }
}
