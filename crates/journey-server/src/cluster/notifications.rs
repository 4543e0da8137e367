//! Sends serious health findings to an email address or a webhook, for teams without Prometheus.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use journey_node::connectors::test_delivery;
use journey_node::job::{Job, JobSpec, Next};
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::{Channel, WorkspaceId};
use journey_wire::FindingSubject;
use tokio_util::sync::CancellationToken;

use super::ClusterApi;
use super::answers::JudgedPoll;

/// Interval between status polls. A finding must last for two, so a restart sends no alert.
const POLL_INTERVAL: Duration = Duration::from_secs(15);

/// Sends an alert when the serious health findings change.
#[derive(Debug, Clone)]
pub struct HealthAlerts {
    api: ClusterApi,
    /// Each connector, with its recipient and the subjects of its last alert.
    targets: Vec<(String, String, BTreeSet<String>)>,
    /// The subjects of the previous poll.
    seen: BTreeSet<String>,
}

impl HealthAlerts {
    /// `targets` has the name of each connector, with the recipient's address.
    #[must_use]
    pub fn new(node: Arc<Node>, targets: BTreeMap<String, String>) -> Self {
        let targets = targets
            .into_iter()
            .map(|(name, to)| (name, to, BTreeSet::new()));
        Self {
            api: ClusterApi::new(node),
            targets: targets.collect(),
            seen: BTreeSet::new(),
        }
    }
}

impl Job for HealthAlerts {
    fn spec(&self) -> JobSpec {
        JobSpec::new("health-alerts")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let poll = self.api.status_poll().await;
        let mut findings = JudgedPoll::of(&poll).status().findings;
        findings.retain(is_serious);
        let subjects: BTreeSet<String> = findings.iter().map(|it| it.subject.clone()).collect();
        let previous = std::mem::replace(&mut self.seen, subjects);
        // The metadata leader cannot be the sender, because a cluster in trouble may have none.
        let sender = poll.nodes.iter().find(|(_, it)| it.report.is_ok());
        if previous != self.seen || sender.is_none_or(|(id, _)| *id != poll.asked) {
            return Next::After(POLL_INTERVAL);
        }
        for (connector, to, alerted) in self.targets.iter_mut().filter(|it| it.2 != self.seen) {
            match Box::pin(send(&self.api.node, connector, to, &findings)).await {
                Ok(()) => alerted.clone_from(&self.seen),
                Err(reason) => tracing::warn!(connector, reason, "health alert not sent"),
            }
        }
        Next::After(POLL_INTERVAL)
    }
}

/// Replicas that are being moved, a hold and a missing worker need nobody at night.
fn is_serious(finding: &wire::Finding) -> bool {
    use FindingSubject::{Backup, Channel, Metadata, Node};
    let is_urgent = matches!(
        FindingSubject::of(finding),
        Node(_) | Metadata | Channel | Backup
    );
    finding.severity() == wire::ClusterHealth::Unhealthy
        || (finding.severity() == wire::ClusterHealth::Degraded && is_urgent)
}

async fn send(
    node: &Node,
    connector: &str,
    to: &str,
    findings: &[wire::Finding],
) -> Result<(), String> {
    let channel = node.channels_of(connector).pop_first();
    let channel = channel.map_or_else(|| "alerts".parse(), Ok);
    let channel: Channel = channel.map_err(|error| format!("{error}"))?;
    let channel = node.catalog().policies.resolve(&channel);
    let mut delivery = test_delivery(&WorkspaceId::default_workspace(), channel, to, node.now());
    let summary = findings
        .first()
        .map_or("all alerts are resolved".to_owned(), |it| {
            format!("{}: {}", it.subject, it.text)
        });
    let lines = findings
        .iter()
        .map(|it| format!("{}: {}\nFix: {}\n\n", it.subject, it.text, it.advice));
    let body = lines.collect::<String>() + "`journeyctl cluster health` shows the current state.";
    "health-alert".clone_into(&mut delivery.journey);
    delivery.rendered = BTreeMap::from([
        ("subject".to_owned(), format!("[journeyd] {summary}")),
        ("body".to_owned(), body),
    ]);
    node.send_once(connector, &delivery).await
}
