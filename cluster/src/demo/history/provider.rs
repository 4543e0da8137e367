//! The provider of all channels during the history.
//!
//! It subscribes inside the process, like a connector. The client library would return every
//! message as expired by the system clock, and could not know when the last one has arrived.

use std::time::Duration;

use anyhow::Context as _;
use journey_client::wire::outcome::Result as Outcome;
use journey_client::{Client, wire};
use journey_node::node::Node;
use journey_node::workers::subscription::NodeSubscription;
use journey_partition::{Destinations, Dispatch, PartitionHandle, Subscription, WorkerCredit};
use journey_types::{TimeSpan, WorkspaceId};
use tokio::sync::mpsc;

use crate::demo::retry;
use crate::demo::shop::{Message, Shop};

/// Messages that await their outcome at once: the most that one `Settle` call takes.
const CREDIT: u32 = 1_000;
/// Interval between polls of a busy node. A batch takes about this long.
const POLL_INTERVAL: Duration = Duration::from_millis(1);

pub(super) struct Provider<'a> {
    node: &'a Node,
    client: &'a Client,
    subscription: NodeSubscription,
    credit: WorkerCredit,
    dispatches: mpsc::Receiver<Dispatch>,
    pub(super) n_delivered: u64,
}

impl<'a> Provider<'a> {
    pub(super) fn subscribe(node: &'a Node, client: &'a Client) -> Self {
        let credit = WorkerCredit::new();
        credit.add(CREDIT);
        let (sender, dispatches) = mpsc::channel(CREDIT as usize);
        let subscription = Subscription {
            worker: node.next_worker_id(),
            workspace: WorkspaceId::default_workspace(),
            name: "demo".to_owned(),
            destinations: Destinations::every_channel(),
            credit: credit.clone(),
            claim_span: TimeSpan::from_hours(1),
        };
        Self {
            subscription: NodeSubscription::open(node.hosted(), subscription, sender),
            node,
            client,
            credit,
            dispatches,
            n_delivered: 0,
        }
    }

    /// Takes no more messages. They stay in their outboxes.
    pub(super) fn pause(&self) {
        let _n_unused = self.credit.withdraw();
    }

    /// Delivers messages until the node has done everything that is due.
    pub(super) async fn drain(&mut self, shop: &mut Shop) -> anyhow::Result<()> {
        loop {
            wait_until_idle(self.node).await?;
            let mut outcomes = Vec::new();
            while let Ok(dispatch) = self.dispatches.try_recv() {
                outcomes.push(self.deliver(&dispatch, shop)?);
            }
            if outcomes.is_empty() {
                return Ok(());
            }
            let n_settled = u32::try_from(outcomes.len())?;
            let request = wire::SettleRequest { outcomes };
            retry(async || self.client.settle(request.clone()).await).await?;
            self.credit.add(n_settled);
            self.subscription.credit_added();
        }
    }

    fn deliver(&mut self, dispatch: &Dispatch, shop: &mut Shop) -> anyhow::Result<wire::Outcome> {
        let row = &dispatch.row;
        let body = row.message().zip(row.destination.channel());
        let (body, channel) = body.context("a channel received an effect that is no message")?;
        let effect_id = row.id(self.node.origin_at(row.created_at), &dispatch.customer);
        let effect_id = effect_id.to_string();
        let message = Message {
            customer: dispatch.customer.customer.as_str(),
            effect_id: &effect_id,
            content: body.content.as_str(),
            channel: channel.as_str(),
        };
        let (result, reason) = match message.gateway_error() {
            Some(reason) => (Outcome::FailedForNow, reason),
            None => {
                self.n_delivered += 1;
                shop.receive(&message, self.node.now());
                let is_sent_only = message.bounces();
                (
                    if is_sent_only {
                        Outcome::Sent
                    } else {
                        Outcome::Delivered
                    },
                    "",
                )
            }
        };
        Ok(wire::Outcome {
            effect_id,
            attempt: row.attempt,
            result: result.into(),
            reason: reason.to_owned(),
            ..Default::default()
        })
    }
}

/// Waits until no partition has a due timer, a command, a batch or a sweep in progress, and none
/// has received anything for one poll interval. A slower message between two partitions takes
/// effect in the next step.
async fn wait_until_idle(node: &Node) -> anyhow::Result<()> {
    let partitions = node.partitions();
    let activity = || {
        partitions
            .values()
            .map(PartitionHandle::activity)
            .sum::<u64>()
    };
    loop {
        let before = activity();
        let mut is_busy = false;
        for partition in partitions.values() {
            let status = partition.status().await?;
            is_busy |= status.n_in_flight + status.n_mailed + status.n_timers_overdue > 0;
            is_busy |= partition.is_sweeping();
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        if !is_busy && activity() == before {
            return Ok(());
        }
    }
}
