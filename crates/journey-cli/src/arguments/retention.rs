//! `journeyctl retention …`

use std::path::PathBuf;

use clap::Subcommand;

/// The commands for retention rules.
#[derive(Debug, Subcommand)]
pub enum RetentionCommand {
    /// Count the inactive customers that the retention rules would delete now.
    ///
    /// Reads every customer and changes nothing. To activate a rule, publish its policy with
    /// `journeyctl journey publish`.
    #[command(after_help = "Examples:
  journeyctl retention preview retention.yaml
  journeyctl retention preview")]
    Preview {
        /// Unpublished files or directories to apply on top of the published documents.
        #[arg(value_name = "PATH")]
        paths: Vec<PathBuf>,
    },
}
