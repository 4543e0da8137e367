//! Explains why the messages of a broadcast have not left.
//!
//! Each leader examines its own partitions and connectors. The explanations contain no numbers of
//! customers, so that those of several nodes merge, and no customer data, so that any role can read
//! them.

use std::collections::{BTreeMap, BTreeSet};
use std::slice;

use journey_analysis::counts::sum_here;
use journey_analysis::requests::service;
use journey_customer::journeys::TimerKind;
use journey_customer::kernel::{CustomerState, SkipReason, describe_reason};
use journey_customer::messaging::{EffectStatus, OutboxRow, impersonal_reason};
use journey_customer::reporting::JourneyCounts;
use journey_delivery::BreakerState;
use journey_model::{Catalog, DocumentKind, Plan, SERVICE_PURPOSE, StepKind};
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_node::warm_up::Progress;
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_types::{Channel, JourneyId, MessageStatus, WorkspaceId};
use tonic::Status;

use crate::limits::WAITING_CUSTOMERS_SAMPLED_MAX;

const CUSTOMER_PAUSE: &str = "messages wait for customers who have paused their messages";

/// The explanations from the partitions in scope. Empty for a paused broadcast or another journey.
pub(crate) async fn explain(
    node: &Node,
    scope: &RequestScope,
    id: &JourneyId,
) -> Result<BTreeSet<String>, Status> {
    let catalog = node.catalog();
    let is_broadcast = id.as_str().starts_with(JourneyId::BROADCAST_PREFIX);
    let plan = catalog.newest_plan(id);
    let Some(plan) = plan.filter(|_| is_broadcast && !catalog.is_paused(id)) else {
        return Ok(BTreeSet::new());
    };
    let owner = catalog.owners.of(DocumentKind::Journey, id.as_str());
    let workspace = owner.cloned();
    let broadcast = Broadcast {
        node,
        catalog: catalog.around(owner),
        plan,
        workspace: workspace.unwrap_or_else(WorkspaceId::default_workspace),
    };
    let scatter = node.scatter(scope).await?;
    let mut waits = BTreeSet::new();
    for partition in &scatter.here {
        waits.extend(broadcast.waits_in(partition));
        tokio::task::yield_now().await;
    }
    let request = wire::GetJourneyRequest {
        id: id.to_string(),
        ..Default::default()
    };
    let call = |channel, request| async move { service(channel).get_journey(request).await };
    let others: Vec<wire::GetJourneyResponse> = scatter.ask(node, &request, call).await?;
    waits.extend(others.into_iter().flat_map(|other| other.warnings));
    Ok(waits)
}

struct Broadcast<'b> {
    node: &'b Node,
    catalog: &'b Catalog,
    plan: &'b Plan,
    workspace: WorkspaceId,
}

impl Broadcast<'_> {
    fn waits_in(&self, partition: &PartitionHandle) -> Vec<String> {
        let counts = sum_here(slice::from_ref(partition), &self.plan.journey, 0);
        let (mut n_open, mut n_queued) = (0, BTreeMap::<&Channel, i64>::new());
        for (key, n) in &counts.statuses {
            if matches!(
                key.status,
                MessageStatus::Queued | MessageStatus::Dispatched
            ) {
                n_open += n;
            }
            if let (Some(channel), MessageStatus::Queued) = (&key.channel, key.status) {
                *n_queued.entry(channel).or_default() += n;
            }
        }
        let mut waits = self.waits_before_queue(partition, &counts, n_open);
        if n_open <= 0 {
            return waits;
        }
        let places = partition.open_effects(None, WAITING_CUSTOMERS_SAMPLED_MAX);
        let states = places.iter().flatten();
        for state in states.filter_map(|place| partition.customer(&place.customer).ok()?) {
            let rows = state.outbox.values();
            for row in rows.filter(|row| row.journey == self.plan.journey) {
                let hold = self.hold_of(&state, row);
                let channel = row.destination.channel().filter(|_| hold.is_some());
                if let Some(n) = channel.and_then(|channel| n_queued.get_mut(channel)) {
                    *n -= 1;
                }
                waits.extend(hold.or_else(|| retry_of(row)));
            }
        }
        let ready = n_queued.into_iter().filter(|(_, n)| *n > 0);
        waits.extend(ready.flat_map(|(channel, _)| self.limits_of(channel)));
        waits
    }

    /// Explains the instances that are neither in a delay nor have a message in the outbox.
    fn waits_before_queue(
        &self,
        partition: &PartitionHandle,
        counts: &JourneyCounts,
        n_open: i64,
    ) -> Vec<String> {
        let steps = self.plan.steps.iter();
        let delays = steps.filter(|step| matches!(step.kind, StepKind::Delay(_)));
        let n_delayed = delays.filter_map(|step| Some(counts.steps.get(&step.id)?.now()));
        let n_due = counts.active().saturating_sub(n_delayed.sum());
        let mut n_unexplained = n_due.cast_signed() - n_open;
        if n_unexplained <= 0 {
            return Vec::new();
        }
        let deferred = SkipReason::MessageDeferred(String::new()).code();
        let (mut waits, mut has_earlier_deferrals) = (Vec::new(), false);
        for line in counts.skip_reason_lines() {
            let Some(latest) = line.met.filter(|_| line.code == deferred) else {
                continue;
            };
            let state = partition.customer(&latest.customer).ok().flatten();
            if state.is_some_and(|state| self.is_deferred(&state)) {
                waits.push(deferral(line.detail));
                n_unexplained -= line.n.cast_signed();
            } else {
                has_earlier_deferrals = true;
            }
        }
        let control = self.catalog.controls.get(&self.plan.journey);
        let other_cause = if has_earlier_deferrals {
            ", or for quiet hours or a frequency cap"
        } else if control.is_some_and(|control| !control.filters.is_empty()) {
            ", or for the end of an operation's pause"
        } else {
            ""
        };
        waits.extend((n_unexplained > 0).then(|| format!("{CUSTOMER_PAUSE}{other_cause}")));
        waits
    }

    fn is_deferred(&self, state: &CustomerState) -> bool {
        let instances = state.instances.values();
        let own = instances.filter(|instance| instance.journey == self.plan.journey);
        let mut timers = own.flat_map(|instance| instance.wait.timers.iter());
        timers.any(|timer| timer.kind == TimerKind::Deferral)
    }

    /// The rule that keeps a queued message from being dispatched.
    fn hold_of(&self, state: &CustomerState, row: &OutboxRow) -> Option<String> {
        if state.contact.has_paused_purpose(&row.purpose) {
            Some(CUSTOMER_PAUSE.to_owned())
        } else if let EffectStatus::Held { until, reason } = &row.status {
            (*until > self.node.now()).then(|| deferral(reason))
        } else {
            None
        }
    }

    /// The faults and limits that delay the messages which are ready to leave on a channel.
    fn limits_of(&self, channel: &Channel) -> Vec<String> {
        let (node, mut limits) = (self.node, Vec::new());
        let rule = self.catalog.policies.channels.get(channel);
        if let Ok((name, connector)) = node.test_connector_of(&self.workspace, channel) {
            let status = connector.status.read();
            let is_failing = status.is_failing || status.breaker != BreakerState::Closed;
            limits.extend(status.last_failure.filter(|_| is_failing).map(|failure| {
                format!(
                    "messages wait because the connector `{name}` is failing ({}); sending \
                     continues when the provider recovers",
                    failure.class.name().replace('_', " ")
                )
            }));
            limits.extend(connector.flow.rate.map(|rate| {
                format!("messages wait for the rate limit of the connector `{name}`, {rate}")
            }));
        } else if rule.is_none_or(|rule| rule.inbox.is_none())
            && !(node.hosted().subscribers()).serve(&self.workspace, &channel.clone().into())
        {
            limits.push(format!(
                "messages wait because no connector or worker serves the channel `{channel}`; \
                 add a connector, or start a worker"
            ));
        }
        let rate = rule.and_then(|rule| rule.rate);
        limits.extend(rate.map(|rate| {
            format!("messages wait for the rate limit of the channel `{channel}`, {rate}")
        }));
        let rule = rule.filter(|_| self.plan.policy.purpose != SERVICE_PURPOSE);
        if let Some(warm_up) = rule.and_then(|rule| rule.warm_up) {
            let (progress, _) = Progress::read(&node.metadata().current(), channel, node.now());
            limits.extend(warm_up.limit(progress.n_days).map(|limit| {
                format!(
                    "messages wait for the warm-up of the channel `{channel}`, which allows \
                     {limit} today; the next day begins at 00:00 UTC"
                )
            }));
        }
        limits
    }
}

fn deferral(reason: &str) -> String {
    let reason = describe_reason(impersonal_reason(reason));
    format!("messages are deferred because {reason}")
}

/// Quotes only the status code of a failed attempt, because the response can name the customer.
fn retry_of(row: &OutboxRow) -> Option<String> {
    let EffectStatus::Retrying { reason, .. } = &row.status else {
        return None;
    };
    let words = reason.split_whitespace();
    let words = words.map(|word| word.trim_matches(|sign: char| !sign.is_alphanumeric()));
    let mut numbers = words.filter_map(|word| word.split('-').next()?.parse::<u16>().ok());
    let cause = match numbers.find(|code| (400..600).contains(code)) {
        Some(code) => format!("the provider answered {code}"),
        None => "an attempt failed".to_owned(),
    };
    Some(format!(
        "messages wait for a retry because {cause}; the message log has the details"
    ))
}
