//! The limits on how fast a channel sends: its rate, the rate of its connectors, and its warm-up.

use journey_model::{Policies, SERVICE_PURPOSE};
use journey_node::node::Node;
use journey_node::warm_up::Progress;
use journey_proto::v1::ChannelPace;
use journey_types::{Channel, Rate, WorkspaceId};

use crate::limits::PROOFREAD_WARM_UP_DAYS_MAX;

/// The limits for a workspace's messages with this purpose.
pub(super) fn of_channel(
    node: &Node,
    policies: &Policies,
    workspace: &WorkspaceId,
    purpose: &str,
    channel: &Channel,
) -> ChannelPace {
    let (metadata, rule) = (node.metadata().current(), policies.channels.get(channel));
    let members = metadata.nodes().filter(|record| record.is_member());
    let n_nodes = u32::try_from(members.count()).unwrap_or(u32::MAX).max(1);
    let mut pace = ChannelPace {
        channel: channel.to_string(),
        messages_per_second: rule.and_then(|rule| rule.rate).map_or(0.0, per_second),
        ..Default::default()
    };
    if let Some((connector, of_node)) = connector_rate(node, workspace, channel)
        && let rate = of_node * f64::from(n_nodes)
        && (pace.messages_per_second == 0.0 || rate < pace.messages_per_second)
    {
        (pace.connector, pace.messages_per_second) = (connector, rate);
    }
    // Service messages never wait for a warm-up.
    if let Some(warm_up) = rule
        .and_then(|rule| rule.warm_up)
        .filter(|_| purpose != SERVICE_PURPOSE)
    {
        let (progress, _) = Progress::read(&metadata, channel, node.now());
        let days = progress.room_by_day(warm_up, n_nodes);
        pace.warm_up = days.take(PROOFREAD_WARM_UP_DAYS_MAX).collect();
    }
    pace
}

/// The first of this node's connectors for the channel, and the sum of their rates. `None` unless
/// each of them has a rate.
fn connector_rate(
    node: &Node,
    workspace: &WorkspaceId,
    channel: &Channel,
) -> Option<(String, f64)> {
    let connectors = node.connectors();
    let serving = connectors.iter().filter(|(_, connector)| {
        connector.workspace == *workspace && connector.channels.contains(channel)
    });
    let (name, _) = serving.clone().next()?;
    let rates = serving.map(|(_, connector)| connector.flow.rate.map(per_second));
    Some((name.clone(), rates.sum::<Option<f64>>()?))
}

fn per_second(rate: Rate) -> f64 {
    rate.interval().as_secs_f64().recip()
}
