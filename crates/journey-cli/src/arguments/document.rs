//! `journeyctl document`.

use clap::Subcommand;
use journey_model::DocumentKind;

use super::number;

/// `journeyctl document …`
#[derive(Debug, Subcommand)]
pub enum DocumentCommand {
    /// List the published documents by kind and ID.
    #[command(after_help = "Examples:
  journeyctl document list
  journeyctl document list --kind policy")]
    List {
        /// Only documents of this kind.
        #[arg(long, value_parser = DocumentKind::ALL.map(DocumentKind::word))]
        kind: Option<String>,
    },
    /// Print the YAML source of a document.
    ///
    /// You can save the output to a file and publish it again.
    #[command(after_help = "Examples:
  journeyctl document show segment vip
  journeyctl document show journey welcome --version 2 > welcome.yaml")]
    Show {
        /// Document kind.
        #[arg(value_parser = DocumentKind::ALL.map(DocumentKind::word))]
        kind: String,
        /// Document ID.
        id: String,
        /// Version to show [default: the newest].
        #[arg(long, value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        version: Option<u32>,
    },
}
