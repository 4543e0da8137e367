//! Collects the archived events with certain names from all partitions.
//!
//! A user who edits a condition counts many times with the same events. A collection is therefore
//! kept for a while, and each count reads only the events that have arrived since the previous one.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use journey_expression::AggregateNeed;
use journey_node::error::{ServerError, internal};
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_types::{CustomerEvent, CustomerId, WorkspaceId};
use journey_wire::event_from_archive;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, timeout_at};
use tonic::Status;

use super::limits::{
    COLLECTING_MAX, COLLECTING_PER_CALL_MAX, COLLECTION_AGE_MAX, COLLECTION_LAG_MAX,
    COLLECTION_SIZE_BYTES_MAX, COLLECTIONS_MAX,
};

/// Events by the identifier that has received them.
pub(super) type EventsByCustomer = BTreeMap<CustomerId, Vec<CustomerEvent>>;

/// The latest collections of a node, newest first.
#[derive(Debug, Clone, Default)]
pub struct ArchivedEvents(Arc<Mutex<VecDeque<Collection>>>);

#[derive(Debug, PartialEq, Eq)]
struct Wanted {
    workspace: WorkspaceId,
    names: BTreeSet<String>,
    has_properties: bool,
}

#[derive(Debug)]
struct Collection {
    wanted: Wanted,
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
        let wanted = Wanted {
            workspace: workspace.clone(),
            names: needs.iter().map(|it| it.event.to_string()).collect(),
            has_properties: needs
                .iter()
                .any(|it| it.filter.is_some() || it.property.is_some()),
        };
        let deadline = Instant::now() + COLLECTING_PER_CALL_MAX;
        let mut all = timeout_at(deadline, self.0.lock())
            .await
            .map_err(|_| unfinished())?;
        let idx = all
            .iter()
            .position(|it| it.wanted == wanted)
            .unwrap_or_else(|| {
                all.truncate(COLLECTIONS_MAX - 1);
                all.push_front(self.start(wanted));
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
    fn start(&self, wanted: Wanted) -> Collection {
        let (all, started_at) = (Arc::downgrade(&self.0), Instant::now());
        tokio::spawn(async move {
            sleep(COLLECTION_AGE_MAX).await;
            if let Some(all) = all.upgrade() {
                all.lock().await.retain(|it| it.started_at > started_at);
            }
        });
        Collection {
            wanted,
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
    /// Reads to the end of each archive. It can be cancelled between two pages.
    async fn catch_up(&mut self, node: &Node) -> Result<(), Status> {
        let mut partition = 0;
        while partition < node.n_partitions() {
            if self.spent > COLLECTING_MAX || self.size_bytes > COLLECTION_SIZE_BYTES_MAX {
                self.events = Arc::default();
                // The events are gone, so the collection must never count as complete again.
                self.size_bytes = usize::MAX;
                let reason = "the event archive is too large to search for a preview; past events \
                              are counted when you publish a segment with this condition";
                let reason = reason.to_owned();
                return Err(ServerError::Precondition { reason }.into());
            }
            let request = wire::ReadArchiveRequest {
                workspace: self.wanted.workspace.to_string(),
                partition,
                after_index: self.indexes.get(&partition).copied().unwrap_or(0),
                names: self.wanted.names.iter().cloned().collect(),
                ..Default::default()
            };
            let scope = RequestScope::default();
            let page = Box::pin(crate::archive::reading::read(node, &scope, &request)).await?;
            let events = page.events.into_iter().filter_map(|it| it.event);
            let events: Result<Vec<_>, _> = events.map(event_from_archive).collect();
            for event in events.map_err(internal)? {
                self.add(event);
            }
            self.indexes.insert(partition, page.next_index);
            partition += u32::from(page.is_last);
        }
        Ok(())
    }

    fn add(&mut self, mut event: CustomerEvent) {
        if !self.wanted.has_properties {
            event.properties.clear();
        }
        let properties = event.properties.iter();
        let properties =
            properties.map(|(name, it)| size_of_val(it) + name.len() + it.size_bytes());
        // Lists and maps are about half full.
        self.size_bytes += 2 * (size_of::<CustomerEvent>() + properties.sum::<usize>());
        let customer = event.customer.customer.clone();
        let events = Arc::make_mut(&mut self.events).entry(customer);
        events.or_insert_with(|| Vec::with_capacity(1)).push(event);
    }
}

fn unfinished() -> ServerError {
    let reason = "the event archive is still being searched for past events; try again".to_owned();
    ServerError::Precondition { reason }
}
