//! Exports a node's spans to an OpenTelemetry collector, by OTLP over gRPC.
//!
//! This crate never exports personal data: only span fields on a fixed allowlist are sent. It never
//! blocks a caller: spans that the collector does not accept in time are dropped and counted.
//!
//! ```text
//!   span ─► tracing-opentelemetry ─► allowlist ─► bounded queue ─► opentelemetry-otlp ─► collector
//!                    └─► traceparent() ─► the next node
//! ```
//!
//! Entry points: [`Collector::new`], [`Exporter::start`] and [`traceparent`].

mod allowlist;
mod collector;
mod error;
mod exporter;
mod layer;
mod limits;
mod queue;
mod trace_parent;

pub use collector::Collector;
pub use error::ExporterError;
pub use exporter::{Exporter, Origin};
pub use layer::{Sampling, traceparent};
pub use trace_parent::TraceParent;
