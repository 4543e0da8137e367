//! Exports a node's spans to an OpenTelemetry collector.
//!
//! This crate never exports personal data: only span fields on a fixed allowlist are sent. It never
//! blocks a caller: spans that the collector does not accept in time are dropped and counted.
//!
//! ```text
//!   traceparent ─► TraceLayer ─ finished spans ─► Exporter thread ─► OTLP over gRPC
//!                      └─► traceparent() ─► the next node
//! ```
//!
//! Entry points: [`TraceLayer`] and [`Exporter`].

mod attributes;
mod exporter;
mod layer;
mod trace_parent;

pub use exporter::{Exporter, ExporterError, Origin};
pub use layer::{Sampling, TraceLayer, traceparent};
pub use trace_parent::TraceParent;
