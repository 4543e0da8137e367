//! `journeyctl stream …`

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};

use super::event::PastInstant;

/// The outbound stream.
#[derive(Debug, Subcommand)]
pub enum StreamCommand {
    /// Print records as JSON Lines, from the oldest retained record or from a consumer's cursor.
    #[command(after_help = "Examples:
  journeyctl stream read --since 1h --type goal_reached
  journeyctl stream read --consumer warehouse >> records.jsonl")]
    Read(StreamReadArguments),
    /// Manage the consumers, whose cursors are stored in the cluster.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl stream consumer create warehouse
  journeyctl stream consumer list")]
    Consumer(ConsumerCommand),
}

/// `journeyctl stream read`
#[derive(Debug, Args)]
pub struct StreamReadArguments {
    /// Continue from this consumer's cursor, and commit it after the records are written.
    #[arg(long, value_name = "NAME", conflicts_with_all = ["since", "latest"], value_parser = NonEmptyStringValueParser::new())]
    pub consumer: Option<String>,
    #[command(flatten)]
    pub start: StartArguments,
    /// Only records of these types, such as goal_reached,consent_changed.
    #[arg(long = "type", value_name = "TYPE", value_delimiter = ',')]
    pub types: Vec<String>,
    /// Keep running and print new records.
    #[arg(short, long)]
    pub follow: bool,
    /// Exit after this many records.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub count: Option<u64>,
}

/// A position in the stream.
#[derive(Debug, Args)]
pub struct StartArguments {
    /// Start at this time: a duration (12h), a date or a timestamp [default: the oldest record].
    #[arg(long, value_name = "TIME")]
    pub since: Option<PastInstant>,
    /// Start at the end of the stream.
    #[arg(long, conflicts_with = "since")]
    pub latest: bool,
}

/// `journeyctl stream consumer …`
#[derive(Debug, Subcommand)]
pub enum ConsumerCommand {
    /// Create a consumer. An existing consumer keeps its cursor.
    #[command(after_help = "Examples:
  journeyctl stream consumer create warehouse
  journeyctl stream consumer create alerts --latest")]
    Create {
        /// Name of the consumer.
        name: String,
        #[command(flatten)]
        start: StartArguments,
    },
    /// List the consumers of the workspace, with their lag.
    #[command(after_help = "Examples:
  journeyctl stream consumer list")]
    List,
    /// Move a consumer's cursor, to replay or skip records.
    #[command(after_help = "Examples:
  journeyctl stream consumer reset warehouse --since 12h")]
    Reset {
        /// Name of the consumer.
        name: String,
        #[command(flatten)]
        start: StartArguments,
    },
    /// Delete a consumer and its cursor.
    #[command(after_help = "Examples:
  journeyctl stream consumer delete warehouse")]
    Delete {
        /// Name of the consumer.
        name: String,
    },
}
