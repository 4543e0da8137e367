//! Reads the archives of the partitions that this node leads into their watches.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_archive::{Archive, ArchiveError};
use journey_discovery::{Evidence, Watch};
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::{Lsn, PartitionId, Timestamp, WorkspaceId};
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::limits::{WATCH_LEARNS_SIZE_BYTES_MAX, WATCHED_PEOPLE_MAX, WATCHED_WORKSPACES_MAX};

/// How far each archive is read.
#[derive(Debug, Clone, Default)]
pub(super) struct Following(BTreeMap<PartitionId, Arc<Mutex<Followed>>>);

#[derive(Debug)]
struct Followed {
    archive: Arc<Archive>,
    /// After an erasure, the counts are rebuilt so that they contain nothing of the customer.
    n_erasure_passes: u64,
    since: Timestamp,
    after: Lsn,
    /// Whether the archive was once read to its end.
    has_learned: bool,
    watches: BTreeMap<WorkspaceId, Watch>,
}

impl Following {
    /// Returns the evidence of the archives that were read to their ends. The first read of an
    /// archive pauses at the deadline.
    pub(super) async fn read_on(
        &mut self,
        node: &Node,
        deadline: Instant,
    ) -> wire::GetEvidenceResponse {
        self.follow_leaderships(node);
        let mut all: Vec<_> = self.0.iter().collect();
        all.sort_by_key(|(_, it)| !it.lock().has_learned);
        let mut answer = wire::GetEvidenceResponse::default();
        let mut sums: BTreeMap<WorkspaceId, Evidence> = BTreeMap::new();
        for (partition, followed) in all {
            let now = node.now();
            if read_to_end(node, followed, deadline).await {
                answer.partitions.push(partition.get());
                for (workspace, watch) in &mut followed.lock().watches {
                    let sum = sums.entry(workspace.clone()).or_default();
                    sum.add(watch.evidence(now));
                }
            }
            tokio::task::yield_now().await;
        }
        for (workspace, mut sum) in sums {
            if let Some(watched) = node.watching.lock().workspaces.get(workspace.as_str()) {
                sum.alerts = watched.alerts.clone();
            }
            let json = serde_json::to_vec(&sum).expect("numbers and texts are JSON");
            answer.evidence.insert(workspace.to_string(), json.into());
        }
        answer
    }

    fn follow_leaderships(&mut self, node: &Node) {
        let handles = node.partitions();
        let led = handles.iter().filter(|(_, handle)| handle.leads());
        let led = led.filter_map(|(id, _)| Some((*id, node.archives().get(*id)?)));
        let led: Vec<_> = led
            .filter(|(_, archive)| node.routes().is_alone() || !archive.is_fetching())
            .collect();
        let size_bytes = WATCH_LEARNS_SIZE_BYTES_MAX / led.len().max(1) as u64;
        let mut before = std::mem::take(&mut self.0);
        for (partition, archive) in led {
            let n_erasure_passes = archive.n_erasure_passes();
            let kept = before.remove(&partition).filter(|it| {
                let it = it.lock();
                it.n_erasure_passes == n_erasure_passes && Arc::ptr_eq(&it.archive, &archive)
            });
            let anew = || Followed {
                since: (archive.newest_since(size_bytes)).max(node.now().minus(Watch::LOOKS_BACK)),
                archive,
                n_erasure_passes,
                after: Lsn::default(),
                has_learned: false,
                watches: BTreeMap::new(),
            };
            let followed = kept.unwrap_or_else(|| Arc::new(Mutex::new(anew())));
            self.0.insert(partition, followed);
        }
    }
}

/// Returns whether the archive was read to its current end. The reader logs any error.
async fn read_to_end(node: &Node, followed: &Arc<Mutex<Followed>>, deadline: Instant) -> bool {
    let (end, has_learned) = {
        let followed = followed.lock();
        (followed.archive.end(), followed.has_learned)
    };
    while followed.lock().after < end {
        if !has_learned && Instant::now() >= deadline {
            return false;
        }
        let followed = Arc::clone(followed);
        let page = move || followed.lock().read_page(end);
        if node.archive_reader.read(page).await.is_err() {
            return false;
        }
    }
    followed.lock().has_learned = true;
    true
}

impl Followed {
    fn read_page(&mut self, end: Lsn) -> Result<(), ArchiveError> {
        let Some(page) = self.archive.read(self.after, end, self.since)?.page else {
            self.after = end;
            return Ok(());
        };
        for archived in page.events()?.iter().filter(|it| !it.is_raised) {
            let workspace = &archived.event.customer.workspace;
            if self.watches.len() < WATCHED_WORKSPACES_MAX || self.watches.contains_key(workspace) {
                let watch = self.watches.entry(workspace.clone());
                let watch = watch.or_insert_with(|| Watch::new(WATCHED_PEOPLE_MAX));
                watch.take(&archived.event, archived.received_at);
            }
        }
        self.after = page.to.lsn;
        Ok(())
    }
}
