//! `journeyctl restore …`

use clap::{Args, Subcommand};

use super::PastInstant;

/// The commands for a restored cluster.
#[derive(Debug, Subcommand)]
pub enum RestoreCommand {
    /// Show the effects that are due, and how many the old cluster may have sent.
    ///
    /// Reads every customer and changes nothing.
    #[command(after_help = "Examples:
  journeyctl restore status
  journeyctl restore status --stopped-at 2026-01-05T09:30:00Z")]
    Status {
        /// Time by which the old cluster had stopped: a duration ago (2h) or an RFC 3339 timestamp
        /// [default: the time of the restore].
        #[arg(long, value_name = "WHEN")]
        stopped_at: Option<PastInstant>,
    },
    /// End the hold: fire timers, dispatch effects, read sources and take backups.
    ///
    /// If the old cluster may have sent some of the due messages, choose whether to skip them or
    /// send them again. On a terminal, the command asks.
    #[command(after_help = "Examples:
  journeyctl restore release --sources-only
  journeyctl restore release --skip-duplicates")]
    Release(ReleaseArguments),
}

/// Flags of `journeyctl restore release`.
#[derive(Debug, Args)]
pub struct ReleaseArguments {
    /// Skip the messages that the old cluster may have sent. Their journeys continue.
    #[arg(long, group = "mode")]
    pub skip_duplicates: bool,
    /// Send all due messages, although customers may receive some of them twice.
    #[arg(long, group = "mode")]
    pub send_duplicates: bool,
    /// Start only the sources, so that they catch up while the rest stays held.
    #[arg(long, group = "mode")]
    pub sources_only: bool,
    /// Time by which the old cluster had stopped: a duration ago (2h) or an RFC 3339 timestamp
    /// [default: the time of the restore].
    #[arg(long, value_name = "WHEN", conflicts_with_all = ["send_duplicates", "sources_only"])]
    pub stopped_at: Option<PastInstant>,
}
