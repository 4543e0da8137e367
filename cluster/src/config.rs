//! The node's configuration: defaults < TOML file < environment < flags.
//!
//! Keys are kebab-case; an unknown one is an error with a suggestion. Environment variables name a
//! key by its path: `JOURNEY__RAFT__HEARTBEAT_INTERVAL=100ms`. Durations are written `150ms`, sizes
//! `64MiB`.

mod archive;
mod backup;
mod cluster;
mod connectors;
mod development;
mod identity;
mod inbound_webhooks;
mod layers;
pub(crate) mod memory;
mod public;
mod redaction;
mod security;
mod setup;
mod sources;
mod stream;
mod traces;
mod trusted_proxies;
mod units;
mod validate;

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;

use journey_node::node_error::NodeError;
use journey_transport::TrustedProxies;
use serde::Deserialize;

pub(crate) use self::archive::ArchiveConfig;
pub(crate) use self::backup::BackupConfig;
pub(crate) use self::cluster::ClusterConfig;
pub(crate) use self::connectors::{
    ChannelConfig, ConnectorConfig, ConnectorConfigs, ConnectorRate, RetryConfig, violation,
    violations,
};
pub(crate) use self::identity::JwtConfig;
pub(crate) use self::inbound_webhooks::{InboundWebhookConfig, endpoints as webhook_endpoints};
pub(crate) use self::layers::{Layers, load};
pub(crate) use self::public::PublicConfig;
pub(crate) use self::redaction::without_logins;
pub(crate) use self::security::{AuthConfig, TlsConfig};
pub(crate) use self::sources::{SourceConfig, options as source_options};
pub(crate) use self::stream::StreamConfig;
pub(crate) use self::traces::TracesConfig;
pub(crate) use self::units::{ByteCount, Listen, Millis, Rates, Share, Watermark};
pub use self::validate::ConfigError;
pub(crate) use self::validate::log_level_problem;

/// The default port of the public gRPC API.
const PORT_DEFAULT: u16 = 7_701;
/// The default HTTP port for health and metrics.
const HTTP_PORT_DEFAULT: u16 = 7_702;

/// The complete configuration of a node.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct Config {
    /// Directory of this node's data, created when missing. Default `journeyd-data`. Two nodes
    /// never share one.
    pub data_dir: PathBuf,
    /// Address of the public gRPC API. Default `127.0.0.1:7701`; port 0 takes a free one. An
    /// address that is not loopback needs `tls` and `auth`.
    #[serde(deserialize_with = "units::socket_address")]
    pub listen: SocketAddr,
    /// Address of the console (`/console`), health and metrics over HTTP (`/livez`, `/readyz`,
    /// `/healthz`, `/metrics`, `/version`). Default `127.0.0.1:7702`; port 0 takes a free one,
    /// empty is off. An address that is not loopback needs `tls` and `auth`.
    pub http_listen: Listen,
    /// Allows addresses that are not loopback without TLS and tokens: everyone who reaches them can
    /// read and write everything. Default false.
    pub insecure_listen: bool,
    /// The reverse proxies and load balancers whose `X-Forwarded-*` headers are used. Default
    /// `["private"]`: loopback and all private networks.
    #[serde(deserialize_with = "trusted_proxies::deserialize")]
    pub trusted_proxies: TrustedProxies,
    /// Partitions of a new cluster, 1 to 1024, default 16. Use at least 4 for each node.
    /// `journeyctl cluster resize` adds more later.
    pub partitions: u32,
    /// Loopback address of the development inbox, which catches this node's emails. Default none;
    /// port 0 picks a free port.
    pub dev_inbox: Listen,
    /// The listener of the tracking API.
    pub public: PublicConfig,
    /// Certificates.
    pub tls: TlsConfig,
    /// Authentication and authorization.
    pub auth: AuthConfig,
    /// Cluster membership.
    pub cluster: ClusterConfig,
    /// Raft.
    pub raft: RaftConfig,
    /// Disk and caches.
    pub storage: StorageConfig,
    /// Thresholds for free disk space.
    pub disk: DiskConfig,
    /// Ingestion limits.
    pub limits: LimitsConfig,
    /// The event archive.
    pub archive: ArchiveConfig,
    /// The outbound stream.
    pub stream: StreamConfig,
    /// Backups.
    pub backup: BackupConfig,
    /// The connectors that send health alerts, each with the recipient's address. Default none.
    pub alerts: BTreeMap<String, String>,
    /// Logs.
    pub log: LogConfig,
    /// Traces.
    pub traces: TracesConfig,
    /// Event sources, by name. Default none.
    pub sources: BTreeMap<String, SourceConfig>,
    /// Endpoints that receive webhooks, by name. Default none.
    pub inbound_webhooks: BTreeMap<String, InboundWebhookConfig>,
    /// Endpoints that the node itself delivers to, by name. Default none.
    pub connectors: BTreeMap<String, ConnectorConfig>,
    /// Retry budgets of destinations that workers serve, by channel (`email`) or queue
    /// (`queue:care`).
    pub channels: BTreeMap<String, ChannelConfig>,
}

/// `[raft]`
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct RaftConfig {
    /// Interval between heartbeats, 10ms to 10s, default 50ms. On slow disks, raise it together
    /// with the election timeouts.
    pub heartbeat_interval: Millis,
    /// Shortest election timeout, at least 3 heartbeats, default 200ms.
    pub election_timeout_min: Millis,
    /// Longest election timeout, above the shortest, default 400ms.
    pub election_timeout_max: Millis,
}

/// `[storage]`
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct StorageConfig {
    /// Page cache for the one-time read of a log written by release 0.1.0, 8MiB to 64GiB, default
    /// 16MiB.
    pub log_cache: ByteCount,
    /// Cache of the database that stores the customers, 8MiB to 64GiB. By default, it follows
    /// `limits.memory`. The same memory holds more customers in `customer-cache`.
    pub state_cache: Option<ByteCount>,
    /// Size of the write-behind customer cache, for all partitions together, 8MiB to 1TiB. By
    /// default, it follows `limits.memory`. A larger cache needs fewer writes. A cache that is full
    /// of unwritten changes applies backpressure to producers.
    pub customer_cache: Option<ByteCount>,
    /// Log size per partition that triggers a purge, 1MiB to 1TiB, default 64MiB. A partition with
    /// one replica purges earlier. A start reads the whole log.
    pub log_bytes_max: ByteCount,
    /// Interval between scrubs, which read all stored rows to detect corruption, 5s to 365d,
    /// default 1d.
    pub scrub_every: Millis,
}

/// `[disk]`
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct DiskConfig {
    /// Free space below which the node warns and purges its logs earlier. Either a size, or a
    /// percentage of the disk, of which at most 20GiB count. Default `20%`.
    pub low: Watermark,
    /// Free space below which new events and publishes are rejected with `DISK_LOW`. Workers still
    /// settle effects, and timers still fire. Default `10%`.
    pub high: Watermark,
    /// Free space below which only checkpoints are written. Default `5%`. It must leave room for a
    /// checkpoint, which can need 64MiB or more on a busy node.
    pub critical: Watermark,
    /// Maximum size of the data directory. Default `0B`: the whole disk.
    pub budget: ByteCount,
}

/// `[limits]`
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct LimitsConfig {
    /// The memory that the node may use, at least 256MiB. Default: the limit of its control group,
    /// or the machine's memory.
    pub memory: Option<ByteCount>,
    /// Maximum number of event requests queued at one partition, 2 to 4096, default 256. One
    /// workspace may use three quarters. Further requests are rejected immediately with
    /// `PARTITION_BUSY` or `WORKSPACE_BUSY`.
    pub requests_per_partition: u32,
    /// Maximum number of pending `Ingest` events on this node, 64 to 1000000, default 16384. One
    /// workspace may use three quarters. Further events are rejected before decoding, with
    /// `NODE_BUSY` or `WORKSPACE_BUSY`.
    pub events_in_flight: u32,
    /// Events per second that each workspace may send to this node, default 0: no limit. Further
    /// events are rejected with `WORKSPACE_RATE` and a retry delay.
    pub workspace_events_per_second: u64,
    /// Overrides of `workspace-events-per-second`, by workspace name.
    pub workspaces: Rates,
}

/// `[log]`
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct LogConfig {
    /// `error`, `warn`, `info`, `debug`, `trace`, or a filter such as
    /// `info,journey_partition=debug`. Default `info`.
    pub level: String,
    /// `text` or `json`. Default `text`.
    pub format: LogFormat,
}

/// The format of log lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LogFormat {
    /// Human-readable text.
    Text,
    /// JSON, for log collectors.
    Json,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            data_dir: PathBuf::from("journeyd-data"),
            listen: SocketAddr::from((Ipv4Addr::LOCALHOST, PORT_DEFAULT)),
            http_listen: Listen::at(SocketAddr::from((Ipv4Addr::LOCALHOST, HTTP_PORT_DEFAULT))),
            insecure_listen: false,
            trusted_proxies: TrustedProxies::default(),
            partitions: 16,
            dev_inbox: Listen::off(),
            public: PublicConfig::default(),
            tls: TlsConfig::default(),
            auth: AuthConfig::default(),
            cluster: ClusterConfig::default(),
            raft: RaftConfig::default(),
            storage: StorageConfig::default(),
            disk: DiskConfig::default(),
            limits: LimitsConfig::default(),
            archive: ArchiveConfig::default(),
            stream: StreamConfig::default(),
            backup: BackupConfig::default(),
            alerts: BTreeMap::new(),
            log: LogConfig::default(),
            traces: TracesConfig::default(),
            sources: BTreeMap::new(),
            inbound_webhooks: BTreeMap::new(),
            connectors: BTreeMap::new(),
            channels: BTreeMap::new(),
        }
    }
}

impl Default for RaftConfig {
    fn default() -> Self {
        Self {
            heartbeat_interval: Millis::new(50),
            election_timeout_min: Millis::new(200),
            election_timeout_max: Millis::new(400),
        }
    }
}

impl Default for StorageConfig {
    fn default() -> Self {
        Self {
            log_cache: ByteCount::from_mib(16),
            state_cache: None,
            customer_cache: None,
            log_bytes_max: ByteCount::from_mib(64),
            scrub_every: Millis::new(86_400_000),
        }
    }
}

impl Default for DiskConfig {
    fn default() -> Self {
        Self {
            low: Watermark::Percent(20),
            high: Watermark::Percent(10),
            critical: Watermark::Percent(5),
            budget: ByteCount::from_mib(0),
        }
    }
}

impl Default for LimitsConfig {
    fn default() -> Self {
        Self {
            memory: None,
            requests_per_partition: 256,
            events_in_flight: 16_384,
            workspace_events_per_second: 0,
            workspaces: Rates::default(),
        }
    }
}

impl Default for LogConfig {
    fn default() -> Self {
        Self {
            level: "info".to_owned(),
            format: LogFormat::Text,
        }
    }
}

impl From<ConfigError> for NodeError {
    fn from(error: ConfigError) -> Self {
        Self::Config(Box::new(error))
    }
}

#[cfg(test)]
mod tests;
