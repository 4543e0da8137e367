//! `journeyctl suppression …`

use std::path::PathBuf;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand, ValueEnum};

use super::PastInstant;

/// The suppression list of a workspace.
#[derive(Debug, Subcommand)]
pub enum SuppressionCommand {
    /// List suppressed addresses, or look up one address and the customers who have it.
    ///
    /// After a customer is erased, the address stays suppressed and is listed by its ID only.
    #[command(after_help = "Examples:
  journeyctl suppression list --reason bounced --since 7d
  journeyctl suppression list ann@example.com")]
    List {
        /// Look up this address or address ID.
        #[arg(value_name = "ADDRESS", value_parser = NonEmptyStringValueParser::new())]
        lookup: Option<String>,
        /// The suppressions to list.
        #[command(flatten)]
        filter: SuppressionFilter,
    },
    /// Block all messages to addresses, for every customer who has them now or later.
    #[command(after_help = "Examples:
  journeyctl suppression add ann@example.com +14155550123
  journeyctl suppression add ann@example.com --channel email --reason complained
  journeyctl suppression add \"$DEVICE_TOKEN\" --channel push")]
    Add {
        /// Email addresses or phone numbers. Other addresses, such as push tokens, need --channel.
        #[arg(value_name = "ADDRESS", required = true)]
        addresses: Vec<String>,
        /// The channel and the reason.
        #[command(flatten)]
        defaults: SuppressionDefaults,
    },
    /// Remove the suppressions of addresses, or all suppressions with a reason.
    ///
    /// Without addresses, the command counts the matching addresses and asks for confirmation.
    /// Opt-outs are not affected.
    #[command(after_help = "Examples:
  journeyctl suppression remove ann@example.com
  journeyctl suppression remove --reason bounced --since 2026-03-01 --until 2026-03-02")]
    Remove {
        /// Addresses or address IDs.
        #[arg(value_name = "ADDRESS", required_unless_present = "reason")]
        addresses: Vec<String>,
        /// The suppressions to remove.
        #[command(flatten)]
        filter: SuppressionFilter,
        /// Do not ask for confirmation.
        #[arg(long)]
        yes: bool,
    },
    /// Add the addresses in a file, such as an export from an email provider.
    ///
    /// The file has one address per line, or is CSV. In a header, the address column is named
    /// `email`, `address`, `recipient` or `phone`. The columns `reason`, `channel` and `created_at`
    /// are optional, and override the flags. Times without an offset are read as UTC.
    ///
    /// With other column names or without a header, the address and the reason are found by their
    /// content. A phone number must then start with `+`. Wildcards such as `*@example.com` are
    /// rejected.
    ///
    /// An unsubscribe becomes an opt-out, which does not block transactional messages. Without a
    /// reason, a file is read as unsubscribes if its name or a column name has that word.
    ///
    /// Invalid lines are reported by number and skipped; the exit code is then 1. It is safe to
    /// repeat an import.
    #[command(after_help = "Examples:
  journeyctl suppression import do-not-contact.txt
  journeyctl suppression import bounces.csv --channel email --reason bounced
  journeyctl suppression import leavers.csv --reason unsubscribed")]
    Import {
        /// The file, which may be compressed with gzip; `-` for standard input.
        file: PathBuf,
        /// The channel and the reason for lines that have none.
        #[command(flatten)]
        defaults: SuppressionDefaults,
    },
}

/// The channel and the reason of new suppressions.
#[derive(Debug, Args)]
pub struct SuppressionDefaults {
    /// Suppress only this channel [default: all channels].
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    pub channel: Option<String>,
    /// The reason to record [default: manual].
    #[arg(long, value_enum)]
    pub reason: Option<SuppressionReason>,
}

/// Selects suppressions.
#[derive(Debug, Args)]
pub struct SuppressionFilter {
    /// Only suppressions with this reason.
    #[arg(long, value_enum)]
    pub reason: Option<SuppressionReason>,
    /// Only suppressions of exactly this channel, not those of all channels.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    pub channel: Option<String>,
    /// Only suppressions from this time on: a duration ago (7d), a day in UTC (2026-01-05), or an
    /// RFC 3339 timestamp.
    #[arg(long, value_name = "WHEN")]
    pub since: Option<PastInstant>,
    /// Only suppressions before this time.
    #[arg(long, value_name = "WHEN")]
    pub until: Option<PastInstant>,
}

/// The cause of a suppression.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum SuppressionReason {
    /// The address does not exist.
    Bounced,
    /// The recipient reported a message as spam.
    Complained,
    /// An operator added the address.
    Manual,
    /// The recipient sent a keyword such as STOP.
    #[value(name = "opted_out")]
    OptedOut,
    /// The recipient unsubscribed. It is stored as an opt-out, so transactional messages still arrive.
    Unsubscribed,
}
