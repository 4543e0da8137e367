//! Reads the archives of the partitions that this node leads into their watches.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use journey_archive::{Archive, ArchiveError};
use journey_discovery::{Evidence, Watch};
use journey_node::node::Node;
use journey_proto::internal::GetEvidenceResponse;
use journey_types::{Lsn, PartitionId, Timestamp, WorkspaceId};
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::limits::{
    CACHE_BYTES_PER_WATCHED_PERSON, WATCH_LEARNS_SIZE_BYTES_MAX, WATCH_RELEARN_AT_ONCE_EVENTS_MAX,
    WATCH_RELEARN_INTERVAL, WATCHED_PEOPLE_MAX, WATCHED_WORKSPACES_MAX,
};

/// How far each archive is read.
#[derive(Debug, Clone, Default)]
pub(super) struct Following(BTreeMap<PartitionId, Arc<Mutex<Followed>>>);

#[derive(Debug)]
struct Followed {
    archive: Arc<Archive>,
    /// After an erasure, the counts are rebuilt so that they contain nothing of the customer. See
    /// [`may_relearn`] for when.
    n_erasure_passes: u64,
    started_at: Instant,
    /// The events that were read since then.
    n_events: usize,
    since: Timestamp,
    after: Lsn,
    /// Whether the archive was once read to its end.
    has_learned: bool,
    n_people_max: usize,
    watches: BTreeMap<WorkspaceId, Watch>,
}

impl Following {
    /// Returns the evidence of the archives that were read to their ends. The first read of an
    /// archive pauses at the deadline.
    pub(super) async fn read_on(&mut self, node: &Node, deadline: Instant) -> GetEvidenceResponse {
        self.follow_leaderships(node);
        let mut all: Vec<_> = self.0.iter().collect();
        all.sort_by_key(|(_, it)| !it.lock().has_learned);
        let mut answer = GetEvidenceResponse::default();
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
        let cache_bytes = node.work_budget().cache_bytes() / handles.len().max(1);
        let n_people_max = WATCHED_PEOPLE_MAX.min(cache_bytes / CACHE_BYTES_PER_WATCHED_PERSON);
        let mut before = std::mem::take(&mut self.0);
        let catalog = node.catalog();
        for (partition, archive) in led {
            let n_erasure_passes = archive.n_erasure_passes();
            let kept = before.remove(&partition).filter(|it| {
                let it = it.lock();
                // The saved alerts of a deleted workspace are removed only with its counts.
                let has_deleted = it
                    .watches
                    .keys()
                    .any(|id| catalog.deletions.contains_key(id));
                let is_due = has_deleted || may_relearn(it.n_events, it.started_at.elapsed());
                let must_relearn = is_due && it.n_erasure_passes != n_erasure_passes;
                !must_relearn && Arc::ptr_eq(&it.archive, &archive)
            });
            let anew = || Followed {
                since: (archive.newest_since(size_bytes)).max(node.now().minus(Watch::LOOKBACK)),
                archive,
                n_erasure_passes,
                started_at: Instant::now(),
                n_events: 0,
                after: Lsn::default(),
                has_learned: false,
                n_people_max,
                watches: BTreeMap::new(),
            };
            let followed = kept.unwrap_or_else(|| Arc::new(Mutex::new(anew())));
            self.0.insert(partition, followed);
        }
    }
}

/// Whether an erasure may discard counts of this many events and this age. The counts are only in
/// memory, so they can wait for a rebuild that many erasures share.
fn may_relearn(n_events: usize, age: Duration) -> bool {
    n_events <= WATCH_RELEARN_AT_ONCE_EVENTS_MAX || age >= WATCH_RELEARN_INTERVAL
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
        let events = page.events()?;
        self.n_events += events.len();
        for archived in events.iter().filter(|it| !it.is_raised) {
            let workspace = &archived.event.customer.workspace;
            if self.watches.len() < WATCHED_WORKSPACES_MAX || self.watches.contains_key(workspace) {
                let watch = self.watches.entry(workspace.clone());
                let watch = watch.or_insert_with(|| Watch::new(self.n_people_max));
                watch.observe(&archived.event, archived.received_at);
            }
        }
        self.after = page.to.lsn;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The events that a partition reads again in a day with an erasure in every minute.
    fn n_reread_in_a_day(n_events: usize) -> usize {
        let (mut age, mut n_reread) = (Duration::ZERO, 0);
        for _ in 0..24 * 60 {
            age += Duration::from_secs(60);
            if may_relearn(n_events, age) {
                (age, n_reread) = (Duration::ZERO, n_reread + n_events);
            }
        }
        n_reread
    }

    #[test]
    fn the_erasures_of_a_day_share_one_read_of_a_large_archive() {
        assert_eq!(n_reread_in_a_day(100), 24 * 60 * 100, "a small archive");
        for n_events in [100_000, 10_000_000] {
            assert_eq!(n_reread_in_a_day(n_events), n_events);
        }
    }
}
