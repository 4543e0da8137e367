//! Validates a parsed configuration and reports all problems together.

use std::path::PathBuf;

use journey_consensus::limits::PARTITIONS_MAX;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::LevelFilter;

use crate::config::{
    ByteCount, Config, DiskConfig, RaftConfig, Watermark, backup, cluster, connectors, development,
    public, security,
};

/// Why the configuration is not usable.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The file cannot be read.
    #[error("cannot read the configuration file {}", path.display())]
    Unreadable {
        /// The configuration file.
        path: PathBuf,
        /// The cause.
        #[source]
        source: std::io::Error,
    },
    /// The admin token cannot be read.
    #[error("cannot read auth.admin-token-file {}", path.display())]
    UnreadableToken {
        /// The token file.
        path: PathBuf,
        /// The cause.
        #[source]
        source: std::io::Error,
    },
    /// The admin token is easily guessed.
    #[error(
        "auth.admin-token-file {} must contain tokens of at least 24 characters, one per line; `journeyd certs` creates one", path.display()
    )]
    WeakToken {
        /// The token file.
        path: PathBuf,
    },
    /// A key is unknown, or a value cannot be parsed.
    #[error("{origin}: {reason}")]
    Malformed {
        /// The file, the environment variable, or `flags`.
        origin: String,
        /// The error and its location.
        reason: String,
    },
    /// Values are out of range or conflict with each other.
    #[error("the configuration is invalid:\n  {}", problems.join("\n  "))]
    Inconsistent {
        /// Every problem.
        problems: Vec<String>,
    },
}

impl Config {
    /// Checks ranges and the inequalities between timeouts.
    ///
    /// # Errors
    /// [`ConfigError::Inconsistent`] with every problem.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let mut problems = Vec::new();
        if !(1..=PARTITIONS_MAX).contains(&self.partitions) {
            problems.push(format!(
                "partitions = {} must be from 1 to {PARTITIONS_MAX}",
                self.partitions
            ));
        }
        let http = self.http_listen.address();
        let peers = self.cluster.peer_listen.address();
        problems.extend(security::problems(self));
        problems.extend(public::problems(self));
        problems.extend(development::problems(self));
        if http.is_some_and(|http| http == self.listen && http.port() != 0) {
            problems.push(format!("listen and http-listen are both {}", self.listen));
        }
        if peers
            .is_some_and(|peers| peers.port() != 0 && (peers == self.listen || Some(peers) == http))
        {
            problems
                .push("cluster.peer-listen is taken by another listener of this node".to_owned());
        }
        problems.extend(cluster::problems(self));
        problems.extend(self.archive.problems());
        let webhook = self.connectors.iter().find(|(_, it)| it.stream.is_some());
        problems.extend(self.stream.problems(webhook.map(|(name, _)| name)));
        problems.extend(backup::problems(self));
        problems.extend(alert_problems(self));
        raft_problems(&self.raft, &mut problems);
        size_problems(self, &mut problems);
        problems.extend(telling_problems(self));
        problems.extend(connectors::problems(&self.connectors));
        problems.extend(
            super::source_options(&self.sources)
                .err()
                .into_iter()
                .flatten(),
        );
        let requests = self.limits.requests_per_partition;
        if !(2..=4_096).contains(&requests) {
            problems.push(format!(
                "limits.requests-per-partition = {requests} must be from 2 to 4096"
            ));
        }
        let events = self.limits.events_in_flight;
        if !(64..=1_000_000).contains(&events) {
            problems.push(format!(
                "limits.events-in-flight = {events} must be from 64 to 1000000"
            ));
        }
        disk_problems(&self.disk, &mut problems);
        problems.extend(connectors::channel_problems(&self.channels));
        if problems.is_empty() {
            Ok(())
        } else {
            Err(ConfigError::Inconsistent { problems })
        }
    }
}

/// Validates the log and trace settings.
fn telling_problems(config: &Config) -> impl Iterator<Item = String> {
    let log_level = log_level_problem(&config.log.level);
    let log_level = log_level.map(|problem| format!("log.level: {problem}"));
    let traces = config.traces.collector().err().unwrap_or_default();
    log_level.into_iter().chain(traces)
}

fn size_problems(config: &Config, problems: &mut Vec<String>) {
    let storage = &config.storage;
    let sizes = [
        ("storage.log-cache", Some(storage.log_cache), 8, 64),
        ("storage.state-cache", storage.state_cache, 8, 64),
        ("storage.customer-cache", storage.customer_cache, 8, 1_024),
        (
            "storage.log-bytes-max",
            Some(storage.log_bytes_max),
            1,
            1_024,
        ),
        (
            "limits.memory",
            config.limits.memory,
            super::memory::LIMIT_MIN >> 20,
            65_536,
        ),
    ];
    for (key, size, mib_min, gib_max) in sizes {
        let Some(size) = size else { continue };
        if size < ByteCount::from_mib(mib_min) {
            problems.push(format!("{key} is below {mib_min}MiB"));
        }
        if size > ByteCount::from_mib(gib_max << 10) {
            problems.push(format!("{key} is above {gib_max}GiB"));
        }
    }
}

/// Validates the Raft timings. The minimum election timeout must span at least three heartbeats.
fn raft_problems(raft: &RaftConfig, problems: &mut Vec<String>) {
    let heartbeat_ms = raft.heartbeat_interval.get();
    if !(10..=10_000).contains(&heartbeat_ms) {
        problems.push(format!(
            "raft.heartbeat-interval = {heartbeat_ms}ms must be from 10ms to 10s"
        ));
    }
    if raft.election_timeout_min.get() < 3 * heartbeat_ms {
        problems.push(format!(
            "raft.election-timeout-min = {}ms is below 3 heartbeats of {heartbeat_ms}ms",
            raft.election_timeout_min.get()
        ));
    }
    if raft.election_timeout_max <= raft.election_timeout_min {
        problems
            .push("raft.election-timeout-max is not above raft.election-timeout-min".to_owned());
    }
}

/// Validates a log level or filter. The filter parser treats any unknown word as a module name, so
/// a misspelled level would otherwise silence the log.
pub(crate) fn log_level_problem(level: &str) -> Option<String> {
    const FORMS: &str = "use error, warn, info, debug, trace or off, or a filter such as `info,journey_partition=debug`";
    let is_level = |part: &str| part.parse::<LevelFilter>().is_ok();
    let words = level.split(',').map(str::trim);
    let unknown = words
        .filter(|part| !part.contains(['=', '[']))
        .find(|part| !is_level(part));
    if let Some(part) = unknown {
        return Some(format!("`{part}` is not a log level; {FORMS}"));
    }
    let error = EnvFilter::try_new(level).err()?;
    Some(format!("`{level}` is not a log filter ({error}); {FORMS}"))
}

/// Checks the order of watermarks with the same unit. Comparing a percentage with a size would need
/// the disk size, which only the running node knows.
fn disk_problems(disk: &DiskConfig, problems: &mut Vec<String>) {
    let pairs = [
        ("disk.low", disk.low, "disk.high", disk.high),
        ("disk.high", disk.high, "disk.critical", disk.critical),
    ];
    for (upper_key, upper, lower_key, lower) in pairs {
        let is_in_order = match (upper, lower) {
            (Watermark::Percent(upper), Watermark::Percent(lower)) => upper > lower,
            (Watermark::Bytes(upper), Watermark::Bytes(lower)) => upper > lower,
            (Watermark::Percent(_), Watermark::Bytes(_))
            | (Watermark::Bytes(_), Watermark::Percent(_)) => true,
        };
        if !is_in_order {
            problems.push(format!("{upper_key} is not above {lower_key}"));
        }
    }
}

fn alert_problems(config: &Config) -> impl Iterator<Item = String> {
    let unknown = (config.alerts.keys()).filter(|it| !config.connectors.contains_key(*it));
    unknown.map(|it| format!("alerts.{it} needs a section [connectors.{it}]"))
}
