//! One pass backwards over the archive of a partition, which sends each customer its events.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use journey_archive::{Archive, ArchiveError, ArchivedEvent};
use journey_customer::messaging::{is_lift, is_suppression_cause};
use journey_model::Catalog;
use journey_node::archive::backfill_delivery::{BackfillTarget, Delivery};
use journey_node::archive::backfill_requests::BackfillRequest;
use journey_node::archive::upgrade_backfill::UpgradeStep;
use journey_node::error::ServerError;
use journey_node::limits::RETRY_AFTER_BUSY;
use journey_node::node::Node;
use journey_node::work_budget::WorkKind;
use journey_partition::PartitionHandle;
use journey_proto::internal::BackfillOutcome;
use journey_types::{CustomerEvent, CustomerKey, Lsn, PartitionId, Sequence, Timestamp, Value};
use tokio::time::sleep;

use crate::customer_pass::postponed;

/// Customers of one submission: live events wait behind it.
const CUSTOMERS_PER_SUBMISSION_MAX: usize = 256;
/// Events times aggregates in one turn: a small part of what a turn may journal.
const FEEDS_PER_TURN_MAX: usize = 256;
/// Memory of the events that a pass collects before it sends them. A customer gets one turn for all
/// of its collected events.
const COLLECTED_SIZE_BYTES_MAX: usize = 16 << 20;
/// Divisor of the customer cache that gives a lower limit for a node with little memory.
const COLLECTED_PART_OF_CACHE: usize = 32;
/// Estimated memory of a collected event beyond the values of its properties.
const EVENT_OVERHEAD_BYTES: usize = 1024;
/// Archived `suppression_lifted` events that a pass keeps in memory: a few megabytes. Beyond that,
/// only the customers' timelines show lifts.
const LIFTS_MAX: usize = 10_000;

/// The events of one customer, the newest first.
type Events = Vec<(Sequence, CustomerEvent)>;
/// Customers with their events.
pub(crate) type Unsent = VecDeque<(CustomerKey, Events)>;

/// A backfill's pass over one partition.
pub(crate) struct Pass<'a> {
    node: &'a Node,
    handle: &'a PartitionHandle,
    target: BackfillTarget,
    /// The newest publish that the pass serves.
    revision: u64,
    /// Customers that cannot take an event get no earlier one either.
    left_out: BTreeSet<CustomerKey>,
    /// The lifts that the pass has read. They accompany the earlier reports of their customers.
    lifts: BTreeMap<CustomerKey, Events>,
    n_lifts: usize,
}

impl<'a> Pass<'a> {
    pub(crate) const fn new(
        node: &'a Node,
        handle: &'a PartitionHandle,
        target: BackfillTarget,
        revision: u64,
    ) -> Self {
        Self {
            node,
            handle,
            target,
            revision,
            left_out: BTreeSet::new(),
            lifts: BTreeMap::new(),
            n_lifts: 0,
        }
    }

    /// Sends the archived events that the target needs, and that were received before a time.
    pub(crate) async fn send_archive(
        &mut self,
        archive: Arc<Archive>,
        received_before: Timestamp,
    ) -> Result<(), ServerError> {
        let size_bytes_max = self.node.work_budget().cache_bytes() / COLLECTED_PART_OF_CACHE;
        let size_bytes_max = size_bytes_max.min(COLLECTED_SIZE_BYTES_MAX);
        let (mut collected, mut size_bytes) = (BTreeMap::<CustomerKey, Events>::new(), 0);
        let mut through = archive.end();
        while let Some((before, events)) = self.read(&archive, through, received_before).await? {
            for mut archived in events.into_iter().rev() {
                let values = archived.event.properties.values().map(Value::size_bytes);
                size_bytes += EVENT_OVERHEAD_BYTES + values.sum::<usize>();
                let events = collected.entry(archived.event.customer.clone());
                if let Some(member) = archived.sent_for {
                    archived.event.customer.customer = member;
                }
                let events = events.or_insert_with(|| Vec::with_capacity(1));
                events.push((archived.sequence, archived.event));
            }
            if size_bytes >= size_bytes_max {
                self.send(std::mem::take(&mut collected).into_iter().collect())
                    .await?;
                size_bytes = 0;
            }
            through = before;
        }
        self.send(collected.into_iter().collect()).await?;
        if !self.left_out.is_empty() {
            tracing::warn!(
                partition_id = self.handle.partition().get(),
                n_customers = self.left_out.len(),
                "a backfill lacks earlier events of customers that are parked or too large"
            );
        }
        Ok(())
    }

    async fn read(
        &self,
        archive: &Arc<Archive>,
        through: Lsn,
        received_before: Timestamp,
    ) -> Result<Option<(Lsn, Vec<ArchivedEvent>)>, ServerError> {
        let (archive, target) = (Arc::clone(archive), self.target.clone());
        let (catalog, reader) = (self.node.catalog(), &self.node.archive_reader);
        let read = move || read_back(&archive, through, received_before, &catalog, &target);
        match self.target {
            BackfillTarget::Aggregates(_) => reader.query(read).await,
            BackfillTarget::Upgrade(_) => reader.read(read).await,
        }
    }

    /// Sends events to their customers, in whichever partition those are now.
    pub(crate) async fn send(&mut self, unsent: Unsent) -> Result<(), ServerError> {
        let mut by_owner = BTreeMap::<PartitionId, Unsent>::new();
        for (customer, events) in unsent {
            if !self.left_out.contains(&customer) {
                let events = self.with_lifts(&customer, events);
                let owner = self.node.partition_of(&customer);
                by_owner
                    .entry(owner)
                    .or_default()
                    .push_back((customer, events));
            }
        }
        let kind = match self.target {
            BackfillTarget::Aggregates(_) => WorkKind::Query,
            BackfillTarget::Upgrade(_) => WorkKind::Archive,
        };
        for (owner, mut unsent) in by_owner {
            while !unsent.is_empty() {
                let work = self.node.work_budget().begin(kind);
                self.send_some(owner, &mut unsent).await?;
                work.rest().await;
            }
        }
        Ok(())
    }

    /// Puts a customer's later lifts before its reports, and keeps the new ones for earlier pages.
    fn with_lifts(&mut self, customer: &CustomerKey, events: Events) -> Events {
        if !matches!(
            self.target,
            BackfillTarget::Upgrade(UpgradeStep::Suppressions)
        ) {
            return events;
        }
        let mut all = self.lifts.get(customer).cloned().unwrap_or_default();
        for entry in &events {
            if is_lift(&entry.1) && self.n_lifts < LIFTS_MAX {
                self.n_lifts += 1;
                self.lifts
                    .entry(customer.clone())
                    .or_default()
                    .push(entry.clone());
            }
        }
        all.extend(events);
        all
    }

    /// Sends one command each to the first customers; what is left of them queues up again.
    async fn send_some(
        &mut self,
        owner: PartitionId,
        unsent: &mut Unsent,
    ) -> Result<(), ServerError> {
        self.may_go_on()?;
        let n_events = match &self.target {
            BackfillTarget::Aggregates(all) => (FEEDS_PER_TURN_MAX / all.len().max(1)).max(1),
            BackfillTarget::Upgrade(_) => FEEDS_PER_TURN_MAX,
        };
        let first = unsent.iter().take(CUSTOMERS_PER_SUBMISSION_MAX);
        let customers = first.map(|(customer, events)| {
            let newest = events.iter().take(n_events).cloned();
            (customer.clone(), newest.collect())
        });
        let delivery = Delivery {
            target: self.target.clone(),
            customers: customers.collect(),
        };
        let outcomes = if owner == self.handle.partition() {
            delivery.submit(self.handle, self.node.now()).await?
        } else {
            delivery.send(self.node, owner).await.map_err(postponed)?
        };
        let sent: Unsent = unsent.drain(..outcomes.len()).collect();
        let mut is_busy = sent.is_empty();
        for ((customer, mut events), outcome) in sent.into_iter().zip(outcomes) {
            match outcome {
                BackfillOutcome::Counted if events.len() <= n_events => continue,
                BackfillOutcome::Counted => drop(events.drain(..n_events)),
                BackfillOutcome::Skipped => {
                    self.left_out.insert(customer);
                    continue;
                }
                BackfillOutcome::Busy | BackfillOutcome::Unspecified => is_busy = true,
            }
            unsent.push_back((customer, events));
        }
        if is_busy {
            sleep(RETRY_AFTER_BUSY).await;
        }
        Ok(())
    }

    fn may_go_on(&self) -> Result<(), ServerError> {
        let BackfillTarget::Aggregates(aggregates) = &self.target else {
            return Ok(());
        };
        // Customers may have forgotten it meanwhile, with all that this pass has sent them.
        let is_new_again = |request: BackfillRequest| {
            request.revision > self.revision
                && !request.is_window_only()
                && request
                    .aggregates
                    .iter()
                    .any(|id| aggregates.contains_key(id))
        };
        if BackfillRequest::all(&self.node.metadata().current()).any(is_new_again) {
            Err(postponed("an aggregate was republished"))
        } else {
            Ok(())
        }
    }
}

/// Where the page begins that ends with that entry, and its events that the target needs.
fn read_back(
    archive: &Archive,
    through: Lsn,
    received_before: Timestamp,
    catalog: &Catalog,
    target: &BackfillTarget,
) -> Result<Option<(Lsn, Vec<ArchivedEvent>)>, ArchiveError> {
    let Some(page) = archive.read_back(through)? else {
        return Ok(None);
    };
    let mut events = match target {
        BackfillTarget::Aggregates(aggregates) => {
            let catalogs = catalog.by_workspace.values().map(|own| &**own);
            let specs = catalogs
                .chain([catalog])
                .flat_map(|own| own.aggregates.values().flatten());
            let specs = specs.filter(|spec| aggregates.contains_key(&spec.id));
            let names: BTreeSet<&str> = specs.map(|spec| spec.event.as_str()).collect();
            page.events_named(|name| names.contains(name))?
        }
        BackfillTarget::Upgrade(_) => page.events()?,
    };
    events.retain(|it| it.received_at < received_before && needs(target, catalog, &it.event));
    Ok(Some((page.from.lsn, events)))
}

fn needs(target: &BackfillTarget, catalog: &Catalog, event: &CustomerEvent) -> bool {
    match target {
        BackfillTarget::Aggregates(aggregates) => {
            let own = catalog.within(&event.customer.workspace);
            let mut specs = own.aggregates.get(&event.name).into_iter().flatten();
            specs.any(|spec| {
                aggregates.contains_key(&spec.id)
                    && !spec.filter.as_ref().is_some_and(|it| it.excludes(event))
            })
        }
        BackfillTarget::Upgrade(UpgradeStep::Suppressions) => {
            is_suppression_cause(event) || is_lift(event)
        }
        BackfillTarget::Upgrade(UpgradeStep::Summaries) => true,
    }
}
