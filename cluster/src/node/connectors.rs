//! Converts the configuration of connectors.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_delivery::{BreakerOptions, FlowOptions};
use journey_jobs::connectors::Connector;
use journey_jobs::connectors::status::SharedStatus;
use journey_model::Surroundings;
use journey_node::connectors::{ConfiguredConnector, Connectors};
use journey_node::node::Node;
use journey_node::node_error::NodeError;
use journey_partition::{DeliverySettings, RetryBudget};
use journey_types::{Channel, ConnectorId, Destination, InvalidId, TimeSpan, WorkspaceId};

use crate::config::{Config, ConnectorConfig, ConnectorConfigs, ConnectorRate, RetryConfig};

/// The time from the end of a request until its outcome must be applied: 2 s for the dispatch, and
/// the rest for a busy partition. A claim lasts for the request's timeout plus this.
const SETTLE_SPAN_MS: u64 = 5_000;

/// Opens the endpoint of each connector.
pub(crate) fn configured(config: &Config) -> Result<Connectors, NodeError> {
    let open = |(name, connector): (&String, &ConnectorConfig)| {
        let opened = configure_one(config, name, connector);
        Ok((name.clone(), opened.map_err(|reason| failed(name, reason))?))
    };
    config.connectors.iter().map(open).collect()
}

fn configure_one(
    node: &Config,
    name: &str,
    config: &ConnectorConfig,
) -> Result<ConfiguredConnector, String> {
    let public_url = node.public.parsed_url();
    let endpoint = config.open(public_url.map(|url| format!("{url}/v1/connectors/{name}")));
    let endpoint = endpoint.map_err(|problems| problems.join("; "))?;
    let invalid = |error: InvalidId| error.to_string();
    let workspace = WorkspaceId::new(&config.workspace).map_err(invalid)?;
    let channels: Result<_, _> = config.channels.iter().map(Channel::new).collect();
    let provider = config.endpoint.provider();
    let webhook = (node.inbound_webhooks.iter())
        .find(|(_, webhook)| provider.is_some_and(|it| webhook.receives(it, &workspace)));
    Ok(ConfiguredConnector {
        kind: config.endpoint.kind.name,
        status: SharedStatus::new(name),
        endpoint: Arc::new(endpoint),
        channels: channels.map_err(invalid)?,
        provider,
        receipt_webhook: webhook.map(|(name, _)| name.clone()),
        stream: config.stream.as_ref().map(|it| it.options(config.retry)),
        workspace,
    })
}

fn failed(name: &str, reason: String) -> NodeError {
    let name = name.to_owned();
    NodeError::Connector { name, reason }
}

/// Prepares the job of each connector.
pub(crate) fn open(
    configs: &ConnectorConfigs,
    node: &Node,
) -> Result<Vec<Arc<Connector>>, NodeError> {
    for (connector, journeys) in node.missing_connectors() {
        tracing::warn!(%connector, ?journeys, "published journeys call a connector that is not configured: their calls wait");
    }
    let open = |(name, config): (&String, &ConnectorConfig)| {
        let connector = open_one(name, config, &node.connectors()[name]);
        let connector = connector.map_err(|error| failed(name, error.to_string()))?;
        if let Some(mail) = config.endpoint.mail()
            && mail.is_return_path_too_long()
        {
            tracing::warn!(
                connector = name,
                "`return-path` leaves no room for the message token, so bounces that quote no \
                 headers cannot be matched; shorten the part before the @"
            );
        }
        tracing::info!(connector = name, channels = ?config.channels, "connector started");
        Ok(Arc::new(connector))
    };
    configs.iter().map(open).collect()
}

fn open_one(
    name: &str,
    config: &ConnectorConfig,
    configured: &ConfiguredConnector,
) -> Result<Connector, InvalidId> {
    Ok(Connector {
        name: name.to_owned(),
        kind: config.endpoint.kind.name,
        endpoint: Arc::clone(&configured.endpoint),
        workspace: configured.workspace.clone(),
        destinations: destinations(name, config)?,
        flow: FlowOptions {
            concurrency: config.concurrency,
            rate: config.rate.map(ConnectorRate::get),
            breaker: BreakerOptions {
                failures: config.breaker.failures,
                window: config.breaker.window.duration(),
                open_for: config.breaker.open_for.duration(),
            },
        },
        claim_span: span(config.timeout.get() + SETTLE_SPAN_MS),
        status: configured.status.clone(),
    })
}

/// The destinations that a connector serves: its channels and, for a webhook, the calls to it.
fn destinations(name: &str, config: &ConnectorConfig) -> Result<Vec<Destination>, InvalidId> {
    let mut destinations = Vec::new();
    if config.endpoint.kind.takes_calls {
        destinations.push(Destination::Connector(ConnectorId::new(name)?));
    }
    for channel in &config.channels {
        destinations.push(Destination::Channel(Channel::new(channel)?));
    }
    Ok(destinations)
}

/// The connectors that journeys may reference. A `call` to a webhook that this node lacks is
/// rejected at publish time.
pub(crate) fn surroundings(configs: &ConnectorConfigs) -> Result<Surroundings, NodeError> {
    let (mut connectors, mut http_connectors) = (BTreeSet::new(), BTreeSet::new());
    for (name, config) in configs
        .iter()
        .filter(|(_, it)| it.endpoint.kind.takes_calls)
    {
        let connector = ConnectorId::new(name).map_err(|error| NodeError::Connector {
            name: name.clone(),
            reason: error.to_string(),
        })?;
        if config.endpoint.kind.takes_requests {
            http_connectors.insert(connector.clone());
        }
        connectors.insert(connector);
    }
    Ok(Surroundings {
        connectors: Some(connectors),
        http_connectors,
    })
}

/// The retry budgets of channels and connectors, for the partitions. A connector's budget takes
/// precedence for the destinations that it serves.
pub(crate) fn delivery_settings(config: &Config) -> Result<DeliverySettings, NodeError> {
    let mut by_destination = BTreeMap::new();
    for (name, channel) in &config.channels {
        let destination = name.parse().map_err(|error| NodeError::Connector {
            name: name.clone(),
            reason: format!("it is not a valid channel name: {error}"),
        })?;
        by_destination.insert(destination, budget(channel.retry));
    }
    for (name, config) in &config.connectors {
        let budget = budget(config.retry);
        let destinations = destinations(name, config).map_err(|error| NodeError::Connector {
            name: name.clone(),
            reason: error.to_string(),
        })?;
        by_destination.extend(destinations.into_iter().map(|to| (to, budget)));
    }
    Ok(DeliverySettings {
        by_destination,
        ..DeliverySettings::default()
    })
}

fn budget(retry: RetryConfig) -> RetryBudget {
    RetryBudget {
        attempts_max: retry.attempts_max,
        pause_first: span(retry.pause_first.get()),
        pause_max: span(retry.pause_max.get()),
    }
}

fn span(ms: u64) -> TimeSpan {
    TimeSpan::from_ms(i64::try_from(ms).unwrap_or(i64::MAX))
}
