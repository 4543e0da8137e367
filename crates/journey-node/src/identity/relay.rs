//! Reads any customer and delivers relay messages to it, from any node.

use std::sync::Arc;

use futures::future::BoxFuture;
use journey_codec::{
    decode_relay_message, decode_state, decode_timeline_segment, encode_relay_message,
    encode_state, encode_timeline_segment,
};
use journey_customer::{CustomerState, RelayBody, RelayMessage, Reply};
use journey_partition::{Answer, PartitionHandle, Remembered};
use journey_proto::v1 as wire;
use journey_types::{BackupMark, CustomerKey, PartitionId};
use tokio::time::{Instant, sleep};
use tonic::Status;

use super::erased;
use crate::convert::requested_customer;
use crate::error::{ServerError, internal};
use crate::internal_client::InternalClient;
use crate::limits::{IDENTITY_POLL_INTERVAL, IDENTITY_WAIT_MAX, RELAY_SIZE_BYTES_AT_ONCE};
use crate::node::Node;
use crate::refusals::rejection_code;
use crate::router::scope::{RequestScope, peer_request};
use crate::routes::Target;

/// The result of a delivery.
#[derive(Debug)]
pub struct Arrival {
    /// How many of the relay messages have arrived; at least one.
    pub n_messages: usize,
    /// The backup mark that the receiver has passed.
    pub mark: BackupMark,
    /// The reply of an address record, which replaces the receipt.
    pub answer: Option<RelayMessage>,
}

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

    /// Follows an identifier's merges to the last one, and waits for relay messages in flight.
    ///
    /// # Errors
    /// When an identifier is unknown, a leader is unavailable, or the wait times out.
    pub async fn end_of_links(&self, key: &CustomerKey) -> Result<Remembered, Status> {
        let mut found = self.identifier(key).await?;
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
        match found.state.is_person() {
            true => Ok(found),
            false => Err(ServerError::NotFound {
                kind: "customer",
                name: key.customer.to_string(),
                hint: match found.state.has_expired() {
                    true => "it has expired by a retention rule",
                    false => "it was erased",
                },
            }
            .into()),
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

    /// Sends one request to a customer.
    ///
    /// # Errors
    /// As [`Self::deliver`].
    pub async fn ask(&self, key: &CustomerKey, body: RelayBody) -> Result<(), Status> {
        let message = RelayMessage::request(&key.customer, body);
        self.deliver(key, &[message], BackupMark::default())
            .await
            .map(drop)
    }

    /// Delivers relay messages to a customer, once its partition has passed a backup's mark.
    ///
    /// # Errors
    /// When the first message is rejected, or the leader is unavailable.
    pub async fn deliver(
        &self,
        key: &CustomerKey,
        messages: &[RelayMessage],
        mark: BackupMark,
    ) -> Result<Arrival, Status> {
        let mut size_bytes = 0;
        let messages = messages
            .iter()
            .map(encode_relay_message)
            .take_while(|message| {
                let has_room = size_bytes < RELAY_SIZE_BYTES_AT_ONCE;
                size_bytes += message.len();
                has_room
            });
        let request = wire::RelayRequest {
            parcels: messages.collect(),
            backup_mark: mark.get(),
            ..about(key)
        };
        let answer = self.relay(&RequestScope::default(), &request).await?;
        let reply = answer.answer.map(|bytes| decode_relay_message(&bytes));
        Ok(Arrival {
            n_messages: answer.arrived as usize,
            mark: BackupMark::new(answer.backup_mark),
            answer: reply.transpose().map_err(internal)?,
        })
    }

    /// Carries a request out where its partition is led. All of them may be repeated, as reads are.
    pub fn relay<'r>(
        &'r self,
        scope: &'r RequestScope,
        request: &'r wire::RelayRequest,
    ) -> BoxFuture<'r, Result<wire::RelayResponse, Status>> {
        let customer = || requested_customer(&request.workspace, &request.customer_id);
        Box::pin(self.read(scope, move || async move {
            let partition = match request.erased_of {
                Some(partition) => PartitionId::new(partition),
                None => self.partition_of(&customer()?),
            };
            match self.reader_of(scope, partition).await? {
                Target::Here(handle) if request.erased_of.is_some() => {
                    Ok(erased::page(handle, request).await?)
                }
                Target::Here(handle) if request.parcels.is_empty() => {
                    Ok(self.read_here(&handle, &customer()?).await?)
                }
                Target::Here(handle) => {
                    Ok(self.deliver_here(&handle, &customer()?, request).await?)
                }
                Target::There(leader) => {
                    let call = |channel| async {
                        InternalClient::new(self, channel)
                            .relay(peer_request(request.clone(), &[]))
                            .await
                    };
                    self.forward(partition, leader, call).await
                }
                Target::Nowhere => Err(self.not_leader(partition).into()),
            }
        }))
    }

    async fn read_here(
        &self,
        handle: &PartitionHandle,
        key: &CustomerKey,
    ) -> Result<wire::RelayResponse, ServerError> {
        // What another customer has told must be seen here.
        handle
            .prove_leadership()
            .await
            .map_err(|_| self.not_leader(handle.partition()))?;
        let mut rows = Vec::new();
        if let Some(found) = handle.remembered(key, self.now()).map_err(internal)? {
            rows.push(encode_state(&found.state));
            rows.extend(
                found
                    .segments
                    .iter()
                    .map(|it| encode_timeline_segment(it.packed())),
            );
        }
        Ok(wire::RelayResponse {
            rows,
            ..Default::default()
        })
    }

    async fn deliver_here(
        &self,
        handle: &PartitionHandle,
        key: &CustomerKey,
        request: &wire::RelayRequest,
    ) -> Result<wire::RelayResponse, ServerError> {
        let commands = request
            .parcels
            .iter()
            .map(|bytes| decode_relay_message(bytes).map(|it| (key.clone(), it.into())));
        let commands: Vec<_> = commands.collect::<Result<_, _>>().map_err(internal)?;
        let (partition, n_messages) = (handle.partition(), commands.len());
        handle
            .reach_mark(BackupMark::new(request.backup_mark))
            .await
            .map_err(|_| self.not_leader(partition))?;
        let answers = self
            .submit(partition, commands, None)
            .answers(n_messages, self.answer_max())
            .await;
        let (reason, may_pass) = match answers.first() {
            Some(Answer::Rejected(rejection)) => {
                (rejection.to_string(), rejection_code(rejection).1)
            }
            Some(Answer::Refused(refusal)) => (refusal.to_string(), refusal.is_retryable()),
            Some(Answer::Done { .. }) | None => {
                let replies = answers.iter().map_while(|it| match it {
                    Answer::Done { reply, .. } => Some(reply),
                    Answer::Rejected(_) | Answer::Refused(_) => None,
                });
                let answer = replies.clone().last().and_then(|reply| {
                    let Reply::Answered(message) = reply else {
                        return None;
                    };
                    Some(encode_relay_message(message))
                });
                return Ok(wire::RelayResponse {
                    arrived: replies.map(|_| 1).sum(),
                    answer,
                    backup_mark: handle.backup_mark().get(),
                    ..Default::default()
                });
            }
        };
        Err(if may_pass {
            ServerError::Unavailable { reason }
        } else {
            ServerError::Precondition { reason }
        })
    }
}

fn about(key: &CustomerKey) -> wire::RelayRequest {
    wire::RelayRequest {
        workspace: key.workspace.to_string(),
        customer_id: key.customer.to_string(),
        ..Default::default()
    }
}
