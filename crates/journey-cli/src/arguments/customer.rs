//! `journeyctl customer`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::number;

/// `journeyctl customer …`
#[derive(Debug, Subcommand)]
pub enum CustomerCommand {
    /// Show a customer's profile, history and running journey instances.
    #[command(after_help = "Examples:
  journeyctl customer show ann
  journeyctl customer show ann --workspace shop -o json")]
    Show {
        /// Customer ID.
        id: String,
    },
    /// List the customers in a journey, with their step and what they wait for.
    #[command(after_help = "Examples:
  journeyctl customer list --journey welcome
  journeyctl customer list --journey welcome --step wait --limit 500")]
    List {
        /// Journey ID.
        #[arg(long)]
        journey: String,
        /// Only customers at this step.
        #[arg(long)]
        step: Option<String>,
        /// Maximum number of customers to list.
        #[arg(long, default_value_t = 100, value_parser = number::<usize>(1..=1_000_000, 500))]
        limit: usize,
    },
    /// Explain a customer's journey entries, messages and next steps.
    ///
    /// Shows why the customer is or is not in each journey, which messages were sent and why, and
    /// what happens next.
    #[command(after_help = "Examples:
  journeyctl customer explain ann
  journeyctl customer explain ann --journey welcome")]
    Explain {
        /// Customer ID.
        id: String,
        /// Only this journey, even if the customer has never entered it.
        #[arg(long)]
        journey: Option<String>,
    },
    /// Show a customer's consent, or record an opt-in or opt-out (unsubscribe).
    #[command(after_help = "Examples:
  journeyctl customer consent ann
  journeyctl customer consent ann --grant marketing
  journeyctl customer consent ann --deny marketing --channel sms")]
    Consent(ConsentArguments),
    /// Show a customer's recent activity, with the reason for each entry.
    #[command(after_help = "Examples:
  journeyctl customer timeline ann
  journeyctl customer timeline ann --since 7d --kind sent")]
    Timeline(TimelineArguments),
    /// Show a customer's emotion, struggle and intent, with the evidence.
    #[command(after_help = "Examples:
  journeyctl customer emotion ann")]
    Emotion {
        /// Customer ID.
        id: String,
    },
    /// Export customers, or all data of one person (GDPR access request).
    ///
    /// With an ID, writes all data of that person as one signed document. Without an ID, writes
    /// customers as JSON Lines.
    #[command(after_help = "Examples:
  journeyctl customer export ann > ann.json
  journeyctl customer export --segment vip > vip.jsonl")]
    Export {
        /// Any identifier of the person.
        #[arg(conflicts_with_all = ["ids", "segment"])]
        id: Option<String>,
        /// File with one customer ID per line, or a table with a `customer_id` column [default: all
        /// customers of the workspace].
        #[arg(long)]
        ids: Option<PathBuf>,
        /// Only customers in this segment.
        #[arg(long, conflicts_with = "ids")]
        segment: Option<String>,
    },
    /// The identity resolution and privacy commands.
    #[command(flatten)]
    Identity(IdentityCommand),
}

/// The identity resolution and privacy commands of `journeyctl customer`.
#[derive(Debug, Subcommand)]
pub enum IdentityCommand {
    /// Merge two customers into one profile.
    ///
    /// After the merge, both IDs refer to the same customer.
    #[command(after_help = "Examples:
  journeyctl customer merge ann ann_2019")]
    Merge {
        /// ID of one customer.
        id: String,
        /// ID of the other customer.
        other: String,
    },
    /// Undo the merge of an identifier, within 30 days.
    #[command(after_help = "Examples:
  journeyctl customer split ann_2019")]
    Split {
        /// Identifier that becomes a separate customer again.
        id: String,
    },
    /// List possible duplicate customers, without merging them.
    #[command(after_help = "Examples:
  journeyctl customer candidates --limit 20")]
    Candidates {
        /// Maximum number of pairs to list, most likely first.
        #[arg(long, default_value_t = 100, value_parser = number::<usize>(1..=1_000_000, 500))]
        limit: usize,
    },
    /// Permanently delete a person under all identifiers (GDPR right to erasure).
    #[command(after_help = "Examples:
  journeyctl customer erase ann")]
    Erase {
        /// Any identifier of the person.
        id: String,
        /// Do not ask for confirmation.
        #[arg(long)]
        yes: bool,
    },
    /// Show which files still contain data of erased customers.
    ///
    /// The exit code is 1 while any file does.
    #[command(after_help = "Examples:
  journeyctl customer erasures --wait
  journeyctl customer erasures --backups s3://backups/journeyd")]
    Erasures {
        /// Wait until no file contains erased data.
        #[arg(long)]
        wait: bool,
        /// Also erase the data from the backups at this location, as the node sees it.
        #[arg(long, value_name = "LOCATION")]
        backups: Option<String>,
    },
    /// Accept events for an erased identifier again, such as after a new sign-up.
    #[command(after_help = "Examples:
  journeyctl customer readmit ann")]
    Readmit {
        /// The erased identifier.
        id: String,
    },
    /// Import traits, consent and history from a signed export (data portability).
    #[command(after_help = r#"Examples:
  journeyctl customer import ann.json --trust "$PUBLIC_KEY""#)]
    Import {
        /// File written by `customer export ID`.
        file: PathBuf,
        /// Public key of the exporting cluster; get it from that cluster's operators.
        #[arg(long, value_name = "KEY")]
        trust: Option<String>,
        /// Customer ID to import to, if it differs from the ID in the export.
        #[arg(long = "as", value_name = "ID")]
        id: Option<String>,
    },
    /// Create a link to a customer's privacy page and preference center.
    ///
    /// On that page, the customer can view and control the stored data.
    #[command(after_help = "Examples:
  journeyctl customer link ann
  journeyctl customer link ann --for 30d --correct first_name,locale")]
    Link {
        /// Any identifier of the person.
        id: String,
        /// Time until the link expires, at most 90d [default: 7d].
        #[arg(long = "for", value_name = "DURATION")]
        valid_for: Option<String>,
        /// Traits that the customer may correct [default: locale, names and postal addresses].
        #[arg(long, value_name = "TRAIT", value_delimiter = ',')]
        correct: Vec<String>,
    },
}

/// `journeyctl customer consent …`
#[derive(Debug, Args)]
pub struct ConsentArguments {
    /// Customer ID.
    pub id: String,
    /// Opt in to messages of this purpose; repeatable.
    #[arg(long = "grant", value_name = "PURPOSE")]
    pub granted: Vec<String>,
    /// Opt out of messages of this purpose; repeatable.
    #[arg(long = "deny", alias = "refuse", value_name = "PURPOSE")]
    pub refused: Vec<String>,
    /// Apply the change to this channel only.
    #[arg(long)]
    pub channel: Option<String>,
}

/// `journeyctl customer timeline …`
#[derive(Debug, Args)]
pub struct TimelineArguments {
    /// Customer ID.
    pub id: String,
    /// Only entries about this journey, from the whole stored timeline.
    #[arg(long)]
    pub journey: Option<String>,
    /// Only entries from this time on: a duration ago (7d) or a timestamp.
    #[arg(long, value_name = "WHEN")]
    pub since: Option<String>,
    /// Only entries of this kind, such as `sent` or `not_entered`; repeatable.
    #[arg(long = "kind", value_name = "KIND")]
    pub kinds: Vec<String>,
    /// Show all stored entries, not only the latest.
    #[arg(long)]
    pub all: bool,
}
