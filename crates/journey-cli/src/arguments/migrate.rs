//! `journeyctl migrate`.

use std::path::PathBuf;

use clap::Subcommand;
use journey_migrate::Dialect;

/// `journeyctl migrate …`
#[derive(Debug, Subcommand)]
pub enum MigrateCommand {
    /// Translate a template of another tool, and print it.
    ///
    /// Parts that cannot be translated are listed with their lines, and the exit code is 1. The
    /// result fails `journey check` until you rewrite them.
    #[command(after_help = "Examples:
  journeyctl migrate template welcome.liquid > welcome.html
  journeyctl migrate template cart.html --from klaviyo")]
    Template {
        /// The template.
        file: PathBuf,
        /// `liquid` (also Customer.io), `braze`, `mailchimp`, `klaviyo` or `listmonk` [default:
        /// detected].
        #[arg(long, value_name = "DIALECT")]
        from: Option<Dialect>,
    },
    /// Save exported Customer.io campaigns and Klaviyo flows as drafts, with their messages.
    ///
    /// Steps that need a person are listed, and the exit code is 1. They are marked on the canvas
    /// and block publishing.
    #[command(after_help = "Examples:
  journeyctl migrate campaign campaign.json templates.json
  journeyctl migrate campaign flow.json metrics.json templates.json --dry-run > cart.yaml")]
    Campaign {
        /// JSON files with the campaigns, and with the templates and metrics that they name.
        #[arg(required = true)]
        files: Vec<PathBuf>,
        /// Print the YAML documents, and save nothing.
        #[arg(long)]
        dry_run: bool,
    },
}
