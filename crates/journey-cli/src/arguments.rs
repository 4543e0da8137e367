//! The commands and flags of `journeyctl`. Their doc comments are the `--help` text.

mod audit;
mod backup;
pub(crate) mod broadcast;
mod cluster;
mod config;
mod connector;
mod contact;
mod context;
mod customer;
mod debug;
mod decision;
mod discover;
mod document;
mod event;
mod forecast;
mod given;
mod help;
mod image;
mod incidents;
mod ingest;
mod journey;
mod link_key;
mod mail;
mod mcp;
mod message;
mod migrate;
mod operation;
mod queue;
mod report;
mod restore;
mod retention;
mod schema;
mod segment;
mod source;
mod stream;
mod suppression;
mod token;
mod user;
mod worker;
mod workspace;
mod write_key;

use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use journey_types::TimeSpan;

pub(crate) use self::audit::{AuditCommand, KnownEntry};
pub(crate) use self::backup::BackupCommand;
pub(crate) use self::broadcast::BroadcastCommand;
pub(crate) use self::cluster::{
    ClockCommand, ClusterCommand, FinalizeArguments, JobCommand, NodeChoice, NodeCommand,
    PartitionCommand, PurposeChoiceName, UpgradeCommand,
};
pub(crate) use self::config::ConfigCommand;
pub(crate) use self::connector::ConnectorCommand;
pub(crate) use self::contact::ContactCommand;
pub(crate) use self::context::ContextCommand;
pub(crate) use self::customer::{
    ConsentArguments, CustomerCommand, IdentityCommand, TimelineArguments,
};
pub(crate) use self::customer::{ImportListArguments, JourneyMapArguments};
pub(crate) use self::debug::{DebugCommand, LogLevelCommand, TopArguments};
pub(crate) use self::decision::DecisionCommand;
pub(crate) use self::discover::{
    AttributionArguments, DiscoverArguments, DiscoverCommand, EventArguments, LivedArguments,
    MapArguments, PreferenceArguments, Rule, RunOn,
};
pub(crate) use self::document::{DocumentCommand, DocumentsArguments};
pub(crate) use self::event::{
    EventCommand, ExportArguments, ExportFormat, PastInstant, ReceivedFilter, RejectedCommand,
    TailArguments,
};
pub(crate) use self::forecast::ForecastArguments;
pub(crate) use self::given::{Given, Said};
pub(crate) use self::image::ImageCommand;
pub(crate) use self::incidents::{
    DeadLetterCommand, DeadLetterFilter, IncidentArguments, QuarantineCommand,
};
pub(crate) use self::ingest::IngestArguments;
pub(crate) use self::journey::{
    ApproveArguments, ControlArguments, EnrollArguments, JourneyCommand, JourneyTestArguments,
    JsonObject, PreviewArguments, RecipientArguments, RetryArguments, SimulateArguments,
};
pub(crate) use self::link_key::LinkKeyCommand;
pub(crate) use self::mail::MailCommand;
pub(crate) use self::mcp::McpArguments;
pub(crate) use self::message::{MessageArguments, MessageCommand, TestArguments};
pub(crate) use self::migrate::{MigrateCommand, RunReportArguments, SendLogArguments};
pub(crate) use self::operation::{
    AskerArguments, CareArguments, InsideArguments, LaunchArguments, OperationCommand,
    PublishArguments,
};
pub(crate) use self::queue::QueueCommand;
pub(crate) use self::report::{OverviewArguments, ReportArguments, ReportOptions};
pub(crate) use self::restore::{ReleaseArguments, RestoreCommand};
pub(crate) use self::retention::RetentionCommand;
pub(crate) use self::schema::{SchemaCommand, SeenArguments};
pub(crate) use self::segment::SegmentCommand;
pub(crate) use self::source::{ResumeFrom, SourceCommand};
pub(crate) use self::stream::{
    ConsumerCommand, StartArguments, StreamCommand, StreamReadArguments,
};
pub(crate) use self::suppression::{
    SuppressionCommand, SuppressionDefaults, SuppressionFilter, SuppressionReason,
};
pub(crate) use self::token::{RoleName, TokenCommand};
pub(crate) use self::user::UserCommand;
pub(crate) use self::worker::{WorkerArguments, WorkerFailure};
pub(crate) use self::workspace::WorkspaceCommand;
pub(crate) use self::write_key::{ScopeName, WriteKeyCommand};

/// Manage journeys, customers and clusters of journeyd, the customer journey engine.
///
/// A journey is an automated campaign or workflow that is written in YAML. You can check, test and
/// simulate journeys without a node.
#[derive(Debug, Parser)]
#[command(name = "journeyctl", version, max_term_width = 110)]
#[command(next_help_heading = help::GLOBAL_OPTIONS, after_help = help::FOOTER)]
pub struct Arguments {
    /// The connection options.
    #[command(flatten)]
    pub target: TargetArguments,
    /// Output format.
    #[arg(short, long, global = true, value_enum, default_value_t = OutputFormat::Table)]
    pub output: OutputFormat,
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
}

/// The cluster and the workspace that a command applies to.
#[derive(Debug, Args)]
pub struct TargetArguments {
    /// Node address, or a comma-separated list; the first node that responds is used.
    #[arg(
        long,
        global = true,
        env = "JOURNEYCTL_ADDRESS",
        default_value = "http://127.0.0.1:7701"
    )]
    pub address: String,
    /// Workspace (tenant) of customers, and of events that specify none.
    #[arg(
        long,
        global = true,
        env = "JOURNEYCTL_WORKSPACE",
        default_value = "default"
    )]
    pub workspace: String,
    /// Connection context to use; see `journeyctl config`.
    #[arg(long, global = true, value_name = "NAME", env = "JOURNEYCTL_CONTEXT")]
    pub context: Option<String>,
    /// CA certificates for https:// addresses [default: public root CAs].
    #[arg(long, global = true, value_name = "FILE", env = "JOURNEYCTL_CA_FILE")]
    pub ca_file: Option<PathBuf>,
    /// File that contains the API token.
    #[arg(
        long,
        global = true,
        value_name = "FILE",
        env = "JOURNEYCTL_TOKEN_FILE"
    )]
    pub token_file: Option<PathBuf>,
    /// API token. Other users of this machine may be able to see the command line.
    #[arg(
        long,
        global = true,
        env = "JOURNEYCTL_TOKEN",
        hide_env_values = true,
        hide_short_help = true
    )]
    pub token: Option<String>,
    /// File that stores the contexts [default: journeyctl/config.toml in your configuration
    /// directory, such as ~/.config].
    #[arg(
        long,
        global = true,
        value_name = "FILE",
        env = "JOURNEYCTL_CONFIG",
        hide_short_help = true
    )]
    pub config: Option<PathBuf>,
}

/// The output format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum OutputFormat {
    /// Human-readable tables and text.
    Table,
    /// One JSON document, or JSON Lines for commands that stream.
    Json,
}

/// The top-level commands. Each one must also be listed in `help::GROUPS`.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Check, publish and control journeys (campaigns, workflows, A/B tests).
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl journey check journeys/
  journeyctl journey publish journeys/
  journeyctl journey counts welcome")]
    Journey(JourneyCommand),
    /// Send a newsletter or an announcement to an audience, once.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl broadcast send march --segment vip --content march_news --dry-run
  journeyctl broadcast show march")]
    Broadcast(BroadcastCommand),
    /// Send events from files to the cluster.
    #[command(after_help = "Examples:
  journeyctl ingest events.jsonl
  # Import a CSV file of past orders without triggering journeys
  journeyctl ingest orders.csv.gz --map orders.yaml --history")]
    Ingest(IngestArguments),
    /// Watch arriving events, replay rejected events and export the archive.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl event rejected list
  journeyctl event export --since 7d --to week.jsonl.gz
  journeyctl event status")]
    Event(EventCommand),
    /// Inspect event fields, find missing data and infer a schema.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl schema gaps
  journeyctl schema infer events.jsonl > schema.yaml")]
    Schema(SchemaCommand),
    /// Translate the templates and campaigns of another tool, and compare both tools.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl migrate template welcome.liquid
  journeyctl migrate campaign campaign.json templates.json
  journeyctl migrate report welcome")]
    Migrate(MigrateCommand),
    /// List, claim and complete the tasks in human task queues.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl queue list
  journeyctl queue show care")]
    Queue(QueueCommand),
    /// Request the next best action and evaluate decision policies.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl decision ask ann home
  journeyctl decision report home")]
    Decision(DecisionCommand),
    /// Inspect customers, manage consent and handle GDPR requests.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl customer show ann
  journeyctl customer explain ann
  journeyctl customer export ann > ann.json")]
    Customer(CustomerCommand),
    /// Show what all journeys and broadcasts sent and earned, against the period before.
    ///
    /// Also shows where customers drop off, why the list shrinks, and the results by mailbox provider.
    Overview(OverviewArguments),
    /// Show a journey's results over time: entries, messages, conversions, revenue and the funnel.
    #[command(after_help = "Examples:
  journeyctl report welcome --from 7d
  journeyctl report welcome --by message --interval total
  journeyctl report welcome --funnel
  journeyctl report --global-holdout
  journeyctl report welcome --from 2026-01-01 --to 2026-01-31 --csv > january.csv")]
    Report(Box<ReportArguments>),
    /// Compare all journeys and get recommendations.
    ///
    /// Shows all journeys side by side, and recommends which ones to pause, resume, accelerate or
    /// launch.
    #[command(after_help = "Examples:
  journeyctl atlas
  journeyctl atlas --map first_order --from 7d
  journeyctl atlas -o json")]
    Atlas {
        /// Compare this touchpoint map (customer journey map) with the live journeys.
        #[arg(long, value_name = "ID")]
        map: Option<String>,
        /// First day of the map's reach and drop-off (2026-01-05), or a number of days (7d)
        /// [default: 30d].
        #[arg(long, requires = "map")]
        from: Option<String>,
    },
    /// Forecast the messages and their cost for the coming days, with or without a change.
    ///
    /// The nodes run copies of the current customers forward in virtual time. Nothing is changed or
    /// sent.
    #[command(after_help = "Examples:
  journeyctl forecast --days 30
  journeyctl forecast --repeat-days 7 --journeys welcome.yaml
  journeyctl forecast --operation 'pause: upsell'")]
    Forecast(Box<ForecastArguments>),
    /// Analyze funnels, paths, anomalies and attribution (process mining).
    ///
    /// Without a subcommand, prints a process map: the transitions between events, the paths, the
    /// loops and the drop-offs.
    #[command(after_help = "Examples:
  # Show the funnel to a purchase, per session
  journeyctl discover --goal purchase --case session_id --since 7d
  # Draft a journey from the events in a file
  journeyctl discover sessions.csv.gz --map sessions.yaml --goal purchase --draft")]
    Discover(Box<DiscoverArguments>),
    /// List segments (audiences) and their members.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl segment list
  journeyctl segment members vip")]
    Segment(SegmentCommand),
    /// List, print, archive and delete published documents.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl document list
  journeyctl document show segment vip")]
    Document(DocumentCommand),
    /// List and set the global variables that journeys read.
    ///
    /// Journeys read a global variable as `context.<name>`. For connection contexts, see
    /// `journeyctl config`.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl context list
  journeyctl context set call_center_wait long --for 4h")]
    Context(ContextCommand),
    /// Print a sign-in link for the web console.
    ///
    /// The link works once, within ten minutes.
    #[command(after_help = "Examples:
  journeyctl console")]
    Console,
    /// Run a Model Context Protocol (MCP) server for an AI agent. It is read-only by default.
    #[command(after_help = "Examples:
  journeyctl mcp --token-file agent.token")]
    Mcp(McpArguments),
    /// Show the status and health of the cluster.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl cluster status
  journeyctl cluster health")]
    Cluster(ClusterCommand),
    /// List, drain and remove nodes.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl node list
  journeyctl node drain 3 --wait")]
    Node(NodeCommand),
    /// Inspect partitions and replicas, and transfer leadership.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl partition list --unhealthy
  journeyctl partition describe 0")]
    Partition(PartitionCommand),
    /// Inspect the background jobs of the nodes.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl job list")]
    Job(JobCommand),
    /// Check that the cluster is set up for production.
    ///
    /// Checks each step of docs/production.md on every node, and shows the fix for each missing
    /// step. It logs in at the email provider, but sends no email. It needs the role `admin`.
    /// It checks all workspaces, unless --workspace or the context selects one.
    ///
    /// The exit code is 1 if a step is missing, or else 10 if a step could not be checked.
    #[command(after_help = "Examples:
  journeyctl doctor
  journeyctl doctor --workspace outlet -o json")]
    Doctor,
    /// Show live throughput, latency, nodes and the busiest partitions.
    #[command(after_help = "Examples:
  journeyctl top
  journeyctl top --once --interval 10")]
    Top(TopArguments),
    /// Collect diagnostics for a bug report.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl debug bundle")]
    Debug(DebugCommand),
    /// Change the log level of running nodes.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl log-level set debug --for 10m
  journeyctl log-level reset")]
    LogLevel(LogLevelCommand),
    /// Track and finalize a rolling upgrade.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl upgrade status
  journeyctl upgrade finalize")]
    Upgrade(UpgradeCommand),
    /// List and verify the tamper-evident audit log.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl audit list
  journeyctl audit verify")]
    Audit(AuditCommand),
    /// Create, list and revoke API tokens.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl token create shop-backend --role ingest
  journeyctl token list")]
    Token(TokenCommand),
    /// Invite, list and remove the users of the console.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl user invite ann@shop.example --name Ann --role admin
  journeyctl user list")]
    User(UserCommand),
    /// Create, list and revoke write keys for the HTTP tracking API.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl write-key create backend --scope server
  journeyctl write-key list")]
    WriteKey(WriteKeyCommand),
    /// Rotate the key that signs the links in messages.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl link-key rotate")]
    LinkKey(LinkKeyCommand),
    /// Upload, list and delete images for emails.
    #[command(subcommand)]
    Image(ImageCommand),
    /// Track, cancel and revert bulk operations.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl op list
  journeyctl op revert 12")]
    Op(OperationCommand),
    /// Show workspace usage, set quotas and delete workspaces.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl workspace list
  journeyctl workspace quota shop --customers 100000")]
    Workspace(WorkspaceCommand),
    /// Monitor and resume event sources (Kafka, NATS, PostgreSQL, files).
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl source list
  journeyctl source show orders")]
    Source(SourceCommand),
    /// Export entries, exits, goals, consent changes and message statuses.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl stream read --since 1h
  journeyctl stream consumer list")]
    Stream(StreamCommand),
    /// Create, list and verify backups.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl backup create
  journeyctl backup list")]
    Backup(BackupCommand),
    /// Review and release a cluster that is held after a restore.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl restore status
  journeyctl restore release --skip-duplicates")]
    Restore(RestoreCommand),
    /// Preview the expiry of inactive customers.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl retention preview retention.yaml")]
    Retention(RetentionCommand),
    /// Run a test worker that prints and acknowledges effects.
    ///
    /// An effect is a message, a call or a task. The worker prints each effect as a JSON line. An
    /// acknowledged effect is not delivered by any other worker.
    #[command(after_help = r#"Examples:
  journeyctl worker --channel email --limit 1
  journeyctl worker --queue scoring --answer '{"points":7}' --wait 10s"#)]
    Worker(WorkerArguments),
    /// Send transactional and test messages, and read the message log.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl message send receipt --customer ann --key order-1001
  journeyctl message list --journey welcome --status bounced
  journeyctl message test greeting --to me@example.org")]
    Message(MessageCommand),
    /// Add, change and test connectors.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl connector test mail --to you@shop.example")]
    Connector(ConnectorCommand),
    /// Process email bounces and spam complaints.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl mail bounce report.eml")]
    Mail(MailCommand),
    /// Ask whether a customer may be contacted, and reserve a place under the frequency caps.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl contact check ann --channel phone_call --purpose marketing
  journeyctl contact reserve ann --channel phone_call --purpose marketing --sender sales")]
    Contact(ContactCommand),
    /// Manage the suppression list: addresses that receive no messages.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl suppression list
  journeyctl suppression add ann@example.com")]
    Suppression(SuppressionCommand),
    /// Inspect, replay and discard effects that ran out of retries.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl deadletter list
  journeyctl deadletter replay --channel email --dry-run")]
    Deadletter(DeadLetterCommand),
    /// Inspect, replay and discard commands that a node failed to process.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl quarantine list
  journeyctl quarantine replay --customer ann")]
    Quarantine(QuarantineCommand),
    /// Replay recorded events through journeys in virtual time (dry run).
    ///
    /// With local files, no node is needed.
    ///
    /// Messages count as delivered immediately. Calls and tasks are answered immediately, with null
    /// unless you pass --answer, so their `sla` and `timeout` never fire. To test those, use
    /// `journey test`, where each test defines the answers.
    #[command(after_help = "Examples:
  journeyctl simulate --journeys journeys/ --events events.jsonl --messages
  # Compare a change with the published journeys over the last 30 days
  journeyctl simulate --journeys cart.yaml --archive 30d --compare live")]
    Simulate(Box<SimulateArguments>),
    /// Manage connection contexts: named clusters and their credentials.
    ///
    /// The address and the workspace come from the first of these that sets them: the flags
    /// --address and --workspace, the flag --context, the variables JOURNEYCTL_ADDRESS and
    /// JOURNEYCTL_WORKSPACE, the variable JOURNEYCTL_CONTEXT, the current context.
    #[command(subcommand)]
    #[command(after_help = "Examples:
  journeyctl config set-context shop --address http://10.0.0.1:7701 --workspace shop
  journeyctl config use-context shop")]
    Config(ConfigCommand),
    /// Print a shell completion script.
    ///
    /// For bash, add `source <(journeyctl completion bash)` to ~/.bashrc. For zsh, add
    /// `source <(journeyctl completion zsh)` to ~/.zshrc, after compinit.
    #[command(after_help = "Examples:
  journeyctl completion bash > ~/.local/share/bash-completion/completions/journeyctl
  journeyctl completion fish > ~/.config/fish/completions/journeyctl.fish")]
    Completion {
        /// Shell to generate the script for.
        shell: Shell,
    },
}

/// Parses a duration in the syntax of the journey language.
fn duration(text: &str) -> Result<Duration, String> {
    let span = TimeSpan::parse(text)?;
    Ok(Duration::from_millis(span.ms().unsigned_abs()))
}

fn node_id(text: &str) -> Result<u64, String> {
    text.parse()
        .map_err(|_| "write the number that `journeyctl node list` shows".to_owned())
}

fn partition_id(text: &str) -> Result<u32, String> {
    text.parse()
        .map_err(|_| "write the number that `journeyctl partition list` shows".to_owned())
}

/// Returns a parser for an integer in `range`. Its error message suggests `example`.
fn number<N: TryFrom<u64>>(
    range: RangeInclusive<u64>,
    example: u64,
) -> impl Fn(&str) -> Result<N, String> + Clone + Send + Sync + 'static {
    move |text| {
        let number = text.parse().ok().filter(|number| range.contains(number));
        let number = number.and_then(|number| N::try_from(number).ok());
        number.ok_or_else(|| {
            let (least, most) = (range.start(), range.end());
            let bounds = if *most >= u64::from(u32::MAX) {
                format!("{least} or more")
            } else {
                format!("{least} to {most}")
            };
            format!("write a whole number, {bounds}, such as {example}")
        })
    }
}

/// The options for refreshing the output.
#[derive(Debug, Clone, Default, Args)]
pub struct WatchArguments {
    /// Refresh the output until Ctrl-C.
    #[arg(short, long)]
    pub watch: bool,
    /// Seconds between refreshes with --watch.
    #[arg(long, default_value_t = 2, requires = "watch", value_parser = number::<u32>(1..=3_600, 5))]
    pub interval: u32,
}
