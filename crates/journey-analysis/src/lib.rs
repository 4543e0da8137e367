//! Read-only analysis of a cluster: the atlas, audiences, forecasts, archive queries, counts and
//! explanations.
//!
//! This crate never serves a port or changes a customer. `journey-server` authorizes each call and
//! passes its request here.
#![expect(
    clippy::missing_errors_doc,
    reason = "the errors are those of the RPCs, which `proto/` documents"
)]

pub mod absent_traits;
pub mod archive;
pub mod atlas;
pub mod audiences;
pub mod counts;
pub mod customer;
pub mod forecasts;
pub mod graph;
pub mod limits;
pub mod reports;
pub mod requests;
pub mod scan;
pub mod segments;
pub mod shared_audiences;
