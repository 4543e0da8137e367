//! `[connectors.<name>]`: endpoints that the node itself delivers to.
//!
//! They are declared here, node by node, until `policy` documents carry them; every node of a
//! cluster should have the same ones. Secrets lie in files and are read once, at the start.

mod check;
mod endpoint;
mod keys;
mod mail;
mod secrets;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use journey_delivery::Rate;
use serde::{Deserialize, Deserializer, de};

pub(crate) use check::{channel_problems, problems};
pub(crate) use endpoint::EndpointConfig;
pub(super) use endpoint::with_key;
pub(super) use mail::http_options;
pub(super) use secrets::password_of_file;

use self::keys::ConnectorKeys;
use crate::config::Millis;
use crate::config::stream::StreamWebhookConfig;

/// The connectors by name.
pub(crate) type ConnectorConfigs = BTreeMap<String, ConnectorConfig>;

/// `[connectors.<name>]`, as [`ConnectorKeys`] describes its keys.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(try_from = "ConnectorKeys")]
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
    /// How often and how fast an effect is tried.
    pub retry: RetryConfig,
    /// When the endpoint is left alone.
    pub breaker: BreakerConfig,
    /// Set if a webhook receives the outbound stream.
    pub stream: Option<StreamWebhookConfig>,
    /// The far end.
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

/// A text that is not shown: a password, or a URL whose path may be a secret.
#[derive(Clone, PartialEq, Eq, Deserialize)]
#[serde(transparent)]
pub struct HiddenText(String);

impl HiddenText {
    /// The text, for who has to show it to a server.
    pub(super) fn reveal(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for HiddenText {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("HiddenText(…)")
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
