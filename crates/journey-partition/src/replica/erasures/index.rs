//! The erasure index: the customer of each erasure step, so that no pass has to read the others.
//!
//! ```text
//!   merased <step (8)> <slot (2)> <hash (8)>   no value; written when the step is applied
//!   mindexed                                   the step at which a scan last rebuilt the index (8)
//! ```
//!
//! `Control::n_erasures` numbers the steps without gaps. Snapshots and backups do not carry the
//! index, and earlier releases do not write it. In all these cases a step has no row. One scan then
//! lists every customer with a trace of an erasure under the current step.
//!
//! A customer who arrives with such a trace in a slot move counts as a new step. The rows of slots
//! that have left stay in the index, and match no customer.

use std::collections::BTreeMap;
use std::ops::Bound;

use journey_customer::identity::Erasure;
use journey_customer::kernel::CustomerState;
use journey_storage::keys::prefix_bounds;
use journey_storage::{Put, Scan};
use journey_types::{ClusterKey, CustomerKey, Slot, slot_of};

use super::{hash, is_pseudonymous, is_under_way};
use crate::error::PartitionError;
use crate::limits::SNAPSHOT_ROWS_MAX;
use crate::replica::rows::Rows;
use crate::replica::{CustomerScan, Replica, SharedReplica};

const STEPS: &[u8] = b"merased";
const SCANNED_AT: &[u8] = b"mindexed";

/// Identifies a customer's rows and its tombstone, without revealing the ID.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Entry {
    pub(super) slot: Slot,
    pub(super) hash: u64,
}

impl Entry {
    pub(super) fn of(key: &ClusterKey, customer: &CustomerKey) -> Self {
        Self {
            slot: slot_of(key, customer),
            hash: hash::of_customer(key, customer),
        }
    }

    /// The entry of the customer that a pseudonym stands for.
    pub(super) fn of_pseudonym(key: &ClusterKey, pseudonym: &CustomerKey) -> Option<Self> {
        hash::of_pseudonym(pseudonym).map(|hash| Self {
            slot: slot_of(key, pseudonym),
            hash,
        })
    }

    /// The entry of a customer or of its tombstone.
    fn of_state(key: &ClusterKey, state: &CustomerState) -> Self {
        let tombstone = Self::of_pseudonym(key, &state.key).filter(|_| is_pseudonymous(state));
        tombstone.unwrap_or_else(|| Self::of(key, &state.key))
    }

    fn put(self, step: u64) -> Put {
        let (slot, hash) = (self.slot.get().to_be_bytes(), self.hash.to_be_bytes());
        let key = [STEPS, &step.to_be_bytes(), &slot, &hash].concat();
        Put::set(key, Vec::new())
    }

    fn parse(key: &[u8]) -> Option<(u64, Self)> {
        let (step, rest) = key.strip_prefix(STEPS)?.split_first_chunk()?;
        let (slot, hash) = rest.split_first_chunk()?;
        let entry = Self {
            slot: Slot::new(u16::from_be_bytes(*slot))?,
            hash: u64::from_be_bytes(hash.try_into().ok()?),
        };
        Some((u64::from_be_bytes(*step), entry))
    }
}

/// The customers that changed in a range of steps.
#[derive(Debug)]
pub(super) struct Changes {
    /// The last step of each customer.
    pub(super) steps: BTreeMap<Entry, u64>,
    /// Whether some of the steps were not applied to these rows, and are known only from a scan.
    pub(super) is_scanned: bool,
}

impl Replica {
    /// Counts an erasure step and adds it to the index. The next checkpoint makes the row durable,
    /// and a replay writes the same row again.
    pub(in crate::replica) fn index_erasure_step(
        &mut self,
        customer: &CustomerKey,
    ) -> Result<(), PartitionError> {
        self.index_step(Entry::of(&self.cluster_key, customer))
    }

    /// Counts an imported customer as an erasure step, if it has a trace of an erasure.
    pub(in crate::replica) fn index_imported(
        &mut self,
        state: &CustomerState,
    ) -> Result<(), PartitionError> {
        if has_trace(state) {
            self.index_step(Entry::of_state(&self.cluster_key, state))
        } else {
            Ok(())
        }
    }

    fn index_step(&mut self, entry: Entry) -> Result<(), PartitionError> {
        self.control.n_erasures += 1;
        self.rows.put(&[entry.put(self.control.n_erasures)])
    }
}

/// Returns the steps after `after`, at least up to `through`. Rebuilds an incomplete index.
pub(super) fn changes(
    replica: &SharedReplica,
    rows: &Rows,
    after: u64,
    through: u64,
) -> Result<Changes, PartitionError> {
    read(rows, after, through)?.map_or_else(|| rebuild(replica, rows, through), Ok)
}

/// Reads the steps after `after`, or returns `None` if a step up to `through` has no row.
fn read(rows: &Rows, after: u64, through: u64) -> Result<Option<Changes>, PartitionError> {
    let failed = rows.failed("reading the erasure index");
    let scanned_at = rows.tree().get(SCANNED_AT).map_err(&failed)?;
    let scanned_at = scanned_at.and_then(|row| row.try_into().ok());
    let scanned_at = scanned_at.map_or(0, u64::from_be_bytes);
    let start = Bound::Included([STEPS, &(after + 1).to_be_bytes()].concat());
    let (mut steps, mut complete_through) = (BTreeMap::new(), after.max(scanned_at));
    for row in Scan::new(rows.tree(), start, prefix_bounds(STEPS).1) {
        let (key, _) = row.map_err(&failed)?;
        // A malformed row counts as missing.
        if let Some((step, entry)) = Entry::parse(&key) {
            complete_through += u64::from(step == complete_through + 1);
            steps.insert(entry, step);
        }
    }
    Ok((complete_through >= through).then_some(Changes {
        steps,
        is_scanned: scanned_at > after,
    }))
}

/// Decodes every customer, and indexes those with a trace of an erasure under `step`. The replica
/// must have applied that step.
fn rebuild(replica: &SharedReplica, rows: &Rows, step: u64) -> Result<Changes, PartitionError> {
    let key = replica.lock().cluster_key;
    let mut steps = BTreeMap::new();
    for customer in CustomerScan::after(replica, None).with_arriving() {
        if let Some(state) = customer?.state()?.filter(|it| has_trace(it)) {
            steps.insert(Entry::of_state(&key, &state), step);
        }
    }
    let mut entries = steps.keys().peekable();
    while entries.peek().is_some() {
        let page = entries.by_ref().take(SNAPSHOT_ROWS_MAX);
        rows.put(Vec::from_iter(page.map(|entry| entry.put(step))))?;
    }
    rows.flush()?;
    rows.put(&[Put::set(SCANNED_AT, step.to_be_bytes())])?;
    Ok(Changes {
        steps,
        is_scanned: true,
    })
}

fn has_trace(state: &CustomerState) -> bool {
    let identity = &state.identity;
    identity.erasure != Erasure::default()
        || identity.is_pseudonymized
        || !identity.disowned.is_empty()
        || is_under_way(state)
}
