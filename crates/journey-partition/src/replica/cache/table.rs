//! The hash table of cached customers, and their LRU lists.

use hashbrown::HashTable;

use super::cached_customer::CachedCustomer;
pub(in crate::replica) use super::shelves::CacheIdx;
use super::shelves::Shelves;
use crate::own_hash::spread;
use crate::prefetch::fetch;
use crate::replica::place::Place;

/// Identifies an LRU list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum UseList {
    /// Unpacked customers, dirty or clean.
    Live,
    /// Packed clean customers, which can be evicted.
    PackedClean,
}

/// A customer's neighbors in its LRU list.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Links {
    list: Option<UseList>,
    newer: Option<CacheIdx>,
    older: Option<CacheIdx>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Ends {
    newest: Option<CacheIdx>,
    oldest: Option<CacheIdx>,
}

/// Customers in memory.
///
/// # Invariants
/// Every customer is in `by_hash` and in at most one list. The lists contain only customers that
/// are in the table.
#[derive(Debug, Default)]
pub(super) struct Table {
    shelves: Shelves,
    /// Used only for lookups, never iterated.
    by_hash: HashTable<CacheIdx>,
    live: Ends,
    packed_clean: Ends,
    /// The total size of the customers in the `Live` list.
    live_size_bytes: usize,
}

impl Table {
    pub(super) fn find(&self, place: &Place) -> Option<CacheIdx> {
        let is_it = |idx: &CacheIdx| {
            let cached = self.get(*idx);
            cached.hash == place.hash && cached.body.is_of(&place.customer)
        };
        self.by_hash.find(spread(place.hash), is_it).copied()
    }

    /// Prefetches the likely match for each hash, and its LRU neighbors.
    pub(super) fn prefetch<const N: usize>(
        &self,
        hashes: [Option<u64>; N],
    ) -> [Option<&CachedCustomer>; N] {
        let found = hashes.map(|hash| self.by_hash.iter_hash(spread(hash?)).next().copied());
        let found = found.map(|idx| idx.map(|idx| self.get(idx)));
        for cached in found.iter().flatten() {
            fetch(*cached);
        }
        for cached in found.iter().flatten() {
            for idx in cached.links.newer.into_iter().chain(cached.links.older) {
                fetch(&self.get(idx).links);
            }
        }
        found
    }

    pub(super) fn get(&self, idx: CacheIdx) -> &CachedCustomer {
        self.shelves.get(idx)
    }

    pub(super) fn get_mut(&mut self, idx: CacheIdx) -> &mut CachedCustomer {
        self.shelves.get_mut(idx)
    }

    /// Inserts a customer, which must not be in the table yet.
    pub(super) fn insert(&mut self, cached: CachedCustomer) -> CacheIdx {
        let hash = spread(cached.hash);
        let idx = self.shelves.insert(cached);
        let hash_of = |idx: &CacheIdx| spread(self.shelves.get(*idx).hash);
        self.by_hash.insert_unique(hash, idx, hash_of);
        idx
    }

    /// Removes a customer from the table and from its list.
    pub(super) fn remove(&mut self, idx: CacheIdx) -> CachedCustomer {
        self.unlist(idx);
        let hash = spread(self.get(idx).hash);
        let found = self.by_hash.find_entry(hash, |found| *found == idx);
        found.expect("every customer is found").remove();
        self.shelves.remove(idx)
    }

    /// Moves a customer to the most recently used end of a list.
    pub(super) fn list(&mut self, idx: CacheIdx, list: UseList) {
        self.unlist(idx);
        let ends = self.ends_mut(list);
        let newest = ends.newest.replace(idx);
        ends.oldest.get_or_insert(idx);
        if let Some(newest) = newest {
            self.get_mut(newest).links.newer = Some(idx);
        }
        let cached = self.get_mut(idx);
        cached.links.list = Some(list);
        cached.links.older = newest;
        if list == UseList::Live {
            self.live_size_bytes += self.get(idx).memory_size_bytes();
        }
    }

    /// Removes a customer from its list, if it is in one.
    pub(super) fn unlist(&mut self, idx: CacheIdx) {
        let cached = self.get_mut(idx);
        let size_bytes = cached.memory_size_bytes();
        let links = &mut cached.links;
        let Some(list) = links.list.take() else {
            return;
        };
        let (newer, older) = (links.newer.take(), links.older.take());
        if list == UseList::Live {
            self.live_size_bytes -= size_bytes;
        }
        match newer {
            Some(newer) => self.get_mut(newer).links.older = older,
            None => self.ends_mut(list).newest = older,
        }
        match older {
            Some(older) => self.get_mut(older).links.newer = newer,
            None => self.ends_mut(list).oldest = newer,
        }
    }

    /// Measures a customer again. Returns its old and new size.
    pub(super) fn measure(&mut self, idx: CacheIdx) -> (usize, usize) {
        let cached = self.get_mut(idx);
        let before = cached.memory_size_bytes();
        cached.measure();
        let now = cached.memory_size_bytes();
        if cached.links.list == Some(UseList::Live) {
            self.live_size_bytes = self.live_size_bytes - before + now;
        }
        (before, now)
    }

    pub(super) const fn live_size_bytes(&self) -> usize {
        self.live_size_bytes
    }

    pub(super) const fn oldest(&self, list: UseList) -> Option<CacheIdx> {
        match list {
            UseList::Live => self.live.oldest,
            UseList::PackedClean => self.packed_clean.oldest,
        }
    }

    pub(super) fn len(&self) -> usize {
        self.by_hash.len()
    }

    const fn ends_mut(&mut self, list: UseList) -> &mut Ends {
        match list {
            UseList::Live => &mut self.live,
            UseList::PackedClean => &mut self.packed_clean,
        }
    }
}

#[cfg(test)]
mod tests;
