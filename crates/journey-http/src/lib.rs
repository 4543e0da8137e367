//! The public HTTP listener and its routes: inbound webhooks and Segment's tracking API.
//!
//! The public routes never return customer data, and never answer 200 before the accepted events are
//! durable. The crate reads and parses requests on its own threads and within its own memory budget, so
//! that traffic from the internet cannot starve gRPC or Raft.
//!
//! ```text
//!   connection ─► route ─► write key ─► body (bounded) ─► events ─► scope of the key ─► ingest
//! ```
//!
//! `json_api` serves the unary RPCs as JSON, only on the console's port.
//!
//! Start at [`HttpServer::start`]. `routes` lists the paths.

mod backend;
mod body;
mod caller;
mod cors;
mod error;
mod json_api;
mod limits;
mod routes;
mod server;
mod submit;
mod tracking;
mod webhooks;

pub use backend::PublicUrl;
pub use json_api::JsonAccess;
pub use server::{ConsoleRoutes, HttpOptions, HttpServer};
pub use webhooks::{HmacHeader, SignatureScheme, Verifier, WebhookEndpoint, WebhookEndpoints};
