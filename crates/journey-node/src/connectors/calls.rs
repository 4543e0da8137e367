//! Lists and tests the node's connectors.

use std::collections::{BTreeMap, BTreeSet};

use journey_delivery::limits::TEST_TIMEOUT;
use journey_delivery::{CheckStage, Delivery, StageResult, Try};
use journey_types::{Channel, WorkspaceId};

use super::{ConfiguredConnector, TestSendError, test_delivery};
use crate::error::{ServerError, internal};
use crate::node::Node;

/// The recipient of a test that sends nothing. The domain is reserved (RFC 2606).
const NO_RECIPIENT: &str = "nobody@example.invalid";

impl Node {
    /// The channels of the email connectors, by workspace.
    #[must_use]
    pub fn smtp_channels(&self) -> BTreeSet<(WorkspaceId, Channel)> {
        self.mail_channels(|_| true)
    }

    /// The channels of the email connectors that have no receipt webhook, by workspace.
    #[must_use]
    pub fn channels_without_receipts(&self) -> BTreeSet<(WorkspaceId, Channel)> {
        self.mail_channels(|it| it.receipt_webhook.is_none())
    }

    fn mail_channels(
        &self,
        is_wanted: fn(&ConfiguredConnector) -> bool,
    ) -> BTreeSet<(WorkspaceId, Channel)> {
        let connectors = self.connectors().values();
        let wanted = connectors.filter(|it| it.endpoint.kind.is_mail && is_wanted(it));
        let pairs = wanted.flat_map(|it| {
            let channels = it.channels.iter().cloned();
            channels.map(|channel| (it.workspace.clone(), channel))
        });
        pairs.collect()
    }

    /// Makes one attempt through the connector of a channel, and returns the connector's name.
    /// Nothing is claimed, counted or retried.
    ///
    /// # Errors
    /// See [`TestSendError`].
    pub async fn send_test(
        &self,
        workspace: &WorkspaceId,
        channel: &Channel,
        delivery: &Delivery,
    ) -> Result<String, TestSendError> {
        let found = (self.connectors().iter())
            .find(|(_, it)| it.workspace == *workspace && it.channels.contains(channel));
        let (name, connector) = found.ok_or_else(|| TestSendError::NoConnector {
            channel: channel.clone(),
        })?;
        let attempt = Box::pin(connector.endpoint.deliver(delivery, Try::FIRST, self.now()));
        let failure = match tokio::time::timeout(TEST_TIMEOUT, attempt).await {
            Ok(attempt) => attempt.verdict.failure().map(str::to_owned),
            Err(_) => Some(format!("no response within {} s", TEST_TIMEOUT.as_secs())),
        };
        let connector = name.clone();
        match failure {
            None => Ok(connector),
            Some(reason) => Err(TestSendError::Failed { connector, reason }),
        }
    }

    /// Tests a connector stage by stage. With `to`, it also sends a test message.
    ///
    /// # Errors
    /// If there is no such connector, or if it has no channel for the message.
    pub async fn test_connector(
        &self,
        name: &str,
        to: Option<&str>,
    ) -> Result<Vec<StageResult>, ServerError> {
        let connector = self.connectors().get(name);
        let connector = connector.ok_or_else(|| ServerError::NotFound {
            kind: "connector",
            name: name.to_owned(),
            hint: "use a name under [connectors] in this node's configuration",
        })?;
        let channel = match (connector.channels.first(), to) {
            (Some(channel), _) => channel.clone(),
            (None, None) => Channel::new("test").map_err(internal)?,
            (None, Some(_)) => {
                let reason = "the connector has no channel, so it sends no messages; omit `to`";
                return Err(ServerError::invalid("to", reason));
            }
        };
        let (address, now) = (to.unwrap_or(NO_RECIPIENT), self.now());
        let mut delivery = test_delivery(&connector.workspace, &channel, address, now);
        let body = format!("This message was sent by `journeyctl connector test {name}`.");
        delivery.rendered = BTreeMap::from([
            ("subject".to_owned(), "journeyd connector test".to_owned()),
            ("body".to_owned(), body),
        ]);
        let client = &connector.endpoint.client;
        let mut results = client.check(&delivery, to.is_some(), now).await;
        results.extend(self.check_receipts(connector));
        Ok(results)
    }

    /// Only the provider can post a signed receipt, so this checks the configuration alone.
    fn check_receipts(&self, connector: &ConfiguredConnector) -> Option<StageResult> {
        let provider = connector.provider.filter(|it| it.has_receipts())?.name();
        let Some(webhook) = &connector.receipt_webhook else {
            let fix = format!("add [inbound-webhooks.{provider}] with verify = \"{provider}\"");
            return Some(CheckStage::Receipts.skipped("no webhook receives bounces", fix));
        };
        let url = self.public_url().unwrap_or_default();
        let detail = format!("configured at {url}/v1/webhooks/{webhook}; no receipt was requested");
        Some(CheckStage::Receipts.passed(detail))
    }
}
