//! `journeyctl segment`.

use clap::Subcommand;

/// `journeyctl segment …`
#[derive(Debug, Subcommand)]
pub enum SegmentCommand {
    /// List the segments and their sizes.
    #[command(after_help = "Examples:
  journeyctl segment list")]
    List,
    /// Show a segment's condition and size.
    #[command(after_help = "Examples:
  journeyctl segment show vip")]
    Show {
        /// Segment ID.
        id: String,
    },
    /// Print the IDs of a segment's members, one per line.
    #[command(after_help = "Examples:
  journeyctl segment members vip --limit 10
  journeyctl segment members vip > vip.txt")]
    Members {
        /// Segment ID.
        id: String,
        /// Maximum number of IDs to print [default: all].
        #[arg(long)]
        limit: Option<usize>,
    },
}
