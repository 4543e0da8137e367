//! What can be typed: the commands with their flags, and the help that describes them.

mod audit;
mod backup;
mod config;
mod context;
mod customer;
mod debug;
mod decision;
mod discover;
mod document;
mod event;
mod given;
mod journey;
mod mail;
mod operation;
mod queue;
mod schema;
mod segment;
mod set_aside;
mod source;
mod suppression;
mod token;
mod workspace;

use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use journey_types::TimeSpan;

pub(crate) use self::audit::{AuditCommand, KnownEntry};
pub(crate) use self::backup::BackupCommand;
pub(crate) use self::config::ConfigCommand;
pub(crate) use self::context::ContextCommand;
pub(crate) use self::customer::{
    ConsentArguments, CustomerCommand, IdentityCommand, TimelineArguments,
};
pub(crate) use self::debug::{DebugCommand, LogLevelCommand, TopArguments};
pub(crate) use self::decision::DecisionCommand;
pub(crate) use self::discover::{
    CreditArguments, DiscoverArguments, DiscoverCommand, EventArguments, LivedArguments,
    MapArguments, PreferenceArguments, Rule,
};
pub(crate) use self::document::DocumentCommand;
pub(crate) use self::event::{EventCommand, ExportArguments, ExportFormat, PastInstant};
pub(crate) use self::given::{Given, Said};
pub(crate) use self::journey::{
    ControlArguments, EnrollArguments, JourneyCommand, JsonObject, PreviewArguments,
    RetryArguments, SimulateArguments,
};
pub(crate) use self::mail::MailCommand;
pub(crate) use self::operation::{
    AskerArguments, CareArguments, InsideArguments, LaunchArguments, OperationCommand,
    PublishArguments,
};
pub(crate) use self::queue::QueueCommand;
pub(crate) use self::schema::{SchemaCommand, SeenArguments};
pub(crate) use self::segment::SegmentCommand;
pub(crate) use self::set_aside::{
    DeadLetterCommand, DeadLetterFilter, QuarantineCommand, SetAsideArguments,
};
pub(crate) use self::source::{ResumeFrom, SourceCommand};
pub(crate) use self::suppression::{
    SuppressionCommand, SuppressionDefaults, SuppressionFilter, SuppressionReason,
};
pub(crate) use self::token::{RoleName, TokenCommand};
pub(crate) use self::workspace::WorkspaceCommand;
use crate::node::NodeChoice;

/// Talks to a journeyd node, and checks and simulates journeys without one.
///
/// Exit codes: 0 fine, 1 the command failed, found errors, or (`ingest`, `simulate`) rejected
/// lines, 2 wrong usage, 10 (`cluster health`) not healthy.
#[derive(Debug, Parser)]
#[command(name = "journeyctl", version, max_term_width = 110)]
pub struct Arguments {
    /// Where it goes.
    #[command(flatten)]
    pub target: TargetArguments,
    /// How to print results.
    #[arg(short, long, global = true, value_enum, default_value_t = OutputFormat::Table)]
    pub output: OutputFormat,
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
}

/// Which cluster and which workspace a command is for.
#[derive(Debug, Args)]
pub struct TargetArguments {
    /// Address of a node, or of several, divided by commas: the first that answers is asked.
    #[arg(
        long,
        global = true,
        env = "JOURNEYCTL_ADDRESS",
        default_value = "http://127.0.0.1:7701"
    )]
    pub address: String,
    /// The workspace of customers, and of lines of event files that name none.
    #[arg(
        long,
        global = true,
        env = "JOURNEYCTL_WORKSPACE",
        default_value = "default"
    )]
    pub workspace: String,
    /// A cluster by its name, as `journeyctl config set-context` has noted it.
    #[arg(long, global = true, value_name = "NAME", env = "JOURNEYCTL_CONTEXT")]
    pub context: Option<String>,
    /// File with the authorities of the cluster's certificates, for addresses that begin with
    /// https:// [default: those of the web].
    #[arg(long, global = true, value_name = "FILE", env = "JOURNEYCTL_CA_FILE")]
    pub ca_file: Option<PathBuf>,
    /// File with the token that nodes ask for.
    #[arg(
        long,
        global = true,
        value_name = "FILE",
        env = "JOURNEYCTL_TOKEN_FILE"
    )]
    pub token_file: Option<PathBuf>,
    /// The token itself; other users of this machine may see what is typed.
    #[arg(
        long,
        global = true,
        env = "JOURNEYCTL_TOKEN",
        hide_env_values = true,
        hide_short_help = true
    )]
    pub token: Option<String>,
    /// The file of contexts [default: journeyctl/config.toml in the folder of your settings, such
    /// as ~/.config].
    #[arg(
        long,
        global = true,
        value_name = "FILE",
        env = "JOURNEYCTL_CONFIG",
        hide_short_help = true
    )]
    pub config: Option<PathBuf>,
}

/// How results are printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum OutputFormat {
    /// For people.
    Table,
    /// For programs: one JSON document (or JSON Lines where a command goes on for ever).
    Json,
}

/// The nouns and verbs.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Check, publish, list and count journeys.
    #[command(subcommand)]
    Journey(JourneyCommand),
    /// Send events from files to a node.
    Ingest(IngestArguments),
    /// Export events from the archive, and see how far back it reaches.
    #[command(subcommand)]
    Event(EventCommand),
    /// See what sources send and what journeys lack, and get a schema proposed.
    #[command(subcommand)]
    Schema(SchemaCommand),
    /// See and complete the tasks of people.
    #[command(subcommand)]
    Queue(QueueCommand),
    /// Ask for the next best action, and see what was learned.
    #[command(subcommand)]
    Decision(DecisionCommand),
    /// Look at customers.
    #[command(subcommand)]
    Customer(CustomerCommand),
    /// Show all journeys side by side, and what to pause or restart, to accelerate, to launch.
    Atlas,
    /// Find out what people really do, where they leave a journey, and what is different today.
    Discover(Box<DiscoverArguments>),
    /// Look at segments and at who is in them.
    #[command(subcommand)]
    Segment(SegmentCommand),
    /// Look at everything that is published.
    #[command(subcommand)]
    Document(DocumentCommand),
    /// Look at facts of the world that journeys ask for, and set them.
    #[command(subcommand)]
    Context(ContextCommand),
    /// Print an address at which a browser opens the console of the node, once and within ten
    /// minutes.
    Console,
    /// Ask how the cluster is.
    #[command(subcommand)]
    Cluster(ClusterCommand),
    /// Look at the nodes of the cluster, drain and remove them.
    #[command(subcommand)]
    Node(NodeCommand),
    /// Look at partitions and their replicas, and say which node leads one.
    #[command(subcommand)]
    Partition(PartitionCommand),
    /// Show what the cluster is at and keep it up to date: events, latencies, nodes, the busiest
    /// partitions.
    Top(TopArguments),
    /// Gather what nodes tell of themselves, for whoever helps.
    #[command(subcommand)]
    Debug(DebugCommand),
    /// Set what nodes write to their logs, while they run.
    #[command(subcommand)]
    LogLevel(LogLevelCommand),
    /// See how far an upgrade of the nodes is, and end it.
    #[command(subcommand)]
    Upgrade(UpgradeCommand),
    /// See who changed what, and prove that nothing of it was rewritten.
    #[command(subcommand)]
    Audit(AuditCommand),
    /// Make and revoke the tokens by which callers are known.
    #[command(subcommand)]
    Token(TokenCommand),
    /// See what was asked of many customers at once, and take it back.
    #[command(subcommand)]
    Op(OperationCommand),
    /// See what the customers of each workspace take, and say what they may.
    #[command(subcommand)]
    Workspace(WorkspaceCommand),
    /// See how the topics, streams, tables and folders are doing that nodes read events from.
    #[command(subcommand)]
    Source(SourceCommand),
    /// Back the cluster up, and look at backups.
    #[command(subcommand)]
    Backup(BackupCommand),
    /// Take effects, print each as a JSON line, and acknowledge it.
    Worker(WorkerArguments),
    /// Take in what comes back of e-mails.
    #[command(subcommand)]
    Mail(MailCommand),
    /// Manage the suppression list: addresses that receive no messages.
    #[command(subcommand)]
    Suppression(SuppressionCommand),
    /// Look at effects that failed too often, try them again or give them up.
    #[command(subcommand)]
    Deadletter(DeadLetterCommand),
    /// Look at commands that failed in the node itself, take them in again or give them up.
    #[command(subcommand)]
    Quarantine(QuarantineCommand),
    /// Replay recorded events through journeys in virtual time; needs no node.
    ///
    /// Messages count as delivered at once. Calls and tasks are answered at once, with null unless
    /// --answer says otherwise, so neither `sla` nor `timeout` of such a step comes; `journey test`
    /// answers them as each test says.
    Simulate(SimulateArguments),
    /// Note clusters by name, and choose the one that is meant where none is named.
    ///
    /// An address and a workspace are taken from the first of these that says one: the flags
    /// --address and --workspace, --context, the variables JOURNEYCTL_ADDRESS and
    /// JOURNEYCTL_WORKSPACE, the variable JOURNEYCTL_CONTEXT, the context in use.
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Print what lets a shell complete the commands and flags of journeyctl.
    ///
    /// bash: `source <(journeyctl completion bash)` in ~/.bashrc; zsh: the same with zsh in
    /// ~/.zshrc, behind compinit; fish: `journeyctl completion fish` into
    /// ~/.config/fish/completions/journeyctl.fish.
    Completion {
        /// The shell.
        shell: Shell,
    },
}

/// `journeyctl cluster …`
#[derive(Debug, Subcommand)]
pub enum ClusterCommand {
    /// Show nodes, partitions and everything that is not as it should be, as any node sees it.
    Status {
        /// Again and again.
        #[command(flatten)]
        watch: WatchArguments,
    },
    /// Say whether everything is served and every replica is there: exit code 0 when it is so, 10
    /// when not or nobody answers.
    ///
    /// Degraded is: everything is served, and less may be lost than should be. Before the next node
    /// is restarted it should say healthy.
    Health {
        /// Wait until it is healthy.
        #[arg(long, conflicts_with = "watch")]
        exit_when_healthy: bool,
        /// Again and again.
        #[command(flatten)]
        watch: WatchArguments,
    },
}

/// `journeyctl node …`
#[derive(Debug, Subcommand)]
pub enum NodeCommand {
    /// List the nodes with what they lead and hold, and whether they answer.
    List {
        /// Again and again.
        #[command(flatten)]
        watch: WatchArguments,
    },
    /// Let a node give its replicas away and take none, before it is stopped for long or removed.
    ///
    /// Until they are elsewhere it goes on serving them. Where too few nodes are left each
    /// partition keeps fewer replicas.
    Drain {
        /// The node's id, or `this` for the one that is asked.
        #[arg(value_parser = NodeChoice::parse)]
        node: NodeChoice,
        /// Wait until it has none left.
        #[arg(long)]
        wait: bool,
        /// Give away only what it leads, before it is stopped for a moment, and let it lead nothing
        /// until `undrain` or its next start; its replicas stay. A node that is told to stop does so
        /// by itself.
        #[arg(long, conflicts_with = "wait")]
        leaders: bool,
    },
    /// Let a node that drains take replicas again, and lead.
    Undrain {
        /// The node's id, or `this` for the one that is asked.
        #[arg(value_parser = NodeChoice::parse)]
        node: NodeChoice,
    },
    /// Say whether a node can be stopped now without anything becoming unavailable: 0 if so, 10 if
    /// not, with each reason.
    ///
    /// So it is when all other replicas of what it holds are there, follow and have caught up, none
    /// is being moved, and a majority stays of each partition.
    RestartSafe {
        /// The node's id, or `this` for the one that is asked.
        #[arg(value_parser = NodeChoice::parse)]
        node: NodeChoice,
        /// Wait until it can.
        #[arg(long)]
        wait: bool,
        /// Wait no longer than that, such as `60s`; then it ends with 10.
        #[arg(long, requires = "wait", value_name = "DURATION", value_parser = duration)]
        timeout: Option<Duration>,
    },
    /// The clock of the node that is asked.
    #[command(subcommand)]
    Clock(ClockCommand),
    /// Take a node out of the cluster for ever; it must be drained, or down, and stopped.
    Remove {
        /// The node's id.
        #[arg(value_parser = node_id)]
        node: u64,
        /// Do not ask.
        #[arg(long)]
        yes: bool,
    },
}

/// `journeyctl node clock …`
#[derive(Debug, Subcommand)]
pub enum ClockCommand {
    /// Say that it is right, after it was set or the node was down for more than a day.
    ///
    /// A clock that is far ahead would let every timer fire too early, so none fires until then.
    /// With three nodes or more they settle it among themselves.
    Accept,
}

/// `journeyctl upgrade …`
#[derive(Debug, Subcommand)]
pub enum UpgradeCommand {
    /// Show the release of each node, which stored formats it reads, and which one is in force.
    Status,
    /// Put the newest stored format that every node reads in force. No node can go back to an older
    /// release then.
    Finalize,
}

/// `journeyctl partition …`
#[derive(Debug, Subcommand)]
pub enum PartitionCommand {
    /// List the partitions with their leader and replicas.
    List {
        /// Only those that are not healthy.
        #[arg(long)]
        unhealthy: bool,
        /// Again and again.
        #[command(flatten)]
        watch: WatchArguments,
    },
    /// Show one partition with each of its replicas.
    Describe {
        /// The partition.
        #[arg(value_parser = partition_id)]
        partition: u32,
        /// Again and again.
        #[command(flatten)]
        watch: WatchArguments,
    },
    /// Let a node lead a partition, of which it must have a voting replica.
    ///
    /// Leaders are kept even over the nodes: another partition may go the other way.
    TransferLeader {
        /// The partition.
        #[arg(value_parser = partition_id)]
        partition: u32,
        /// The node that shall lead.
        #[arg(long, value_name = "NODE", value_parser = node_id)]
        to: u64,
    },
}

/// A duration of the journey language.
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

/// A whole number from one to another, or what to write instead.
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

/// Whether and how often something is shown again.
#[derive(Debug, Clone, Default, Args)]
pub struct WatchArguments {
    /// Show it again and again, until Ctrl-C.
    #[arg(short, long)]
    pub watch: bool,
    /// Seconds between two looks of --watch.
    #[arg(long, default_value_t = 2, requires = "watch", value_parser = number::<u32>(1..=3_600, 5))]
    pub interval: u32,
}

/// `journeyctl ingest …`
#[derive(Debug, Args)]
pub struct IngestArguments {
    /// Files of events, `-` for standard input: JSON (native, CloudEvents or Segment, also mixed),
    /// or delimited text with --map; each may be packed with gzip.
    ///
    /// A line that cannot be read, or that the node rejects, is reported with its number and
    /// counted, and the rest goes on; the exit code is then 1. Repeating the command is safe: what
    /// was accepted before is a duplicate.
    #[arg(required = true)]
    pub files: Vec<PathBuf>,
    /// A YAML file with a `map` document that says how to read lines that are not JSON.
    #[arg(long)]
    pub map: Option<PathBuf>,
    /// Load as history: updates profiles and aggregates, enters nothing, sends nothing.
    #[arg(long)]
    pub history: bool,
    /// Events per request at most, 1 to 1,000.
    #[arg(long, default_value_t = 256, value_parser = number::<u32>(1..=1_000, 500))]
    pub batch: u32,
}

/// `journeyctl worker …`
#[derive(Debug, Args)]
pub struct WorkerArguments {
    /// Take effects of these channels; without --channel and --queue those of all channels.
    #[arg(long = "channel")]
    pub channels: Vec<String>,
    /// Take calls and tasks of these queues.
    #[arg(long = "queue")]
    pub queues: Vec<String>,
    /// Answer calls and tasks with this JSON value; null by default.
    #[arg(long, value_name = "JSON")]
    pub answer: Option<String>,
    /// Effects that may be unanswered at once.
    #[arg(long, default_value_t = 100, value_parser = number::<u32>(1..=10_000, 50))]
    pub credit: u32,
    /// Stop after that many effects.
    #[arg(long, value_parser = number::<u64>(1..=u64::MAX, 10))]
    pub limit: Option<u64>,
    /// Stop when no effect has come for so long, such as `10s`; without it the worker waits on.
    #[arg(long, value_name = "DURATION", value_parser = duration)]
    pub wait: Option<Duration>,
    /// Answer every effect with a failure instead: `now` (it comes again) or `good` (the next
    /// channel is tried).
    #[arg(long, value_enum)]
    pub fail: Option<WorkerFailure>,
}

/// How `worker --fail` answers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum WorkerFailure {
    /// Failed for now.
    Now,
    /// Failed for good.
    Good,
}
