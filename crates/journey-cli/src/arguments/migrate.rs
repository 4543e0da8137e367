//! `journeyctl migrate`.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use journey_migrate::Dialect;
use journey_types::TimeSpan;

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
        /// `liquid` (also Customer.io), `braze`, `shopify`, `mailchimp`, `klaviyo` or `listmonk`
        /// [default: detected].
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
    /// Load the old tool's send log for the journeys that have a `parallel_run`.
    ///
    /// The CSV file needs a column for the time (`sent`, `sent_at` or `timestamp`), for the customer
    /// (`customer_id`, `email` or `recipient`) and for the campaign (`campaign_id`, `campaign` or
    /// `flow_id`). A column for the message (`action_id`, `message` or `step`) makes the comparison
    /// exact. The day can be in a separate column `date`.
    ///
    /// A column for the outcome (`status`, `event` or `metric`) is read: a failed, skipped or drafted
    /// message was not sent. A delivery, an open or a click counts as a send only if the file has no
    /// earlier row of that message.
    ///
    /// Loading a row again changes nothing. Unreadable rows and unknown customers are listed, and the
    /// exit code is 1. It is also 1 if no row belongs to a journey. Needs the role `care`.
    #[command(after_help = "Examples:
  journeyctl migrate send-log deliveries.csv
  journeyctl migrate send-log recipients.csv --journey welcome --zone Europe/Berlin")]
    SendLog(SendLogArguments),
    /// Compare a journey's parallel run with the old tool's send log.
    ///
    /// Lists each difference, and the sends that broke an opt-out, quiet hours or a frequency cap.
    /// Needs the role `care`.
    #[command(after_help = "Examples:
  journeyctl migrate report welcome
  journeyctl migrate report welcome --since 2026-01-05 --until 2026-01-12 --tolerance 1h -o json")]
    Report(RunReportArguments),
}

/// `journeyctl migrate send-log …`
#[derive(Debug, Args)]
pub struct SendLogArguments {
    /// The CSV file.
    pub file: PathBuf,
    /// The journey of the rows that name no campaign.
    #[arg(long, value_name = "ID")]
    pub journey: Option<String>,
    /// The time zone of times without an offset.
    #[arg(long, default_value = "UTC")]
    pub zone: String,
}

/// `journeyctl migrate report …`
#[derive(Debug, Args)]
pub struct RunReportArguments {
    /// The journey.
    pub journey: String,
    /// Sends that are at most this far apart count as the same [default: 15m].
    #[arg(long, value_name = "DURATION", value_parser = TimeSpan::parse)]
    pub tolerance: Option<TimeSpan>,
    /// Compare from this time on, and take the log as complete from then [default: its first row].
    #[arg(long, value_name = "TIME")]
    pub since: Option<String>,
    /// Compare up to this time, and take the log as complete until then [default: its last row].
    #[arg(long, value_name = "TIME")]
    pub until: Option<String>,
}
