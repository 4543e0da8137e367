//! The command-line arguments of `loadtest`.

use std::path::PathBuf;

use anyhow::Context as _;
use clap::{Args, Parser, Subcommand, ValueEnum};
use journey_client::Dialer;

use crate::limits::NODES_MAX;

/// Load-tests journeyd, compares it with a baseline (the floor), and checks for lost events.
#[derive(Debug, Parser)]
#[command(name = "loadtest", version, max_term_width = 110)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a built-in scenario or a TOML scenario file.
    Run(RunArguments),
    /// List the built-in scenarios.
    List,
    /// Print the TOML of a scenario, as a starting point for your own.
    Show {
        /// Name of the scenario.
        scenario: String,
    },
    /// Measure only the baseline: decode, append to one file with group fsync, acknowledge.
    Floor(BaselineArguments),
    /// Run several scenarios in sequence, and write a report for each and a summary table.
    Suite(SuiteArguments),
    /// Measure a shop's everyday work: imports, live events, new segments, a search and an export.
    Shop(ShopArguments),
    /// Measure bulk operations: launch a journey to all customers, reschedule their waits under
    /// traffic, then move appointments and revert the move.
    Launch(LaunchArguments),
    /// Request decisions at the maximum rate, then at half of it, while journeys run.
    Decide {
        /// Customers.
        #[arg(long, default_value_t = 50_000, value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
        customers: u64,
        /// Seconds of each phase.
        #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=600))]
        seconds: u64,
        /// Background traffic. Each event starts a journey with a timer.
        #[arg(long, default_value_t = 1_000, value_parser = clap::value_parser!(u32).range(1..=100_000))]
        events_per_second: u32,
    },
    /// Send personalized, tracked emails with a layout to a local SMTP sink.
    Mail(MailArguments),
    /// Measure how fast transactional messages reach a worker while a campaign is queued.
    Transactional(TransactionalArguments),
    /// Measure the latency of a 90-day report and of a search by email address.
    Reports {
        /// Customers. Each enters a journey and places one order.
        #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
        customers: u64,
        /// Calls of each kind.
        #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u64).range(1..=10_000))]
        calls: u64,
    },
    /// Measure the cost of single erasures, without and with a full backup.
    Erasure {
        /// Customers. Each has an email address, enters a journey and places one order.
        #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
        customers: u64,
        /// Erasures of each kind.
        #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..=1_000))]
        erasures: u64,
    },
    /// Measure a sampled 30-day forecast, and the latency of ingest beside it.
    Forecast {
        /// Customers. Each gets two to four messages a week.
        #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
        customers: u64,
        /// Events per second beside the forecast.
        #[arg(long, default_value_t = 2_000, value_parser = clap::value_parser!(u32).range(10..=100_000))]
        events_per_second: u32,
        /// Pairs of ingest without and with a forecast.
        #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=100))]
        rounds: u32,
    },
    /// Proofread a broadcast for every recipient, then send it and compare the counts.
    Proofread {
        /// Recipients of the broadcast.
        #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
        recipients: u64,
    },
    /// Compare the results of two runs.
    Compare {
        /// File with the output of `run -o json`.
        first: PathBuf,
        /// File with the output of the other run.
        second: PathBuf,
    },
    /// Count the instructions of the main paths with Valgrind, and fail if they have grown.
    Instructions(InstructionsArguments),
    /// The paths whose instructions are counted, as a process of its own.
    #[command(hide = true)]
    InstructionPaths,
    /// The node under test, as a process of its own.
    #[command(hide = true)]
    Node {
        /// Arguments of journeyd.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// The command line of the shop's user, as a process of its own.
    #[command(hide = true)]
    Ctl {
        /// Arguments of journeyctl.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// The baseline server, as a process of its own.
    #[command(hide = true)]
    FloorServer {
        /// Directory for its file.
        #[arg(long)]
        data_dir: PathBuf,
    },
}

#[derive(Debug, Clone, Args)]
pub(crate) struct RunArguments {
    /// A name from `loadtest list`, or a TOML file.
    pub(crate) scenario: String,
    #[command(flatten)]
    pub(crate) changes: Changes,
    /// Address of a running node; repeat it for each node of the cluster. By default, the run
    /// starts and stops its own nodes.
    #[arg(long, conflicts_with = "nodes")]
    pub(crate) address: Vec<String>,
    /// File with the CAs of the nodes' certificates, for addresses that begin with https://
    /// [default: the public web CAs].
    #[arg(long, requires = "address")]
    pub(crate) ca_file: Option<PathBuf>,
    /// File with a token, for nodes that require authentication.
    #[arg(long, requires = "address")]
    pub(crate) token_file: Option<PathBuf>,
    /// Metrics address of each node, such as 127.0.0.1:7702, in the order of --address.
    #[arg(long, requires = "address")]
    pub(crate) http: Vec<String>,
    /// Data directory of the started node, or the parent directory for several; default: temporary.
    #[arg(long, conflicts_with = "address")]
    pub(crate) data_dir: Option<PathBuf>,
    /// When several nodes are started, first measure a single node to show the cost of
    /// replication.
    #[arg(long, default_value_t = true, action = clap::ArgAction::Set, value_name = "true|false")]
    pub(crate) one_node_first: bool,
    /// Seconds to measure the baseline before the scenario; 0 skips it.
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u32).range(0..=600))]
    pub(crate) floor_seconds: u32,
    /// First run the same workload on another system on this machine, and report the ratio.
    #[arg(long, value_enum, value_name = "PEER")]
    pub(crate) beside: Option<Peer>,
    /// Also write the result as one HTML file with plots.
    #[arg(long)]
    pub(crate) report: Option<PathBuf>,
    /// How to print the result.
    #[arg(short, long, value_enum, default_value_t = OutputFormat::Text)]
    pub(crate) output: OutputFormat,
}

#[derive(Debug, Clone, Args)]
pub(crate) struct ShopArguments {
    /// Customers. Each has 20 traits, an email address and consent.
    #[arg(long, default_value_t = 200_000, value_parser = clap::value_parser!(u32).range(1..=10_000_000))]
    pub(crate) customers: u32,
    /// Average number of past events of a customer.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    pub(crate) past_events: u32,
    /// Live events over HTTP. They are sent twice: alone, and during scans.
    #[arg(long, default_value_t = 60_000, value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
    pub(crate) live_events: u64,
    /// Seed of the random data.
    #[arg(long, default_value_t = 1)]
    pub(crate) seed: u64,
    /// The node's `limits.memory` in MiB [default: the machine's memory].
    #[arg(long)]
    pub(crate) memory_mib: Option<u64>,
    /// First do the same work in another system on this machine, and report the ratios.
    #[arg(long, value_enum, value_name = "PEER")]
    pub(crate) beside: Option<Peer>,
}

#[derive(Debug, Clone, Args)]
pub(crate) struct InstructionsArguments {
    /// File with the recorded counts.
    #[arg(long, default_value = "loadtest/instructions.toml")]
    pub(crate) file: PathBuf,
    /// Write the counts to the file instead of comparing them.
    #[arg(long)]
    pub(crate) record: bool,
}

/// An alternative system to compare with.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Peer {
    /// Tables and pollers in a PostgreSQL that is started for the run; it must be installed.
    Postgres,
}

impl RunArguments {
    /// The connection settings for running nodes.
    pub(crate) fn dialer(&self) -> anyhow::Result<Dialer> {
        let dialer = match &self.ca_file {
            Some(path) => Dialer::of_client(Some(path))?,
            None => Dialer::default(),
        };
        let Some(path) = &self.token_file else {
            return Ok(dialer);
        };
        let token = std::fs::read_to_string(path);
        let token = token.with_context(|| format!("reading {}", path.display()))?;
        Ok(dialer.with_token(token.lines().next().unwrap_or_default())?)
    }
}

/// Flags that override the settings of a scenario.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct Changes {
    /// Seconds of each measured phase that is bounded by time.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=86_400))]
    pub(crate) seconds: Option<u32>,
    /// Seconds of each phase that is not measured, such as a warm-up.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=3_600))]
    pub(crate) warm_up: Option<u32>,
    /// Events of each phase that is bounded by events.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=10_000_000_000))]
    pub(crate) events: Option<u64>,
    /// Nodes that are started, as one cluster with up to three replicas of each partition.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=NODES_MAX))]
    pub(crate) nodes: Option<u32>,
    /// Customers.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=10_000_000))]
    pub(crate) customers: Option<u32>,
    /// Events per batch or call.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    pub(crate) batch: Option<u32>,
    /// Connections.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=256))]
    pub(crate) connections: Option<u32>,
    /// Batches or calls in flight per connection, in a closed loop.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=64))]
    pub(crate) in_flight: Option<u32>,
    /// Multiplier for the rate of each open phase that specifies its rate as a number.
    #[arg(long)]
    pub(crate) rate_factor: Option<f64>,
}

#[derive(Debug, Args)]
pub(crate) struct BaselineArguments {
    /// The scenarios whose traffic is sent: batches over streams, and single events in calls.
    #[arg(default_values = ["advance", "unary"])]
    pub(crate) scenarios: Vec<String>,
    #[command(flatten)]
    pub(crate) changes: Changes,
    /// How to print the result.
    #[arg(short, long, value_enum, default_value_t = OutputFormat::Text)]
    pub(crate) output: OutputFormat,
}

#[derive(Debug, Args)]
pub(crate) struct LaunchArguments {
    /// Customers.
    #[arg(long, default_value_t = 1_400_000, value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
    pub(crate) customers: u64,
    /// Number of customers with an appointment; 0 skips that part.
    #[arg(long, default_value_t = 100_000)]
    pub(crate) appointments: u64,
    /// Traffic while all waits are rescheduled; 0 skips that part.
    #[arg(long, default_value_t = 2_000, value_parser = clap::value_parser!(u32).range(0..=100_000))]
    pub(crate) events_per_second: u32,
    /// Seconds to measure that traffic alone, after a warm-up of the same length.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=600))]
    pub(crate) seconds: u64,
    /// Kill the node with SIGKILL when half of the customers have entered, and restart it.
    #[arg(long)]
    pub(crate) kill: bool,
    /// Keep the populated data directory here; later runs with the same numbers of customers and
    /// appointments begin with a copy of it.
    #[arg(long, value_name = "FOLDER")]
    pub(crate) keep_filled: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct MailArguments {
    /// Emails, one for each customer.
    #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
    pub(crate) emails: u64,
    /// SMTP connections of each node.
    #[arg(long, default_value_t = 128, value_parser = clap::value_parser!(u32).range(1..=256))]
    pub(crate) connections: u32,
    /// Nodes, as one cluster with up to three replicas of each partition.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=NODES_MAX))]
    pub(crate) nodes: u32,
    /// Send an email that is designed in MJML, instead of one in Markdown.
    #[arg(long)]
    pub(crate) designed: bool,
    /// Take a full backup during the campaign.
    #[arg(long)]
    pub(crate) backup: bool,
    /// Images of 14 MB and 16 megapixels to upload at once during the campaign.
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u64).range(..=100))]
    pub(crate) images: u64,
    /// Emails with an attachment of 10 MB to send at once during the campaign.
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u64).range(..=100))]
    pub(crate) attachments: u64,
    /// The `limits.memory` of each node, in MiB. The run fails if a node exceeds it.
    #[arg(long)]
    pub(crate) memory_mib: Option<u64>,
}

#[derive(Debug, Args)]
pub(crate) struct SuiteArguments {
    /// Directory for the reports (JSON and HTML) and the table.
    #[arg(long, default_value = "loadtest-results")]
    pub(crate) out: PathBuf,
    /// Only these scenarios, each a name, or a name and customers such as `advance:1000000`.
    #[arg(long, value_delimiter = ',')]
    pub(crate) only: Vec<String>,
    /// Run each scenario for a second or two, as a smoke test.
    #[arg(long)]
    pub(crate) tiny: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum OutputFormat {
    /// Human-readable text.
    Text,
    /// Machine-readable JSON.
    Json,
}

#[derive(Debug, clap::Args)]
pub(crate) struct TransactionalArguments {
    /// Campaign messages that stay queued throughout the measurement.
    #[arg(long, default_value_t = 500_000, value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
    pub(crate) queued: u64,
    /// Duration of each of the three phases, in seconds.
    #[arg(long, default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..=600))]
    pub(crate) seconds: u64,
    /// Transactional messages per second.
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=500))]
    pub(crate) rate: u32,
}
