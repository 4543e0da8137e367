//! Detects anomalies in customer behavior. It delays no event and stores only its alerts: each
//! leader reads its event archives, and a new leader learns again from its own.
//!
//! ```text
//!   archives of led partitions ─► Following ─► evidence ─┬─► sum on the coordinator ─► alerts
//!                                  that of other nodes ──┘
//! ```

mod alert_file;
mod following;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use journey_discovery::{Alerts, Evidence};
use journey_node::coordinator::SharedValue;
use journey_node::error::internal;
use journey_node::job::{Job, JobSpec, Next};
use journey_node::limits::EVIDENCE_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::router::scope::peer_request;
use journey_node::routes::Leader;
use journey_proto::internal::node_service_client::NodeServiceClient;
use journey_proto::internal::{GetEvidenceRequest, GetEvidenceResponse, Topic};
use journey_types::{SlotMap, TimeSpan, Timestamp};
use parking_lot::Mutex;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tonic::{Response, Status};

use self::alert_file::AlertFile;
use self::following::Following;
use crate::parts::JobParts;

/// Runs anomaly detection. Periodically collects evidence from all leaders and updates the alerts.
#[derive(Clone)]
pub(crate) struct ChangeDetection {
    node: Arc<Node>,
    every: Duration,
    following: Following,
    evidence: SharedValue,
    file: Arc<Mutex<AlertFile>>,
    /// The slot map at the last scan.
    slots: SlotMap,
    /// A time shortly after the last slot move. A customer who moves between two steps continues in
    /// the target, so the source counts a stall.
    moved_at: Option<Timestamp>,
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
            // Nothing would remove the alerts of a workspace that is deleted later.
            if let Err(error) = self.file.lock().write(&BTreeMap::new()) {
                tracing::warn!(%error, "the saved anomalies were not removed");
            }
            return Next::Done;
        }
        let next = Instant::now() + self.every;
        let own = self.following.read_on(&node, next).await;
        node.watching.lock().own = own.clone();
        let compute = Box::pin(sum_evidence(&node, own));
        let (sum, _) = self.evidence.next(&BTreeSet::new(), compute).await;
        self.note_slot_moves();
        let moved_at = self.moved_at;
        let judged = match sum {
            Ok(sum) => {
                let file = Arc::clone(&self.file);
                let judged = tokio::task::spawn_blocking(move || {
                    let alerts = judge(&node, sum, moved_at);
                    if let Err(error) = file.lock().write(&alerts) {
                        tracing::warn!(%error, "anomalies were not saved");
                    }
                });
                judged.await.map_err(|error| internal(error).into())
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
        let file = AlertFile::new(&parts.data_directory, &parts.keys);
        let saved = file.read().unwrap_or_default();
        let job = Self {
            node: Arc::clone(&parts.node),
            every: parts.watch_every,
            evidence: parts.coordinator.value(Topic::Evidence, parts.watch_every),
            following: Following::default(),
            file: Arc::new(Mutex::new(file)),
            slots: parts.node.layout().slots.clone(),
            moved_at: None,
        };
        let mut watching = parts.node.watching.lock();
        watching.is_off = job.is_off();
        // The metric has its value from the first scrape, so a restart does not resolve an alert.
        for (workspace, alerts) in saved.into_iter().filter(|_| !job.is_off()) {
            watching.workspaces.entry(workspace).or_default().alerts = alerts;
        }
        job
    }

    fn note_slot_moves(&mut self) {
        let layout = self.node.layout();
        if layout.slots != self.slots {
            self.slots = layout.slots.clone();
            // The evidence of other nodes can be two scans old.
            let margin = TimeSpan::from_duration(self.every.saturating_mul(2));
            self.moved_at = Some(self.node.now().plus(margin));
        }
    }

    fn is_off(&self) -> bool {
        self.every.is_zero() || !self.node.archives().are_kept()
    }
}

/// Adds the evidence of the other leaders to this node's.
async fn sum_evidence(
    node: &Node,
    own: GetEvidenceResponse,
) -> Result<GetEvidenceResponse, Status> {
    let mut answers = vec![own];
    answers.extend(of_others(node).await);
    let sum = tokio::task::spawn_blocking(move || {
        let (seen, all) = merge(answers);
        let evidence = all
            .into_iter()
            .filter_map(|(workspace, it)| Some((workspace, serde_json::to_vec(&it).ok()?.into())));
        GetEvidenceResponse {
            partitions: seen.into_iter().collect(),
            evidence: evidence.collect(),
        }
    });
    Ok(sum.await.map_err(internal)?)
}

/// Returns the evidence of the leaders that respond. Some partitions are a fair sample of all.
async fn of_others(node: &Node) -> Vec<GetEvidenceResponse> {
    let table = node.routes().table();
    let leaders: BTreeSet<_> = table.leaders.values().copied().collect();
    let others = leaders.into_iter().filter(|id| Some(*id) != table.own);
    let others = others.filter_map(|node| {
        let address = table.addresses.get(&node)?.clone();
        Some(Leader { node, address })
    });
    let asked = others.map(|leader| async move {
        let channel = node.channels().of(&leader).ok()?;
        let request = peer_request(GetEvidenceRequest {}, &[]);
        let answer = NodeServiceClient::new(channel)
            .max_decoding_message_size(EVIDENCE_SIZE_BYTES_MAX)
            .get_evidence(request)
            .await;
        answer.ok().map(Response::into_inner)
    });
    join_all(asked).await.into_iter().flatten().collect()
}

/// Returns the partitions that the responses cover, and their evidence by workspace.
fn merge(answers: Vec<GetEvidenceResponse>) -> (BTreeSet<u32>, BTreeMap<String, Evidence>) {
    let mut seen = BTreeSet::new();
    let mut all: BTreeMap<String, Evidence> = BTreeMap::new();
    for answer in answers {
        // For one scan, a former leader may still report its partition.
        if answer.partitions.iter().any(|it| seen.contains(it)) {
            continue;
        }
        let parts = answer.evidence.into_iter();
        let parts = parts.map(|(name, json)| Some((name, serde_json::from_slice(&json).ok()?)));
        // Another release may use a different format.
        if let Some(parts) = parts.collect::<Option<Vec<(String, Evidence)>>>() {
            seen.extend(answer.partitions);
            for (workspace, part) in parts {
                all.entry(workspace).or_default().add(part);
            }
        }
    }
    (seen, all)
}

/// Updates the node's alerts, and returns them for each workspace that has any.
fn judge(
    node: &Node,
    sum: GetEvidenceResponse,
    moved_at: Option<Timestamp>,
) -> BTreeMap<String, Alerts> {
    let (seen, mut all) = merge(vec![sum]);
    let (now, nothing) = (node.now(), Evidence::default());
    if let Some(moved_at) = moved_at {
        for evidence in all.values_mut() {
            evidence.ignore_stalls_until(moved_at, now);
        }
    }
    let is_complete = seen.len() as u64 >= u64::from(node.n_partitions());
    let mut changes: BTreeMap<_, _> = all.iter().map(|it| (it.0, it.1.changes(now))).collect();
    let mut watching = node.watching.lock();
    (watching.looked_at, watching.n_partitions_seen) = (Some(now), seen.len());
    for (workspace, evidence) in &all {
        let watched = watching.workspaces.entry(workspace.clone()).or_default();
        watched.usual_since = evidence.earliest();
        watched.has_learned = !evidence.is_learning(now);
        watched.alerts.merge(evidence.alerts.clone());
    }
    let mut kept = BTreeMap::new();
    watching.workspaces.retain(|workspace, watched| {
        let evidence = all.get(workspace);
        // The workspace was deleted, or its events have expired.
        if evidence.is_none() && is_complete {
            return false;
        }
        let found = changes.remove(workspace).unwrap_or_default();
        (watched.alerts).update(found, evidence.unwrap_or(&nothing), now);
        watched.alerts.expire(now);
        if !watched.alerts.all().is_empty() {
            kept.insert(workspace.clone(), watched.alerts.clone());
        }
        evidence.is_some() || kept.contains_key(workspace)
    });
    kept
}
