//! `journeyctl event …`

use std::path::PathBuf;
use std::str::FromStr;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand, ValueEnum};
use journey_types::{TimeSpan, Timestamp};

/// The event archive.
#[derive(Debug, Subcommand)]
pub enum EventCommand {
    /// Export the archived events of a workspace, in the order they were received.
    #[command(after_help = "Examples:
  journeyctl event export --since 7d --to week.jsonl.gz
  journeyctl event export --since 2026-01-01 --until 2026-02-01 --to january.parquet
  journeyctl event export --customer ann --name purchase")]
    Export(ExportArguments),
    /// Show how far back the archive is complete, and the running aggregate backfills.
    #[command(after_help = "Examples:
  journeyctl event status")]
    Status,
}

/// `journeyctl event export`
#[derive(Debug, Args)]
pub struct ExportArguments {
    /// Output file, which appears only when it is complete [default: standard output].
    #[arg(long, value_name = "FILE")]
    pub to: Option<PathBuf>,
    /// File format [default: parquet if the file name ends in .parquet, otherwise jsonl].
    #[arg(long, value_enum)]
    pub format: Option<ExportFormat>,
    /// Only events received from this time on: a duration ago (7d), a day in UTC (2026-01-05), or
    /// an RFC 3339 timestamp.
    #[arg(long, value_name = "WHEN")]
    pub since: Option<PastInstant>,
    /// Only events received before this time.
    #[arg(long, value_name = "WHEN")]
    pub until: Option<PastInstant>,
    /// Only events with this name; repeatable.
    #[arg(long = "name", value_name = "NAME")]
    pub names: Vec<String>,
    /// Only events of this customer.
    #[arg(long, value_name = "ID", value_parser = NonEmptyStringValueParser::new())]
    pub customer: Option<String>,
}

/// The file format of an event export.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum ExportFormat {
    /// JSON Lines, as read by `ingest` and `simulate`; compressed if the name ends in .gz.
    Jsonl,
    /// Parquet, for data warehouses and notebooks.
    Parquet,
}

/// A time in the past, either relative or absolute.
#[derive(Debug, Clone, Copy)]
pub enum PastInstant {
    /// A duration before the cluster's current time.
    Ago(TimeSpan),
    /// An absolute time.
    At(Timestamp),
}

impl PastInstant {
    pub(crate) const fn seen_from(self, now: Timestamp) -> Timestamp {
        match self {
            Self::Ago(span) => now.minus(span),
            Self::At(instant) => instant,
        }
    }
}

impl FromStr for PastInstant {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Timestamp::parse(text)
            .or_else(|| Timestamp::parse(&format!("{text}T00:00:00Z")))
            .map(Self::At)
            .or_else(|| TimeSpan::parse(text).ok().map(Self::Ago))
            .ok_or("write a duration (7d, 12h), a date (2026-01-05) or a timestamp (2026-01-05T09:00:00Z)")
    }
}
