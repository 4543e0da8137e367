//! The cluster client: routes requests to partition leaders, fails over to other nodes, and retries
//! idempotent requests.
//!
//! Events are safe to retry, because they are deduplicated by id. Each event is sent to its
//! partition leader, or to any reachable node, until it has a final result or its retry time is
//! over. The events of one customer stay in order.
//!
//! ```text
//!   ClusterClient ─┬─ ingest, events ─► Dispatch ─► one request a leader ─┐
//!                  ├─ work ───────────► ClusterWorker ─► any node ────────┼─► Nodes (table, connections, suspects)
//!                  └─ client, leader ─────────────────────────────────────┘
//! ```

mod dispatch;
mod effect_limit;
mod effects;
mod event_stream;
mod nodes;
mod repeat;
mod settle;
mod table;

use std::future::Future;
use std::sync::Arc;

use journey_proto::v1 as wire;
use journey_transport::Dialer;
use journey_wire::customer_of;

use self::dispatch::{Dispatch, DispatchOptions};
pub use self::effects::ClusterWorker;
pub use self::event_stream::{EventAnswer, EventAnswers, EventSender};
use self::nodes::Nodes;
use self::repeat::repeat;
use crate::client::Client;
use crate::error::ClientError;
use crate::limits::{CLUSTER_NODES_MAX, EVENTS_PER_BATCH_MAX, RETRIES_SPAN_MAX};

/// A client of all nodes of a cluster. Cheap to clone: clones share connections and node
/// information.
#[derive(Debug, Clone)]
pub struct ClusterClient {
    nodes: Arc<Nodes>,
    n_events_max: usize,
}

impl ClusterClient {
    /// Creates a cluster client from seed addresses. One address is enough, because the other nodes
    /// are discovered. Connects on first use.
    ///
    /// # Errors
    /// [`ClientError::Address`] if there is no valid address.
    pub fn new(addresses: impl IntoIterator<Item = String>) -> Result<Self, ClientError> {
        Self::new_by(&Dialer::default(), addresses)
    }

    /// Like [`Self::new`], with a dialer that provides TLS for addresses that begin with
    /// `https://`, and can send a token.
    ///
    /// # Errors
    /// As [`Self::new`].
    pub fn new_by(
        dialer: &Dialer,
        addresses: impl IntoIterator<Item = String>,
    ) -> Result<Self, ClientError> {
        let seeds: Vec<String> = addresses.into_iter().take(CLUSTER_NODES_MAX).collect();
        if seeds.is_empty() {
            let address = String::new();
            return Err(ClientError::Address { address });
        }
        Ok(Self {
            nodes: Arc::new(Nodes::new(dialer.clone(), seeds)),
            n_events_max: EVENTS_PER_BATCH_MAX,
        })
    }

    /// Sets the maximum number of events per request, 1 to 1,000.
    #[must_use]
    pub fn with_events_per_request(mut self, n_events_max: usize) -> Self {
        self.n_events_max = n_events_max.clamp(1, EVENTS_PER_BATCH_MAX);
        self
    }

    const fn options(&self, mode: wire::IngestMode) -> DispatchOptions {
        DispatchOptions {
            mode,
            n_events_max: self.n_events_max,
            span: RETRIES_SPAN_MAX,
        }
    }

    /// Returns a client that is connected to a reachable node.
    ///
    /// # Errors
    /// [`ClientError::Unreachable`] or [`ClientError::NoAnswer`] if no node responds after each was
    /// tried once.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn client(&self) -> Result<Client, ClientError> {
        let asked = self.nodes.any()?;
        if self.nodes.is_stale([]) {
            self.nodes.read_table().await;
        }
        let asked = self.nodes.any().unwrap_or(asked);
        Ok(asked.client)
    }

    /// Returns a client for the known leader of a customer's partition, so that requests need no
    /// forwarding. If the leader is unknown, returns a client for any node.
    ///
    /// # Errors
    /// [`ClientError::Address`] if a node has advertised an invalid address.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn leader_of(
        &self,
        workspace: &str,
        customer_id: &str,
    ) -> Result<Client, ClientError> {
        if self.nodes.is_stale([]) {
            self.nodes.read_table().await;
        }
        let event = wire::CustomerEvent {
            workspace: workspace.to_owned(),
            customer_id: customer_id.to_owned(),
            ..Default::default()
        };
        let rule = self.nodes.rule();
        let customer = customer_of(&event).ok();
        let leader = rule.zip(customer).and_then(|(rule, customer)| {
            self.nodes.leader_of(rule.partition_of_customer(&customer))
        });
        let asked = match leader {
            Some(leader) => self.nodes.at(&leader)?,
            None => self.nodes.any()?,
        };
        Ok(asked.client)
    }

    /// Retries an idempotent call on one node after another, until a node responds or 30 seconds
    /// have passed. Use it for reads, and for writes that carry their own ids.
    ///
    /// # Errors
    /// The error from the last node, or a non-retryable error.
    ///
    /// # Cancel safety
    /// The same as for the call.
    pub async fn repeat<R, F>(&self, call: impl Fn(Client) -> F) -> Result<R, ClientError>
    where
        F: Future<Output = Result<R, ClientError>>,
    {
        repeat(&self.nodes, call).await
    }

    /// Sends each event to the leader of its partition. Transient failures are retried with the
    /// same ids until each event has a final result, or its partition has made no progress for 30
    /// seconds. In that case the result is the last failure, with `retry` set. A
    /// [long-lasting rejection](crate::should_retry_now) is returned at once and blocks no other
    /// event. Results are in the order of the events. Events of one customer stay in order.
    ///
    /// # Errors
    /// A non-retryable error, such as an event that is too large for a request. Other events may
    /// have taken effect.
    ///
    /// # Cancel safety
    /// The events may have taken effect; send them again with the same ids.
    pub async fn ingest(
        &self,
        events: Vec<wire::CustomerEvent>,
        mode: wire::IngestMode,
    ) -> Result<Vec<wire::EventResult>, ClientError> {
        let nodes = Arc::clone(&self.nodes);
        let mut dispatch = Dispatch::begin(nodes, self.options(mode)).await;
        let mut results = vec![wire::EventResult::default(); events.len()];
        for (number, event) in (0..).zip(events) {
            dispatch.add(number, event);
        }
        loop {
            let done = dispatch.next().await?;
            if done.is_empty() {
                return Ok(results);
            }
            for (number, result) in done {
                let place = usize::try_from(number)
                    .ok()
                    .and_then(|at| results.get_mut(at));
                if let Some(place) = place {
                    *place = result;
                }
            }
        }
    }

    /// Opens a stream of events: events are batched and sent to the leaders of their partitions.
    /// Events of one customer are applied in the order in which they were sent.
    ///
    /// # Panics
    /// Outside of a tokio runtime.
    #[must_use]
    pub fn events(&self, mode: wire::IngestMode) -> (EventSender, EventAnswers) {
        event_stream::open(Arc::clone(&self.nodes), self.options(mode))
    }

    /// Subscribes to the effects of all partitions. Connects on the first read.
    #[must_use]
    pub fn work(&self, subscribe: wire::Subscribe) -> ClusterWorker {
        ClusterWorker::new(Arc::clone(&self.nodes), subscribe)
    }
}

#[cfg(test)]
mod tests;
