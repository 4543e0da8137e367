//! `[connectors.<name>]`: endpoints that the node itself delivers to.
//!
//! They are declared here, node by node, until `policy` documents carry them; every node of a
//! cluster should have the same ones. Secrets lie in files and are read once, at the start.

mod check;
mod endpoint;
mod keys;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use journey_delivery::{EndpointConfig, LostAnswer, Rate};
use serde::{Deserialize, Deserializer, de};

pub(crate) use check::{channel_problems, problems};
pub(super) use endpoint::http_options;
pub(super) use journey_delivery::{HiddenText, password_of_file};

use crate::config::Millis;
use crate::config::stream::StreamWebhookConfig;

/// The connectors by name.
pub(crate) type ConnectorConfigs = BTreeMap<String, ConnectorConfig>;

/// `[connectors.<name>]`, whose keys are described in `cluster/config/node.toml`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConnectorConfig {
    /// Message channels it delivers, each by one connector only.
    pub channels: BTreeSet<String>,
    /// Workspace whose effects it takes.
    pub workspace: String,
    /// How long one attempt may take.
    pub timeout: Millis,
    /// Attempts under way at once.
    pub concurrency: u32,
    /// Attempts in a span at most.
    pub rate: Option<ConnectorRate>,
    /// CAs to trust in addition to the public ones.
    pub ca_file: Option<PathBuf>,
    /// What to do when the provider may have accepted an effect, but did not answer.
    pub lost_answer: LostAnswer,
    /// How often and how fast an effect is tried.
    pub retry: RetryConfig,
    /// When the endpoint is left alone.
    pub breaker: BreakerConfig,
    /// Set if a webhook receives the outbound stream.
    pub stream: Option<StreamWebhookConfig>,
    /// The kind and its settings.
    pub endpoint: EndpointConfig,
}

/// `[connectors.<name>.retry]` and `[channels.<name>.retry]`
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct RetryConfig {
    /// Attempts before an effect becomes a dead letter, 1 to 1000, default 20.
    pub attempts_max: u32,
    /// The pause after the first failure, which doubles with every attempt, 10ms to 1h, default 1s.
    pub pause_first: Millis,
    /// The longest pause, up to 24h, default 30m.
    pub pause_max: Millis,
}

/// `[channels.<name>]`
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct ChannelConfig {
    /// How often and how fast an effect is tried.
    pub retry: RetryConfig,
}

/// `[connectors.<name>.breaker]`
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct BreakerConfig {
    /// Failures within the window that open it, if they are half of all results there, 1 to 10000,
    /// default 10.
    pub failures: u32,
    /// The span that results count for, 1s to 1h, default 30s.
    pub window: Millis,
    /// How long it stays open before one request tries again, 100ms to 1h, default 30s.
    pub open_for: Millis,
}

impl Default for RetryConfig {
    fn default() -> Self {
        Self {
            attempts_max: 20,
            pause_first: Millis::new(1_000),
            pause_max: Millis::new(30 * 60 * 1_000),
        }
    }
}

impl Default for BreakerConfig {
    fn default() -> Self {
        Self {
            failures: 10,
            window: Millis::new(30_000),
            open_for: Millis::new(30_000),
        }
    }
}

/// A rate as it is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ConnectorRate(Rate);

impl ConnectorRate {
    /// The rate.
    #[must_use]
    pub const fn get(self) -> Rate {
        self.0
    }
}

impl<'de> Deserialize<'de> for ConnectorRate {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map(Self).map_err(de::Error::custom)
    }
}

#[cfg(test)]
mod tests;
