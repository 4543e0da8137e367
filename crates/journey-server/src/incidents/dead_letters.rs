//! Dead letters: listed, read, replayed, discarded.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_content::{Composition, MessageLinks, Rendered};
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::{DeadLetter, EffectBody, OutboxRow};
use journey_model::SERVICE_PURPOSE;
use journey_node::access::grant::Workspaces;
use journey_node::convert::{exact_text, id_text};
use journey_node::error::ServerError;
use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::router::route::Routed;
use journey_node::router::scope::RequestScope;
use journey_partition::PartitionHandle;
use journey_partition::core::limits::DEAD_LETTERS_SIZE_BYTES_MAX;
use journey_proto::v1 as wire;
use journey_proto::v1::dead_letter_service_client::{DeadLetterServiceClient, GET_DEAD_LETTER};
use journey_proto::v1::dead_letter_service_server::DeadLetterService;
use journey_transport::CallChannel;
use journey_types::{CustomerKey, PartitionId, WorkspaceId};
use journey_wire::{struct_from_map, timestamp_to_wire};
use tonic::{Request, Response, Status};

use super::{
    Filter, IncidentOperation, Listing, add_sum, carry_out, keep_first, list_page, parsed_id, sum,
    sums_elsewhere,
};
use crate::limits::STOPPED_QUEUES_SHOWN_MAX;

/// Implements `DeadLetterService`.
#[derive(Debug, Clone)]
pub(crate) struct DeadLetterApi {
    node: Arc<Node>,
}

/// The state of dead letters in all partitions of a request.
struct Sums {
    held: wire::SetAsideSum,
    stopped: Vec<wire::StoppedQueue>,
    /// The partitions of the other nodes that have no dead letter. A list saves one call for each.
    empty: BTreeSet<PartitionId>,
}

impl DeadLetterApi {
    pub(crate) const fn new(node: Arc<Node>) -> Self {
        Self { node }
    }

    /// The dead letter totals of local and remote partitions, and the stopped queues.
    async fn sums(&self, scope: &RequestScope) -> Result<Sums, Status> {
        // A slot move could bring dead letters to a partition after it was counted.
        let is_resizing = self.node.layout().resize.is_some();
        let scatter = self.node.scatter(scope).await?;
        let held = scatter.here.iter().map(|handle| handle.held().0);
        let mut held = sum(held, DEAD_LETTERS_SIZE_BYTES_MAX);
        let mut stopped = stopped_queues(&scatter.here).await;
        stopped.extend(missing_connectors(&self.node));
        let others = sums_elsewhere::<wire::ListDeadLettersResponse>(&self.node, &scatter).await?;
        let mut empty = BTreeSet::new();
        for (other, partitions) in others.into_iter().zip(scatter.there.values()) {
            if !is_resizing && other.held.is_some_and(|it| it.count == 0) {
                empty.extend(partitions);
            }
            add_sum(&mut held, other.held);
            stopped.extend(other.stopped_queues);
        }
        // The entry for a missing connector names journeys of all workspaces.
        stopped.retain(|queue| match WorkspaceId::new(&queue.workspace) {
            Ok(workspace) => scope.workspaces.admit(&workspace).is_ok(),
            Err(_) => scope.workspaces == Workspaces::All,
        });
        if !scope.is_forwarded && stopped.len() > STOPPED_QUEUES_SHOWN_MAX {
            let n_more = stopped.len() - STOPPED_QUEUES_SHOWN_MAX;
            stopped.truncate(STOPPED_QUEUES_SHOWN_MAX);
            stopped.push(wire::StoppedQueue {
                reason: format!("{n_more} more queues are stopped; check again after these resume"),
                ..Default::default()
            });
        }
        Ok(Sums {
            held,
            stopped,
            empty,
        })
    }

    async fn get_dead_letter_once(
        &self,
        scope: &RequestScope,
        request: &wire::GetDeadLetterRequest,
    ) -> Result<wire::GetDeadLetterResponse, Status> {
        let id = parsed_id(&self.node, &request.effect_id)
            .map_err(|reason| ServerError::invalid("effect_id", reason))?;
        scope.workspaces.admit(&id.customer.workspace)?;
        let partition = self.node.partition_of(&id.customer);
        let handle = match self
            .node
            .route(scope, partition, GET_DEAD_LETTER, || request.clone())
            .await?
        {
            Routed::Local(handle) => handle,
            Routed::Forwarded(response) => return Ok(response),
        };
        let state = handle.customer(&id.customer).map_err(ServerError::from)?;
        let letter = state.as_ref().and_then(|state| {
            let letter = state.incidents.dead_letters.get(&id.key());
            Some((
                state,
                letter.filter(|letter| letter.row.generation == id.generation)?,
            ))
        });
        let (state, letter) = letter.ok_or(ServerError::NotFound {
            kind: "dead letter",
            name: request.effect_id.clone(),
            hint: "it was replayed, discarded or expired, or never existed",
        })?;
        Ok(wire::GetDeadLetterResponse {
            dead_letter: Some(whole(&self.node, state, letter)),
        })
    }
}

impl Listing for wire::ListDeadLettersResponse {
    fn n(&self) -> usize {
        self.dead_letters.len()
    }

    fn add(&mut self, node: &Node, filter: &Filter, state: &CustomerState) {
        let letters = filter.dead_letters_of(state);
        self.dead_letters
            .extend(letters.map(|letter| summary(node, &state.key, letter)));
    }

    fn append(&mut self, page: Self) -> String {
        self.dead_letters.extend(page.dead_letters);
        page.next_page_token
    }

    fn deduplicate(&mut self) {
        keep_first(&mut self.dead_letters, |it| it.effect_id.clone());
    }

    async fn ask(
        channel: CallChannel,
        request: Request<wire::ListSetAsideRequest>,
    ) -> Result<Response<Self>, Status> {
        service(channel).list_dead_letters(request).await
    }
}

async fn stopped_queues(partitions: &[PartitionHandle]) -> Vec<wire::StoppedQueue> {
    let mut stopped = Vec::new();
    for handle in partitions {
        // A partition without its actor is shown by its own status.
        let Ok(status) = handle.status().await else {
            continue;
        };
        stopped.extend(status.stopped_queues.iter().map(|queue| {
            wire::StoppedQueue {
                workspace: queue.workspace.to_string(),
                destination: queue.destination.to_string(),
                partition: handle.partition().get(),
                since: Some(timestamp_to_wire(queue.since)),
                customer_id: queue
                    .customer
                    .as_ref()
                    .map_or(String::new(), ToString::to_string),
                reason: match queue.customer {
                    Some(_) => CUSTOMER_FULL.to_owned(),
                    None => PARTITION_FULL.to_owned(),
                },
            }
        }));
    }
    stopped
}

const PARTITION_FULL: &str =
    "the dead-letter budget of its partition is full; replay or discard some";
const CUSTOMER_FULL: &str =
    "this customer has reached the dead-letter limit; replay or discard some";

/// Calls that wait for connectors that are no longer configured on this node.
fn missing_connectors(node: &Node) -> impl Iterator<Item = wire::StoppedQueue> {
    let missing = node.missing_connectors().into_iter();
    missing.map(|(connector, journeys)| wire::StoppedQueue {
        destination: journey_types::Destination::Connector(connector).to_string(),
        reason: format!(
            "calls of {} wait: this node's configuration has no such connector; \
             configure it again, or publish versions that do not use it",
            journeys.join(", ")
        ),
        ..Default::default()
    })
}

fn service(channel: CallChannel) -> DeadLetterServiceClient<CallChannel> {
    DeadLetterServiceClient::new(channel).max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX)
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl DeadLetterService for DeadLetterApi {
    async fn list_dead_letters(
        &self,
        request: Request<wire::ListSetAsideRequest>,
    ) -> Result<Response<wire::ListDeadLettersResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let request = request.into_inner();
        let list = || async {
            let sums = self.sums(&scope).await?;
            let (page, next_page_token) =
                list_page(&self.node, &scope, &request, &sums.empty).await?;
            Ok(wire::ListDeadLettersResponse {
                next_page_token,
                held: Some(sums.held),
                stopped_queues: sums.stopped,
                ..page
            })
        };
        self.node.read(&scope, list).await.map(Response::new)
    }

    async fn get_dead_letter(
        &self,
        request: Request<wire::GetDeadLetterRequest>,
    ) -> Result<Response<wire::GetDeadLetterResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let request = request.into_inner();
        let read = self
            .node
            .read(&scope, || self.get_dead_letter_once(&scope, &request));
        read.await.map(Response::new)
    }

    async fn replay_dead_letters(
        &self,
        request: Request<wire::SetAsideRequest>,
    ) -> Result<Response<wire::SetAsideReport>, Status> {
        let even_withdrawn = request.get_ref().even_withdrawn;
        let replay = IncidentOperation::ReplayDeadLetters { even_withdrawn };
        carry_out(&self.node, replay, request).await
    }

    async fn discard_dead_letters(
        &self,
        request: Request<wire::SetAsideRequest>,
    ) -> Result<Response<wire::SetAsideReport>, Status> {
        carry_out(&self.node, IncidentOperation::DiscardDeadLetters, request).await
    }
}

fn summary(node: &Node, customer: &CustomerKey, letter: &DeadLetter) -> wire::DeadLetter {
    let row = &letter.row;
    let origin = node.origin_at(row.created_at);
    wire::DeadLetter {
        effect_id: id_text(origin, customer, row.generation, row.effect),
        kind: row.kind().to_owned(),
        destination: row.destination.to_string(),
        workspace: customer.workspace.to_string(),
        customer_id: customer.customer.to_string(),
        journey: row.journey.to_string(),
        version: row.version.get(),
        step: row.step.to_string(),
        instance: row.position.instance.get(),
        created_at: Some(timestamp_to_wire(row.created_at)),
        since: Some(timestamp_to_wire(letter.since)),
        reason: letter.reason.clone(),
        attempt_count: row.attempt,
        send_by: row.send_by.map(timestamp_to_wire),
        purpose: row.purpose.clone(),
        ..Default::default()
    }
}

/// The message as a replay would send it, with sample links: signed ones would let the reader change
/// the customer's consent.
fn shown_message(node: &Node, state: &CustomerState, row: &OutboxRow) -> Rendered {
    let catalog = node.catalog();
    let learned = node.learned_for(&state.key);
    let rendered = state.text_of(row, &catalog, node.cluster_key(), &learned, node.now());
    let Some((channel, rendered)) = row.destination.channel().zip(rendered) else {
        return Rendered::new();
    };
    catalog.within(&state.key.workspace).compose(Composition {
        channel,
        rendered: &rendered,
        links: Some(&MessageLinks::sample()),
        needs_unsubscribe: node.public_url().is_some() && row.purpose != SERVICE_PURPOSE,
    })
}

fn whole(node: &Node, state: &CustomerState, letter: &DeadLetter) -> wire::DeadLetter {
    let attempts = letter.row.attempts.iter();
    let attempts = attempts.map(|attempt| wire::DeliveryAttempt {
        number: attempt.number,
        at: Some(timestamp_to_wire(attempt.at)),
        worker: attempt.worker.clone(),
        failure: attempt.failure.clone().unwrap_or_default(),
    });
    let letter_to_wire = wire::DeadLetter {
        attempts: attempts.collect(),
        ..summary(node, &state.key, letter)
    };
    match &letter.row.body {
        EffectBody::Message(message) => wire::DeadLetter {
            why: message.why.clone(),
            content: message.content.to_string(),
            rendered: shown_message(node, state, &letter.row),
            ..letter_to_wire
        },
        EffectBody::Work(work) => wire::DeadLetter {
            input: Some(struct_from_map(&work.input)),
            input_json: exact_text(&work.input),
            ..letter_to_wire
        },
    }
}
