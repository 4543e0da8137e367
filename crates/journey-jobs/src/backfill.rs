//! Backfills new aggregates in the partitions that this node leads, one after the other.
//!
//! The archive is read backwards from behind the publish, and each customer is sent her events, the
//! newest first. She knows from which event on an aggregate counts, so a backfill that broke off
//! simply begins again.
//!
//! After a resize, a customer's earlier events are in the archives of lower partitions. A partition
//! that has lost slots therefore waits for the higher partitions, and then sends them these events.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use journey_archive::{Archive, ArchiveError};
use journey_consensus::MetadataState;
use journey_customer::profile::EarlierEvents;
use journey_model::Catalog;
use journey_node::archive::archive_of;
use journey_node::archive::backfill_delivery::Delivery;
use journey_node::archive::backfill_requests::BackfillRequest;
use journey_node::archive::moved::{n_founded_partitions, was_resized};
use journey_node::error::ServerError;
use journey_node::job::{Job, JobSpec, Next, Scope, next_change};
use journey_node::limits::{ADOPTION_TIMEOUT, RETRY_AFTER_BUSY};
use journey_node::node::Node;
use journey_node::work_budget::WorkKind;
use journey_partition::PartitionHandle;
use journey_proto::internal::BackfillOutcome;
use journey_types::{
    AggregateId, CatalogRevision, CustomerEvent, CustomerKey, Lsn, PartitionId, Sequence,
};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

/// Interval between checks for pending backfills, such as after a leader change or a failure.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// An archive that cannot be read waits for an operator, and every attempt is an error in the log.
const UNREADABLE_PAUSE: Duration = Duration::from_secs(60);
/// Customers of one submission: live events wait behind it.
const CUSTOMERS_PER_SUBMISSION_MAX: usize = 256;
/// Events times aggregates in one turn: a small part of what a turn may journal.
const FEEDS_PER_TURN_MAX: usize = 256;

/// Events of customers, of each the newest first.
type Unsent = VecDeque<(CustomerKey, Vec<(Sequence, CustomerEvent)>)>;

/// Backfills the new aggregates of a publish from the event archive.
#[derive(Clone)]
pub(crate) struct AggregateBackfill {
    node: Arc<Node>,
    changes: watch::Receiver<Arc<MetadataState>>,
    /// Partitions with an unreadable archive, and the time of their next attempt.
    paused: BTreeMap<u32, Instant>,
}

impl AggregateBackfill {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        Self {
            changes: node.metadata().watch(),
            node,
            paused: BTreeMap::new(),
        }
    }
}

impl Job for AggregateBackfill {
    fn spec(&self) -> JobSpec {
        JobSpec {
            scope: Scope::Leader,
            ..JobSpec::new("aggregate-backfill")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        self.paused.retain(|_, until| *until > Instant::now());
        let metadata = self.node.metadata().current();
        if BackfillRequest::all(&metadata).next().is_none() {
            return Next::After(POLL_INTERVAL);
        }
        drop(metadata);
        for handle in self.node.partitions().values() {
            let partition_id = handle.partition().get();
            if handle.leads()
                && partition_id < self.node.n_partitions()
                && !self.paused.contains_key(&partition_id)
                && let Err(error) = backfill_partition(&self.node, handle).await
            {
                tracing::debug!(partition_id, %error, "aggregate backfill postponed");
                if matches!(error, ServerError::Internal { .. }) {
                    self.paused
                        .insert(partition_id, Instant::now() + UNREADABLE_PAUSE);
                }
            }
        }
        Next::After(POLL_INTERVAL)
    }

    async fn changed(&mut self) {
        next_change(&mut self.changes).await;
    }
}

async fn backfill_partition(node: &Node, handle: &PartitionHandle) -> Result<(), ServerError> {
    let partition = handle.partition();
    let mut requests: Vec<_> = BackfillRequest::all(&node.metadata().current()).collect();
    requests.retain(|request| !request.is_done_in(partition));
    // A move that began before the request must end first. No further move starts.
    if requests.is_empty() || node.layout().is_moving() {
        return Ok(());
    }
    if was_resized(node) {
        handle.prove_leadership().await.map_err(later)?;
    }
    if !handle.moves().released.is_empty() {
        let higher = n_founded_partitions(node).max(partition.get() + 1)..node.n_partitions();
        requests.retain(|it| higher.clone().all(|id| it.is_done_in(PartitionId::new(id))));
    }
    // Totals come first: an event that a window already has would be added to it again.
    if !requests.iter().all(BackfillRequest::is_window_only) {
        requests.retain(|it| !it.is_window_only());
    }
    let Some(revision) = requests.iter().map(|it| it.revision).max() else {
        return Ok(());
    };
    // From there on events are counted as they come.
    let adopted = handle.wait_catalog(CatalogRevision::new(revision));
    let adopted = timeout(ADOPTION_TIMEOUT, adopted).await;
    if !matches!(adopted, Ok(Ok(()))) || node.catalog().revision.get() < revision {
        return Err(later("the publish is not in effect yet"));
    }
    if node.archives().are_kept() {
        requests.sort_by_key(|it| it.revision);
        let aggregates = requests.iter().flat_map(|request| {
            let revision = if request.is_window_only() {
                EarlierEvents::WINDOW_ONLY
            } else {
                CatalogRevision::new(request.revision)
            };
            request.aggregates.iter().map(move |id| (*id, revision))
        });
        let backfill = Backfill {
            node,
            handle,
            revision,
            aggregates: Arc::new(aggregates.collect()),
            left_out: BTreeSet::new(),
        };
        backfill.run(archive_of(node, handle, None).await?).await?;
    }
    for request in requests {
        request.note_done(node, partition).await?;
    }
    Ok(())
}

/// One pass over the archive of one partition.
struct Backfill<'a> {
    node: &'a Node,
    handle: &'a PartitionHandle,
    revision: u64,
    aggregates: Arc<BTreeMap<AggregateId, CatalogRevision>>,
    /// Customers that cannot take an event get no earlier one either.
    left_out: BTreeSet<CustomerKey>,
}

impl Backfill<'_> {
    async fn run(mut self, archive: Arc<Archive>) -> Result<(), ServerError> {
        let mut through = archive.end();
        loop {
            let (archive, aggregates) = (Arc::clone(&archive), Arc::clone(&self.aggregates));
            let catalog = self.node.catalog();
            let read = move || read_back(&archive, through, &catalog, &aggregates);
            let Some((before, unsent)) = self.node.archive_reader.read(read).await? else {
                break;
            };
            let mut by_owner = BTreeMap::<PartitionId, Unsent>::new();
            for it in unsent
                .into_iter()
                .filter(|it| !self.left_out.contains(&it.0))
            {
                let owner = self.node.partition_of(&it.0);
                by_owner.entry(owner).or_default().push_back(it);
            }
            for (owner, mut unsent) in by_owner {
                while !unsent.is_empty() {
                    let work = self.node.work_budget().begin(WorkKind::Archive);
                    self.send_some(owner, &mut unsent).await?;
                    work.rest().await;
                }
            }
            through = before;
        }
        if !self.left_out.is_empty() {
            tracing::warn!(
                partition_id = self.handle.partition().get(),
                n_customers = self.left_out.len(),
                "new aggregates lack earlier events of customers that are parked or too large"
            );
        }
        Ok(())
    }

    /// Sends one command each to the first customers; what is left of them queues up again.
    async fn send_some(
        &mut self,
        owner: PartitionId,
        unsent: &mut Unsent,
    ) -> Result<(), ServerError> {
        self.may_go_on()?;
        let n_events = (FEEDS_PER_TURN_MAX / self.aggregates.len().max(1)).max(1);
        let first = unsent.iter().take(CUSTOMERS_PER_SUBMISSION_MAX);
        let customers = first.map(|(customer, events)| {
            let newest = events.iter().take(n_events).cloned();
            (customer.clone(), newest.collect())
        });
        let delivery = Delivery {
            aggregates: Arc::clone(&self.aggregates),
            customers: customers.collect(),
        };
        let outcomes = if owner == self.handle.partition() {
            delivery.submit(self.handle).await?
        } else {
            delivery.send(self.node, owner).await.map_err(later)?
        };
        let sent: Unsent = unsent.drain(..outcomes.len()).collect();
        let mut is_busy = sent.is_empty();
        for ((customer, mut events), outcome) in sent.into_iter().zip(outcomes) {
            match outcome {
                BackfillOutcome::Counted => drop(events.drain(..n_events.min(events.len()))),
                BackfillOutcome::Skipped => {
                    self.left_out.insert(customer);
                    continue;
                }
                BackfillOutcome::Busy | BackfillOutcome::Unspecified => is_busy = true,
            }
            if !events.is_empty() {
                unsent.push_back((customer, events));
            }
        }
        if is_busy {
            sleep(RETRY_AFTER_BUSY).await;
        }
        Ok(())
    }

    fn may_go_on(&self) -> Result<(), ServerError> {
        // Customers may have forgotten it meanwhile, with all that this pass has sent them.
        let is_new_again = |it: BackfillRequest| {
            it.revision > self.revision
                && !it.is_window_only()
                && it
                    .aggregates
                    .iter()
                    .any(|id| self.aggregates.contains_key(id))
        };
        if BackfillRequest::all(&self.node.metadata().current()).any(is_new_again) {
            Err(later("an aggregate was republished"))
        } else {
            Ok(())
        }
    }
}

/// Where the page begins that ends with that entry, and what of it may feed the aggregates.
fn read_back(
    archive: &Archive,
    through: Lsn,
    catalog: &Catalog,
    aggregates: &BTreeMap<AggregateId, CatalogRevision>,
) -> Result<Option<(Lsn, Unsent)>, ArchiveError> {
    let Some(page) = archive.read_back(through)? else {
        return Ok(None);
    };
    let mut by_customer: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for archived in page.events()?.into_iter().rev() {
        let mut event = archived.event;
        let specs = catalog
            .within(&event.customer.workspace)
            .aggregates
            .get(&event.name);
        if specs.is_some_and(|specs| specs.iter().any(|spec| aggregates.contains_key(&spec.id))) {
            let events = by_customer.entry(event.customer.clone()).or_default();
            if let Some(member) = archived.sent_for {
                event.customer.customer = member;
            }
            events.push((archived.sequence, event));
        }
    }
    Ok(Some((page.from.lsn, by_customer.into_iter().collect())))
}

fn later(reason: impl ToString) -> ServerError {
    let reason = reason.to_string();
    ServerError::Unavailable { reason }
}
