//! Change as it happens. No event waits for it, and nothing is stored: leaders read their
//! archives behind the events, and a new one learns again from its own.
//!
//! ```text
//!   archives of led partitions ─► Following ─► evidence ─┬─► added on every node ─► alerts
//!                                  that of other nodes ──┘
//! ```

mod following;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use journey_discovery::Evidence;
use journey_node::changes::Watched;
use journey_node::convert::workspace_id;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::scope::{RequestScope, peer_request};
use journey_node::routes::Leader;
use journey_proto::v1 as wire;
use journey_proto::v1::discovery_service_client::DiscoveryServiceClient;
use journey_proto::v1::discovery_service_server::DiscoveryService;
use journey_wire::timestamp_to_wire;
use tokio::time::{Instant, sleep_until};
use tonic::{Request, Response, Status};

use self::following::Following;
use crate::limits::{CHANGES_KEPT_FOR, EVIDENCE_SIZE_BYTES_MAX};

/// The gRPC service.
#[derive(Debug, Clone)]
pub(crate) struct DiscoveryApi(pub(crate) Arc<Node>);

#[tonic::async_trait]
impl DiscoveryService for DiscoveryApi {
    async fn list_changes(
        &self,
        request: Request<wire::ListChangesRequest>,
    ) -> Result<Response<wire::ListChangesResponse>, Status> {
        let workspace = workspace_id(&request.get_ref().workspace)
            .map_err(|error| ServerError::invalid("workspace", error.to_string()))?;
        RequestScope::of(request.metadata())?
            .workspaces
            .admit(&workspace)?;
        let watching = self.0.watching.lock();
        if watching.is_off {
            let reason = "change detection is off on this node: its archive.watch-every or \
                 archive.retention is 0"
                .to_owned();
            return Err(ServerError::Precondition { reason }.into());
        }
        let nothing = Watched::default();
        let watched = watching.workspaces.get(workspace.as_str());
        let watched = watched.unwrap_or(&nothing);
        let n_seen = u32::try_from(watching.n_partitions_seen).unwrap_or(u32::MAX);
        Ok(Response::new(wire::ListChangesResponse {
            changes: watched.alerts.all().iter().map(Into::into).collect(),
            looked_at: watching.looked_at.map(timestamp_to_wire),
            usual_since: watched.usual_since.map(timestamp_to_wire),
            is_learning: !watched.has_learned,
            partitions_missing: self.0.n_partitions().saturating_sub(n_seen),
        }))
    }

    async fn get_evidence(
        &self,
        _: Request<wire::GetEvidenceRequest>,
    ) -> Result<Response<wire::GetEvidenceResponse>, Status> {
        Ok(Response::new(self.0.watching.lock().own.clone()))
    }
}

/// Looks so often, until the node stops; never where that is zero.
pub async fn watch_changes(node: Arc<Node>, every: Duration) {
    if every.is_zero() || !node.archives().are_kept() {
        node.watching.lock().is_off = true;
        return;
    }
    let looks = async {
        let mut following = Following::default();
        let mut next = Instant::now() + every;
        loop {
            sleep_until(next).await;
            next = Instant::now() + every;
            let own = following.read_on(&node, next).await;
            node.watching.lock().own = own.clone();
            let mut answers = vec![own];
            answers.extend(of_others(&node).await);
            let node = Arc::clone(&node);
            let judged = tokio::task::spawn_blocking(move || judge(&node, answers)).await;
            if let Err(error) = judged {
                tracing::warn!(%error, "change detection scan failed");
            }
        }
    };
    node.stopping().run_until_cancelled(looks).await;
}

/// Of those that answer: the customers of some partitions are a fair sample of all.
async fn of_others(node: &Node) -> Vec<wire::GetEvidenceResponse> {
    let table = node.routes().table();
    let leaders: BTreeSet<_> = table.leaders.values().copied().collect();
    let others = leaders.into_iter().filter(|id| Some(*id) != table.own);
    let others = others.filter_map(|node| {
        let address = table.addresses.get(&node)?.clone();
        Some(Leader { node, address })
    });
    let asked = others.map(|leader| async move {
        let answer = DiscoveryServiceClient::new(node.channels().of(&leader).ok()?)
            .max_decoding_message_size(EVIDENCE_SIZE_BYTES_MAX)
            .get_evidence(peer_request(wire::GetEvidenceRequest {}, &[]))
            .await;
        answer.ok().map(Response::into_inner)
    });
    join_all(asked).await.into_iter().flatten().collect()
}

fn judge(node: &Node, answers: Vec<wire::GetEvidenceResponse>) {
    let mut seen = BTreeSet::new();
    let mut all: BTreeMap<String, Evidence> = BTreeMap::new();
    for answer in answers {
        // For one look a former leader may still tell of its partition.
        if answer.partitions.iter().any(|it| seen.contains(it)) {
            continue;
        }
        let parts = answer.evidence.into_iter();
        let parts = parts.map(|(name, json)| Some((name, serde_json::from_slice(&json).ok()?)));
        // Another release may write it otherwise.
        if let Some(parts) = parts.collect::<Option<Vec<(String, Evidence)>>>() {
            seen.extend(answer.partitions);
            for (workspace, part) in parts {
                all.entry(workspace).or_default().add(part);
            }
        }
    }
    let now = node.now();
    let mut changes: BTreeMap<_, _> = all.iter().map(|it| (it.0, it.1.changes(now))).collect();
    let mut watching = node.watching.lock();
    (watching.looked_at, watching.n_partitions_seen) = (Some(now), seen.len());
    for (workspace, evidence) in &all {
        let watched = watching.workspaces.entry(workspace.clone()).or_default();
        watched.usual_since = evidence.earliest();
        watched.has_learned = !evidence.is_learning(now);
    }
    watching.workspaces.retain(|workspace, watched| {
        let found = changes.remove(workspace).unwrap_or_default();
        watched.alerts.update(found, now);
        watched.alerts.forget(now.minus(CHANGES_KEPT_FOR));
        all.contains_key(workspace) || !watched.alerts.all().is_empty()
    });
}
