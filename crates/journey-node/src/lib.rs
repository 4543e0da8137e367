//! The runtime of a node, below the API: its partitions, routing, catalogs and cluster-wide calls.
//!
//! Both the API and the background jobs build on this crate. It serves no port and never makes
//! journey decisions.
//!
//! ```text
//!   API, jobs ──► Node ──► router ─┬─► PartitionHandle      (led by this node)
//!                                  └─► forwarded request    (led by another node)
//! ```
//!
//! Entry point: [`node::Node`].

pub mod access;
pub mod api_metrics;
pub mod archive;
pub mod audit;
pub mod backup_source;
pub mod catalogs;
pub mod changes;
pub mod console_links;
pub mod control;
pub mod convert;
pub mod diagnostics;
pub mod error;
pub mod former_incarnation;
pub mod hosted;
pub mod identity;
pub mod ingest;
pub mod ingest_budget;
mod leadership_transfers;
pub mod learned;
pub mod limits;
pub mod metric_names;
pub mod node;
pub mod operations;
pub mod paging;
pub mod producers;
pub mod quotas;
pub mod rate_limit;
pub mod refusals;
pub mod results;
pub mod retirement;
pub mod router;
pub mod routes;
pub mod shares;
pub mod sources;
mod status;
pub mod status_source;
pub mod workers;
pub mod workspaces;
