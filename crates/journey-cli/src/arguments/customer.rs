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
    /// Find customers by email address, phone number, identifier, name or condition.
    ///
    /// A lookup by address or identifier uses an index. --name and --where scan the workspace. The
    /// exit code is 1 if no customer matches.
    #[command(
        visible_alias = "search",
        after_help = r#"Examples:
  journeyctl customer find ann@example.org
  journeyctl customer find '+49 171 5550100'
  journeyctl customer find --name 'ann lee'
  journeyctl customer find --where "customer.traits.plan == 'pro'""#
    )]
    Find {
        /// Email address, phone number, customer ID or any merged identifier.
        #[arg(required_unless_present_any = ["name", "condition"], conflicts_with_all = ["name", "condition"])]
        query: Option<String>,
        /// Words that occur in the customer's name, email address, phone number or ID.
        #[arg(long, value_name = "TEXT")]
        name: Option<String>,
        /// Expression that the customer must match.
        #[arg(long = "where", value_name = "CONDITION")]
        condition: Option<String>,
        /// Maximum number of customers to list.
        #[arg(long, default_value_t = 100, value_parser = number::<usize>(1..=1_000_000, 500))]
        limit: usize,
    },
    /// Import traits and consent from a CSV file with one customer per row.
    ///
    /// The column `customer_id`, or else the email address, identifies the customer.
    /// `consent.PURPOSE` and `unsubscribed` record consent, and every other column is a trait. An
    /// import is safe to repeat, and triggers no journeys without --start-journeys. An opt-in never
    /// overrides a later opt-out.
    ///
    /// Invalid values are reported by line and column, and skipped; the exit code is then 1.
    #[command(after_help = "Examples:
  journeyctl customer import-list customers.csv --dry-run
  journeyctl customer import-list customers.csv --as-of 2026-01-05
  journeyctl customer import-list nightly.csv --start-journeys --clear-empty
  journeyctl customer import-list shop.csv --column 'Accepts Marketing=consent.marketing'")]
    ImportList(ImportListArguments),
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
    /// Show a customer's journey map: done, current and next steps, and milestones.
    #[command(after_help = "Examples:
  journeyctl customer map ann
  journeyctl customer map ann --journey delivery -o json")]
    Map(JourneyMapArguments),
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
    ///
    /// Of two IDs of the same kind, the one that sorts last survives.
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
    /// Preview or join the email: profiles whose address a customer has.
    #[command(
        after_help = "New profiles join automatically. Run this once after an upgrade.

Examples:
  journeyctl customer join-addresses
  journeyctl customer join-addresses --apply"
    )]
    JoinAddresses {
        /// Join the profiles. Without it, the command only lists them.
        #[arg(long)]
        apply: bool,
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

/// `journeyctl customer import-list …`
#[derive(Debug, Args)]
pub struct ImportListArguments {
    /// CSV file with a header row, JSON Lines, or `-` for standard input. It may be compressed with
    /// gzip or ZIP. Exports of Braze, Customer.io, HubSpot, Klaviyo, listmonk, Mailchimp and Shopify
    /// are recognized.
    pub file: PathBuf,
    /// Show how the columns are read and check all rows, without contacting a node.
    #[arg(long)]
    pub dry_run: bool,
    /// When the list was exported. Newer traits and consent are kept. A date means the end of that
    /// day in UTC. A column such as `updated_at` gives a row an earlier time [default: the file's
    /// modification time; the traits in another tool's export replace none from other sources].
    #[arg(long, value_name = "TIME")]
    pub as_of: Option<String>,
    /// Send the rows as live events, so that changed traits and segments trigger journeys, which
    /// can send messages.
    #[arg(long)]
    pub start_journeys: bool,
    /// Remove the trait of each empty cell. Consent is never removed.
    #[arg(long)]
    pub clear_empty: bool,
    /// Column with the customer IDs [default: customer_id, user_id, external_id or id, or else the
    /// email addresses].
    #[arg(long, value_name = "COLUMN")]
    pub id_column: Option<String>,
    /// Text to put before each ID, such as `email:`.
    #[arg(long, value_name = "PREFIX")]
    pub id_prefix: Option<String>,
    /// Read a column under another name, such as `Zip=zip:text`; repeatable. Without a new name, the
    /// column is ignored.
    #[arg(long = "column", value_name = "COLUMN=NAME", value_parser = rename)]
    pub renames: Vec<(String, String)>,
    /// Record an answer for everyone in the file: `unsubscribed`, `unsubscribed.all.CHANNEL`,
    /// `bounced` or `consent.PURPOSE.CHANNEL`; repeatable.
    #[arg(long, value_name = "ANSWER")]
    pub everyone: Vec<String>,
    /// Country of phone numbers that have no country code, such as `US` or `DE`.
    #[arg(long, value_name = "COUNTRY")]
    pub phone_country: Option<String>,
    /// Decimal separator, if the values are ambiguous.
    #[arg(long, value_name = "SEPARATOR", value_parser = [".", ","])]
    pub decimal: Option<String>,
    /// Order of day and month, if the values are ambiguous.
    #[arg(long, value_name = "ORDER", value_parser = ["dmy", "mdy"])]
    pub date_order: Option<String>,
}

fn rename(text: &str) -> Result<(String, String), &'static str> {
    let (column, name) = text
        .rsplit_once('=')
        .ok_or("write COLUMN=NAME, such as `Zip=zip:text`")?;
    Ok((column.to_owned(), name.to_owned()))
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
    #[arg(long = "deny", value_name = "PURPOSE")]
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

#[derive(Debug, clap::Args)]
pub struct JourneyMapArguments {
    /// Customer ID.
    pub(crate) id: String,
    /// Only the instances of this journey.
    #[arg(long)]
    pub(crate) journey: Option<String>,
}
