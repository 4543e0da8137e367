//! One lane of the relay: takes senders, sends their messages in batches, and returns the receipts.
//!
//! A sender can be on two lanes at once. Receivers deduplicate its messages by their numbers.

use std::future::ready;
use std::sync::Arc;

use futures::StreamExt as _;
use futures::stream::{self, BoxStream, FuturesUnordered, SelectAll};
use journey_customer::kernel::{RelayBody, RelayLane, RelayMessage};
use journey_node::hosted::Handles;
use journey_node::identity::delivery::{Arrival, Delivery};
use journey_node::job::next_change;
use journey_node::node::Node;
use journey_partition::{PartitionHandle, RelaySender};
use journey_types::Sequence;
use tokio::time::Instant;
use tonic::{Code, Status};

use super::outbox::{Outbox, Pending, Route};

/// The sender is released when its last delivery or receipt is dropped.
struct Context {
    sender: Arc<RelaySender>,
    /// The numbers of the messages. A receipt has none.
    numbers: Vec<Sequence>,
}

/// A call that has ended.
struct Called {
    route: Route,
    batch: Vec<Pending<Context>>,
    result: Result<Vec<Option<Arrival>>, Status>,
}

type SenderPages = SelectAll<BoxStream<'static, (PartitionHandle, Vec<RelaySender>)>>;

/// Never returns. An idle lane waits for notifications only.
pub(super) async fn run(node: &Node, lane: RelayLane) {
    let mut hosted = node.hosted().watch();
    let mut pages = sender_pages(&hosted.borrow_and_update(), lane);
    let (mut outbox, mut calls) = (Outbox::new(), FuturesUnordered::new());
    let mut has_changed = false;
    loop {
        // Calls start last, so that their batches contain everything that is ready.
        has_changed = tokio::select! {
            biased;
            Some(called) = calls.next() => {
                settle(node, &mut outbox, called);
                true
            }
            Some((handle, senders)) = pages.next(), if outbox.has_room() => {
                read_messages(node, &mut outbox, &handle, senders);
                true
            }
            () = ready(()), if has_changed => {
                for expired in outbox.take_expired(Instant::now()) {
                    expired.context.sender.retry_soon();
                }
                let batches = outbox.take_batches().into_iter();
                calls.extend(batches.map(|(route, batch)| call(node, route, batch)));
                false
            }
            () = next_change(&mut hosted) => {
                pages = sender_pages(&hosted.borrow_and_update(), lane);
                true
            }
        };
    }
}

/// The senders of all partitions, which take turns.
fn sender_pages(handles: &Handles, lane: RelayLane) -> SenderPages {
    stream::select_all(handles.values().cloned().map(|handle| {
        let pages = stream::unfold(handle, move |handle| async move {
            let senders = handle.senders(lane).await;
            Some(((handle.clone(), senders), handle))
        });
        pages.boxed()
    }))
}

fn read_messages(
    node: &Node,
    outbox: &mut Outbox<Context>,
    handle: &PartitionHandle,
    senders: Vec<RelaySender>,
) {
    let read = senders.into_iter().filter_map(|sender| {
        let queues = handle.relay_messages(sender.key()).inspect_err(|error| {
            tracing::debug!(%error, "cross-partition messages will be retried");
        });
        Some((Arc::new(sender), queues.ok()?))
    });
    let read: Vec<_> = read.collect();
    // The mark is read after the messages, so that it covers their departure.
    let (mark, created_at) = (handle.backup_mark(), Instant::now());
    for (sender, queues) in read {
        for (receiver, messages) in queues {
            let route = Route::Messages(node.partition_of(&receiver));
            let context = Context {
                sender: Arc::clone(&sender),
                numbers: messages.iter().map(|it| it.number).collect(),
            };
            let pending = Pending {
                delivery: Delivery::new(&receiver, &messages, mark),
                receiver,
                created_at,
                context,
            };
            outbox.push(route, pending);
        }
    }
}

async fn call(node: &Node, route: Route, batch: Vec<Pending<Context>>) -> Called {
    let deliveries: Vec<&Delivery> = batch.iter().map(|it| &it.delivery).collect();
    let result = match route {
        Route::Messages(_) | Route::Receipts(_) => node.deliver_batch(&deliveries).await,
        Route::Single => node.deliver(deliveries[0]).await.map(|it| vec![Some(it)]),
    };
    Called {
        route,
        batch,
        result,
    }
}

fn settle(node: &Node, outbox: &mut Outbox<Context>, called: Called) {
    outbox.finish(called.route, &called.batch);
    let arrivals = match called.result {
        Ok(arrivals) => arrivals,
        Err(status) => {
            tracing::debug!(%status, "cross-partition messages will be retried");
            if status.code() == Code::Unavailable {
                for pending in &called.batch {
                    pending.context.sender.retry_soon();
                }
            }
            return;
        }
    };
    for (pending, arrival) in called.batch.into_iter().zip(arrivals) {
        match arrival {
            None => outbox.push(Route::Single, pending),
            Some(_) if pending.context.numbers.is_empty() => {}
            Some(arrival) => {
                let receipt = receipt_for(pending.context, arrival);
                let partition = node.partition_of(&receipt.receiver);
                outbox.push(Route::Receipts(partition), receipt);
            }
        }
    }
}

fn receipt_for(mut context: Context, arrival: Arrival) -> Pending<Context> {
    let receiver = context.sender.key().clone();
    let mut numbers = std::mem::take(&mut context.numbers);
    numbers.truncate(arrival.n_messages);
    let delivered = || RelayMessage::request(&receiver.customer, RelayBody::Delivered { numbers });
    let receipt = arrival.answer.unwrap_or_else(delivered);
    Pending {
        delivery: Delivery::new(&receiver, &[receipt], arrival.mark),
        receiver,
        created_at: Instant::now(),
        context,
    }
}
