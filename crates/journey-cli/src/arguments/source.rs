//! `journeyctl source`.

use clap::{Subcommand, ValueEnum};

/// `journeyctl source …`
#[derive(Debug, Subcommand)]
pub enum SourceCommand {
    /// List the sources with their state, lag, errors and number of rejected records.
    #[command(after_help = "Examples:
  journeyctl source list")]
    List,
    /// Show a source's state on each node, its position and its rejected records.
    #[command(after_help = "Examples:
  journeyctl source show orders")]
    Show {
        /// Source name, as in the node configuration.
        name: String,
    },
    /// Fetch a rejected record from its source and show its errors.
    #[command(after_help = r#"Examples:
  journeyctl source record orders "$POSITION""#)]
    Record {
        /// Source name.
        name: String,
        /// Position of the record, from `source show`.
        #[arg(allow_negative_numbers = true)]
        place: String,
    },
    /// Resume a source whose history was truncated or replaced.
    ///
    /// Events are deduplicated by ID for 7 days. An event that is read again after that counts
    /// twice.
    #[command(after_help = "Examples:
  journeyctl source resume orders --from earliest
  # Skip the backlog of a source that is not blocked
  journeyctl source resume orders --from latest --force")]
    Resume {
        /// Source name.
        name: String,
        /// Position to resume from.
        #[arg(long)]
        from: ResumeFrom,
        /// Also reset the position where the source is not blocked, to reread or skip all records.
        #[arg(long = "force")]
        anew: bool,
    },
    /// Delete the stored position of a source that is no longer configured on any node.
    #[command(after_help = "Examples:
  journeyctl source forget orders")]
    Forget {
        /// Source name.
        name: String,
    },
}

/// The position from which a source resumes.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub enum ResumeFrom {
    /// The oldest available record.
    Earliest,
    /// Only new records.
    Latest,
    /// The stored position, if the history was moved and kept its numbering.
    Same,
}
