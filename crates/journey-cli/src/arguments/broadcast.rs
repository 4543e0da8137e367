//! `journeyctl broadcast …`

use std::path::PathBuf;

use clap::builder::{NonEmptyStringValueParser, PossibleValuesParser};
use clap::{ArgGroup, Args, Subcommand};
use journey_content::CopyProblem;
use journey_edit::broadcast::{DEFAULT_PURPOSE, Goal, id_of};
use journey_model::IfPassed;
use journey_types::{SegmentId, TimeSpan};

/// `journeyctl broadcast …`
#[derive(Debug, Subcommand)]
pub enum BroadcastCommand {
    /// Send one message to an audience, now or at a scheduled time.
    ///
    /// The command counts the recipients after consent and suppression, proofreads every copy, and
    /// asks for confirmation. It is safe to repeat: nobody gets a broadcast with the same name twice.
    #[command(after_help = r#"Examples:
  journeyctl broadcast send march --segment vip --subject 'News in March' --markdown march.md --dry-run
  # A published content, at 09:00 in each customer's time zone
  journeyctl broadcast send may --all --content may_news --at '2037-05-01 09:00' --local
  journeyctl broadcast send sale --all --content sale --over 2h --goal order_placed --revenue total"#)]
    Send(Box<SendArguments>),
    /// Change the message, the time or the audience of a broadcast.
    ///
    /// The edit is reviewed like a new broadcast. A new text reaches every message that has not
    /// left. The time and the audience can change until the broadcast starts, and a sent broadcast
    /// cannot change. With --at, the other settings of the schedule stay unless you give them.
    #[command(after_help = r#"Examples:
  journeyctl broadcast edit may --subject 'News in May' --markdown may.md
  journeyctl broadcast edit may --at '2037-05-02 09:00' --segment vip"#)]
    Edit(Box<EditArguments>),
    /// Send a copy to the customers who did not open or click a broadcast.
    ///
    /// The copy is a new broadcast, and is reviewed like one. Machine opens and clicks do not count.
    #[command(after_help = r#"Examples:
  journeyctl broadcast resend march --subject 'In case you missed it'"#)]
    Resend(Box<ResendArguments>),
    /// Render a broadcast for every recipient, and group the copies by problem.
    ///
    /// Nothing is sent. The journey must have one `api` or `schedule` trigger and one message step.
    /// Examples need the role `care`.
    #[command(after_help = "Examples:
  journeyctl broadcast proofread newsletter.yaml
  journeyctl broadcast proofread --name may --customer ann")]
    Proofread {
        /// File with the journey and its unpublished documents.
        #[arg(required_unless_present = "id", conflicts_with = "id")]
        file: Option<PathBuf>,
        /// Proofread the published broadcast with this name.
        #[arg(long = "name", value_name = "NAME", value_parser = id_of)]
        id: Option<String>,
        /// Show only the copy of this customer.
        #[arg(long, value_name = "ID", value_parser = NonEmptyStringValueParser::new())]
        customer: Option<String>,
    },
    /// List the published broadcasts, newest first.
    #[command(after_help = "Examples:
  journeyctl broadcast list")]
    List,
    /// Show the state, the results and the skip reasons of a broadcast, and why it waits.
    #[command(after_help = "Examples:
  journeyctl broadcast show march")]
    Show {
        /// Broadcast name.
        #[arg(value_name = "NAME", value_parser = id_of)]
        id: String,
    },
    /// Cancel a scheduled broadcast, or stop one that is being sent.
    ///
    /// Messages that no worker has taken are withdrawn. Sent messages are not recalled. To hold a
    /// broadcast instead, run `journeyctl journey pause broadcast/NAME`.
    #[command(after_help = "Examples:
  journeyctl broadcast cancel may --yes")]
    Cancel {
        /// Broadcast name.
        #[arg(value_name = "NAME", value_parser = id_of)]
        id: String,
        /// Do not ask for confirmation.
        #[arg(long)]
        yes: bool,
        /// Name to record as the requester.
        #[arg(
            long,
            value_name = "NAME",
            env = "USER",
            default_value = "",
            hide_env_values = true
        )]
        requested_by: String,
    },
}

/// `journeyctl broadcast send …`
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("audience").required(true).multiple(true).args(["segments", "condition", "all"]))]
#[command(group = ArgGroup::new("text").required(true).args(["content", "markdown", "html", "mjml"]))]
#[command(group = ArgGroup::new("file").args(["markdown", "html", "mjml"]).requires("subject"))]
pub struct SendArguments {
    /// Name of the new broadcast, such as `march`.
    #[arg(value_name = "NAME", value_parser = id_of)]
    pub id: String,
    /// Display name in the console.
    #[arg(long, value_name = "TEXT")]
    pub title: Option<String>,
    /// The recipients.
    #[command(flatten)]
    pub audience: AudienceArguments,
    /// Purpose that recipients must have consented to.
    #[arg(long, default_value = DEFAULT_PURPOSE, value_parser = NonEmptyStringValueParser::new())]
    pub purpose: String,
    /// The message.
    #[command(flatten)]
    pub message: MessageArguments,
    /// The time.
    #[command(flatten)]
    pub time: TimeArguments,
    /// Spread the messages over this time, such as `2h`, in ten batches.
    #[arg(long, value_name = "DURATION", value_parser = TimeSpan::parse)]
    pub over: Option<TimeSpan>,
    /// Event that counts as a conversion.
    #[arg(long, value_name = "EVENT")]
    pub goal: Option<String>,
    /// Conversion window of --goal.
    #[arg(long, value_name = "DURATION", default_value = Goal::WITHIN, requires = "goal",
        value_parser = TimeSpan::parse)]
    pub within: TimeSpan,
    /// Property of the --goal event that holds the revenue.
    #[arg(long, value_name = "PROPERTY", requires = "goal")]
    pub revenue: Option<String>,
    /// Skip the copies that have one of these comma-separated problems.
    #[arg(long, value_name = "PROBLEM", value_delimiter = ',',
        value_parser = PossibleValuesParser::new(CopyProblem::ALL.map(CopyProblem::code)))]
    pub exclude: Vec<String>,
    /// The review.
    #[command(flatten)]
    pub confirm: ConfirmArguments,
}

/// `journeyctl broadcast edit …`
#[derive(Debug, Args)]
pub struct EditArguments {
    /// Broadcast name.
    #[arg(value_name = "NAME", value_parser = id_of)]
    pub id: String,
    /// The recipients.
    #[command(flatten)]
    pub audience: AudienceArguments,
    /// The message.
    #[command(flatten)]
    pub message: MessageArguments,
    /// The time.
    #[command(flatten)]
    pub time: TimeArguments,
    /// Read --at in --time-zone for all customers, and no longer in each customer's time zone.
    #[arg(long, requires = "at", conflicts_with = "local")]
    pub no_local: bool,
    /// Remove the schedule, and send now.
    #[arg(long, conflicts_with = "at")]
    pub now: bool,
    /// The review.
    #[command(flatten)]
    pub confirm: ConfirmArguments,
}

/// `journeyctl broadcast resend …`
#[derive(Debug, Args)]
pub struct ResendArguments {
    /// Name of the broadcast that was sent.
    #[arg(value_name = "NAME", value_parser = id_of)]
    pub id: String,
    /// Name of the new broadcast [default: NAME_resend].
    #[arg(long = "as", value_name = "NAME", value_parser = id_of)]
    pub new_id: Option<String>,
    /// The message.
    #[command(flatten)]
    pub message: MessageArguments,
    /// The time.
    #[command(flatten)]
    pub time: TimeArguments,
    /// The review.
    #[command(flatten)]
    pub confirm: ConfirmArguments,
}

/// The audience of a broadcast.
#[derive(Debug, Args)]
pub struct AudienceArguments {
    /// Send to the members of this segment; repeat it for the members of any of several.
    #[arg(long = "segment", value_name = "ID")]
    pub segments: Vec<SegmentId>,
    /// Send only to customers who match this condition, such as `customer.traits.plan == "pro"`.
    #[arg(long = "where", value_name = "CONDITION", value_parser = NonEmptyStringValueParser::new())]
    pub condition: Option<String>,
    /// Send to all customers of the workspace.
    #[arg(long, conflicts_with_all = ["segments", "condition"])]
    pub all: bool,
}

/// The message of a broadcast.
#[derive(Debug, Args)]
pub struct MessageArguments {
    /// Send a copy of this published content, with all its variants.
    #[arg(long, value_name = "ID", group = "body")]
    pub content: Option<String>,
    /// Send an email with the body in this Markdown file.
    #[arg(long, value_name = "FILE", group = "body")]
    pub markdown: Option<PathBuf>,
    /// Send an email with the body in this HTML file.
    #[arg(long, value_name = "FILE", group = "body")]
    pub html: Option<PathBuf>,
    /// Send an email with the body in this MJML file.
    #[arg(long, value_name = "FILE", group = "body")]
    pub mjml: Option<PathBuf>,
    /// Subject of the email.
    #[arg(long, value_name = "TEXT", conflicts_with = "content")]
    pub subject: Option<String>,
}

/// The time of a broadcast.
#[derive(Debug, Args)]
pub struct TimeArguments {
    /// Send at this date and time, such as `2037-05-01 09:00`.
    #[arg(long, value_name = "TIME")]
    pub at: Option<String>,
    /// Time zone of --at, such as `Europe/Berlin` [default: UTC].
    #[arg(long, value_name = "ZONE", requires = "at")]
    pub time_zone: Option<String>,
    /// Read --at in each customer's time zone, and in --time-zone for customers without one.
    #[arg(long, requires = "at")]
    pub local: bool,
    /// When to send to customers whose local time has already passed [default: next_day].
    #[arg(long, value_name = "WHEN", requires = "local",
        value_parser = PossibleValuesParser::new(IfPassed::ALL.map(IfPassed::word)))]
    pub if_passed: Option<String>,
}

/// What follows the review of a broadcast.
#[derive(Debug, Args)]
pub struct ConfirmArguments {
    /// Count the recipients and proofread their copies without changing anything.
    #[arg(long)]
    pub dry_run: bool,
    /// Send nothing, but approve the broadcast so that another user can send it with the same flags.
    #[arg(long, conflicts_with = "dry_run")]
    pub approve: bool,
    /// Do not ask for confirmation.
    #[arg(long)]
    pub yes: bool,
    /// Name to record as the requester.
    #[arg(
        long,
        value_name = "NAME",
        env = "USER",
        default_value = "",
        hide_env_values = true
    )]
    pub requested_by: String,
}
