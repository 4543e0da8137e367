//! The public gRPC API of a node: validates requests, routes commands to partitions and assembles
//! the responses.
//!
//! This crate never makes journey decisions, and never responds before the facts that a response
//! depends on are applied.
//!
//! ```text
//!   gRPC ──► convert (errors per field) ──► Node (routing) ──► PartitionHandle ──► response
//! ```
//!
//! Entry points: [`serve`] and [`Node`]. Each gRPC service is a module.

mod absent_traits;
mod access;
mod approval;
mod archive;
mod atlas;
mod audit;
mod awaited_delivery;
mod backups;
mod check_findings;
mod cluster;
mod connections;
mod context;
pub mod control;
mod counts;
mod customers;

mod diagnostics;
mod discovery;
mod documents;
mod enroll;
mod graph;
mod identity;

mod care;

mod decisions;
mod incidents;
mod ingest;
mod ingest_admission;
mod internal;
mod journeys;
pub mod limits;
mod observe;
mod operations;
pub mod producers;
mod scan;
mod segments;
pub mod serve;
mod shared_audiences;
mod skip_reasons;
mod sources;
mod status;
mod suppressions;
mod unready;
mod waits_for;
mod workers;
mod workspaces;

pub use access::{AccessApi, Call, Reach, calls};
pub use atlas::AtlasApi;
pub use audit::AuditApi;
pub use backups::BackupApi;
pub use cluster::ClusterApi;
pub use connections::{Connection, ConnectionMetrics, Connections, CountCalls, Incoming};
pub use customers::CustomerApi;
pub use diagnostics::DiagnosticsApi;
pub use incidents::{DeadLetterApi, QuarantineApi};
pub use ingest::IngestApi;
pub use journeys::JourneyApi;
pub use operations::OperationApi;
pub use serve::{ServeError, bind, serve, serve_peers};
pub use unready::{UnreadyReason, serve_unready};
pub use workers::WorkerApi;
pub use workspaces::WorkspaceApi;
