//! The live event view: collects the events of all nodes, and the journeys that they triggered.

use std::collections::BTreeMap;
use std::future::ready;

use futures::FutureExt as _;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::scope::{FROM_PEER, peer_request};
use journey_proto::internal;
use journey_proto::v1 as wire;
use journey_types::{EventId, Fingerprint, SourceName, customer_hash};
use journey_wire::{customer_of, timestamp_from_wire};
use tonic::{Request, Status};

use super::nodes::{ask_all, own_id};
use crate::access::{caller_of, shown_token};
use crate::limits::{ENTRIES_LOOKBACK, ENTRIES_TIMEOUT, RECEIVED_EVENTS_TIMEOUT};

/// Whether another node forwarded the request. That node records the events.
pub(crate) fn is_from_peer<M>(node: &Node, request: &Request<M>) -> bool {
    request.metadata().contains_key(FROM_PEER)
        && (node
            .access()
            .is_open(shown_token(request.metadata()).is_some())
            || caller_of(request).is_of_node())
}

/// The sender of an ingest call, unless another node forwarded the call.
pub(crate) fn sender_of<M>(node: &Node, request: &Request<M>) -> Option<wire::Sender> {
    (!is_from_peer(node, request)).then(|| wire::Sender {
        kind: wire::SenderKind::Api.into(),
        name: caller_of(request).name.clone(),
        id: String::new(),
    })
}

/// Returns the events of all nodes after the cursor.
pub(super) async fn of_cluster(
    node: &Node,
    filter: wire::ReceivedEventFilter,
    rejected_only: bool,
    cursor: &str,
) -> Result<wire::TailEventsResponse, Status> {
    let mut positions = parse_cursor(cursor)?;
    let request_for = |id: u64| internal::ReadLiveRequest {
        filter: Some(filter.clone()),
        rejected_only,
        after: positions.get(&id).copied(),
    };
    let own = of_this_node(node, request_for(own_id(node).get())).boxed();
    let asked = ask_all(node, RECEIVED_EVENTS_TIMEOUT, own, |id, mut peer| {
        let request = peer_request(request_for(id.get()), &[]);
        async move { peer.read_live(request).await }.boxed()
    });
    let asked = asked.await?;
    let mut response = wire::TailEventsResponse {
        notes: asked.notes,
        ..Default::default()
    };
    for (id, answer) in asked.answers {
        positions.insert(id.get(), answer.position);
        response.events.extend(answer.events);
        response.skipped += answer.skipped;
    }
    let time = |it: &wire::ReceivedEvent| it.received_at.as_ref().map(timestamp_from_wire);
    response.events.sort_by_key(time);
    let positions = positions.iter().map(|(id, it)| format!("{id}.{it}"));
    response.cursor = positions.collect::<Vec<_>>().join("-");
    Ok(response)
}

/// The position of each node.
fn parse_cursor(cursor: &str) -> Result<BTreeMap<u64, u64>, ServerError> {
    let parse = |part: &str| -> Option<(u64, u64)> {
        let (id, position) = part.split_once('.')?;
        Some((id.parse().ok()?, position.parse().ok()?))
    };
    let positions: Option<_> = cursor.split_terminator('-').map(parse).collect();
    positions.ok_or_else(|| ServerError::invalid("cursor", "is not the cursor of a response"))
}

/// Returns the events that this node received.
pub(crate) async fn of_this_node(
    node: &Node,
    request: internal::ReadLiveRequest,
) -> Result<internal::ReadLiveResponse, Status> {
    let mut due = node.live_events().poll(&request, node.now())?;
    if let Some(filter) = &request.filter {
        add_journeys(node, &filter.workspace, &mut due.accepted).await?;
    }
    Ok(node.live_events().read(&request, due))
}

/// Fills in the journeys from the replicas of all nodes. Any replica of a partition knows them.
async fn add_journeys(
    node: &Node,
    workspace: &str,
    events: &mut BTreeMap<u64, wire::ReceivedEvent>,
) -> Result<(), Status> {
    let Some(first_at) = events.values().next().and_then(|it| it.received_at) else {
        return Ok(());
    };
    let keys: Vec<_> = events.values().map(|it| key_of(node, it)).collect();
    let fingerprints = keys
        .iter()
        .flatten()
        .map(|(it, _)| it.bytes().to_vec().into());
    let request = internal::FindEntriesRequest {
        workspace: workspace.to_owned(),
        events: fingerprints.collect(),
        since_ms: timestamp_from_wire(&first_at)
            .minus(ENTRIES_LOOKBACK)
            .unix_ms(),
    };
    let own = ready(Ok(node.live_events().entries().find(&request))).boxed();
    let asked = ask_all(node, ENTRIES_TIMEOUT, own, |_, mut peer| {
        let request = peer_request(request.clone(), &[]);
        async move { peer.find_entries(request).await }.boxed()
    });
    let asked = asked.await?;
    let is_incomplete = asked.answers.iter().any(|(_, it)| it.incomplete);
    // A forwarded event is decided in another partition, so only a full set of replicas will do.
    let has_all_replicas = node.partition_ids().all(|it| node.partition(it).is_some());
    let is_certain = !is_incomplete && (asked.notes.is_empty() || has_all_replicas);
    for (received, key) in events.values_mut().zip(keys) {
        if let Some((fingerprint, hash)) = key {
            let entries = asked.answers.iter().flat_map(|(_, it)| &it.entries);
            let caused = entries.filter(|it| {
                it.event[..] == fingerprint.bytes()[..]
                    && it.customer_hash.is_none_or(|it| it == hash)
            });
            received.journeys = caused.map(|it| it.journey.clone()).collect();
            received.journeys.sort();
            received.journeys.dedup();
        }
        received.journeys_unknown = received.journeys.is_empty() && !(is_certain && key.is_some());
    }
    Ok(())
}

/// The fingerprint of an event's id, and the hash of its customer.
fn key_of(node: &Node, received: &wire::ReceivedEvent) -> Option<(Fingerprint, u64)> {
    let (event, cluster_key) = (received.event.as_ref()?, node.cluster_key());
    let (source, id) = (
        SourceName::new(&event.source).ok()?,
        EventId::new(&event.id).ok()?,
    );
    let hash = customer_hash(cluster_key, &customer_of(event).ok()?);
    Some((Fingerprint::of(cluster_key, &source, &id), hash))
}
