//! `[stream]` and `[connectors.<name>.stream]`: the outbound stream and its webhooks.

use std::time::Duration;

use journey_archive::Retention;
use journey_node::connectors::StreamWebhook;
use journey_node::stream::limits::READ_RECORDS_MAX;
use journey_node::stream::record_types;
use journey_types::{Backoff, TimeSpan};
use serde::Deserialize;

use crate::config::RetryConfig;
use crate::config::archive::{retention_of, retention_problems};
use crate::config::units::{Millis, Watermark};

/// Maximum backoff of a stream request. All later records wait for it, and only one is in flight.
const RETRY_DELAY_MAX: Duration = Duration::from_secs(60);

/// `[stream]`
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct StreamConfig {
    /// How long records are retained. Zero disables the stream.
    pub retention: Millis,
    /// The maximum size of the records on this node.
    pub size_max: Watermark,
}

impl Default for StreamConfig {
    fn default() -> Self {
        Self {
            retention: Millis::new(0),
            size_max: Watermark::Percent(10),
        }
    }
}

impl StreamConfig {
    /// The retention on a disk of this size, or `None` if the stream is disabled.
    pub(crate) fn on_disk(&self, disk_bytes: u64) -> Option<Retention> {
        retention_of(self.retention, self.size_max, disk_bytes)
    }

    /// `webhook` is the name of a connector that receives the stream, if there is one.
    pub(super) fn problems(&self, webhook: Option<&String>) -> Vec<String> {
        let mut problems = retention_problems("stream", self.retention, self.size_max);
        if let Some(name) = webhook.filter(|_| self.retention.get() == 0) {
            problems.push(format!(
                "connectors.{name}.stream needs the stream; set stream.retention, such as \"7d\""
            ));
        }
        problems
    }
}

/// `[connectors.<name>.stream]`
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct StreamWebhookConfig {
    /// The record types to send. Empty means all.
    pub types: Vec<String>,
    /// The maximum number of records in a request.
    pub batch_size: u32,
    /// The lag above which the cluster reports a finding.
    pub lag_max: Millis,
}

impl Default for StreamWebhookConfig {
    fn default() -> Self {
        Self {
            types: Vec::new(),
            // Many web frameworks reject a body above 100 KB by default.
            batch_size: 100,
            lag_max: Millis::new(10 * 60_000),
        }
    }
}

impl StreamWebhookConfig {
    pub(crate) fn options(&self, retry: RetryConfig) -> StreamWebhook {
        StreamWebhook {
            types: self.types.clone(),
            batch_size: self.batch_size,
            lag_max: TimeSpan::from_duration(self.lag_max.duration()),
            backoff: Backoff::new(
                retry.pause_first.duration(),
                retry.pause_max.duration().min(RETRY_DELAY_MAX),
            ),
        }
    }

    pub(super) fn problems(&self) -> Vec<String> {
        let unknown = record_types(&self.types).err();
        let mut problems = Vec::from_iter(unknown.map(|it| format!("stream.types: {it}")));
        if !(1..=READ_RECORDS_MAX).contains(&self.batch_size) {
            problems.push(format!(
                "stream.batch-size = {} must be from 1 to {READ_RECORDS_MAX}",
                self.batch_size
            ));
        }
        problems
    }
}
