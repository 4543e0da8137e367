//! Which spans are recorded, in which trace, and with which fields.

use std::sync::mpsc::{SyncSender, sync_channel};

use opentelemetry::KeyValue;
use opentelemetry::trace::{SpanKind, Status};
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::trace::{SpanData, SpanExporter};
use tracing::field::Empty;
use tracing::{Span, debug_span};
use tracing_subscriber::Layer as _;
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::layer::{Identity, SubscriberExt as _};

use crate::exporter::runtime;
use crate::{Exporter, Origin, Sampling, TraceParent, traceparent};

const GIVEN: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

#[derive(Debug)]
struct Recorder(SyncSender<Vec<SpanData>>);

impl SpanExporter for Recorder {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        self.0.try_send(batch).unwrap();
        Ok(())
    }
}

/// Returns the spans that `work` exports, in the order in which they ended.
fn recorded(per_million: u32, work: impl FnOnce()) -> Vec<SpanData> {
    let (sender, batches) = sync_channel(64);
    let origin = Origin {
        release: String::new(),
        instance: String::new(),
    };
    let sampling = Sampling { per_million };
    let exporter = Exporter::new(Recorder(sender), runtime().unwrap(), origin, sampling);
    // Like a debug log, the first layer also enables the spans and events that are not exported.
    let subscriber = tracing_subscriber::registry()
        .with(Identity::new().with_filter(LevelFilter::DEBUG))
        .with(Some(exporter.layer()));
    tracing::subscriber::with_default(subscriber, work);
    exporter.shutdown();
    batches.iter().flatten().collect()
}

fn request(given: &str) -> Span {
    debug_span!(
        "request",
        op = "Ingest",
        traceparent = given,
        customer_id = "ann"
    )
}

fn names(spans: &[SpanData]) -> Vec<&str> {
    spans.iter().map(|span| span.name.as_ref()).collect()
}

#[test]
fn spans_follow_the_trace_and_sampling_decision_of_the_caller() {
    let mut forwarded = None;
    let spans = recorded(0, || {
        request(GIVEN).in_scope(|| {
            debug_span!("decide", customer_id = "ann", n_events = 3).in_scope(|| {
                forwarded = traceparent();
            });
        });
    });
    assert_eq!(names(&spans), ["decide", "request"]);
    let given = TraceParent::parse(GIVEN).unwrap();
    for span in &spans {
        assert_eq!(span.span_context.trace_id(), given.trace_id.into());
        assert!(span.start_time <= span.end_time);
    }
    let (decide, root) = (&spans[0], &spans[1]);
    assert_eq!(root.parent_span_id, given.span_id.into());
    assert_eq!(decide.parent_span_id, root.span_context.span_id());
    let forwarded = forwarded.unwrap();
    assert_eq!(forwarded.trace_id, given.trace_id);
    assert_eq!(decide.span_context.span_id(), forwarded.span_id.into());
    assert!(forwarded.is_sampled);
    assert_eq!(decide.attributes, [KeyValue::new("n_events", 3)]);
    assert_eq!(root.attributes, [KeyValue::new("op", "Ingest")]);
    assert_eq!(decide.span_kind, SpanKind::Internal);
    assert_eq!(root.span_kind, SpanKind::Server);
    let unsampled = recorded(1_000_000, || {
        let _request = request(&GIVEN.replace("-01", "-00")).entered();
        let _decide = debug_span!("decide").entered();
        assert_eq!(traceparent(), None);
    });
    assert_eq!(unsampled.len(), 0);
}

#[test]
fn new_traces_are_sampled_at_the_configured_rate() {
    let work = || {
        for _ in 0..1_000 {
            drop(request("").entered());
        }
        // Background work starts no trace.
        drop(debug_span!("apply").entered());
        assert_eq!(traceparent(), None);
    };
    assert_eq!(recorded(0, work).len(), 0);
    assert_eq!(recorded(1_000_000, work).len(), 1_000);
    let half = recorded(500_000, work).len();
    assert!((300..700).contains(&half), "{half}");
}

#[test]
fn a_delivery_inside_an_unsampled_request_starts_its_own_trace() {
    let spans = recorded(1_000_000, || {
        let _request = request(&GIVEN.replace("-01", "-00")).entered();
        drop(debug_span!("deliver").entered());
    });
    assert_eq!(names(&spans), ["deliver"]);
    assert_eq!(spans[0].parent_span_id, 0.into());
    assert_eq!(spans[0].span_kind, SpanKind::Client);
}

#[test]
fn a_library_span_does_not_break_the_trace() {
    let spans = recorded(0, || {
        let _request = request(GIVEN).entered();
        let outside = traceparent().unwrap();
        let _library = debug_span!(target: "hyper", "connect").entered();
        assert_eq!(traceparent(), Some(outside));
        drop(debug_span!("decide").entered());
    });
    assert_eq!(names(&spans), ["decide", "request"]);
    assert_eq!(spans[0].parent_span_id, spans[1].span_context.span_id());
}

#[test]
fn a_span_ends_at_its_last_exit_even_if_a_later_child_keeps_it_open() {
    let spans = recorded(0, || {
        let request = request(GIVEN);
        request.in_scope(|| {});
        drop(debug_span!(parent: &request, "apply").entered());
    });
    assert_eq!(names(&spans), ["apply", "request"]);
    assert!(spans[1].end_time <= spans[0].start_time);
}

#[test]
fn only_allowlisted_fields_are_exported_and_keep_their_types() {
    const EMAIL: &str = "ann@mail.example";
    let spans = recorded(1_000_000, || {
        let error = std::io::Error::other(EMAIL);
        let error: &dyn std::error::Error = &error;
        let span = debug_span!(
            "deliver",
            effect_id = EMAIL,
            error,
            otel.status_description = EMAIL,
            request_id = "17",
            attempt = 2_u32,
            partition_id = Empty,
            customer_id = Empty,
        );
        let _inside = span.enter();
        assert!(traceparent().is_some());
        span.record("partition_id", 7_u64);
        span.record("customer_id", EMAIL);
        tracing::error!(error, op = EMAIL, "cannot reach {EMAIL}");
        drop(debug_span!("decide", otel.name = EMAIL).entered());
    });
    assert_eq!(names(&spans), ["deliver"]);
    let expected = [
        KeyValue::new("request_id", "17"),
        KeyValue::new("attempt", 2),
        KeyValue::new("partition_id", 7),
    ];
    assert_eq!(spans[0].attributes, expected);
    assert_eq!(spans[0].status, Status::Unset);
    assert!(spans[0].events.is_empty());
    assert!(!format!("{spans:?}").contains(EMAIL), "{spans:?}");
}
