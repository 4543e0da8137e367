//! `journeyctl event …`

use std::path::PathBuf;
use std::str::FromStr;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand, ValueEnum};
use journey_types::{TimeSpan, Timestamp};

use super::incidents::IncidentArguments;

/// The live event view, rejected events and the event archive.
#[derive(Debug, Subcommand)]
pub enum EventCommand {
    /// Show events as they arrive, with their senders and the journeys that they triggered.
    ///
    /// The command covers all nodes and runs until you stop it. Each node reports at most 100 events
    /// per second.
    #[command(after_help = "Examples:
  journeyctl event tail --duration 2s
  journeyctl event tail --key web --rejected --duration 2s")]
    Tail(TailArguments),
    /// List, show, replay and discard the events that were rejected over HTTP.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl event rejected list
  journeyctl event rejected replay --reason schema_refused")]
    Rejected(RejectedCommand),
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

/// `journeyctl event tail`
#[derive(Debug, Args)]
pub struct TailArguments {
    #[command(flatten)]
    pub filter: ReceivedFilter,
    /// Only rejected events.
    #[arg(long)]
    pub rejected: bool,
    /// Exit after this many events.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub count: Option<u64>,
    /// Exit after this time, such as 30s.
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    pub duration: Option<TimeSpan>,
}

fn parse_duration(text: &str) -> Result<TimeSpan, &'static str> {
    let span = TimeSpan::parse(text).ok().filter(|it| !it.is_negative());
    span.ok_or("write a duration such as 30s or 5m")
}

/// Selects received events.
#[derive(Debug, Args)]
pub struct ReceivedFilter {
    /// Only events from this write key, webhook, token or source: its name, or the ID of a key.
    #[arg(long, visible_alias = "sender", value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    pub key: Option<String>,
    /// Only events with this name.
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    pub name: Option<String>,
    /// Only events that were sent for this customer ID.
    #[arg(long, value_name = "ID", value_parser = NonEmptyStringValueParser::new())]
    pub customer: Option<String>,
    /// Only events that were rejected with this reason code.
    #[arg(long, value_name = "CODE", value_parser = NonEmptyStringValueParser::new())]
    pub reason: Option<String>,
}

/// `journeyctl event rejected …`
#[derive(Debug, Subcommand)]
pub enum RejectedCommand {
    /// List rejected events, newest first.
    #[command(after_help = "Examples:
  journeyctl event rejected list
  journeyctl event rejected list --key web --limit 20")]
    List {
        #[command(flatten)]
        filter: ReceivedFilter,
        /// Maximum number of events; 0 lists all.
        #[arg(long, value_name = "N", default_value_t = 100)]
        limit: u32,
    },
    /// Show a rejected event with its reason and its content.
    #[command(after_help = r#"Examples:
  journeyctl event rejected show "$REJECTED_ID""#)]
    Show {
        /// ID from `event rejected list`.
        id: String,
    },
    /// Ingest rejected events again, oldest first, and remove those that are accepted.
    #[command(after_help = "Examples:
  journeyctl event rejected replay --reason schema_refused --dry-run
  journeyctl event rejected replay --name purchase")]
    Replay {
        #[command(flatten)]
        filter: ReceivedFilter,
        #[command(flatten)]
        selection: IncidentArguments,
    },
    /// Delete rejected events.
    #[command(after_help = "Examples:
  journeyctl event rejected discard --key web")]
    Discard {
        #[command(flatten)]
        filter: ReceivedFilter,
        #[command(flatten)]
        selection: IncidentArguments,
    },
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
