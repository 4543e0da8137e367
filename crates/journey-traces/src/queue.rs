//! Wraps both ends of the SDK's batch processor to redact spans and to count the lost ones.

use std::future::{Future, ready};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use opentelemetry::Context;
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::trace::{
    BatchConfigBuilder, BatchSpanProcessor, Span, SpanData, SpanExporter, SpanProcessor,
};
use tokio::runtime::Runtime;

use crate::allowlist::redact;
use crate::limits::{BATCH_INTERVAL, BATCH_SPANS_MAX, QUEUED_SPANS_MAX};

/// Span counters that both ends of the queue update.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    n_queued: AtomicUsize,
    pub(crate) n_lost: AtomicU64,
}

/// Accepts finished spans without blocking.
#[derive(Debug)]
pub(crate) struct Queue {
    batches: BatchSpanProcessor,
    counters: Arc<Counters>,
}

/// Sends batches, on the thread of the batch processor.
#[derive(Debug)]
struct Sender<E> {
    client: E,
    runtime: Arc<Runtime>,
    counters: Arc<Counters>,
    /// Whether the last export failed. An outage is logged once, not once per batch.
    is_failing: AtomicBool,
}

impl Queue {
    /// Starts the thread that drains the queue into `client`.
    pub(crate) fn start(
        client: impl SpanExporter + 'static,
        runtime: Arc<Runtime>,
        counters: Arc<Counters>,
    ) -> Self {
        let sender = Sender {
            client,
            runtime,
            counters: Arc::clone(&counters),
            is_failing: AtomicBool::new(false),
        };
        let config = BatchConfigBuilder::default()
            .with_max_queue_size(QUEUED_SPANS_MAX)
            .with_max_export_batch_size(BATCH_SPANS_MAX)
            .with_scheduled_delay(BATCH_INTERVAL)
            .build();
        let batches = BatchSpanProcessor::new(sender, config);
        Self { batches, counters }
    }
}

impl SpanProcessor for Queue {
    fn on_start(&self, _span: &mut Span, _parent: &Context) {}

    fn on_end(&self, span: SpanData) {
        // The batch processor does not report the spans that it drops, so its limit applies here.
        let Counters { n_queued, n_lost } = &*self.counters;
        if n_queued.fetch_add(1, Ordering::AcqRel) < QUEUED_SPANS_MAX {
            self.batches.on_end(redact(span));
        } else {
            n_queued.fetch_sub(1, Ordering::AcqRel);
            n_lost.fetch_add(1, Ordering::Relaxed);
        }
    }

    fn force_flush(&self) -> OTelSdkResult {
        self.batches.force_flush()
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.batches.shutdown_with_timeout(timeout)
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.batches.set_resource(resource);
    }
}

impl<E: SpanExporter> SpanExporter for Sender<E> {
    fn export(&self, batch: Vec<SpanData>) -> impl Future<Output = OTelSdkResult> + Send {
        let Counters { n_queued, n_lost } = &*self.counters;
        let n_spans = batch.len();
        n_queued.fetch_sub(n_spans, Ordering::AcqRel);
        // The batch processor's own executor has no timers, which timeouts and retries need.
        let result = self.runtime.block_on(self.client.export(batch));
        let was_failing = self.is_failing.swap(result.is_err(), Ordering::Relaxed);
        match &result {
            Ok(()) if was_failing => tracing::info!("collector accepts traces again"),
            Ok(()) => {}
            Err(reason) => {
                if !was_failing {
                    tracing::warn!(%reason, "collector does not accept traces; dropping them");
                }
                n_lost.fetch_add(n_spans as u64, Ordering::Relaxed);
            }
        }
        ready(result)
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.client.set_resource(resource);
    }
}
