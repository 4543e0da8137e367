//! The diagnostic commands: `journeyctl debug`, `top` and `log-level`.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};

use super::{duration, node_id, number};

/// `journeyctl debug …`
#[derive(Debug, Subcommand)]
pub enum DebugCommand {
    /// Write a support bundle with diagnostics from every node.
    ///
    /// The archive contains health, metrics, the configuration without secrets, and recent log
    /// lines. It contains no customer data.
    #[command(after_help = "Examples:
  journeyctl debug bundle
  journeyctl debug bundle --file bundle.tar.gz")]
    Bundle {
        /// Output file [default: journeyd-bundle-TIME.tar.gz in the current directory].
        #[arg(long, value_name = "FILE")]
        file: Option<PathBuf>,
    },
}

/// `journeyctl top`
#[derive(Debug, Args)]
pub struct TopArguments {
    /// Seconds between refreshes; the metrics cover this interval.
    #[arg(long, default_value_t = 2, value_parser = number::<u32>(1..=3_600, 5))]
    pub interval: u32,
    /// Print once, after one interval, and exit.
    #[arg(long)]
    pub once: bool,
}

/// `journeyctl log-level …`
#[derive(Debug, Subcommand)]
pub enum LogLevelCommand {
    /// Set the log level of the nodes until they restart.
    ///
    /// At `debug` and `trace`, logs contain customer IDs.
    #[command(after_help = "Examples:
  journeyctl log-level set debug --for 10m
  journeyctl log-level set info,journey_partition=debug --node 3")]
    Set {
        /// One of error, warn, info, debug and trace, or a filter such as
        /// `info,journey_partition=debug`.
        level: String,
        /// The node to change.
        #[command(flatten)]
        node: OneNode,
        /// Restore the configured level after this time, such as `10m`.
        #[arg(long = "for", value_name = "DURATION", value_parser = duration)]
        span: Option<Duration>,
    },
    /// Restore the configured log level.
    #[command(after_help = "Examples:
  journeyctl log-level reset")]
    Reset {
        /// The node to change.
        #[command(flatten)]
        node: OneNode,
    },
}

/// Selects one node or all nodes.
#[derive(Debug, Clone, Copy, Args)]
pub struct OneNode {
    /// Only this node [default: all nodes].
    #[arg(long, value_parser = node_id)]
    pub node: Option<u64>,
}
