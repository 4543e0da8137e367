//! Delivers the cross-partition messages of the customers that this node leads. The relay has no
//! durable state: the sender's timer offers an undelivered message again.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use futures::future::{join_all, select_all};
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt as _, stream};
use journey_customer::{RelayBody, RelayLane, RelayMessage};
use journey_node::error::internal;
use journey_node::job::{Job, JobSpec, Next, RESTART_QUICKLY};
use journey_node::node::Node;
use journey_types::CustomerKey;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use crate::limits::{RECEIVERS_AT_ONCE, RELAY_POLL_INTERVAL, SENDERS_AT_ONCE};

/// Runs all relay lanes. Its only step runs until the node stops.
#[derive(Clone)]
pub(crate) struct Relay(pub(crate) Arc<Node>);

impl Job for Relay {
    fn spec(&self) -> JobSpec {
        JobSpec {
            restart: RESTART_QUICKLY,
            ..JobSpec::new("relay")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        join_all(RelayLane::ALL.map(|lane| run_lane(&self.0, lane))).await;
        Next::Done
    }
}

/// A sender can be on two lanes at once. Receivers deduplicate its messages by their numbers.
async fn run_lane(node: &Node, lane: RelayLane) {
    let mut waiting = VecDeque::new();
    // Waiting or under way, and of those the ones that have had a turn since.
    let (mut known, mut called_again) = (BTreeSet::new(), BTreeSet::new());
    let mut under_way = FuturesUnordered::new();
    loop {
        while under_way.len() < SENDERS_AT_ONCE
            && let Some(sender) = waiting.pop_front()
        {
            called_again.remove(&sender);
            under_way.push(async move {
                if let Err(status) = carry(node, &sender).await {
                    tracing::debug!(%status, "cross-partition messages will be retried");
                }
                sender
            });
        }
        tokio::select! {

            Some(sender) = under_way.next() => match called_again.contains(&sender) {
                true => waiting.push_back(sender),
                false => drop(known.take(&sender)),
            },
            senders = next_senders(node, lane), if waiting.len() < SENDERS_AT_ONCE => for sender in senders {
                if known.insert(sender.clone()) {
                    waiting.push_back(sender);
                } else {
                    called_again.insert(sender);
                }
            },
        }
    }
}

/// Returns an empty set when it is time to check for new partitions.
async fn next_senders(node: &Node, lane: RelayLane) -> BTreeSet<CustomerKey> {
    let partitions = node.partitions();
    let calls = partitions
        .values()
        .map(|handle| handle.senders(lane).boxed());
    let look = tokio::time::sleep(RELAY_POLL_INTERVAL)
        .map(|()| BTreeSet::new())
        .boxed();
    let (mut senders, _, others) = select_all(calls.chain([look])).await;
    // Or the first partition would keep the others waiting.
    senders.extend(
        others
            .into_iter()
            .filter_map(FutureExt::now_or_never)
            .flatten(),
    );
    senders
}

async fn carry(node: &Node, sender: &CustomerKey) -> Result<(), Status> {
    let Some(handle) = node.partition(node.partition_of(sender)) else {
        return Ok(());
    };
    let queues = handle.relay_messages(sender).map_err(internal)?;
    let mark = handle.backup_mark();
    let deliveries = queues.into_iter().map(|(receiver, messages)| async move {
        let arrival = node.deliver(&receiver, &messages, mark).await?;
        let receipt = arrival.answer.unwrap_or_else(|| {
            let numbers = messages
                .iter()
                .take(arrival.n_messages)
                .map(|it| it.number)
                .collect();
            RelayMessage::request(&sender.customer, RelayBody::Delivered { numbers })
        });
        node.deliver(sender, &[receipt], arrival.mark)
            .await
            .map(drop)
    });
    let ended: Vec<_> = stream::iter(deliveries)
        .buffer_unordered(RECEIVERS_AT_ONCE)
        .collect()
        .await;
    ended.into_iter().collect()
}
