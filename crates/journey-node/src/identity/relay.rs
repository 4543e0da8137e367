//! Reads any customer from any node, and routes relay requests to their partition's leader.

use std::sync::Arc;

use futures::future::BoxFuture;
use journey_codec::{decode_state, decode_timeline_segment, encode_state, encode_timeline_segment};
use journey_customer::kernel::CustomerState;
use journey_partition::{PartitionHandle, Remembered};
use journey_proto::internal::node_service_client::NodeServiceClient;
use journey_proto::internal::{RelayRequest, RelayResponse};
use journey_types::{CustomerKey, PartitionId};
use tokio::time::{Instant, sleep};
use tonic::{Code, Status};

use super::erased;
use crate::convert::requested_customer;
use crate::error::{ServerError, internal};
use crate::limits::{FORWARD_ANSWER_SIZE_BYTES_MAX, IDENTITY_POLL_INTERVAL, IDENTITY_WAIT_MAX};
use crate::node::Node;
use crate::router::route::Routed;
use crate::router::scope::{RequestScope, peer_request};

/// Polls until `look` returns a value. `what` names the awaited operation in the error.
///
/// # Errors
/// When `look` fails, or `UNAVAILABLE` after a timeout.
pub async fn until<T, F: Future<Output = Result<Option<T>, Status>>>(
    what: &str,
    look: impl Fn() -> F,
) -> Result<T, Status> {
    let deadline = Instant::now() + IDENTITY_WAIT_MAX;
    loop {
        if let Some(done) = look().await? {
            return Ok(done);
        }
        if Instant::now() >= deadline {
            let reason = format!(
                "{what} is in progress and continues automatically; a partition may have no leader, or an identifier may be parked"
            );
            return Err(ServerError::Unavailable { reason }.into());
        }
        sleep(IDENTITY_POLL_INTERVAL).await;
    }
}

impl Node {
    /// Reads an identifier's state from its leader, even if it was merged or erased.
    ///
    /// # Errors
    /// When the identifier is unknown, or its leader is unavailable.
    pub async fn identifier(&self, key: &CustomerKey) -> Result<Remembered, Status> {
        let rows = self
            .relay(&RequestScope::default(), &about(key))
            .await?
            .rows;
        let (state, segments) = rows
            .split_first()
            .ok_or_else(|| ServerError::no_customer(key))?;
        let segments: Result<_, _> = segments
            .iter()
            .map(|row| decode_timeline_segment(row))
            .collect();
        Ok(Remembered {
            state: Arc::new(decode_state(state).map_err(internal)?),
            segments: segments.map_err(internal)?,
            is_cut: false,
        })
    }

    /// As [`Self::identifier`], with `None` for an unknown identifier or address record.
    ///
    /// # Errors
    /// When its leader is unavailable.
    pub async fn find_identifier(
        &self,
        key: &CustomerKey,
    ) -> Result<Option<Arc<CustomerState>>, Status> {
        match self.identifier(key).await {
            Ok(found) => Ok(Some(found.state)),
            Err(status) if status.code() == Code::NotFound => Ok(None),
            Err(status) => Err(status),
        }
    }

    /// Follows an identifier's merges to the last one, and waits for relay messages in flight.
    ///
    /// # Errors
    /// When an identifier is unknown, a leader is unavailable, or the wait times out.
    pub async fn end_of_links(&self, key: &CustomerKey) -> Result<Remembered, Status> {
        let mut found = self.identifier(key).await?;
        if found.state.last_held_event().is_some() {
            self.await_relayed(&found.state).await?;
            found = self.identifier(key).await?;
        }
        // Ends: every link leads to a stronger identifier.
        while let Some(stronger) = found.state.merged_into() {
            self.await_relayed(&found.state).await?;
            found = self.identifier(&key.beside(stronger)).await?;
        }
        Ok(found)
    }

    /// Returns the customer that an identifier resolves to.
    ///
    /// # Errors
    /// As [`Self::end_of_links`], and `NOT_FOUND` when the customer was erased.
    pub async fn person(&self, key: &CustomerKey) -> Result<Remembered, Status> {
        let found = self.end_of_links(key).await?;
        if found.state.is_person() {
            Ok(found)
        } else {
            Err(ServerError::NotFound {
                kind: "customer",
                name: key.customer.to_string(),
                hint: if found.state.has_expired() {
                    "it has expired by a retention rule"
                } else {
                    "it was erased"
                },
            }
            .into())
        }
    }

    /// Waits until a customer's pending relay messages have arrived.
    ///
    /// # Errors
    /// When the customer cannot be read, or the wait times out.
    pub async fn await_relayed(&self, sender: &CustomerState) -> Result<(), Status> {
        let Some(last) = sender.identity.outgoing.back() else {
            return Ok(());
        };
        until(
            "the transfer of this identifier's data to its customer",
            || async {
                let now = self.identifier(&sender.key).await?.state;
                Ok(now
                    .identity
                    .outgoing
                    .front()
                    .is_none_or(|it| it.number > last.number)
                    .then_some(()))
            },
        )
        .await
    }

    /// Carries a request out where its partition is led. All of them may be repeated, as reads are.
    pub fn relay<'r>(
        &'r self,
        scope: &'r RequestScope,
        request: &'r RelayRequest,
    ) -> BoxFuture<'r, Result<RelayResponse, Status>> {
        let customer = || requested_customer(&request.workspace, &request.customer_id);
        Box::pin(self.read(scope, move || async move {
            let partition = match request.erased_of {
                Some(partition) => PartitionId::new(partition),
                None => self.partition_of(&customer()?),
            };
            let call = |channel| async {
                NodeServiceClient::new(channel)
                    .max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX)
                    .relay(peer_request(request.clone(), &[]))
                    .await
            };
            match self.route_with(scope, partition, call).await? {
                Routed::Local(handle) if request.erased_of.is_some() => {
                    Ok(erased::page(handle, request).await?)
                }
                Routed::Local(handle) if request.parcels.is_empty() => {
                    Ok(self.read_here(&handle, &customer()?).await?)
                }
                Routed::Local(handle) => Ok(self.deliver_here(&handle, request).await?),
                Routed::Forwarded(response) => Ok(response),
            }
        }))
    }

    async fn read_here(
        &self,
        handle: &PartitionHandle,
        key: &CustomerKey,
    ) -> Result<RelayResponse, ServerError> {
        // What another customer has told must be seen here.
        handle
            .prove_leadership()
            .await
            .map_err(|_| self.not_leader(handle.partition()))?;
        let mut rows = Vec::new();
        if let Some(found) = handle.remembered(key, self.now())? {
            rows.push(encode_state(&found.state));
            rows.extend(
                found
                    .segments
                    .iter()
                    .map(|it| encode_timeline_segment(it.packed())),
            );
        }
        Ok(RelayResponse {
            rows,
            ..Default::default()
        })
    }
}

fn about(key: &CustomerKey) -> RelayRequest {
    RelayRequest {
        workspace: key.workspace.to_string(),
        customer_id: key.customer.to_string(),
        ..Default::default()
    }
}
