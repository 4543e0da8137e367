//! Detects changes in customer behavior. It delays no event and stores nothing: each leader reads
//! its event archives, and a new leader learns again from its own.
//!
//! ```text
//!   archives of led partitions ─► Following ─► evidence ─┬─► sum on the coordinator ─► alerts
//!                                  that of other nodes ──┘
//! ```

mod following;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use journey_discovery::Evidence;
use journey_node::coordinator::SharedValue;
use journey_node::error::internal;
use journey_node::internal_client::InternalClient;
use journey_node::job::{Job, JobSpec, Next};
use journey_node::node::Node;
use journey_node::router::scope::peer_request;
use journey_node::routes::Leader;
use journey_proto::internal::Topic;
use journey_proto::v1 as wire;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tonic::{Response, Status};

use self::following::Following;
use crate::limits::CHANGES_KEPT_FOR;
use crate::parts::JobParts;

/// Periodically collects evidence from all leaders and updates the alerts.
#[derive(Clone)]
pub(crate) struct ChangeDetection {
    node: Arc<Node>,
    every: Duration,
    following: Following,
    evidence: SharedValue,
}

impl Job for ChangeDetection {
    fn spec(&self) -> JobSpec {
        JobSpec {
            start_delay: self.every,
            ..JobSpec::new("change-detection")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let node = Arc::clone(&self.node);
        if self.is_off() {
            return Next::Done;
        }
        let next = Instant::now() + self.every;
        let own = self.following.read_on(&node, next).await;
        node.watching.lock().own = own.clone();
        let compute = Box::pin(sum_evidence(&node, own));
        let (sum, _) = self.evidence.next(&BTreeSet::new(), compute).await;
        let judged = match sum {
            Ok(sum) => {
                let judged = tokio::task::spawn_blocking(move || judge(&node, sum)).await;
                judged.map_err(|error| internal(error).into())
            }
            Err(status) => Err(status),
        };
        if let Err(error) = judged {
            tracing::warn!(%error, "change detection scan failed");
        }
        Next::After(next.saturating_duration_since(Instant::now()))
    }
}

impl ChangeDetection {
    pub(crate) fn new(parts: &JobParts) -> Self {
        let job = Self {
            node: Arc::clone(&parts.node),
            every: parts.watch_every,
            evidence: parts.coordinator.value(Topic::Evidence, parts.watch_every),
            following: Following::default(),
        };
        job.node.watching.lock().is_off = job.is_off();
        job
    }

    fn is_off(&self) -> bool {
        self.every.is_zero() || !self.node.archives().are_kept()
    }
}

/// Adds the evidence of the other leaders to this node's.
async fn sum_evidence(
    node: &Node,
    own: wire::GetEvidenceResponse,
) -> Result<wire::GetEvidenceResponse, Status> {
    let mut answers = vec![own];
    answers.extend(of_others(node).await);
    let sum = tokio::task::spawn_blocking(move || {
        let (seen, all) = merge(answers);
        let evidence = all
            .into_iter()
            .filter_map(|(workspace, it)| Some((workspace, serde_json::to_vec(&it).ok()?.into())));
        wire::GetEvidenceResponse {
            partitions: seen.into_iter().collect(),
            evidence: evidence.collect(),
        }
    });
    Ok(sum.await.map_err(internal)?)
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
        let channel = node.channels().of(&leader).ok()?;
        let request = peer_request(wire::GetEvidenceRequest {}, &[]);
        let answer = InternalClient::new(node, channel)
            .get_evidence(request)
            .await;
        answer.ok().map(Response::into_inner)
    });
    join_all(asked).await.into_iter().flatten().collect()
}

/// Returns the partitions that the responses cover, and their evidence by workspace.
fn merge(answers: Vec<wire::GetEvidenceResponse>) -> (BTreeSet<u32>, BTreeMap<String, Evidence>) {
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
    (seen, all)
}

fn judge(node: &Node, sum: wire::GetEvidenceResponse) {
    let (seen, all) = merge(vec![sum]);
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
