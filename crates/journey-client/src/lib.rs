//! The typed Rust client for a journeyd cluster: sends events, publishes journeys, reads customers
//! and receives effects.
//!
//! This crate never retries a request that is not idempotent. Events are safe to retry, because the
//! cluster deduplicates them by ID and returns `duplicate`.
//!
//! ```text
//!   CustomerEvent ──► Client::ingest / IngestSession ──► EventResult
//!   files         ──► Client::publish_journeys       ──► revision, diagnostics
//!   subscription  ──► WorkerSession                  ──► Effect … outcome
//!   addresses     ──► ClusterClient                  ──► leader routing, failover, retries
//! ```
//!
//! Entry points: [`ClusterClient::new`] for a cluster, and [`Client::connect`] for a single node.

mod address;
pub mod audit;
mod backup_progress;
pub mod broadcast;
mod client;
mod cluster;
mod consent;
mod customer_token;
pub mod doctor;
mod encoded;
mod error;
mod event_retry;
pub mod forecast;
mod ingest;
pub mod limits;
mod operation_words;
pub mod overview;
mod paging;
pub mod parallel_run;
pub mod received_words;
pub mod report_table;
pub mod review;
mod source_words;
mod worker;

pub use address::check_addresses;
pub use backup_progress::BackupProgress;
pub use client::Client;
pub use client::analysis::ArchiveAnalysis;
pub use client::partial::partial_result_text;
pub use cluster::{ClusterClient, ClusterWorker, EventAnswer, EventAnswers, EventSender};
pub use consent::{ConsentAnswer, ConsentRow};
pub use customer_token::sign_customer_token;
pub use error::ClientError;
pub use event_retry::should_retry_now;
pub use ingest::{IngestAck, IngestSession};
/// The message types of the public API.
pub use journey_proto::v1 as wire;
pub use journey_transport::{Dialer, TlsError};
pub use journey_wire::{
    EventUnreadable, ExactFault, FAILURE_CODES, FindingSubject, add_comparison, add_effect,
    add_proofreading, anonymous_caller_text, are_nodes_healthy, directive_from_wire,
    directive_to_wire, event_from_archive, event_to_wire, exact_map, exact_value, failing_step,
    message_status_name, n_entered, read_map, read_value, slots_text, struct_from_map,
    timestamp_from_wire as wire_to_timestamp, timestamp_to_wire, value_from_wire, value_to_wire,
};
pub use operation_words::{UNKNOWN_DIRECTIVE, directives_of};
pub use paging::{Merge, Paged, Pages};
pub use source_words::{source_state_word, watermark_words};
pub use worker::{WorkerMessage, WorkerSession};
