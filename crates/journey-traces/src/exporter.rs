//! Assembles the export pipeline and controls its lifetime.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use opentelemetry::trace::TracerProvider as _;
use opentelemetry::{InstrumentationScope, KeyValue};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::trace::{SdkTracerProvider, SpanExporter, SpanLimits};
use tokio::runtime::Runtime;
use tracing::Subscriber;
use tracing_subscriber::Layer;
use tracing_subscriber::registry::LookupSpan;

use crate::layer::{self, Sampling};
use crate::limits::SHUTDOWN_TIMEOUT;
use crate::queue::{Counters, Queue};
use crate::{Collector, ExporterError};

/// Identifies the node in the exported resource attributes.
#[derive(Debug, Clone)]
pub struct Origin {
    /// `service.version`
    pub release: String,
    /// `service.instance.id`: the address of the node.
    pub instance: String,
}

/// Sends spans to a collector from background threads. Do not drop it in an async context.
#[derive(Debug)]
pub struct Exporter {
    provider: SdkTracerProvider,
    counters: Arc<Counters>,
    /// Outlives the sender, so that [`Self::shutdown`] does not wait for a pending DNS lookup.
    _runtime: Arc<Runtime>,
}

impl Exporter {
    /// Starts the export. It connects when the first batch is ready.
    ///
    /// # Errors
    /// If the runtime or the OTLP client cannot be created.
    pub fn start(
        collector: Collector,
        origin: Origin,
        sampling: Sampling,
    ) -> Result<Self, ExporterError> {
        let runtime = runtime()?;
        let client = {
            let _context = runtime.enter();
            collector.into_client()?
        };
        Ok(Self::new(client, runtime, origin, sampling))
    }

    pub(crate) fn new(
        client: impl SpanExporter + 'static,
        runtime: Arc<Runtime>,
        origin: Origin,
        sampling: Sampling,
    ) -> Self {
        let counters = Arc::new(Counters::default());
        let queue = Queue::start(client, Arc::clone(&runtime), Arc::clone(&counters));
        let resource = Resource::builder_empty().with_attributes([
            KeyValue::new("service.name", "journeyd"),
            KeyValue::new("service.version", origin.release),
            KeyValue::new("service.instance.id", origin.instance),
        ]);
        // Each setting is explicit, because the SDK's defaults come from `OTEL_*` variables.
        let provider = SdkTracerProvider::builder()
            .with_resource(resource.build())
            .with_sampler(sampling.sampler())
            .with_span_limits(SpanLimits::default())
            .with_span_processor(queue)
            .build();
        Self {
            provider,
            counters,
            _runtime: runtime,
        }
    }

    /// Returns the `tracing` layer that records spans for this exporter. It has its own filter.
    pub fn layer<S>(&self) -> impl Layer<S> + Send + Sync + use<S>
    where
        S: Subscriber + for<'s> LookupSpan<'s> + Send + Sync,
    {
        let scope = InstrumentationScope::builder("journeyd")
            .with_version(env!("CARGO_PKG_VERSION"))
            .build();
        layer::new(self.provider.tracer_with_scope(scope))
    }

    /// Returns the number of spans that were dropped because of a full queue or a failed request.
    #[must_use]
    pub fn n_lost(&self) -> u64 {
        self.counters.n_lost.load(Ordering::Relaxed)
    }

    /// Sends the queued spans and stops the export. Blocks for at most one second.
    pub fn shutdown(&self) {
        if let Err(error) = self.provider.shutdown_with_timeout(SHUTDOWN_TIMEOUT) {
            tracing::debug!(%error, "last spans were not sent");
        }
    }
}

/// Creates a runtime for the connection. The export starts before the node's runtime and ends after
/// it, and the worker thread answers the collector's pings between batches.
pub(crate) fn runtime() -> std::io::Result<Arc<Runtime>> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .thread_name("traces")
        .enable_all()
        .build()?;
    Ok(Arc::new(runtime))
}

#[cfg(test)]
mod tests;
