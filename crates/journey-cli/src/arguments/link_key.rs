//! `journeyctl link-key …`

use clap::Subcommand;

/// The link key commands.
#[derive(Debug, Subcommand)]
pub enum LinkKeyCommand {
    /// Replace the link key, for example after a backup has leaked.
    ///
    /// Links in earlier messages still unsubscribe and redirect to the tracked domains. They no
    /// longer opt in, show data, or count opens and clicks. This cannot be undone.
    #[command(after_help = "Examples:
  journeyctl link-key rotate")]
    Rotate {
        /// Do not ask for confirmation.
        #[arg(long)]
        yes: bool,
    },
}
