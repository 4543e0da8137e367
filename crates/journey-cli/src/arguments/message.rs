//! `journeyctl message …`

use std::path::PathBuf;

use clap::builder::PossibleValuesParser;
use clap::{Args, Subcommand};
use journey_types::{MessageStatus, TimeSpan};

use super::journey::{JsonObject, RecipientArguments, json_object};
use super::number;

/// `journeyctl message …`
#[derive(Debug, Subcommand)]
pub enum MessageCommand {
    /// Send a transactional message, such as a receipt or a password reset.
    ///
    /// No journey is needed. Exits with status 1 if the message is suppressed or has failed.
    #[command(after_help = r#"Examples:
  journeyctl message send receipt --customer ann --key order-1001 --data '{"total":49.9}'
  journeyctl message send reset --customer ben --traits '{"email":"ben@example.org"}' --ttl 15m
  journeyctl message send invoice --customer ann --to billing@example.org --attach invoice.pdf"#)]
    Send(Box<MessageArguments>),
    /// Show the status of a transactional message on each channel that was tried.
    #[command(after_help = "Examples:
  journeyctl message status msg_5f0c2a9be1d34c7786a1b0d2c3e4f5a6_ann")]
    Status {
        /// ID of the message, from `message send`.
        message: String,
    },
    /// List the messages of a customer or a journey, with their status.
    ///
    /// Messages are listed for as long as reports are kept. A `message_log` policy also keeps
    /// their text. The log of a journey is a scan.
    #[command(
        visible_alias = "log",
        after_help = "Examples:
  journeyctl message list --customer ann
  journeyctl message list --journey welcome --status bounced --status failed"
    )]
    List {
        /// Only messages to this customer.
        #[arg(long, value_name = "ID", required_unless_present = "journey")]
        customer: Option<String>,
        /// Only messages of this journey.
        #[arg(long)]
        journey: Option<String>,
        /// Only messages with this status; repeatable.
        #[arg(long = "status", value_name = "STATUS", value_delimiter = ',',
            value_parser = PossibleValuesParser::new(MessageStatus::ALL.map(MessageStatus::as_str)))]
        statuses: Vec<String>,
        /// Maximum number of messages to list.
        #[arg(long, default_value_t = 100, value_parser = number::<usize>(1..=1_000_000, 500))]
        limit: usize,
    },
    /// Show one message of the log, with its text.
    ///
    /// Unsubscribe links are replaced by samples, and tracking is removed.
    #[command(after_help = "Examples:
  journeyctl message show ann 12
  journeyctl message show ann 12 --field html > message.html")]
    Show {
        /// Customer ID.
        customer: String,
        /// ID of the message, from `message list`.
        message: String,
        /// Print only this field, such as `html`.
        #[arg(long, value_name = "NAME")]
        field: Option<String>,
    },
    /// Show a customer's in-app inbox.
    ///
    /// Showing the inbox does not mark its messages as read.
    #[command(after_help = "Examples:
  journeyctl message inbox ann")]
    Inbox {
        /// Customer ID.
        customer: String,
    },
    /// Send a content to a test address through the channel's connector.
    ///
    /// The message is rendered for a sample customer, or for the customer that you name. It is not
    /// counted or tracked, no policy applies to it, and its unsubscribe links are samples. The
    /// subject or text starts with `[Test]`. A suppressed address is rejected.
    #[command(after_help = r#"Examples:
  journeyctl message test greeting --to me@example.org --customer ann
  # Test a content before you publish it
  journeyctl message test greeting --to me@example.org --file welcome.yaml --traits '{"locale":"de"}'"#)]
    Test(TestArguments),
}

/// The arguments of `journeyctl message send`.
#[derive(Debug, Args)]
pub struct MessageArguments {
    /// ID of the content.
    pub content: String,
    /// Customer who receives the message. An unknown customer is created.
    #[arg(long, value_name = "ID")]
    pub customer: String,
    /// Idempotency key: a repeat with the same key sends nothing [default: random].
    #[arg(long)]
    pub key: Option<String>,
    /// Values that the templates read as `input`, as a JSON object.
    #[arg(long, value_name = "JSON", value_parser = json_object)]
    pub data: Option<JsonObject>,
    /// Traits to set first, such as the email address, as a JSON object.
    #[arg(long, value_name = "JSON", value_parser = json_object)]
    pub traits: Option<JsonObject>,
    /// Channels in order of preference; repeatable [default: all of the content, email first].
    #[arg(long = "channel", value_name = "CHANNEL", value_delimiter = ',')]
    pub channels: Vec<String>,
    /// Consent purpose. Caps and quiet hours apply to all purposes except `service`.
    #[arg(long, default_value = "service")]
    pub purpose: String,
    /// Fail the message if it has not been sent after this time [default: 24h].
    #[arg(long, value_name = "DURATION", value_parser = TimeSpan::parse)]
    pub ttl: Option<TimeSpan>,
    /// Allow a `message_log` policy to store the text.
    #[arg(long)]
    pub allow_message_log: bool,
    /// Email address or phone number to send to, without changing the profile.
    #[arg(long, value_name = "ADDRESS")]
    pub to: Option<String>,
    /// Email address that gets a copy; repeatable.
    #[arg(long, value_name = "ADDRESS")]
    pub cc: Vec<String>,
    /// Email address that gets a blind copy; repeatable.
    #[arg(long, value_name = "ADDRESS")]
    pub bcc: Vec<String>,
    /// Custom email header; repeatable.
    #[arg(long = "header", value_name = "NAME: VALUE", value_parser = header)]
    pub headers: Vec<(String, String)>,
    /// File to attach; repeatable.
    #[arg(long = "attach", value_name = "PATH")]
    pub attachments: Vec<PathBuf>,
}

fn header(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) = text.split_once(':').ok_or("write it as `Name: value`")?;
    Ok((name.to_owned(), value.trim().to_owned()))
}

/// The arguments of `journeyctl message test`.
#[derive(Debug, Args)]
pub struct TestArguments {
    /// ID of the content.
    pub content: String,
    /// Address that receives the message.
    #[arg(long, value_name = "ADDRESS")]
    pub to: String,
    /// Channel of the variant to send.
    #[arg(long, default_value = "email")]
    pub channel: String,
    /// YAML file or directory whose documents replace the published ones; can be repeated.
    #[arg(long = "file", value_name = "PATH")]
    pub files: Vec<PathBuf>,
    /// The data to render the message with.
    #[command(flatten)]
    pub recipient: RecipientArguments,
}
