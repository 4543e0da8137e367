//! Collects the archived events that feed certain aggregates from all partitions.
//!
//! A user who edits a condition counts many times with the same events. A collection is therefore
//! kept for a while, and each count reads only the events that have arrived since the previous one.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use journey_codec::{decode_event, encode_event_in};
use journey_expression::AggregateNeed;
use journey_node::error::ServerError;
use journey_node::limits::RETRY_AFTER_DEFAULT;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::{CustomerEvent, CustomerId, WorkspaceId};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, timeout_at};
use tonic::Status;

use super::limits::{
    COLLECTED_EVENT_OVERHEAD_BYTES, COLLECTING_MAX, COLLECTING_PER_CALL_MAX, COLLECTION_AGE_MAX,
    COLLECTION_LAG_MAX, COLLECTION_PART_OF_CACHE, COLLECTION_SIZE_BYTES_MIN, COLLECTIONS_MAX,
    PARTITIONS_COLLECTED_AT_ONCE,
};
use crate::archive::reading::read_events;

/// Encoded events, by the identifier that has received them.
#[derive(Debug, Clone, Default)]
pub(super) struct EventsByCustomer(BTreeMap<CustomerId, Vec<Box<[u8]>>>);

impl EventsByCustomer {
    /// Decodes the events of one identifier.
    pub(super) fn of(&self, id: &CustomerId) -> impl Iterator<Item = CustomerEvent> {
        let encoded = self.0.get(id).into_iter().flatten();
        encoded.map(|bytes| decode_event(bytes).expect("this process has encoded the event"))
    }
}

/// The latest collections of a node, newest first.
#[derive(Debug, Clone, Default)]
pub struct ArchivedEvents(Arc<Mutex<VecDeque<Collection>>>);

#[derive(Debug)]
struct Collection {
    workspace: WorkspaceId,
    needs: Vec<AggregateNeed>,
    started_at: Instant,
    /// When it last reached the end of all archives.
    completed_at: Option<Instant>,
    /// The time spent on reading since then.
    spent: Duration,
    /// The index up to which each partition's archive is read.
    indexes: BTreeMap<u32, u64>,
    events: Arc<EventsByCustomer>,
    size_bytes: usize,
}

impl ArchivedEvents {
    /// All archived events that can feed these aggregates.
    pub(super) async fn collect(
        &self,
        node: &Node,
        workspace: &WorkspaceId,
        needs: &[AggregateNeed],
    ) -> Result<Arc<EventsByCustomer>, Status> {
        let deadline = Instant::now() + COLLECTING_PER_CALL_MAX;
        let mut all = timeout_at(deadline, self.0.lock())
            .await
            .map_err(|_| unfinished())?;
        let idx = all
            .iter()
            .position(|it| it.serves(workspace, needs))
            .unwrap_or_else(|| {
                all.truncate(COLLECTIONS_MAX - 1);
                all.push_front(self.start(workspace, needs));
                0
            });
        let collection = &mut all[idx];
        if collection
            .completed_at
            .is_none_or(|at| at.elapsed() > COLLECTION_LAG_MAX)
        {
            let started = Instant::now();
            let read = timeout_at(deadline, collection.catch_up(node)).await;
            collection.spent += started.elapsed();
            read.map_err(|_| unfinished())??;
            (collection.completed_at, collection.spent) = (Some(Instant::now()), Duration::ZERO);
        }
        Ok(Arc::clone(&collection.events))
    }

    /// Starts a collection. It holds personal data, so a timer removes it even if no call follows.
    fn start(&self, workspace: &WorkspaceId, needs: &[AggregateNeed]) -> Collection {
        let (all, started_at) = (Arc::downgrade(&self.0), Instant::now());
        tokio::spawn(async move {
            sleep(COLLECTION_AGE_MAX).await;
            if let Some(all) = all.upgrade() {
                all.lock().await.retain(|it| it.started_at > started_at);
            }
        });
        Collection {
            workspace: workspace.clone(),
            needs: needs.to_vec(),
            started_at,
            completed_at: None,
            spent: Duration::ZERO,
            indexes: BTreeMap::new(),
            events: Arc::default(),
            size_bytes: 0,
        }
    }
}

impl Collection {
    /// Whether the collection is for these aggregates. Their windows do not matter.
    fn serves(&self, workspace: &WorkspaceId, needs: &[AggregateNeed]) -> bool {
        let id = |need: &AggregateNeed| need.id;
        self.workspace == *workspace && self.needs.iter().map(id).eq(needs.iter().map(id))
    }

    /// Reads to the end of each archive. It can be cancelled between two pages.
    async fn catch_up(&mut self, node: &Node) -> Result<(), Status> {
        let size_bytes_max = node.work_budget().cache_bytes() / COLLECTION_PART_OF_CACHE;
        let size_bytes_max = size_bytes_max.max(COLLECTION_SIZE_BYTES_MIN);
        let mut unread: VecDeque<u32> = (0..node.n_partitions()).collect();
        while !unread.is_empty() {
            if self.spent > COLLECTING_MAX || self.size_bytes > size_bytes_max {
                self.events = Arc::default();
                // The events are gone, so the collection must never count as complete again.
                self.size_bytes = usize::MAX;
                let reason = "the event archive is too large to search for a preview; past events \
                              are counted when you publish a segment with this condition";
                let reason = reason.to_owned();
                return Err(ServerError::Precondition { reason }.into());
            }
            let n_reads = unread.len().min(PARTITIONS_COLLECTED_AT_ONCE);
            let partitions: Vec<u32> = unread.drain(..n_reads).collect();
            let reads = partitions.iter();
            let reads =
                reads.map(|partition| Box::pin(read_events(node, self.request(*partition))));
            let pages = try_join_all(reads).await?;
            for (partition, (events, page)) in partitions.into_iter().zip(pages) {
                self.add(events);
                self.indexes.insert(partition, page.next_index);
                if !page.is_last {
                    unread.push_front(partition);
                }
            }
        }
        Ok(())
    }

    /// The request for a partition's next page.
    fn request(&self, partition: u32) -> wire::ReadArchiveRequest {
        wire::ReadArchiveRequest {
            workspace: self.workspace.to_string(),
            partition,
            after_index: self.indexes.get(&partition).copied().unwrap_or(0),
            names: self.needs.iter().map(|it| it.event.to_string()).collect(),
            ..Default::default()
        }
    }

    /// Keeps the events that can pass the filter of an aggregate.
    fn add(&mut self, events: Vec<CustomerEvent>) {
        let reads_properties = |it: &AggregateNeed| it.filter.is_some() || it.property.is_some();
        let keeps_properties = self.needs.iter().any(reads_properties);
        let mut buffer = Vec::new();
        for mut event in events {
            let is_fed = |need: &AggregateNeed| {
                let filter = need.filter.as_ref();
                need.event == event.name && !filter.is_some_and(|it| it.excludes(&event))
            };
            if !self.needs.iter().any(is_fed) {
                continue;
            }
            if !keeps_properties {
                event.properties.clear();
            }
            buffer = encode_event_in(&event, buffer);
            self.size_bytes += buffer.len() + COLLECTED_EVENT_OVERHEAD_BYTES;
            let by_customer = &mut Arc::make_mut(&mut self.events).0;
            let own = by_customer.entry(event.customer.customer).or_default();
            own.push(buffer.as_slice().into());
        }
    }
}

/// The error that makes a client call again, which continues the collection.
fn unfinished() -> ServerError {
    ServerError::Overloaded {
        cause: "NODE_BUSY",
        subject: "archive".to_owned(),
        reason: "the event archive is still being searched for past events".to_owned(),
        retry_after: RETRY_AFTER_DEFAULT,
    }
}
