//! Code generated from `proto/`: the public API, the stored format and the internal protocols.
//!
//! The only hand-written code is [`rpc`], the call path of the generated clients and servers.
//!
//! ```text
//!   proto/journey/v1/*.proto          ──► v1       (gRPC services, messages, JSON mapping)
//!   proto/journey/durable/v1/*.proto  ──► durable  (journal entries and state rows)
//!   proto/journey/internal/v1/*.proto ──► internal (node-to-node protocol)
//! ```
//!
//! Entry points: [`v1`], [`durable`] and [`internal`]. Server reflection uses [`DESCRIPTORS`].

pub mod rpc;

/// The encoded file descriptor set of the public API and its imports.
pub const DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/descriptors.bin"));

/// The public API, version 1.
#[allow(missing_docs, clippy::all, clippy::pedantic, reason = "generated code")]
pub mod v1 {
    tonic::include_proto!("journey.v1");
    include!(concat!(env!("OUT_DIR"), "/journey.v1.serde.rs"));
}

/// The stored format, version 1.
#[allow(missing_docs, clippy::all, clippy::pedantic, reason = "generated code")]
pub mod durable {
    tonic::include_proto!("journey.durable.v1");
}

// The generated code finds the public messages at `super::super::v1`.
mod nested {
    /// The protocol between the nodes of a cluster.
    #[allow(missing_docs, clippy::all, clippy::pedantic, reason = "generated code")]
    pub mod internal {
        tonic::include_proto!("journey.internal.v1");
    }
}
pub use nested::internal;
