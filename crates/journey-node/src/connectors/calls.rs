//! Lists and tests the node's connectors.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::future::OptionFuture;
use journey_content::{Composition, DEFAULT_LAYOUT, HTML, LAYOUT, Rendered, escape};
use journey_delivery::limits::TEST_TIMEOUT;
use journey_delivery::{CheckOutcome, CheckStage, Delivery, StageResult, Try, check_sender_domain};
use journey_model::Catalog;
use journey_types::{Channel, WorkspaceId};

use super::{ConfiguredConnector, DEV_INBOX, TestSendError, test_delivery};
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
        let connectors = self.connectors();
        let wanted = connectors
            .values()
            .filter(|it| it.endpoint.kind.is_mail && is_wanted(it));
        let pairs = wanted.flat_map(|it| {
            let channels = it.channels.iter().cloned();
            channels.map(|channel| (it.workspace.clone(), channel))
        });
        pairs.collect()
    }

    /// The channels that a connector serves. The development inbox also serves every email channel
    /// that has no connector.
    #[must_use]
    pub fn channels_of(&self, name: &str) -> BTreeSet<Channel> {
        let connectors = self.connectors();
        let Some(connector) = connectors.get(name) else {
            return BTreeSet::new();
        };
        let mut channels = connector.channels.clone();
        if name == DEV_INBOX {
            let catalog = self.catalog();
            let catalog = catalog.within(&connector.workspace);
            let has_connector = |channel: &Channel| {
                let mut all = connectors.values();
                all.any(|it| it.workspace == connector.workspace && it.channels.contains(channel))
            };
            let emails = catalog
                .channels()
                .filter(|it| catalog.policies.is_email(it));
            channels.extend(emails.filter(|it| !has_connector(it)).cloned());
        }
        channels
    }

    /// The connector that sends a workspace's test messages on a channel, with its name.
    ///
    /// # Errors
    /// [`TestSendError::NoConnector`].
    pub fn test_connector_of(
        &self,
        workspace: &WorkspaceId,
        channel: &Channel,
    ) -> Result<(String, Arc<ConfiguredConnector>), TestSendError> {
        let connectors = self.connectors();
        let found = connectors.iter().find(|(name, it)| {
            it.workspace == *workspace && self.channels_of(name).contains(channel)
        });
        let found = found.map(|(name, it)| (name.clone(), Arc::clone(it)));
        found.ok_or_else(|| TestSendError::NoConnector {
            channel: channel.clone(),
        })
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
        let connector = self.test_connector_of(workspace, channel)?.0;
        match self.send_once(&connector, delivery).await {
            Ok(()) => Ok(connector),
            Err(reason) => Err(TestSendError::Failed { connector, reason }),
        }
    }

    /// Makes one attempt through the connector with this name.
    ///
    /// # Errors
    /// The failure reason.
    pub async fn send_once(&self, name: &str, delivery: &Delivery) -> Result<(), String> {
        let connector = self.connectors().get(name).cloned();
        let connector = connector.ok_or("there is no such connector")?;
        let attempt = Box::pin(connector.endpoint.deliver(delivery, Try::FIRST, self.now()));
        match tokio::time::timeout(TEST_TIMEOUT, attempt).await {
            Ok(attempt) => attempt
                .verdict
                .failure()
                .map_or(Ok(()), |it| Err(it.to_owned())),
            Err(_) => Err(format!("no response within {} s", TEST_TIMEOUT.as_secs())),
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
        let connector = self.connectors().get(name).cloned();
        let connector = connector.ok_or_else(|| ServerError::NotFound {
            kind: "connector",
            name: name.to_owned(),
            hint: "`journeyctl connector list` shows the connectors",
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
        let catalog = self.catalog();
        let catalog = catalog.within(&connector.workspace);
        let resolved = catalog.policies.resolve(&channel);
        let mut delivery = test_delivery(&connector.workspace, resolved, address, now);
        delivery.rendered = test_message(catalog, &channel, name, connector.endpoint.kind.is_mail);
        let sender = delivery.rendered.get("sender").map(String::as_str);
        let domain = connector.mail.as_ref();
        let domain = domain.map(|it| Box::pin(check_sender_domain(it, sender, connector.provider)));
        let (mut results, domain) = tokio::join!(
            connector.endpoint.check(&delivery, to.is_some(), now),
            OptionFuture::from(domain)
        );
        results.extend(domain.into_iter().flatten());
        results.extend(self.check_receipts(&connector));
        Ok(results)
    }

    /// Whether a connector passes the stages of its test that send nothing.
    pub async fn is_connector_reachable(&self, connector: &ConfiguredConnector) -> bool {
        let Some(channel) = connector.channels.first() else {
            return false;
        };
        let (catalog, now) = (self.catalog(), self.now());
        let channel = catalog
            .within(&connector.workspace)
            .policies
            .resolve(channel);
        let delivery = test_delivery(&connector.workspace, channel, NO_RECIPIENT, now);
        let results = connector.endpoint.check(&delivery, false, now).await;
        results.iter().all(|it| it.outcome != CheckOutcome::Failed)
    }

    /// Only the provider can post a signed receipt, so this checks the configuration alone.
    fn check_receipts(&self, connector: &ConfiguredConnector) -> Option<StageResult> {
        let provider = connector.provider.filter(|it| it.has_receipts())?.name();
        let Some(webhook) = &connector.receipt_webhook else {
            let fix = if connector.is_stored {
                "set up receipts in the console under Settings > Providers".to_owned()
            } else {
                format!("add [inbound-webhooks.{provider}] with verify = \"{provider}\"")
            };
            return Some(CheckStage::Receipts.skipped("no webhook receives bounces", fix));
        };
        let url = self.public_url().unwrap_or_default();
        let detail = format!("configured at {url}/v1/webhooks/{webhook}; no receipt was requested");
        Some(CheckStage::Receipts.passed(detail))
    }
}

/// The message of a connector test. An email gets the default layout and the brand's sender, as the
/// emails of journeys do.
fn test_message(catalog: &Catalog, channel: &Channel, connector: &str, is_email: bool) -> Rendered {
    let body = format!("This message was sent by a test of the connector {connector}.");
    let mut fields = Rendered::from([("subject".to_owned(), "journeyd connector test".to_owned())]);
    if !is_email {
        fields.insert("body".to_owned(), body);
        return fields;
    }
    fields.insert(HTML.to_owned(), format!("<p>{}</p>", escape(&body)));
    fields.insert(LAYOUT.to_owned(), DEFAULT_LAYOUT.to_owned());
    catalog.compose(Composition {
        channel,
        rendered: &fields,
        links: None,
        needs_unsubscribe: false,
    })
}
