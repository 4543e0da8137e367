//! The connectors of this node, and messages that they send outside any journey.

mod calls;
pub mod status;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub use journey_delivery::{CheckOutcome, Delivery, StageResult};
use journey_delivery::{ConnectorEndpoint, Provider};
use journey_types::{Backoff, Channel, TimeSpan, Timestamp, WorkspaceId};

use self::status::SharedStatus;

/// The connectors of a node, by name.
pub type Connectors = BTreeMap<String, ConfiguredConnector>;

/// The settings of a webhook connector that receives the stream.
#[derive(Debug, Clone)]
pub struct StreamWebhook {
    /// The record types to send. Empty means all.
    pub types: Vec<String>,
    /// The maximum number of records in a request.
    pub batch_size: u32,
    /// The lag above which the cluster reports a finding.
    pub lag_max: TimeSpan,
    /// The delays between failed attempts.
    pub backoff: Backoff,
}

/// A connector of the node's configuration.
#[derive(Debug)]
pub struct ConfiguredConnector {
    /// The name of its kind, such as `smtp`.
    pub kind: &'static str,
    /// The server that it sends to.
    pub endpoint: Arc<ConnectorEndpoint>,
    /// The workspace whose effects it delivers.
    pub workspace: WorkspaceId,
    /// The channels that it serves.
    pub channels: BTreeSet<Channel>,
    /// The email provider, if it is a known one.
    pub provider: Option<Provider>,
    /// The name of the inbound webhook that receives the provider's receipts.
    pub receipt_webhook: Option<String>,
    /// Set if the connector receives the outbound stream.
    pub stream: Option<StreamWebhook>,
    /// Its metrics.
    pub status: SharedStatus,
}

/// Why a test message was not sent.
#[derive(Debug, thiserror::Error)]
pub enum TestSendError {
    /// No connector serves the channel.
    #[error(
        "this node has no connector for the channel `{channel}` in this workspace; add one under \
         [connectors] in its configuration"
    )]
    NoConnector {
        /// The channel.
        channel: Channel,
    },
    /// The attempt failed.
    #[error(
        "the connector `{connector}` did not send the message: {reason}; run `journeyctl connector \
         test {connector}` to check it"
    )]
    Failed {
        /// The connector's name.
        connector: String,
        /// The cause.
        reason: String,
    },
}

/// A message outside any journey. It has no content and no token, so no receipt refers to it.
#[must_use]
pub fn test_delivery(
    workspace: &WorkspaceId,
    channel: &Channel,
    address: &str,
    now: Timestamp,
) -> Delivery {
    Delivery {
        effect_id: format!("test~{:032x}", rand::random::<u128>()),
        message_token: None,
        unsubscribe_url: None,
        attempt: 1,
        kind: "message",
        channel: Some(channel.to_string()),
        workspace: workspace.to_string(),
        customer_id: "test".to_owned(),
        journey: "test".to_owned(),
        version: 0,
        step: "test".to_owned(),
        instance: 0,
        content: None,
        content_version: None,
        rendered: BTreeMap::new(),
        traits: BTreeMap::new(),
        address: Some(address.to_owned()),
        input: None,
        why: String::new(),
        purpose: "service".to_owned(),
        created_at: now,
        send_by: None,
        quiet_hours_at: None,
        devices: Vec::new(),
        is_result_read: false,
    }
}
