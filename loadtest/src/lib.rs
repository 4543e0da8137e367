//! The load test harness: generates traffic, compares the results with a baseline, and verifies
//! that every acknowledged event is accounted for. A run whose totals cannot be verified fails.
//!
//! A load test never inspects a node's internals. It uses only the public API, the metrics and the
//! operating system's process statistics. Only `instructions.rs` runs a partition in this process.
//!
//! ```text
//!   scenario.toml ─► phases × connections ─► node ─► acks ─► ledger ─► latency by phase and second
//!                         ├─► baseline (same service, one file, group fsync) ─► share of baseline
//!                         └─► peer (the same work in PostgreSQL) ─► ratio
//!   node: counts, instances, history, metrics ┐
//!   built-in worker: effects by ID ───────────┴─► verified totals ─► report (text, JSON, HTML)
//! ```
//!
//! Entry point: [`run`]. `measure.rs` performs one run, and `scenario.rs` defines the scenario
//! file.

mod arguments;
mod baseline;
mod changes;
mod compare;
mod drive;
mod instructions;
mod latency;
mod launch;
mod ledger;
mod limits;
mod measure;
mod node;
mod nodes;
mod output;
mod peer;
mod phase_runner;
mod progress;
mod prove;
mod report;
mod results;
mod run;
mod sampler;
mod scenario;
mod schedule;
mod shop;
mod suite;
mod sums;
mod traffic;
mod worker;

pub use run::run;
