//! Delivers cross-partition messages from any node: to one customer, or to many in one batch.

use futures::future::BoxFuture;
use journey_codec::{decode_relay_message, encode_relay_message};
use journey_customer::kernel::{RelayBody, RelayLane, RelayMessage, Reply};
use journey_partition::{Answer, PartitionHandle, Refusal};
use journey_proto::internal::node_service_client::NodeServiceClient;
use journey_proto::internal::{RelayBatchRequest, RelayBatchResponse, RelayRequest, RelayResponse};
use journey_types::{BackupMark, CustomerKey};
use prost::Message as _;
use tonic::Status;

use crate::convert::requested_customer;
use crate::error::{ServerError, internal};
use crate::limits::{FORWARD_ANSWER_SIZE_BYTES_MAX, LOOKUP_BACKLOG_MIN, RELAY_SIZE_BYTES_AT_ONCE};
use crate::node::Node;
use crate::refusals::rejection_code;
use crate::router::scope::{RequestScope, peer_request};
use crate::routes::Target;

/// One sender's encoded messages for one receiver, in order.
#[derive(Debug)]
pub struct Delivery(RelayRequest);

impl Delivery {
    /// Encodes as many of the messages as fit into a request. The receiver's partition accepts them
    /// once it has passed the backup mark.
    #[must_use]
    pub fn new(receiver: &CustomerKey, messages: &[RelayMessage], mark: BackupMark) -> Self {
        let mut size_bytes = 0;
        let encoded = messages.iter().map(encode_relay_message);
        let fitting = encoded.take_while(|message| {
            let has_room = size_bytes < RELAY_SIZE_BYTES_AT_ONCE;
            size_bytes += message.len();
            has_room
        });
        Self(RelayRequest {
            workspace: receiver.workspace.to_string(),
            customer_id: receiver.customer.to_string(),
            parcels: fitting.collect(),
            backup_mark: mark.get(),
            ..Default::default()
        })
    }

    /// The number of messages.
    #[must_use]
    pub const fn n_messages(&self) -> usize {
        self.0.parcels.len()
    }

    /// The encoded size.
    #[must_use]
    pub fn size_bytes(&self) -> usize {
        self.0.encoded_len()
    }
}

/// The result of a delivery.
#[derive(Debug)]
pub struct Arrival {
    /// How many of the messages have arrived; at least one.
    pub n_messages: usize,
    /// The backup mark that the receiver has passed.
    pub mark: BackupMark,
    /// The reply of an address record, which replaces the receipt.
    pub answer: Option<RelayMessage>,
}

impl Arrival {
    fn of(response: RelayResponse) -> Result<Self, ServerError> {
        let answer = response.answer.map(|bytes| decode_relay_message(&bytes));
        Ok(Self {
            n_messages: response.arrived as usize,
            mark: BackupMark::new(response.backup_mark),
            answer: answer.transpose().map_err(internal)?,
        })
    }
}

impl Node {
    /// Sends one request to a customer.
    ///
    /// # Errors
    /// As [`Self::deliver`].
    pub async fn ask(&self, key: &CustomerKey, body: RelayBody) -> Result<(), Status> {
        let message = RelayMessage::request(&key.customer, body);
        let delivery = Delivery::new(key, &[message], BackupMark::default());
        self.deliver(&delivery).await.map(drop)
    }

    /// Delivers messages to one customer.
    ///
    /// # Errors
    /// When the first message is rejected, or the leader is unavailable.
    pub async fn deliver(&self, delivery: &Delivery) -> Result<Arrival, Status> {
        let response = self.relay(&RequestScope::default(), &delivery.0).await?;
        Ok(Arrival::of(response)?)
    }

    /// Delivers messages to customers of one partition in one call. A result is `None` if the
    /// receiver accepted no message, or if its slot has moved. Use [`Self::deliver`] for such a
    /// delivery.
    ///
    /// # Errors
    /// When the partition is unavailable or overloaded.
    pub async fn deliver_batch(&self, batch: &[&Delivery]) -> Result<Vec<Option<Arrival>>, Status> {
        let deliveries = batch.iter().map(|it| it.0.clone()).collect();
        let (scope, request) = (RequestScope::default(), RelayBatchRequest { deliveries });
        let mut responses = self.relay_batch(&scope, &request).await?.arrivals;
        responses.resize_with(batch.len(), Default::default);
        let arrivals = responses.into_iter();
        let arrivals = arrivals.map(|it| (it.arrived > 0).then(|| Arrival::of(it)).transpose());
        Ok(arrivals.collect::<Result<_, _>>()?)
    }

    /// Carries a batch out on the leader of its first receiver's partition.
    pub fn relay_batch<'r>(
        &'r self,
        scope: &'r RequestScope,
        request: &'r RelayBatchRequest,
    ) -> BoxFuture<'r, Result<RelayBatchResponse, Status>> {
        Box::pin(self.read(scope, move || async move {
            let Some(first) = request.deliveries.first() else {
                return Ok(RelayBatchResponse::default());
            };
            let receiver = requested_customer(&first.workspace, &first.customer_id)?;
            let partition = self.partition_of(&receiver);
            match self.reader_of(scope, partition).await? {
                Target::Here(handle) => Ok(self.deliver_batch_here(&handle, request).await?),
                Target::There(leader) => {
                    let call = |channel| async move {
                        NodeServiceClient::new(channel)
                            .max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX)
                            .relay_batch(peer_request(request.clone(), &[]))
                            .await
                    };
                    self.forward(partition, leader, call).await
                }
            }
        }))
    }

    /// The customers of this node's partitions that have undelivered messages on a lane.
    pub fn relay_backlog(&self, lane: RelayLane) -> usize {
        self.partitions()
            .values()
            .map(|it| it.n_senders(lane))
            .sum()
    }

    /// Whether many addresses of this node's customers are not indexed yet. An import spreads over
    /// all partitions, so one node's backlog stands for the cluster's.
    pub fn is_address_index_behind(&self) -> bool {
        let partitions = self.partitions();
        partitions.values().any(|it| it.is_recovering_lookups())
            || self.relay_backlog(RelayLane::Lookups) >= LOOKUP_BACKLOG_MIN
    }

    /// Submits one delivery to its partition, which this node leads.
    pub(super) async fn deliver_here(
        &self,
        handle: &PartitionHandle,
        request: &RelayRequest,
    ) -> Result<RelayResponse, ServerError> {
        let answers = self.submit_deliveries(handle, &[request]).await?;
        response_to(&answers, handle.backup_mark())
    }

    /// Skips the receivers of other partitions: slots may have moved since the batch was formed.
    async fn deliver_batch_here(
        &self,
        handle: &PartitionHandle,
        request: &RelayBatchRequest,
    ) -> Result<RelayBatchResponse, ServerError> {
        let (mut positions, mut deliveries) = (Vec::new(), Vec::new());
        for (position, delivery) in request.deliveries.iter().enumerate() {
            let key = requested_customer(&delivery.workspace, &delivery.customer_id)?;
            if self.partition_of(&key) == handle.partition() {
                positions.push(position);
                deliveries.push(delivery);
            }
        }
        let answers = self.submit_deliveries(handle, &deliveries).await?;
        let mark = handle.backup_mark();
        if answers.iter().all(is_partition_unavailable) {
            response_to(&answers, mark)?;
        }
        let mut arrivals = vec![RelayResponse::default(); request.deliveries.len()];
        let mut answers = answers.as_slice();
        for (position, delivery) in positions.into_iter().zip(deliveries) {
            let own = answers.split_off(..delivery.parcels.len());
            arrivals[position] = response_to(own.unwrap_or_default(), mark).unwrap_or_default();
        }
        Ok(RelayBatchResponse { arrivals })
    }

    /// Returns one answer for each message.
    async fn submit_deliveries(
        &self,
        handle: &PartitionHandle,
        deliveries: &[&RelayRequest],
    ) -> Result<Vec<Answer>, ServerError> {
        let (partition, mut commands) = (handle.partition(), Vec::new());
        for delivery in deliveries {
            let key = requested_customer(&delivery.workspace, &delivery.customer_id)?;
            for bytes in &delivery.parcels {
                let message = decode_relay_message(bytes).map_err(internal)?;
                commands.push((key.clone(), message.into()));
            }
        }
        let mark = deliveries.iter().map(|it| it.backup_mark).max();
        let reached = handle.reach_mark(BackupMark::new(mark.unwrap_or_default()));
        reached.await.map_err(|_| self.not_leader(partition))?;
        let n_messages = commands.len();
        let submitted = self.submit(partition, commands, None);
        Ok(submitted.answers(n_messages, self.answer_max()).await)
    }
}

/// Whether the answer is a temporary failure that does not depend on the customer.
fn is_partition_unavailable(answer: &Answer) -> bool {
    matches!(answer, Answer::Refused(refusal) if refusal.is_retryable()
        && !matches!(refusal, Refusal::HotCustomer { .. } | Refusal::SlotMoving))
}

/// The response to one delivery. The messages before the first failure count as arrived.
fn response_to(answers: &[Answer], mark: BackupMark) -> Result<RelayResponse, ServerError> {
    let (reason, is_temporary) = match answers.first() {
        Some(Answer::Rejected(rejection)) => (rejection.to_string(), rejection_code(rejection).1),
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
            return Ok(RelayResponse {
                arrived: replies.map(|_| 1).sum(),
                answer,
                backup_mark: mark.get(),
                ..Default::default()
            });
        }
    };
    Err(if is_temporary {
        ServerError::Unavailable { reason }
    } else {
        ServerError::Precondition { reason }
    })
}
