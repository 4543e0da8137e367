//! `journeyctl ingest`.

use std::path::PathBuf;

use clap::Args;

use super::number;

/// `journeyctl ingest …`
#[derive(Debug, Args)]
pub struct IngestArguments {
    /// Event files, or `-` for standard input.
    ///
    /// A file contains JSON (native, CloudEvents or Segment, in any mix), XES, or delimited text such as
    /// CSV with --map. It may be compressed with gzip.
    ///
    /// Invalid and rejected lines are reported by number, counted and skipped; the exit code is
    /// then 1. It is safe to repeat the command, because accepted events are deduplicated.
    #[arg(required = true)]
    pub files: Vec<PathBuf>,
    /// YAML file with a `map` document, for CSV and other delimited files.
    #[arg(long)]
    pub map: Option<PathBuf>,
    /// Backfill: update profiles and aggregates, but trigger no journeys and send no messages.
    #[arg(long)]
    pub history: bool,
    /// Maximum number of events per request, 1 to 1,000.
    #[arg(long, default_value_t = 256, value_parser = number::<u32>(1..=1_000, 500))]
    pub batch: u32,
}
