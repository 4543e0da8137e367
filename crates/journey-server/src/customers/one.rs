//! Reads one customer, locally if possible and otherwise by forwarding.

use std::ops::ControlFlow::{Break, Continue};
use std::sync::Arc;

use journey_customer::kernel::CustomerState;
use journey_node::convert::requested_customer;
use journey_node::error::ServerError;
use journey_node::router::scope::{RequestScope, peer_request};
use journey_node::routes::{Leader, Target};
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_types::{CustomerKey, PartitionId, slot_of};
use tonic::{Request, Response, Status};

use super::{CustomerApi, Service, service};

/// A request about one customer.
pub(super) trait AboutCustomer: Clone + Send + Sync {
    /// Its workspace and its id, and how fresh the answer must be.
    fn customer(&self) -> (&str, &str, Option<wire::ReadOptions>);

    /// Redirects the request to the merge target. Clears the read options, because their log index
    /// belongs to another partition.
    fn follow(&mut self, person: String);
}

macro_rules! about_customer {
    ($($request:ident)*) => {
        $(impl AboutCustomer for wire::$request {
            fn customer(&self) -> (&str, &str, Option<wire::ReadOptions>) {
                (&self.workspace, &self.customer_id, self.read)
            }

            fn follow(&mut self, person: String) {
                (self.customer_id, self.read) = (person, None);
            }
        })*
    };
}

about_customer! {
    GetCustomerRequest ListInstancesRequest GetTimelineRequest ExplainCustomerRequest
    ListMessagesRequest GetMessageRequest GetInboxRequest GetCustomerJourneyMapRequest
}

/// A customer's state, or the leader that has it.
enum CustomerLocation {
    Here(PartitionId, Arc<CustomerState>),
    There(PartitionId, Leader),
}

impl CustomerApi {
    /// Responds from the customer's local state, or forwards to the partition's leader.
    pub(super) async fn read_one<Q: AboutCustomer, A, F>(
        &self,
        request: Request<Q>,
        answer: impl Fn(&Q, PartitionId, Arc<CustomerState>) -> Result<A, ServerError>,
        ask: impl Fn(Service, Request<Q>) -> F,
    ) -> Result<Response<A>, Status>
    where
        F: Future<Output = Result<Response<A>, Status>>,
    {
        let mut scope = RequestScope::of(request.metadata())?;
        let mut request = request.into_inner();
        // An identifier can hold events at all times, so only the first attempt waits for them.
        let mut is_first = true;
        loop {
            let attempt = || async {
                match self.find(&scope, &request).await? {
                    CustomerLocation::Here(_, state)
                        if !state.is_person()
                            || (is_first && state.last_held_event().is_some()) =>
                    {
                        Ok(Continue(state.key.clone()))
                    }
                    CustomerLocation::Here(partition, state) => {
                        Ok(Break(answer(&request, partition, state)?))
                    }
                    CustomerLocation::There(partition, leader) => {
                        let call =
                            |channel| ask(service(channel), peer_request(request.clone(), &[]));
                        self.node.forward(partition, leader, call).await.map(Break)
                    }
                }
            };
            let merged = match self.node.read(&scope, attempt).await? {
                Break(answer) => return Ok(Response::new(answer)),
                Continue(merged) => merged,
            };
            is_first = false;
            request.follow(
                self.node
                    .person(&merged)
                    .await?
                    .state
                    .key
                    .customer
                    .to_string(),
            );
            scope = RequestScope::default();
        }
    }

    /// Returns the customer's local state or the leader to forward to.
    async fn find(
        &self,
        scope: &RequestScope,
        request: &impl AboutCustomer,
    ) -> Result<CustomerLocation, ServerError> {
        let (workspace, customer_id, options) = request.customer();
        let key = requested_customer(workspace, customer_id)?;
        scope.workspaces.admit(&key.workspace)?;
        let partition = self.node.partition_of(&key);
        let mut options = options.unwrap_or_default();
        if options.min_index > 0 && self.may_have_moved(&key) {
            // The index may belong to another partition's log. The leader has every earlier write.
            (options.min_index, options.linearizable) = (0, true);
        }
        let handle = match self.reader(scope, partition, options).await? {
            Target::Here(handle) => handle,
            Target::There(leader) => return Ok(CustomerLocation::There(partition, leader)),
        };
        wait_for_freshness(&handle, options).await?;
        let state = handle.customer(&key)?;
        let state = state.ok_or_else(|| ServerError::no_customer(&key))?;
        Ok(CustomerLocation::Here(partition, state))
    }

    /// Whether the customer's slot has left its first partition, or may do so now.
    fn may_have_moved(&self, key: &CustomerKey) -> bool {
        let (layout, slot) = (self.node.layout(), slot_of(self.node.cluster_key(), key));
        let metadata = self.node.metadata().current();
        let first = metadata
            .identity()
            .map(|it| slot.partition(it.n_partitions));
        layout.resize.is_some() || first != Some(layout.slots.partition_of(slot))
    }

    /// Selects the leader for a read, or a local replica if the read only requires a minimum index.
    async fn reader(
        &self,
        scope: &RequestScope,
        partition: PartitionId,
        options: wire::ReadOptions,
    ) -> Result<Target, ServerError> {
        let any_replica_will_do = options.min_index > 0 && !options.linearizable;
        if any_replica_will_do && let Some(handle) = self.node.partition(partition) {
            return Ok(Target::Here(handle));
        }
        self.node.reader_of(scope, partition).await
    }
}

/// Waits until the replica meets the read's consistency options.
async fn wait_for_freshness(
    handle: &PartitionHandle,
    options: wire::ReadOptions,
) -> Result<(), ServerError> {
    if options.linearizable {
        let proven = handle.prove_leadership().await;
        proven.map_err(|refusal| ServerError::Unavailable {
            reason: refusal.to_string(),
        })?;
    }
    if options.min_index > 0 {
        handle
            .wait_applied(journey_types::Lsn::new(options.min_index))
            .await
            .map_err(|_| ServerError::Unavailable {
                reason: "the partition became unavailable".to_owned(),
            })?;
    }
    Ok(())
}
