//! Decides which `tracing` spans are recorded, and in which trace.

use opentelemetry::Context;
use opentelemetry::trace::{
    SpanBuilder, SpanContext, SpanKind, TraceContextExt as _, TraceFlags, TraceState, Tracer,
};
use opentelemetry_sdk::trace::{Sampler, SdkTracer, ShouldSample};
use tracing::{Level, Metadata, Span, Subscriber};
use tracing_opentelemetry::get_otel_context;
use tracing_subscriber::filter::filter_fn;
use tracing_subscriber::registry::LookupSpan;
use tracing_subscriber::{Layer, Registry};

use crate::trace_parent::TraceParent;

/// Target prefixes of this project's crates. Spans of libraries are excluded, because exporting
/// would then produce further spans without end.
const TARGETS: [&str; 2] = ["journey_", "cluster"];
/// The span field that holds the caller's `traceparent` header.
const TRACE_PARENT_FIELD: &str = "traceparent";

/// The sampling rate.
#[derive(Debug, Clone, Copy)]
pub struct Sampling {
    /// Recorded traces per million that start on this node. A caller's `traceparent` overrides it.
    pub per_million: u32,
}

/// Sets the parent and the kind of each span, so that callers need only `tracing`.
struct NodeTracer(SdkTracer);

impl Sampling {
    pub(crate) fn sampler(self) -> impl ShouldSample {
        let ratio = f64::from(self.per_million) / 1e6;
        Sampler::parent_based(Sampler::TraceIdRatioBased(ratio))
    }
}

impl Tracer for NodeTracer {
    type Span = <SdkTracer as Tracer>::Span;

    fn build_with_context(&self, builder: SpanBuilder, parent: &Context) -> Self::Span {
        let kind = match builder.name.as_ref() {
            "request" => SpanKind::Server,
            "deliver" => SpanKind::Client,
            _ => SpanKind::Internal,
        };
        let parent = if parent.span().span_context().is_sampled() {
            parent
        } else if kind == SpanKind::Internal {
            // Background work, such as a follower's `apply`, never starts a trace.
            &Context::new().with_telemetry_suppressed()
        } else {
            &remote_parent(&builder).unwrap_or_default()
        };
        self.0.build_with_context(builder.with_kind(kind), parent)
    }
}

/// Returns the `traceparent` header for a call to another node, or `None` if the current span is
/// not recorded.
#[must_use]
pub fn traceparent() -> Option<TraceParent> {
    let context = Span::current().with_subscriber(|(id, dispatch)| {
        // The current span may belong to a library and be enabled only for the log.
        let mut scope = dispatch.downcast_ref::<Registry>()?.span(id)?.scope();
        scope.find_map(|span| {
            get_otel_context(&span.id(), dispatch).filter(Context::has_active_span)
        })
    })??;
    let span = context.span();
    let span = span.span_context();
    span.is_sampled().then(|| TraceParent {
        trace_id: u128::from_be_bytes(span.trace_id().to_bytes()),
        span_id: u64::from_be_bytes(span.span_id().to_bytes()),
        is_sampled: true,
    })
}

pub(crate) fn new<S>(tracer: SdkTracer) -> impl Layer<S> + Send + Sync
where
    S: Subscriber + for<'s> LookupSpan<'s> + Send + Sync,
{
    // The allowlist would remove the optional attributes, and parents come from `tracing` alone.
    tracing_opentelemetry::layer()
        .with_tracer(NodeTracer(tracer))
        .with_location(false)
        .with_target(false)
        .with_threads(false)
        .with_tracked_inactivity(false)
        .with_context_activation(false)
        .with_filter(filter_fn(is_exported).with_max_level_hint(Level::DEBUG))
}

/// Rejects events, and spans with an `otel.name` field, whose value would bypass the allowlist as
/// the span's name.
fn is_exported(metadata: &Metadata<'_>) -> bool {
    let is_own = |prefix: &&str| metadata.target().starts_with(prefix);
    metadata.is_span()
        && TARGETS.iter().any(is_own)
        && metadata.fields().field("otel.name").is_none()
}

/// Returns the caller's span, if the new span has a valid `traceparent` field.
fn remote_parent(builder: &SpanBuilder) -> Option<Context> {
    let mut attributes = builder.attributes.iter().flatten();
    let header = attributes.find(|it| it.key.as_str() == TRACE_PARENT_FIELD)?;
    let parent = TraceParent::parse(&header.value.as_str())?;
    Some(Context::new().with_remote_span_context(SpanContext::new(
        parent.trace_id.into(),
        parent.span_id.into(),
        TraceFlags::default().with_sampled(parent.is_sampled),
        true,
        TraceState::NONE,
    )))
}

#[cfg(test)]
mod tests;
