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
mod api_metrics;
mod approval;
mod archive;
mod atlas;
mod audit;
mod awaited_delivery;
mod backup_source;
mod backups;
mod catalogs;
mod check_findings;
mod cluster;
mod connections;
mod console_links;
mod context;
mod control;
mod convert;
mod counts;
mod customers;

mod diagnostics;
mod discovery;
mod documents;
mod enroll;
mod error;
mod former_incarnation;
mod graph;
mod hosted;
mod identity;

mod care;

mod decisions;
mod incidents;
mod ingest;
mod ingest_admission;
mod ingest_budget;
mod journeys;
mod leadership_transfers;
pub mod limits;
pub mod metric_names;
mod node;
mod observe;
mod operations;
mod paging;
mod producers;
mod quotas;
mod rate_limit;
mod refusals;
mod results;
mod retirement;
mod router;
mod scan;
mod segments;
mod serve;
mod shared_audiences;
mod shares;
mod skip_reasons;
mod sources;
mod status;
mod status_source;
mod suppressions;
mod unready;
mod usage;
mod waits_for;
mod workers;
mod workspaces;

pub use access::{
    AccessApi, AccessMode, AccessRules, AdminTokens, Call, IdentityProvider, IdentityRules, Reach,
    calls, role_of,
};
pub use api_metrics::ApiMetrics;
pub use archive::backfill_aggregates;
pub use atlas::AtlasApi;
pub use audit::AuditApi;
pub use backup_source::BackupSource;
pub use backups::BackupApi;
pub use catalogs::{compile as compile_catalog, follow as follow_documents};
pub use cluster::ClusterApi;
pub use connections::{Connection, ConnectionMetrics, Connections, CountCalls, Incoming};
pub use console_links::ConsoleLinks;
pub use convert::{EventFault, event_from_wire};
pub use customers::CustomerApi;
pub use decisions::share_learned;
pub use diagnostics::{Diagnostics, DiagnosticsApi};
pub use discovery::watch_changes;
pub use error::{ServerError, Violation};
pub use hosted::{Handles, HostedPartitions};
pub use identity::{erase_from_backups, run_relay};
pub use incidents::{DeadLetterApi, QuarantineApi};
pub use ingest::IngestApi;
pub use ingest_budget::IngestLimits;
pub use journeys::JourneyApi;
pub use jsonwebtoken::Algorithm as SignatureAlgorithm;
pub use leadership_transfers::{LeadershipTransfer, LeadershipTransfers};
pub use node::{Node, NodeParts};
pub use operations::{OperationApi, guard_canaries};
pub use rate_limit::WorkspaceRates;
pub use router::{Leader, RouteTable, Routes};
pub use serve::{ServeError, bind, serve, serve_peers};
pub use sources::{HostedSource, HostedSources, read_sources};
pub use status_source::StatusSource;
pub use unready::{UnreadyReason, serve_unready};
pub use usage::follow_usage;
pub use workers::{NodeSubscription, SettledOne, Unsent, WorkerApi};
pub use workspaces::WorkspaceApi;
