//! The public HTTP listener and its routes: Segment's tracking API.
//!
//! This crate never returns customer data, and never answers 200 before the accepted events are
//! durable. It reads and parses requests on its own threads and within its own memory budget, so
//! that traffic from the internet cannot starve gRPC or Raft.
//!
//! ```text
//!   connection ─► route ─► write key ─► body (bounded) ─► events ─► scope of the key ─► ingest
//! ```
//!
//! Start at [`HttpServer::start`]. `routes` lists the paths.

mod backend;
mod body;
mod caller;
mod cors;
mod error;
mod limits;
mod routes;
mod server;
mod submit;
mod tracking;

pub use backend::PublicUrl;
pub use server::{ConsoleRoutes, HttpOptions, HttpServer};
