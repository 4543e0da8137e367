//! The `journeyctl` command-line tool, with one module per command group: journeys, events,
//! customers, workers, the cluster, simulation and so on.
//!
//! This crate never makes journey decisions. It calls a node through `journey-client`, or runs
//! journeys locally through `journey-dry-run`.
//!
//! ```text
//!   arguments ──► command ──► API call or local simulation ──► table or JSON
//! ```
//!
//! Entry points: [`run`] executes a command, and [`Arguments`] defines the command line.

mod arguments;
mod asking;
mod atlas;
mod audit;
mod backup;
mod bad_outcomes;
mod broadcast;
mod bulk;
mod cluster;
mod config;
mod connector;
mod console;
mod context;
mod contexts;
mod customer;
mod deadletter;
mod debug;
mod diagnoses;
mod discover;
mod doctor;
mod document;
mod document_files;
mod event;
mod event_files;
mod export_file;
mod forecast;
mod help_pages;
mod image;
mod ingest;
mod job;
mod journey;
mod journey_status;
mod link_key;
mod log_level;
mod mail;
mod mcp;
mod message;
mod message_text;
mod migrate;
mod node;
mod nodes;
mod operation;
mod output;
mod overview;
mod partial;
mod partition;
mod predictions;
mod quarantine;
mod report;
mod restore;
mod retention;
mod run;
mod segment;
mod skip_reasons;

mod schema;

mod contact;
mod decision;
mod queue;
mod seen_events;
mod simulate;
mod source;
mod stream;
mod suppression;
mod target;
mod token;
mod top;
mod upgrade;
mod user;
mod watching;
mod worker;
mod workspace;
mod write_key;

// This dependency only enables features of a library that parquet uses.
use ahash as _;

pub use arguments::{Arguments, Command, OutputFormat};
pub use run::run;

// These tests read the process's resource usage, which Linux reports.
#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests;
