//! Tracks the entries of one partition that the oldest backup may lack.
//!
//! A new leader scans its partition once, and later each slot that a resize moves to it. Otherwise
//! it rereads only the customers whose consent has changed. The reads block on the disk.

use std::collections::{BTreeMap, BTreeSet};

use journey_backup::{Change, ChangeKind, OptOut};
use journey_customer::kernel::CustomerState;
use journey_partition::{PartitionError, PartitionHandle};
use journey_types::{ClusterKey, CustomerKey, Slot, SlotMap, Timestamp, slot_of};

/// Customers in one piece of the scan, after which the job rests.
const SCAN_PAGE_SIZE: usize = 1_024;

/// The opt-outs of a partition that this node leads.
#[derive(Debug, Clone, Default)]
pub(super) struct OptOuts {
    /// An erased customer is listed by pseudonym.
    by_customer: BTreeMap<CustomerKey, Entries>,
    /// The slots that the partition serves.
    slots: BTreeSet<Slot>,
    /// The served slots that the scan has not finished.
    unscanned: BTreeSet<Slot>,
    /// The last customer that the scan has read.
    scanned_through: Option<(Slot, CustomerKey)>,
    /// Whether the opt-outs have changed since they were written.
    pub(super) is_dirty: bool,
}

/// The entries of one customer or address record.
#[derive(Debug, Clone)]
struct Entries {
    slot: Slot,
    recorded_by: Timestamp,
    opt_outs: Vec<OptOut>,
    changes: Vec<Change>,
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
            self.by_customer.retain(|_, it| moves.serves(it.slot));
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
            self.set(cluster_key, customer.key(), state.as_deref());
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
            let named = self
                .by_customer
                .keys()
                .filter(|it| !it.customer.is_pseudonym());
            changes.customers.extend(named.cloned());
        }
        let lifted = changes.unrestricted.into_iter();
        (changes.customers).extend(lifted.filter(|it| self.by_customer.contains_key(it)));
        for key in &changes.customers {
            if self.slots.contains(&slot_of(cluster_key, key)) {
                let state = unless_moved(handle.customer(key))?;
                // The customer may have been readmitted.
                self.is_dirty |= self
                    .by_customer
                    .remove(&key.pseudonym(cluster_key))
                    .is_some();
                self.set(cluster_key, key, state.as_deref());
            }
        }
        Ok(())
    }

    /// Drops the entries that every backup contains, and returns the others.
    pub(super) fn since(&mut self, oldest: Timestamp) -> (Vec<OptOut>, Vec<Change>) {
        self.by_customer.retain(|_, it| it.recorded_by >= oldest);
        let opt_outs = self.by_customer.values().flat_map(|it| &it.opt_outs);
        let changes = self.by_customer.values().flat_map(|it| &it.changes);
        (opt_outs.cloned().collect(), changes.cloned().collect())
    }

    fn set(&mut self, cluster_key: &ClusterKey, key: &CustomerKey, state: Option<&CustomerState>) {
        self.is_dirty |= self.by_customer.remove(key).is_some();
        let Some(state) = state.filter(|it| !it.has_expired()) else {
            return;
        };
        let has_id = state.identity.erasure.is_tombstone && !key.customer.is_pseudonym();
        let key = if has_id {
            key.pseudonym(cluster_key)
        } else {
            key.clone()
        };
        let slot = slot_of(cluster_key, &key);
        let record = state.addresses.record.as_ref();
        let change = |(kind, at): (ChangeKind, Timestamp)| Change {
            slot: slot.get(),
            workspace: record
                .map_or(&key.workspace, |it| &it.workspace)
                .to_string(),
            subject: key.customer.to_string(),
            kind,
            at_ms: at.unix_ms(),
            recorded_by_ms: state.stamp.unix_ms(),
        };
        let entries = Entries {
            slot,
            recorded_by: state.stamp,
            opt_outs: explicit_opt_outs(slot, state),
            changes: changes_of(state).into_iter().map(change).collect(),
        };
        if !entries.opt_outs.is_empty() || !entries.changes.is_empty() {
            self.by_customer.insert(key, entries);
            self.is_dirty = true;
        }
    }
}

/// The erasure or merge of a customer, or the restrictions of an address, with their times.
fn changes_of(state: &CustomerState) -> Vec<(ChangeKind, Timestamp)> {
    let (identity, mut changes) = (&state.identity, Vec::new());
    let erased_at = identity
        .erasure
        .erased_at
        .filter(|_| identity.erasure.is_tombstone);
    changes.extend(
        erased_at
            .filter(|_| !state.key.is_address_record())
            .map(|at| (ChangeKind::Erasure, at)),
    );
    // A repeated merge would count as proved. The address joins the two again if both return.
    let link = identity.link.as_ref();
    if let Some(link) = link.filter(|link| !link.is_leaving && !link.is_by_address) {
        let into = link.to.to_string();
        changes.push((ChangeKind::Merge { into }, link.since));
    }
    let Some(record) = &state.addresses.record else {
        return changes;
    };
    changes.extend(record.restrictions.suppressions.iter().map(|it| {
        let kind = ChangeKind::Suppression {
            address: record.address.clone(),
            channel: it.channel.as_ref().map(ToString::to_string),
            reason: it.reason.as_str().to_owned(),
        };
        (kind, it.since)
    }));
    changes.extend(record.restrictions.opt_outs.iter().map(|(scope, at)| {
        let channel = scope.channel.as_ref().map(ToString::to_string);
        let purpose = scope.purpose.clone();
        (ChangeKind::AddressOptOut { purpose, channel }, *at)
    }));
    changes
}

/// A customer whose slot has left counts as absent. The slot's new partition logs the customer. The
/// entries of a lost customer stay in the file.
fn unless_moved<T>(read: Result<Option<T>, PartitionError>) -> Result<Option<T>, PartitionError> {
    match read {
        Err(PartitionError::SlotMoving { .. } | PartitionError::CustomerLost) => Ok(None),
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
