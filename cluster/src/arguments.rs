//! The commands and flags of `journeyd`. Their doc comments are the `--help` text.

use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};
use clap_complete::Shell;
use journey_backup::{BackupName, Location};
use journey_types::{NodeId, TimeSpan};
use toml::Value;

use crate::mail_catcher::MailCatcher;
use crate::recover::Recover;
use crate::restore::{Restore, RestoreMode};

/// Run a node of journeyd, the customer journey engine.
#[derive(Debug, Parser)]
#[command(name = "journeyd", version, max_term_width = 110)]
#[command(after_help = "Examples:
  journeyd demo
  journeyd start --config node.toml")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a node until Ctrl-C or SIGTERM.
    #[command(after_help = "Examples:
  # Run a single node
  journeyd start --data-dir data
  journeyd start --config node.toml
  # Catch emails during development
  journeyd start --data-dir data --dev-inbox
  # Add a node to a cluster
  journeyd start --config node.toml --peer-listen 10.0.0.2:7703 --join 10.0.0.1:7703")]
    Start(Box<StartArguments>),
    /// Create a new cluster from a backup.
    ///
    /// Restores the backup into an empty data directory. Then start a node with that directory.
    /// More nodes can join as usual, so the new cluster can have a different size. Never start a
    /// node of the old cluster again.
    ///
    /// Restore on one node only. The new cluster is held: it sends nothing until you run
    /// `journeyctl restore release`.
    #[command(after_help = "Examples:
  journeyd restore --from /var/backups/journeyd --key-file backup.key --data-dir n1
  journeyd restore --from s3://backups/journeyd --key-file backup.key --data-dir n1")]
    Restore(RestoreArguments),
    /// Recover from a permanent loss of quorum; may lose data.
    ///
    /// Use this only if partitions have no leader or the metadata group has no majority, and the
    /// disks of the lost nodes cannot be recovered. Run it on the data directory of a stopped node.
    /// That node then continues alone in each group that has lost most of its voters. Data that
    /// only the lost nodes had is lost.
    ///
    /// Without --accept-loss, the command shows what it would do and changes nothing.
    #[command(after_help = "Examples:
  journeyd recover --data-dir n1 --lost 3,5
  journeyd recover --data-dir n1 --lost 3,5 --accept-loss")]
    Recover(RecoverArguments),
    /// Repair the customers that a single node has lost to disk damage.
    ///
    /// Run it on the data directory of the stopped node. It takes only the lost customers from the
    /// newest backup that has them, and lists them. The node then sends nothing until you run
    /// `journeyctl restore release`.
    #[command(after_help = "Examples:
  journeyd repair --from /var/backups/journeyd --key-file backup.key --data-dir n1")]
    Repair(RepairArguments),
    /// Run a demo node with sample journeys and simulated traffic.
    ///
    /// Runs a durable node, the sample journeys, a simulated shop and a worker, and shows their
    /// activity. Emails appear in the console's inbox. The first run generates weeks of history,
    /// and later runs continue with the same data.
    #[command(after_help = "Examples:
  journeyd demo
  journeyd demo --history 0s --for 30s --rate 500")]
    Demo(DemoArguments),
    /// Run a local multi-node cluster for development.
    ///
    /// Each node is a separate process, and the sample journeys are published. While the cluster
    /// runs, you can type `kill n2`, `stop n2` and `start n2`. The `JOURNEY__…` environment
    /// variables apply to every node.
    #[command(after_help = "Examples:
  journeyd dev
  journeyd dev --nodes 5 --data-dir dev-data")]
    Dev(DevArguments),
    /// Generate TLS certificates for nodes, a CA and an admin token.
    ///
    /// The first run creates the certificate authority (ca.crt, ca.key) and admin.token. Later runs
    /// add nodes, and renew the certificates of nodes that you name again. Running nodes reload
    /// changed files automatically. Keep ca.key on a machine that runs no node.
    #[command(after_help = "Examples:
  journeyd certs node1.example,10.0.0.1 node2.example,10.0.0.2 node3.example,10.0.0.3
  # Renew one certificate
  journeyd certs node1.example,10.0.0.1 --days 90")]
    Certs(CertsArguments),
    /// Print a shell completion script.
    ///
    /// For bash, add `source <(journeyd completion bash)` to ~/.bashrc. For zsh, add
    /// `source <(journeyd completion zsh)` to ~/.zshrc, after compinit.
    #[command(after_help = "Examples:
  journeyd completion bash > ~/.local/share/bash-completion/completions/journeyd
  journeyd completion fish > ~/.config/fish/completions/journeyd.fish")]
    Completion {
        /// Shell to generate the script for.
        shell: Shell,
    },
}

/// Flags of `journeyd start`. They override the configuration file and the `JOURNEY__…` variables.
#[derive(Debug, Args)]
pub(crate) struct StartArguments {
    /// TOML configuration file; cluster/config/node.toml lists every key.
    #[arg(long)]
    pub(crate) config: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) common: CommonArguments,
    #[command(flatten)]
    pub(crate) peers: PeerArguments,
    /// Listen address of the HTTP tracking API, by convention on port 7704; port 0 picks a free port
    /// [default: none].
    #[arg(long)]
    pub(crate) public_listen: Option<String>,
    /// URL at which browsers reach --public-listen, such as https://events.shop.example [default:
    /// taken from each request].
    #[arg(long, value_name = "URL")]
    pub(crate) public_url: Option<String>,
    /// Number of partitions of a new cluster; `journeyctl cluster resize` adds more.
    #[arg(long, value_parser = number::<u32>(1..=1_024, 24))]
    pub(crate) partitions: Option<u32>,
    /// Catch all emails and show them in the console, for development. The inbox receives SMTP on
    /// this loopback address, or on a free port.
    #[arg(long, value_name = "ADDRESS", num_args = 0..=1, default_missing_value = "127.0.0.1:0")]
    #[arg(value_parser = socket_address)]
    pub(crate) dev_inbox: Option<SocketAddr>,
    /// Allow non-loopback addresses without TLS and tokens. Anyone who can reach them can read and
    /// write all data.
    #[arg(long)]
    pub(crate) insecure_listen: bool,
    /// Stop when standard input closes. `journeyd dev` uses this so that its nodes exit with it.
    #[arg(long, hide = true)]
    pub(crate) stop_with_stdin: bool,
}

/// Flags of `journeyd restore`.
#[derive(Debug, Args)]
pub(crate) struct RestoreArguments {
    /// Directory or `s3://bucket/prefix` that contains the backups.
    #[arg(long, value_name = "LOCATION")]
    pub(crate) from: Location,
    /// Backup name [default: the newest].
    #[arg(long, value_name = "NAME")]
    pub(crate) backup: Option<BackupName>,
    /// File that contains the backup's encryption key.
    #[arg(long, value_name = "FILE")]
    pub(crate) key_file: PathBuf,
    /// Data directory of the new node; must be empty or not exist.
    #[arg(long, value_name = "DIR")]
    pub(crate) data_dir: PathBuf,
    /// Do not hold the cluster. It dispatches everything that is due as soon as it starts,
    /// including messages that the old cluster has sent.
    #[arg(long)]
    pub(crate) no_hold: bool,
    /// Test the restore: create a cluster with another ID that is held permanently, so it can
    /// never deliver messages or change backups.
    #[arg(long, conflicts_with = "no_hold")]
    pub(crate) drill: bool,
}

impl RestoreArguments {
    /// Converts the flags to a restore request.
    pub(crate) fn restore(self) -> Restore {
        Restore {
            mode: match (self.drill, self.no_hold) {
                (true, _) => RestoreMode::Drill,
                (false, true) => RestoreMode::NoHold,
                (false, false) => RestoreMode::Hold,
            },
            from: self.from,
            backup: self.backup,
            key_file: self.key_file,
            data_dir: self.data_dir,
        }
    }
}

/// Flags of `journeyd repair`.
#[derive(Debug, Args)]
pub(crate) struct RepairArguments {
    /// Data directory of the stopped node.
    #[arg(long, value_name = "DIR")]
    pub(crate) data_dir: PathBuf,
    /// Directory or `s3://bucket/prefix` that contains the backups.
    #[arg(
        long,
        value_name = "LOCATION",
        requires = "key_file",
        required_unless_present = "accept_loss"
    )]
    pub(crate) from: Option<Location>,
    /// File that contains the backup's encryption key.
    #[arg(long, value_name = "FILE", requires = "from")]
    pub(crate) key_file: Option<PathBuf>,
    /// Give up the lost customers, because no backup has them. Their next event creates them again.
    #[arg(long, conflicts_with = "from")]
    accept_loss: bool,
}

/// Flags of `journeyd recover`.
#[derive(Debug, Args)]
pub(crate) struct RecoverArguments {
    /// Data directory of the stopped node.
    #[arg(long, value_name = "DIR")]
    pub(crate) data_dir: PathBuf,
    /// IDs of the permanently lost nodes, separated by commas; omit to list the nodes.
    #[arg(long, value_name = "NODE", value_delimiter = ',', value_parser = number::<u64>(1..=u64::MAX, 3))]
    pub(crate) lost: Vec<u64>,
    /// Surviving node with the highest metadata position; use the same ID on every survivor.
    #[arg(long, value_name = "NODE", value_parser = number::<u64>(1..=u64::MAX, 3))]
    pub(crate) metadata_from: Option<u64>,
    /// Confirm that acknowledged data that only the lost nodes had may be lost.
    #[arg(long)]
    pub(crate) accept_loss: bool,
    /// Send all due messages as soon as the restore log is applied, without a review.
    #[arg(long)]
    pub(crate) no_hold: bool,
}

impl RecoverArguments {
    /// Converts the flags to a recovery request.
    pub(crate) fn recover(self) -> Recover {
        Recover {
            data_dir: self.data_dir,
            lost: self.lost.into_iter().map(NodeId::new).collect(),
            metadata_from: self.metadata_from.map(NodeId::new),
            accepts_loss: self.accept_loss,
            skips_review: self.no_hold,
        }
    }
}

/// Flags for running in a cluster.
#[derive(Debug, Args)]
pub(crate) struct PeerArguments {
    /// Listen address for other nodes, by convention on port 7703; port 0 picks a free port
    /// [default: none, a single node].
    #[arg(long)]
    pub(crate) peer_listen: Option<String>,
    /// Peer addresses of the cluster's nodes; use the same list on every node. A node with an empty
    /// data directory joins that cluster.
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',')]
    pub(crate) join: Vec<String>,
    /// API address to advertise to clients and other nodes [default: the --listen address].
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) advertise: Option<String>,
    /// Peer address to advertise to other nodes [default: the --peer-listen address].
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) peer_advertise: Option<String>,
    /// Failure domain of this node, such as a rack or an availability zone.
    #[arg(long)]
    pub(crate) zone: Option<String>,
    /// Relative share of replicas for this node, 1 to 1000 [default: 100].
    #[arg(long, value_parser = number::<u32>(1..=1_000, 200))]
    pub(crate) weight: Option<u32>,
    /// Cluster ID in hexadecimal; assigned to a new cluster, or checked against an existing one.
    #[arg(long)]
    pub(crate) cluster_id: Option<String>,
}

impl PeerArguments {
    fn flags(&self) -> Vec<(&'static str, Value)> {
        let texts = [
            ("cluster.peer-listen", &self.peer_listen),
            ("cluster.advertise", &self.advertise),
            ("cluster.peer-advertise", &self.peer_advertise),
            ("cluster.zone", &self.zone),
            ("cluster.id", &self.cluster_id),
        ];
        let texts = texts
            .into_iter()
            .filter_map(|(key, text)| Some((key, Value::String(text.clone()?))));
        let mut flags: Vec<_> = texts.collect();
        if let Some(weight) = self.weight {
            flags.push(("cluster.weight", Value::Integer(i64::from(weight))));
        }
        if !self.join.is_empty() {
            let join = self.join.iter().cloned().map(Value::String);
            flags.push(("cluster.join", Value::Array(join.collect())));
        }
        flags
    }
}

/// Parses a listen address. Host names are not resolved.
fn socket_address(text: &str) -> Result<SocketAddr, String> {
    text.parse()
        .map_err(|_| "expected an IP address and a port, such as 127.0.0.1:7701".to_owned())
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
            format!("expected a whole number, {bounds}, such as {example}")
        })
    }
}

/// Flags that start and demo share.
#[derive(Debug, Args)]
pub(crate) struct CommonArguments {
    /// Data directory [default: journeyd-data].
    #[arg(long)]
    pub(crate) data_dir: Option<PathBuf>,
    /// Listen address of the gRPC API; port 0 picks a free port [default: 127.0.0.1:7701].
    #[arg(long, value_parser = socket_address)]
    pub(crate) listen: Option<SocketAddr>,
    /// Listen address of the web console, health checks and metrics; port 0 picks a free port, and
    /// an empty value disables them [default: 127.0.0.1:7702].
    #[arg(long)]
    pub(crate) http_listen: Option<String>,
    /// Log level or filter [default: info; demo: warn].
    #[arg(long)]
    pub(crate) log_level: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct DemoArguments {
    #[command(flatten)]
    pub(crate) common: CommonArguments,
    /// Exit after this time, such as `30s`.
    #[arg(long = "for")]
    pub(crate) run_for: Option<String>,
    /// History to generate in an empty data directory, up to `90d`; `0s` for none.
    #[arg(long, value_name = "DURATION", default_value = "21d", value_parser = history)]
    pub(crate) history: TimeSpan,
    /// Visits to the simulated shop per day, 10 to 10,000 [default: 500, or 120 in a debug build].
    #[arg(long, value_name = "N", value_parser = number::<u32>(10..=10_000, 500))]
    pub(crate) daily_visits: Option<u32>,
    /// Send exactly this many events per second, 1 to 10,000 [default: as the visits produce them].
    #[arg(long, value_parser = number::<u32>(1..=10_000, 500))]
    pub(crate) rate: Option<u32>,
    /// Send emails to this test SMTP server, such as `127.0.0.1:1025` [default: the console's inbox].
    #[arg(long, value_name = "HOST:PORT", value_parser = MailCatcher::parse)]
    pub(crate) mail: Option<MailCatcher>,
}

#[derive(Debug, Args)]
pub(crate) struct DevArguments {
    /// Number of nodes, 1 to 9.
    #[arg(long, default_value_t = 3, value_parser = number::<u8>(1..=9, 3))]
    pub(crate) nodes: u8,
    /// Directory for the nodes' data and logs [default: a temporary directory, removed on exit].
    #[arg(long)]
    pub(crate) data_dir: Option<PathBuf>,
    /// gRPC port of the first node; 0 picks free ports. The next two ports are for HTTP and peers,
    /// and each further node starts ten ports higher. The inbox takes this port plus 4.
    #[arg(long, default_value_t = 7701, value_parser = number::<u16>(0..=65_535, 7_701))]
    pub(crate) port: u16,
    /// Number of partitions of a new cluster; `journeyctl cluster resize` adds more.
    #[arg(long, value_parser = number::<u32>(1..=1_024, 24))]
    pub(crate) partitions: Option<u32>,
    /// Log level or filter of the nodes.
    #[arg(long)]
    pub(crate) log_level: Option<String>,
    /// Send emails to this test SMTP server, such as `127.0.0.1:1025` [default: the inbox in the
    /// first node's console].
    #[arg(long, value_name = "HOST:PORT", value_parser = MailCatcher::parse)]
    pub(crate) mail: Option<MailCatcher>,
    /// Do not catch emails, so that they wait for your own worker even while it is not connected.
    #[arg(long, conflicts_with = "mail")]
    pub(crate) no_inbox: bool,
}

#[derive(Debug, Args)]
pub(crate) struct CertsArguments {
    /// Host names and IP addresses of each node, separated by commas; the first one names the
    /// node's files.
    #[arg(required = true, value_name = "NAME[,ADDRESS…]")]
    pub(crate) nodes: Vec<String>,
    /// Output directory.
    #[arg(long, default_value = "certs")]
    pub(crate) dir: PathBuf,
    /// Validity of a node certificate in days, 1 to 3,650.
    #[arg(long, default_value_t = 365, value_parser = number::<u32>(1..=3_650, 90))]
    pub(crate) days: u32,
}

/// The longest history of the demo. Generating takes time in proportion, and reports show 30 days.
const HISTORY_MAX: TimeSpan = TimeSpan::from_days(90);

fn history(text: &str) -> Result<TimeSpan, String> {
    let span = TimeSpan::parse(text).map_err(|error| error.to_string())?;
    if span.is_negative() || span > HISTORY_MAX {
        return Err("expected a duration from 0s to 90d, such as 21d".to_owned());
    }
    Ok(span)
}

impl CommonArguments {
    /// The flags that were given, as configuration keys.
    pub(crate) fn flags(&self) -> Vec<(&'static str, Value)> {
        let mut flags = Vec::new();
        if let Some(data_dir) = &self.data_dir {
            flags.push(("data-dir", Value::String(data_dir.display().to_string())));
        }
        if let Some(listen) = self.listen {
            flags.push(("listen", Value::String(listen.to_string())));
        }
        if let Some(listen) = &self.http_listen {
            flags.push(("http-listen", Value::String(listen.clone())));
        }
        if let Some(level) = &self.log_level {
            flags.push(("log.level", Value::String(level.clone())));
        }
        flags
    }
}

impl StartArguments {
    /// The flags that were given, as configuration keys.
    pub(crate) fn flags(&self) -> Vec<(&'static str, Value)> {
        let mut flags = self.common.flags();
        flags.extend(self.peers.flags());
        let public = [
            ("public.listen", &self.public_listen),
            ("public.url", &self.public_url),
        ];
        for (key, text) in public {
            flags.extend(text.clone().map(|text| (key, Value::String(text))));
        }
        if let Some(partitions) = self.partitions {
            flags.push(("partitions", Value::Integer(i64::from(partitions))));
        }
        if let Some(address) = self.dev_inbox {
            flags.push(("dev-inbox", Value::String(address.to_string())));
        }
        if self.insecure_listen {
            flags.push(("insecure-listen", Value::Boolean(true)));
        }
        flags
    }
}

#[cfg(test)]
mod tests;
