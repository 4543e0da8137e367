//! `journeyctl document`.

use clap::{Args, Subcommand};
use journey_model::{Catalog, DocumentKind};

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
        /// List the archived documents instead.
        #[arg(long)]
        archived: bool,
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
    /// Archive journeys, segments, contents, forms or touchpoint maps that are no longer in use.
    ///
    /// Archived documents leave the lists and can be restored. An archived journey accepts no
    /// entries and keeps its reports.
    #[command(after_help = "Examples:
  journeyctl document archive content spring_sale")]
    Archive {
        /// Document kind.
        #[arg(value_parser = Catalog::REMOVABLE_KINDS.map(DocumentKind::word))]
        kind: String,
        /// The documents.
        #[command(flatten)]
        documents: DocumentsArguments,
    },
    /// Restore archived journeys, segments, contents, forms or touchpoint maps.
    #[command(after_help = "Examples:
  journeyctl document restore segment vip")]
    Restore {
        /// Document kind.
        #[arg(value_parser = Catalog::REMOVABLE_KINDS.map(DocumentKind::word))]
        kind: String,
        /// The documents.
        #[command(flatten)]
        documents: DocumentsArguments,
    },
    /// Delete journeys, segments, contents, forms or touchpoint maps permanently.
    ///
    /// Deleting a journey also deletes its reports and withdraws its queued messages.
    #[command(after_help = "Examples:
  journeyctl document delete segment test_123 --yes")]
    Delete {
        /// Document kind.
        #[arg(value_parser = Catalog::REMOVABLE_KINDS.map(DocumentKind::word))]
        kind: String,
        /// The documents.
        #[command(flatten)]
        documents: DocumentsArguments,
        /// Do not ask for confirmation.
        #[arg(long)]
        yes: bool,
    },
}

/// The documents to archive, restore or delete.
#[derive(Debug, Args)]
pub struct DocumentsArguments {
    /// Document IDs. Either all documents change or none.
    #[arg(required = true, value_name = "ID")]
    pub ids: Vec<String>,
    /// Only approve the change, for another person to make (two-person rule).
    #[arg(long)]
    pub approve: bool,
}
