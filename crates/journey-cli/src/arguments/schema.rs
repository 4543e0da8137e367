//! `journeyctl schema`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::PastInstant;

/// What `journeyctl schema` does.
#[derive(Debug, Subcommand)]
pub enum SchemaCommand {
    /// Print a `schema` document that all these events fit.
    Infer(SeenArguments),
    /// Show which source sends which events with which fields, and how often each is filled.
    Sources(SeenArguments),
    /// Show which published journeys starve for lack of an event or a field, and who sends it.
    Gaps(SeenArguments),
}

/// The events that are looked at.
#[derive(Debug, Args)]
pub struct SeenArguments {
    /// Files of events, as for `ingest`; without any, the cluster's archive.
    pub files: Vec<PathBuf>,
    /// A `map` document, for delimited files.
    #[arg(long, value_name = "FILE", requires = "files")]
    pub map: Option<PathBuf>,
    /// How far back the archive is read: so long ago, a day in UTC, or an RFC 3339 instant.
    #[arg(
        long,
        value_name = "WHEN",
        default_value = "7d",
        conflicts_with = "files"
    )]
    pub since: PastInstant,
}
