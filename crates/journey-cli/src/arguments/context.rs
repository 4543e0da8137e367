//! `journeyctl context`.

use clap::{Args, Subcommand};
use journey_types::TimeSpan;

/// `journeyctl context …`
#[derive(Debug, Subcommand)]
pub enum ContextCommand {
    /// List the declared global variables and their current values.
    #[command(after_help = "Examples:
  journeyctl context list")]
    List {
        /// The scope of the value.
        #[command(flatten)]
        place: Place,
    },
    /// Set a global variable.
    #[command(after_help = "Examples:
  journeyctl context set call_center_wait long --for 4h
  journeyctl context set call_center_wait short --only-workspace shop")]
    Set {
        /// Variable name.
        name: String,
        /// New value: a string, a number, `true` or `false`.
        value: String,
        /// Time until the value expires, such as `4h` [default: no expiry].
        #[arg(long = "for", value_name = "DURATION", value_parser = TimeSpan::parse)]
        span: Option<TimeSpan>,
        /// The scope of the value.
        #[command(flatten)]
        place: Place,
        /// The author of the change.
        #[command(flatten)]
        speaker: Speaker,
    },
    /// Reset a global variable to its default.
    #[command(after_help = "Examples:
  journeyctl context clear call_center_wait")]
    Clear {
        /// Variable name.
        name: String,
        /// The scope of the value.
        #[command(flatten)]
        place: Place,
        /// The author of the change.
        #[command(flatten)]
        speaker: Speaker,
    },
}

/// The scope of a global variable's value.
#[derive(Debug, Args)]
pub struct Place {
    /// Only for this workspace; its value overrides the value for all workspaces.
    #[arg(
        long = "only-workspace",
        value_name = "WORKSPACE",
        default_value = "",
        hide_default_value = true
    )]
    pub workspace: String,
}

/// The author of a change.
#[derive(Debug, Args)]
pub struct Speaker {
    /// Name to record as the author of the change.
    #[arg(long, env = "USER", default_value = "", hide_env_values = true)]
    pub by: String,
}
