//! The typed client of a journeyd cluster: send events, publish journeys, read customers, take
//! effects.
//!
//! Never retries what is not safe to repeat: events are safe, since their ids make a repeat a
//! `duplicate`.
//!
//! ```text
//!   CustomerEvent ──► Client::ingest / IngestSession ──► EventResult
//!   files         ──► Client::publish                ──► revision, diagnostics
//!   subscription  ──► WorkerSession                  ──► Effect … outcome
//!   addresses     ──► ClusterClient                  ──► goes to the leader, goes on elsewhere, sends again
//! ```
//!
//! Start at [`ClusterClient::new`], or at [`Client::connect`] for one node.

mod address;
mod backup_progress;
mod client;
mod cluster;
mod consent;
mod encoded;
mod error;
mod ingest;
pub mod limits;
mod source_words;
mod worker;

pub use address::check_addresses;
pub use backup_progress::BackupProgress;
pub use client::Client;
pub use cluster::{ClusterClient, ClusterWorker, EventAnswer, EventAnswers, EventSender};
pub use consent::ConsentAnswer;
pub use error::ClientError;
pub use ingest::{IngestAck, IngestSession};
/// The wire types.
pub use journey_proto::v1 as wire;
pub use journey_transport::{Dialer, TlsError};
pub use journey_wire::{
    EventUnreadable, ExactFault, event_from_archive, event_to_wire, exact_map, exact_value,
    message_status_name, read_map, read_value, struct_from_map,
    timestamp_from_wire as wire_to_timestamp, timestamp_to_wire, value_from_wire, value_to_wire,
};
pub use source_words::{source_state_word, watermark_words};
pub use worker::{WorkerMessage, WorkerSession};
