//! Tracks the opt-outs of one partition that the oldest backup may lack.
//!
//! A new leader scans its partition once, and later each slot that a resize moves to it. Otherwise
//! it rereads only the customers whose consent has changed. The reads block on the disk.

use std::collections::{BTreeMap, BTreeSet};

use journey_backup::OptOut;
use journey_customer::CustomerState;
use journey_partition::{PartitionError, PartitionHandle};
use journey_types::{ClusterKey, CustomerKey, Slot, SlotMap, Timestamp, slot_of};

/// Customers in one piece of the scan, after which the job rests.
const SCAN_PAGE_SIZE: usize = 1_024;

/// The opt-outs of a partition that this node leads.
#[derive(Debug, Clone, Default)]
pub(super) struct OptOuts {
    by_customer: BTreeMap<CustomerKey, Vec<OptOut>>,
    /// The slots that the partition serves.
    slots: BTreeSet<Slot>,
    /// The served slots that the scan has not finished.
    unscanned: BTreeSet<Slot>,
    /// The last customer that the scan has read.
    scanned_through: Option<(Slot, CustomerKey)>,
    /// Whether the opt-outs have changed since they were written.
    pub(super) is_dirty: bool,
}

impl OptOuts {
    pub(super) const fn slots(&self) -> &BTreeSet<Slot> {
        &self.slots
    }

    /// Whether the scan has finished, so that no opt-out is missing.
    pub(super) fn is_complete(&self) -> bool {
        self.unscanned.is_empty()
    }

    /// Starts to track the slots that the partition has gained. Returns `false` if it still awaits
    /// some of its slots.
    pub(super) fn serve(&mut self, handle: &PartitionHandle, owners: &SlotMap) -> bool {
        let (moves, mut has_all) = (handle.moves(), true);
        let ranges = owners.ranges_of(handle.partition());
        let numbers = ranges.flat_map(|range| range.first()..range.end());
        for slot in numbers.filter_map(Slot::new) {
            if moves.serves(slot) && self.slots.insert(slot) {
                self.unscanned.insert(slot);
            }
            has_all &= moves.serves(slot) || moves.has_left(slot);
        }
        has_all
    }

    /// Forgets the slots that have left. Must follow the reads, which miss their customers.
    pub(super) fn drop_moved(&mut self, handle: &PartitionHandle) {
        let (moves, n_slots) = (handle.moves(), self.slots.len());
        self.slots.retain(|slot| moves.serves(*slot));
        if self.slots.len() < n_slots {
            self.unscanned.retain(|slot| moves.serves(*slot));
            let is_served = |it: &OptOut| Slot::new(it.slot).is_some_and(|it| moves.serves(it));
            self.by_customer.retain(|_, all| all.iter().any(is_served));
        }
    }

    /// Scans one page of consecutive unscanned slots, if there are any. Customers without a turn
    /// since `oldest` are the same in all backups.
    pub(super) fn scan_page(
        &mut self,
        handle: &PartitionHandle,
        cluster_key: &ClusterKey,
        oldest: Timestamp,
    ) -> Result<(), PartitionError> {
        let Some(&first) = self.unscanned.first() else {
            return Ok(());
        };
        self.is_dirty = true;
        let mut scan = match self.scanned_through.take() {
            Some((slot, customer)) if slot == first => handle.scan(Some(&customer)),
            Some(_) | None => handle.scan_from(first),
        };
        for _ in 0..SCAN_PAGE_SIZE {
            let Some(customer) = scan.next().transpose()? else {
                self.unscanned.clear();
                return Ok(());
            };
            let slot = slot_of(cluster_key, customer.key());
            self.unscanned = self.unscanned.split_off(&slot);
            if !self.unscanned.contains(&slot) {
                return Ok(());
            }
            let state = unless_moved(customer.state())?.filter(|state| state.stamp >= oldest);
            self.set(slot, customer.key(), state.as_deref());
            self.scanned_through = Some((slot, customer.key().clone()));
        }
        Ok(())
    }

    /// Rereads the customers whose consent has changed. After an erasure, it rereads all listed
    /// customers, so that the erased ones leave the log.
    pub(super) fn follow(
        &mut self,
        handle: &PartitionHandle,
        cluster_key: &ClusterKey,
        is_after_erasure: bool,
    ) -> Result<(), PartitionError> {
        let mut changes = handle.take_consent_changes();
        if changes.has_overflowed {
            (self.scanned_through, self.unscanned) = (None, self.slots.clone());
        }
        if is_after_erasure {
            changes.customers.extend(self.by_customer.keys().cloned());
        }
        for key in &changes.customers {
            let slot = slot_of(cluster_key, key);
            if self.slots.contains(&slot) {
                self.set(slot, key, unless_moved(handle.customer(key))?.as_deref());
            }
        }
        Ok(())
    }

    /// Drops the opt-outs that every backup contains, and returns the others.
    pub(super) fn since(&mut self, oldest: Timestamp) -> Vec<OptOut> {
        let is_needed = |it: &OptOut| it.recorded_by_ms >= oldest.unix_ms();
        self.by_customer.retain(|_, all| all.iter().any(is_needed));
        self.by_customer.values().flatten().cloned().collect()
    }

    fn set(&mut self, slot: Slot, key: &CustomerKey, state: Option<&CustomerState>) {
        let state = state.filter(|it| !it.has_expired());
        let opt_outs = state.map(|it| explicit_opt_outs(slot, it));
        let opt_outs = opt_outs.unwrap_or_default();
        if opt_outs.is_empty() {
            self.is_dirty |= self.by_customer.remove(key).is_some();
        } else {
            self.by_customer.insert(key.clone(), opt_outs);
            self.is_dirty = true;
        }
    }
}

/// A customer whose slot has left counts as absent. The slot's new partition logs the customer.
fn unless_moved<T>(read: Result<Option<T>, PartitionError>) -> Result<Option<T>, PartitionError> {
    match read {
        Err(PartitionError::SlotMoving { .. }) => Ok(None),
        read => read,
    }
}

/// Implicit answers are left out, because the customer's next event repeats them.
fn explicit_opt_outs(slot: Slot, state: &CustomerState) -> Vec<OptOut> {
    let answers = state.contact.consents.iter();
    let opt_outs = answers.filter(|(scope, answer)| !scope.is_implicit && !answer.is_granted);
    // A backup from before a merge has each identifier as a customer of its own.
    let identifiers = || [&state.key.customer].into_iter().chain(state.identifiers());
    let logged = opt_outs.flat_map(|(scope, answer)| {
        identifiers().map(|customer| OptOut {
            slot: slot.get(),
            workspace: state.key.workspace.to_string(),
            customer: customer.to_string(),
            purpose: scope.purpose.clone(),
            channel: scope.channel.as_ref().map(ToString::to_string),
            answered_at_ms: answer.answered_at.unix_ms(),
            recorded_by_ms: state.stamp.unix_ms(),
        })
    });
    logged.collect()
}
