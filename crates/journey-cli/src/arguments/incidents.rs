//! `journeyctl deadletter` and `journeyctl quarantine`.

use clap::{Args, Subcommand};

/// `journeyctl deadletter …`
#[derive(Debug, Subcommand)]
pub enum DeadLetterCommand {
    /// List the dead letters, oldest first within each partition.
    #[command(after_help = "Examples:
  journeyctl deadletter list
  journeyctl deadletter list --channel webhook:crm --journey welcome")]
    List {
        /// The dead letters to select.
        #[command(flatten)]
        filter: DeadLetterFilter,
    },
    /// Show a dead letter with its content, its failure reason and all attempts.
    #[command(after_help = r#"Examples:
  journeyctl deadletter read "$EFFECT_ID""#)]
    Read {
        /// Effect ID, from `deadletter list`.
        id: String,
    },
    /// Dispatch dead letters again, each as the same effect with a new retry budget.
    #[command(after_help = r#"Examples:
  journeyctl deadletter replay --channel email --dry-run
  journeyctl deadletter replay "$EFFECT_ID""#)]
    Replay {
        /// The dead letters to select.
        #[command(flatten)]
        filter: DeadLetterFilter,
        /// The IDs and the confirmation options.
        #[command(flatten)]
        what: IncidentArguments,
        /// Also send messages that were withdrawn when their instance exited. The customer may have
        /// unsubscribed.
        #[arg(long)]
        withdrawn: bool,
    },
    /// Discard dead letters without delivering them.
    #[command(after_help = r#"Examples:
  journeyctl deadletter discard --journey welcome --dry-run
  journeyctl deadletter discard "$EFFECT_ID""#)]
    Discard {
        /// The dead letters to select.
        #[command(flatten)]
        filter: DeadLetterFilter,
        /// The IDs and the confirmation options.
        #[command(flatten)]
        what: IncidentArguments,
    },
}

/// Selects dead letters.
#[derive(Debug, Args)]
pub struct DeadLetterFilter {
    /// Only this destination: a channel such as `email`, or `queue:care`, or `webhook:crm`.
    #[arg(long)]
    pub channel: Option<String>,
    /// Only dead letters of this journey.
    #[arg(long)]
    pub journey: Option<String>,
    /// Only dead letters of this customer.
    #[arg(long)]
    pub customer: Option<String>,
}

impl DeadLetterFilter {
    /// Whether no filter is set.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.channel.is_none() && self.journey.is_none() && self.customer.is_none()
    }
}

/// The arguments that replay and discard share.
#[derive(Debug, Args)]
pub struct IncidentArguments {
    /// IDs from `list`. Without IDs or a filter, the command applies to the whole workspace and
    /// asks for confirmation.
    pub ids: Vec<String>,
    /// Show what would be done without changing anything.
    #[arg(long)]
    pub dry_run: bool,
    /// Do not ask for confirmation.
    #[arg(long)]
    pub yes: bool,
}

/// `journeyctl quarantine …`
#[derive(Debug, Subcommand)]
pub enum QuarantineCommand {
    /// List quarantined commands and parked customers.
    #[command(after_help = "Examples:
  journeyctl quarantine list
  journeyctl quarantine list --customer ann")]
    List {
        /// Only the commands of this customer.
        #[arg(long)]
        customer: Option<String>,
    },
    /// Show a quarantined command and its event.
    #[command(after_help = r#"Examples:
  journeyctl quarantine show "$COMMAND_ID""#)]
    Show {
        /// Command ID, from `quarantine list`.
        id: String,
    },
    /// Ingest quarantined events again.
    #[command(after_help = r#"Examples:
  journeyctl quarantine replay --customer ann --dry-run
  journeyctl quarantine replay "$COMMAND_ID""#)]
    Replay {
        /// Only the commands of this customer.
        #[arg(long)]
        customer: Option<String>,
        /// The IDs and the confirmation options.
        #[command(flatten)]
        what: IncidentArguments,
    },
    /// Discard quarantined commands.
    #[command(after_help = "Examples:
  journeyctl quarantine discard --customer ann")]
    Discard {
        /// Only the commands of this customer.
        #[arg(long)]
        customer: Option<String>,
        /// The IDs and the confirmation options.
        #[command(flatten)]
        what: IncidentArguments,
    },
    /// Release a customer who was parked after three failures in one minute.
    #[command(after_help = "Examples:
  journeyctl quarantine release ann")]
    Release {
        /// Customer ID.
        customer: String,
    },
}
