//! The gRPC API of a node: authorizes and converts each request, calls the node and maps the result
//! to a status.
//!
//! This crate never makes journey decisions, and never responds before the facts that a response
//! depends on are applied. It runs no background jobs: each task that it spawns belongs to one
//! request or connection.
//!
//! ```text
//!   gRPC ──► authorize ──► convert (errors per field) ──► Node (routing) ──► response
//! ```
//!
//! Start at [`serve()`]. Each gRPC service is a module.

mod access;
mod api_services;
mod approval;
mod archive;
mod atlas;
mod audiences;
mod audit;
mod awaited_delivery;
mod backups;
mod broadcasts;
mod care;
mod check_findings;
mod cluster;
mod connections;
mod connectors;
mod contacts;
mod context;
mod control;
pub mod customers;
mod decisions;
mod diagnostics;
mod discovery;
mod documents;
mod drafts;
mod enroll;
mod forecasts;
mod identity;
mod images;
mod incidents;
mod ingest;
mod ingest_admission;
mod internal;
mod journeys;
mod limits;
mod message_links;
mod messages;
mod observe;
mod operations;
mod pages;
mod producers;
mod received;
mod removal;
mod reports;
mod request_memory;
mod request_size;
mod routes;
mod serve;
mod skip_reasons;
mod slot_moves;
mod slot_scan;
mod sources;
mod status;
mod stream;
mod suppressions;
mod transactional;
mod unready;
mod workers;
mod workspaces;

pub use access::{ClientAddress, calls};
pub use api_services::ApiServices;
pub use cluster::notifications::HealthAlerts;
pub use connections::{
    ActiveCall, CallConnection, Connection, ConnectionMetrics, Connections, Incoming,
};
pub use decisions::decide;
pub use identity::erase_customer;
pub use messages::Inbox;
pub use request_memory::reserves_memory;
pub use serve::{ServeError, bind, serve, serve_peers};
pub use suppressions::token::resolve as resolve_message_token;
pub use transactional::send as send_message;
pub use unready::{UnreadyReason, serve_unready};
