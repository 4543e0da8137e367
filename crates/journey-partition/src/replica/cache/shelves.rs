//! A slab of cache entries, allocated in chunks ("shelves") that never move. A single vector would
//! be copied whenever it grows, which would stall the applier.

use std::num::NonZeroU32;

use super::cached_customer::CachedCustomer;

/// Entries per chunk. A small partition wastes little memory, and the list of chunks still fits in
/// the CPU cache.
const SHELF_PLACES: usize = 512;

const TAKEN: &str = "a place is used only while its customer is in it";

/// The index of a cache entry. It is stable while the customer is cached.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::replica) struct CacheIdx(NonZeroU32);

impl CacheIdx {
    /// The lowest index.
    pub(super) const FIRST: Self = Self(NonZeroU32::MIN);

    /// Counts from 1, so that `Option<CacheIdx>` needs no extra space.
    fn new(position: usize) -> Self {
        let number = u32::try_from(position + 1).ok().and_then(NonZeroU32::new);
        Self(number.expect("memory holds fewer than four thousand million customers"))
    }

    /// The chunk and the offset in it.
    const fn position(self) -> (usize, usize) {
        let position = self.0.get() as usize - 1;
        (position / SHELF_PLACES, position % SHELF_PLACES)
    }
}

/// # Invariants
/// Every chunk except the last has `SHELF_PLACES` entries. `free` lists the vacant entries.
#[derive(Debug, Default)]
pub(super) struct Shelves {
    shelves: Vec<Vec<Option<CachedCustomer>>>,
    free: Vec<CacheIdx>,
    n_places: usize,
}

impl Shelves {
    pub(super) fn get(&self, idx: CacheIdx) -> &CachedCustomer {
        let (shelf, place) = idx.position();
        self.shelves[shelf][place].as_ref().expect(TAKEN)
    }

    pub(super) fn get_mut(&mut self, idx: CacheIdx) -> &mut CachedCustomer {
        self.place(idx).as_mut().expect(TAKEN)
    }

    pub(super) fn insert(&mut self, cached: CachedCustomer) -> CacheIdx {
        if let Some(idx) = self.free.pop() {
            *self.place(idx) = Some(cached);
            return idx;
        }
        let idx = CacheIdx::new(self.n_places);
        let (shelf, _) = idx.position();
        if shelf == self.shelves.len() {
            self.shelves.push(Vec::with_capacity(SHELF_PLACES));
        }
        self.shelves[shelf].push(Some(cached));
        self.n_places += 1;
        idx
    }

    pub(super) fn remove(&mut self, idx: CacheIdx) -> CachedCustomer {
        self.free.push(idx);
        self.place(idx).take().expect(TAKEN)
    }

    fn place(&mut self, idx: CacheIdx) -> &mut Option<CachedCustomer> {
        let (shelf, place) = idx.position();
        &mut self.shelves[shelf][place]
    }
}
