//! `journeyctl schema`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::PastInstant;

/// `journeyctl schema …`
#[derive(Debug, Subcommand)]
pub enum SchemaCommand {
    /// Infer a `schema` document from events.
    #[command(after_help = "Examples:
  journeyctl schema infer > schema.yaml
  journeyctl schema infer orders.csv --map orders.yaml")]
    Infer(SeenArguments),
    /// Show the events and fields that each source sends, and how often each field is set.
    #[command(after_help = "Examples:
  journeyctl schema sources --since 30d")]
    Sources(SeenArguments),
    /// Show published journeys that depend on a missing event or field, and who sends it.
    #[command(after_help = "Examples:
  journeyctl schema gaps")]
    Gaps(SeenArguments),
}

/// The events that are looked at.
#[derive(Debug, Args)]
pub struct SeenArguments {
    /// Event files, as for `ingest` [default: the cluster's event archive].
    pub files: Vec<PathBuf>,
    /// YAML file with a `map` document, for CSV and other delimited files.
    #[arg(long, value_name = "FILE", requires = "files")]
    pub map: Option<PathBuf>,
    /// Read the archive from this time on: a duration ago, a day in UTC, or an RFC 3339 timestamp.
    #[arg(
        long,
        value_name = "WHEN",
        default_value = "7d",
        conflicts_with = "files"
    )]
    pub since: PastInstant,
}
