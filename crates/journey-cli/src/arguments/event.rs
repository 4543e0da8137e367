//! `journeyctl event …`

use std::path::PathBuf;
use std::str::FromStr;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand, ValueEnum};
use journey_types::{TimeSpan, Timestamp};

/// The event archive.
#[derive(Debug, Subcommand)]
pub enum EventCommand {
    /// Write the archived events of a workspace, in the order in which they were received.
    Export(ExportArguments),
    /// Say from when on the archive is complete, and which aggregates are being filled from it.
    Status,
}

/// `journeyctl event export`
#[derive(Debug, Args)]
pub struct ExportArguments {
    /// The file, which appears when it is whole [default: standard output].
    #[arg(long, value_name = "FILE")]
    pub to: Option<PathBuf>,
    /// How it is written [default: parquet for a file that ends in .parquet, else jsonl].
    #[arg(long, value_enum)]
    pub format: Option<ExportFormat>,
    /// Only events received since then: so long ago (7d), a day in UTC (2026-01-05), or an RFC 3339
    /// instant.
    #[arg(long, value_name = "WHEN")]
    pub since: Option<PastInstant>,
    /// Only events received before then.
    #[arg(long, value_name = "WHEN")]
    pub until: Option<PastInstant>,
    /// Only events of this name; may be given several times.
    #[arg(long = "name", value_name = "NAME")]
    pub names: Vec<String>,
    /// Only events of this customer.
    #[arg(long, value_name = "ID", value_parser = NonEmptyStringValueParser::new())]
    pub customer: Option<String>,
}

/// How events are exported.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum ExportFormat {
    /// JSON Lines, as `ingest` and `simulate` read them; packed where the file ends in .gz.
    Jsonl,
    /// Parquet, for warehouses and notebooks.
    Parquet,
}

/// An instant, or how long before now it lies.
#[derive(Debug, Clone, Copy)]
pub enum PastInstant {
    /// By the cluster's clock.
    Ago(TimeSpan),
    /// As it was typed.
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
            .ok_or("write how long ago (7d, 12h), a day (2026-01-05) or an instant (2026-01-05T09:00:00Z)")
    }
}
