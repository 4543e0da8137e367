//! The table of active customers: lookup by key, round-robin scheduling and LRU passivation.

use std::collections::HashMap;
use std::hash::BuildHasherDefault;

use journey_customer::kernel::CustomerState;
use journey_types::{ClusterKey, CustomerKey, Slot, Timestamp, customer_hash};

use crate::body::Body;
use crate::core::active_customer::{ActiveCustomer, Lifecycle};
use crate::core::limits::{COMMITS_BETWEEN_MEASURES, HOSTED_OVERHEAD_BYTES, PASSIVATION_LOOKS_MAX};
use crate::core::ready::{FairQueue, Workspaces};
use crate::limits::PASSIVATED_AFTER_IDLE;
use crate::own_hash::OwnHash;
use crate::prefetch::{CUSTOMERS_FETCHED_AT_ONCE, fetch, fetch_bodies, fetch_events, upcoming};
use crate::reader::CommittedReader;

/// An index into the table of active customers. It is stable while the customer is active.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ActiveIdx(usize);

/// A customer's key hash, its neighbours in the LRU list, and the next entry in its hash chain.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Links {
    hash: u64,
    newer: Option<ActiveIdx>,
    older: Option<ActiveIdx>,
    same_hash: Option<ActiveIdx>,
}

/// The active customers.
///
/// # Invariants
/// Every entry is reachable by its key hash and is in the LRU list. A queued customer is active and
/// is in exactly one queue. `size_bytes` is the sum of the entries' sizes.
#[derive(Debug)]
pub(crate) struct Customers {
    places: Vec<Option<Box<ActiveCustomer>>>,
    free: Vec<usize>,
    cluster_key: ClusterKey,
    /// The head of each hash chain. Hashes are salted, so clients cannot force collisions. The map
    /// is never iterated.
    by_hash: HashMap<u64, ActiveIdx, BuildHasherDefault<OwnHash>>,
    workspaces: Workspaces,
    /// Customers with pending work.
    ready: FairQueue,
    /// Customers with pending work that wait for the load rate limit.
    cold: FairQueue,
    /// Number of upcoming ready customers that are already prefetched.
    n_prefetched: usize,
    newest: Option<ActiveIdx>,
    oldest: Option<ActiveIdx>,
    hosted_max: usize,
    size_bytes: usize,
    size_bytes_max: usize,
    /// The last known free space in the replica's cache.
    shared_room_size_bytes: usize,
    /// Whether the replica's cache was crowded in the last batch.
    pub(crate) is_crowded: bool,
}

impl Customers {
    pub(crate) fn new(cluster_key: ClusterKey, hosted_max: usize, size_bytes_max: usize) -> Self {
        Self {
            places: Vec::new(),
            free: Vec::new(),
            cluster_key,
            by_hash: HashMap::default(),
            workspaces: Workspaces::default(),
            ready: FairQueue::default(),
            cold: FairQueue::default(),
            n_prefetched: 0,
            newest: None,
            oldest: None,
            hosted_max,
            size_bytes: 0,
            size_bytes_max,
            shared_room_size_bytes: 0,
            is_crowded: false,
        }
    }

    /// Whether the customers exceed this table's own memory limit.
    pub(crate) const fn needs_room(&self) -> bool {
        self.size_bytes > self.size_bytes_max
    }

    /// Adds the free space in the replica's cache to the memory limit.
    ///
    /// Until the replica has to pack customers, it shares their states with this table. Keeping
    /// them active then costs nothing and saves a load for their next commands.
    pub(crate) const fn share_room(&mut self, room_size_bytes: usize) {
        self.shared_room_size_bytes = room_size_bytes;
    }

    #[cfg(test)]
    pub(crate) const fn limit_size_bytes(&mut self, size_bytes_max: usize) {
        self.size_bytes_max = size_bytes_max;
    }

    /// Periodically measures the memory size of an applied state.
    pub(crate) fn measure(&mut self, idx: ActiveIdx, state: &CustomerState) {
        let active = self.get_mut(idx);
        if active.commits_until_measured > 0 {
            active.commits_until_measured -= 1;
        } else {
            // Measure often at first, because new states grow fastest.
            active.measured_every = (active.measured_every * 2 + 1).min(COMMITS_BETWEEN_MEASURES);
            active.commits_until_measured = active.measured_every - 1;
            let size_bytes = HOSTED_OVERHEAD_BYTES + state.memory_size_bytes();
            let before = std::mem::replace(&mut active.size_bytes, size_bytes);
            self.size_bytes = self.size_bytes - before + size_bytes;
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.places.len() - self.free.len()
    }

    pub(crate) fn find(&self, key: &CustomerKey) -> Option<ActiveIdx> {
        self.find_hashed(customer_hash(&self.cluster_key, key), key)
    }

    fn find_hashed(&self, hash: u64, key: &CustomerKey) -> Option<ActiveIdx> {
        let mut found = self.by_hash.get(&hash).copied();
        while let Some(idx) = found {
            let active = self.get(idx);
            if active.key == *key {
                break;
            }
            found = active.links.same_hash;
        }
        found
    }

    /// Prefetches the entries of customers that are about to receive commands.
    pub(crate) fn prefetch_places<'a>(&self, keys: impl Iterator<Item = &'a CustomerKey>) {
        let mut hashes = [None; CUSTOMERS_FETCHED_AT_ONCE];
        for (hash, key) in hashes.iter_mut().zip(keys) {
            *hash = Some(customer_hash(&self.cluster_key, key));
        }
        let found = hashes.map(|hash| self.by_hash.get(&hash?).copied());
        let found = found.map(|idx| idx.map(|idx| self.get(idx)));
        for active in found.iter().flatten() {
            fetch(*active);
        }
        let neighbours = found.iter().flatten().map(|active| active.links);
        for idx in neighbours.flat_map(|links| links.newer.into_iter().chain(links.older)) {
            fetch(&self.get(idx).links);
        }
    }

    /// Prefetches the next ready customers. The reader prefetches those that are not loaded yet.
    fn prefetch_ready(&self, reader: &dyn CommittedReader) {
        let next = self.ready.next_in_turn().take(CUSTOMERS_FETCHED_AT_ONCE);
        let next = next.filter_map(|place| self.places[place].as_deref());
        next.clone().for_each(fetch);
        let mail = next.clone().filter_map(|it| it.mailbox.iter().next());
        fetch_events(mail.map(|it| &it.command));
        fetch_bodies(&next.clone().filter_map(|active| active.head.as_ref()));
        let unloaded = next.filter(|active| active.head.is_none());
        let unloaded = upcoming(unloaded.map(|it| (it.links.hash, &it.key)));
        if let [Some(_), Some(_), ..] = unloaded {
            reader.prefetch(&unloaded);
        }
    }

    /// Returns the customer's index, and creates the entry if necessary.
    pub(crate) fn host(&mut self, key: &CustomerKey) -> ActiveIdx {
        self.host_hashed(customer_hash(&self.cluster_key, key), key)
    }

    /// Like [`Self::host`], with a precomputed hash.
    pub(crate) fn host_hashed(&mut self, hash: u64, key: &CustomerKey) -> ActiveIdx {
        if let Some(idx) = self.find_hashed(hash, key) {
            return idx;
        }
        let workspace = self.workspaces.enter(&key.workspace);
        let mut active = Box::new(ActiveCustomer::new(key.clone(), workspace));
        active.links.hash = hash;
        active.links.same_hash = self.by_hash.get(&hash).copied();
        let idx = if let Some(idx) = self.free.pop() {
            self.places[idx] = Some(active);
            idx
        } else {
            self.places.push(Some(active));
            self.places.len() - 1
        };
        let idx = ActiveIdx(idx);
        self.by_hash.insert(hash, idx);
        self.push_newest(idx);
        idx
    }

    pub(crate) fn get(&self, idx: ActiveIdx) -> &ActiveCustomer {
        self.places[idx.0]
            .as_ref()
            .expect("a place is used only while its customer is active")
    }

    pub(crate) fn slot(&self, idx: ActiveIdx) -> Slot {
        Slot::of_hash(self.get(idx).links.hash)
    }

    pub(crate) fn get_mut(&mut self, idx: ActiveIdx) -> &mut ActiveCustomer {
        self.places[idx.0]
            .as_mut()
            .expect("a place is used only while its customer is active")
    }

    /// Marks the customer as most recently used.
    pub(crate) fn touch(&mut self, idx: ActiveIdx) {
        if self.newest != Some(idx) {
            self.unlink(idx);
            self.push_newest(idx);
        }
    }

    fn push_newest(&mut self, idx: ActiveIdx) {
        let newest = self.newest.replace(idx);
        self.oldest.get_or_insert(idx);
        if let Some(newest) = newest {
            self.get_mut(newest).links.newer = Some(idx);
        }
        self.get_mut(idx).links.older = newest;
    }

    /// Removes a customer from the LRU list.
    fn unlink(&mut self, idx: ActiveIdx) {
        let links = &mut self.get_mut(idx).links;
        let (newer, older) = (links.newer.take(), links.older.take());
        match newer {
            Some(newer) => self.get_mut(newer).links.older = older,
            None => self.newest = older,
        }
        match older {
            Some(older) => self.get_mut(older).links.newer = newer,
            None => self.oldest = newer,
        }
    }

    /// Removes a customer from its hash chain.
    fn unhash(&mut self, idx: ActiveIdx) {
        let links = self.get(idx).links;
        let mut before = self.by_hash[&links.hash];
        if before == idx {
            match links.same_hash {
                Some(next) => self.by_hash.insert(links.hash, next),
                None => self.by_hash.remove(&links.hash),
            };
            return;
        }
        while let Some(behind) = self.get(before).links.same_hash.filter(|it| *it != idx) {
            before = behind;
        }
        self.get_mut(before).links.same_hash = links.same_hash;
    }

    /// Appends a customer to the ready queue, unless it is already queued or cannot run a turn.
    pub(crate) fn queue(&mut self, idx: ActiveIdx) {
        let active = self.get_mut(idx);
        match active.lifecycle {
            Lifecycle::Idle | Lifecycle::Ready | Lifecycle::AwaitingCommit => {
                active.lifecycle = Lifecycle::Ready;
            }
            // A parked customer's mailbox accepts only a release.
            Lifecycle::Quarantined if !active.mailbox.is_empty() => {}
            Lifecycle::Quarantined | Lifecycle::Passive => return,
        }
        if !std::mem::replace(&mut active.is_queued, true) {
            let workspace = active.workspace;
            self.ready.push(workspace, idx.0);
        }
    }

    /// Puts a dequeued customer in the cold queue, to wait for a load from storage.
    pub(crate) fn queue_cold(&mut self, idx: ActiveIdx) {
        let active = self.get_mut(idx);
        active.is_queued = true;
        let workspace = active.workspace;
        self.cold.push(workspace, idx.0);
    }

    /// Moves up to `n_max` cold customers to the ready queue. Returns whether any remain.
    pub(crate) fn queue_read(&mut self, n_max: usize) -> bool {
        for _ in 0..n_max {
            let Some(place) = self.cold.pop() else {
                break;
            };
            let workspace = self.get(ActiveIdx(place)).workspace;
            self.ready.push(workspace, place);
        }
        !self.cold.is_empty()
    }

    /// Number of customers in the ready queue.
    pub(crate) const fn n_ready(&self) -> usize {
        self.ready.len()
    }

    /// Prefetches and returns the next ready customers, once the previous group has had its turns.
    pub(crate) fn prefetch_group(
        &mut self,
        reader: &dyn CommittedReader,
    ) -> Option<[Option<ActiveIdx>; CUSTOMERS_FETCHED_AT_ONCE]> {
        if self.n_prefetched > 0 || self.ready.is_empty() {
            return None;
        }
        self.n_prefetched = self.ready.len().min(CUSTOMERS_FETCHED_AT_ONCE);
        self.prefetch_ready(reader);
        let mut next = self.ready.next_in_turn().map(ActiveIdx);
        Some(std::array::from_fn(|_| next.next()))
    }

    /// Dequeues the next customer that can run a turn.
    pub(crate) fn next_ready(&mut self) -> Option<ActiveIdx> {
        self.n_prefetched = self.n_prefetched.saturating_sub(1);
        while let Some(idx) = self.ready.pop() {
            let Some(active) = self.places[idx].as_mut() else {
                continue;
            };
            active.is_queued = false;
            let has_turn = match active.lifecycle {
                Lifecycle::Ready => true,
                Lifecycle::Quarantined => !active.mailbox.is_empty(),
                Lifecycle::Idle | Lifecycle::AwaitingCommit | Lifecycle::Passive => false,
            };
            if has_turn {
                return Some(ActiveIdx(idx));
            }
        }
        None
    }

    pub(crate) fn n_mailed(&self) -> usize {
        self.places.iter().flatten().map(|h| h.mailbox.len()).sum()
    }

    /// Evicts the least recently used customers until the limits are met, skipping busy ones.
    /// Returns the number of evictions for the count limit and for the memory limit.
    pub(crate) fn passivate(&mut self, stamp: Timestamp) -> (u64, u64) {
        let size_bytes_max = self.size_bytes_max + self.shared_room_size_bytes;
        let (mut n_for_number, mut n_for_memory) = (0, 0);
        for _ in 0..self.len().min(PASSIVATION_LOOKS_MAX) {
            let are_too_many = self.len() > self.hosted_max;
            let Some(idx) = self.oldest else {
                break;
            };
            if !are_too_many && self.size_bytes <= size_bytes_max && !self.is_idle(idx, stamp) {
                break;
            }
            if self.get(idx).may_passivate(stamp) {
                self.drop_hosted(idx);
                n_for_number += u64::from(are_too_many);
                n_for_memory += u64::from(!are_too_many);
            } else {
                self.touch(idx);
            }
        }
        (n_for_number, n_for_memory)
    }

    /// Whether a customer has been idle for too long to stay in a crowded cache.
    fn is_idle(&self, idx: ActiveIdx, stamp: Timestamp) -> bool {
        let active = self.get(idx);
        let is_old = |head: &Body| stamp.since(head.outline().stamp) > PASSIVATED_AFTER_IDLE;
        self.is_crowded && active.may_passivate(stamp) && active.head.as_ref().is_none_or(is_old)
    }

    /// Every active customer.
    pub(crate) fn indices(&self) -> Vec<ActiveIdx> {
        let occupied = |(idx, place): (usize, &Option<Box<ActiveCustomer>>)| {
            place.as_ref().map(|_| ActiveIdx(idx))
        };
        self.places
            .iter()
            .enumerate()
            .filter_map(occupied)
            .collect()
    }

    /// Evicts one customer. Its state remains in the replica.
    pub(crate) fn drop_hosted(&mut self, idx: ActiveIdx) {
        self.unlink(idx);
        self.unhash(idx);
        let active = self.places[idx.0]
            .take()
            .expect("only active customers are dropped");
        self.size_bytes -= active.size_bytes;
        // A stale queue entry would refer to the next customer that reuses the index.
        if active.is_queued {
            self.ready.remove(active.workspace, idx.0);
            self.cold.remove(active.workspace, idx.0);
        }
        let workspace = active.workspace;
        self.workspaces.leave(&active.key.workspace, workspace);
        self.free.push(idx.0);
    }
}
