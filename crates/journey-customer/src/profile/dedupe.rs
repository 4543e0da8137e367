//! Deduplication of event ids over 7 days. For most ids, the state holds only a two-byte prefix.
//! The full ids are stored in write-once rows, which are read only when a duplicate is likely.
//!
//! ```text
//!   open ids ──16──► segment (16 ids, one row) ──8──► chunk (two bytes per id)
//!   in the head row  in memory until written          in the state
//! ```
//!
//! A new id is usually recognized from memory alone. One in a few hundred collides with the prefix
//! of another id and needs a read ([`Lookup::Rows`]).

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use journey_types::{Fingerprint, Timestamp};

use crate::kernel::Part;
use crate::kernel::stored_constants::{DEDUPE_CHUNK_IDS_MAX, DEDUPE_OPEN_IDS_MAX, DEDUPE_WINDOW};

/// Segments of a full chunk.
const CHUNK_SEGMENTS_MAX: u64 = (DEDUPE_CHUNK_IDS_MAX / DEDUPE_OPEN_IDS_MAX) as u64;

/// A customer's deduplication index.
///
/// # Invariants
/// Every segment of every chunk is full and is stored in a row or in `unwritten`. Chunks are in
/// acceptance order, and the newest ends where `next_segment` begins.
#[derive(Debug, Default)]
pub struct Dedupe {
    /// The newest ids, at most [`crate::kernel::stored_constants::DEDUPE_OPEN_IDS_MAX`].
    pub open: Vec<(Fingerprint, Timestamp)>,
    /// The prefixes of older ids, oldest chunk first.
    pub chunks: VecDeque<Arc<DedupeChunk>>,
    /// The number the next segment gets.
    pub next_segment: u64,
    /// Segments that may not be written to rows yet, by number. They are not part of the logical
    /// state. Shared, because a busy customer has many and every turn works on a copy.
    pub unwritten: Part<Vec<Arc<IdSegment>>>,
}

/// The result of an in-memory lookup of an event id.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Lookup {
    /// The id was accepted within the window.
    Known,
    /// The id was not accepted within the window.
    New,
    /// The id is a duplicate only if one of these positions holds it.
    Rows(Vec<IdPlace>),
}

/// A candidate position of an id in the stored rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IdPlace {
    /// The segment.
    pub segment: u64,
    /// The index within the segment.
    pub index: usize,
}

/// The lookup status of a command's event id.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RowsOfIds {
    /// The id has not been looked up yet.
    NotAsked,
    /// The in-memory lookup was conclusive.
    NotNeeded {
        /// Whether the id is a duplicate.
        is_known: bool,
    },
    /// The acceptance time found at the positions of [`Lookup::Rows`]; `None` if none holds the id.
    Asked(Option<Timestamp>),
}

impl Dedupe {
    /// Checks in memory whether this id was accepted in the 7 days up to `now`.
    #[must_use]
    pub fn look_up(&self, fingerprint: &Fingerprint, now: Timestamp) -> Lookup {
        let oldest = now.minus(DEDUPE_WINDOW);
        let is_it = |(held, accepted_at): &(Fingerprint, Timestamp)| {
            held == fingerprint && *accepted_at >= oldest
        };
        // Newest first: a producer repeats what it sent last.
        if self.open.iter().rev().any(is_it) {
            return Lookup::Known;
        }
        let mut places = Vec::new();
        let chunks = self.chunks.iter().rev();
        for chunk in chunks.filter(|chunk| chunk.newest >= oldest) {
            for place in chunk.places_of(fingerprint) {
                match self.unwritten_segment(place.segment) {
                    Some(segment) if segment.ids.get(place.index).is_some_and(is_it) => {
                        return Lookup::Known;
                    }
                    Some(_) => {}
                    None => places.push(place),
                }
            }
        }
        if places.is_empty() {
            Lookup::New
        } else {
            Lookup::Rows(places)
        }
    }

    /// Whether this id was accepted in the 7 days up to `now`, given the result of the row lookup.
    ///
    /// # Panics
    /// If the rows were not read although [`Self::look_up`] requires it.
    #[must_use]
    pub fn contains(&self, fingerprint: &Fingerprint, now: Timestamp, rows: RowsOfIds) -> bool {
        match rows {
            RowsOfIds::NotNeeded { is_known } => is_known,
            RowsOfIds::Asked(accepted_at) => {
                accepted_at.is_some_and(|at| at >= now.minus(DEDUPE_WINDOW))
            }
            RowsOfIds::NotAsked => match self.look_up(fingerprint, now) {
                Lookup::Known => true,
                Lookup::New => false,
                Lookup::Rows(places) => {
                    panic!("rows of event ids have to be asked first: {places:?}")
                }
            },
        }
    }

    /// A cheap upper bound on the number of ids, which rules out most customers as hot.
    #[must_use]
    pub fn n_ids_max(&self) -> usize {
        self.chunks.len() * DEDUPE_CHUNK_IDS_MAX + self.open.len()
    }

    /// The number of ids in the 7 days up to `now`. A chunk with any such id counts in full.
    #[must_use]
    pub fn n_ids(&self, now: Timestamp) -> usize {
        let oldest = now.minus(DEDUPE_WINDOW);
        let chunks = self.chunks.iter().filter(|chunk| chunk.newest >= oldest);
        let n_in_chunks: usize = chunks.map(|chunk| chunk.prefixes.len()).sum();
        // Acceptance stamps are monotonic, so the unexpired ids are at the end.
        let n_too_old = self.open.partition_point(|(_, at)| *at < oldest);
        n_in_chunks + self.open.len() - n_too_old
    }

    /// The size in memory.
    pub(crate) fn memory_size_bytes(&self) -> usize {
        /// The fixed overhead of a chunk or a segment.
        const CHUNK_SIZE_BYTES: usize = 128;
        let ids = |n_ids: usize| n_ids * size_of::<(Fingerprint, Timestamp)>();
        let chunks = self.chunks.iter();
        let chunks = chunks.map(|chunk| CHUNK_SIZE_BYTES + size_of_val(&chunk.prefixes[..]));
        let segments = self.unwritten.iter();
        let segments = segments.map(|segment| CHUNK_SIZE_BYTES + ids(segment.ids.len()));
        ids(self.open.len()) + chunks.sum::<usize>() + segments.sum::<usize>()
    }

    /// The lowest live segment. The rows of earlier segments are obsolete.
    #[must_use]
    pub fn first_segment(&self) -> u64 {
        let oldest = self.chunks.front();
        oldest.map_or(self.next_segment, |chunk| chunk.first_segment())
    }

    /// The numbers of the live segments.
    pub fn segments(&self) -> impl Iterator<Item = u64> {
        let chunks = self.chunks.iter();
        chunks.flat_map(|chunk| {
            let n_segments = (chunk.prefixes.len() / DEDUPE_OPEN_IDS_MAX) as u64;
            chunk.first_segment()..chunk.first_segment() + n_segments
        })
    }

    /// The segments not yet marked as written, by number.
    pub fn segments_to_write(&self) -> impl Iterator<Item = &Arc<IdSegment>> {
        self.unwritten
            .iter()
            .filter(|segment| !segment.is_written())
    }

    /// Remembers an id, and forgets chunks whose every id is older than 7 days. Only
    /// [`crate::kernel::apply()`] calls this.
    pub(crate) fn remember(&mut self, fingerprint: Fingerprint, now: Timestamp) {
        let oldest = now.minus(DEDUPE_WINDOW);
        while self.chunks.front().is_some_and(|c| c.newest < oldest) {
            self.chunks.pop_front();
        }
        if self.open.len() >= DEDUPE_OPEN_IDS_MAX {
            self.close_segment();
        }
        self.release_written();
        // Every turn works on a copy with room for one more id, so extra capacity would be wasted.
        self.open.reserve_exact(1);
        self.open.push((fingerprint, now));
    }

    fn close_segment(&mut self) {
        let ids = std::mem::take(&mut self.open);
        let newest = self.chunks.back_mut();
        let number = match newest.filter(|chunk| chunk.prefixes.len() < DEDUPE_CHUNK_IDS_MAX) {
            Some(newest) => {
                Arc::make_mut(newest).extend(&ids);
                self.next_segment
            }
            None => {
                // Segment numbers follow from the chunk number, even if the previous chunk expired
                // before it was full.
                let number = self.next_segment.div_ceil(CHUNK_SEGMENTS_MAX);
                let mut chunk = DedupeChunk::new(number);
                chunk.extend(&ids);
                self.chunks.push_back(Arc::new(chunk));
                number * CHUNK_SEGMENTS_MAX
            }
        };
        self.next_segment = number + 1;
        self.unwritten.push(Arc::new(IdSegment::new(number, ids)));
    }

    /// Segments are written in the order of their numbers.
    fn release_written(&mut self) {
        let first = self.first_segment();
        let counts = |segment: &&Arc<IdSegment>| segment.number >= first && !segment.is_written();
        if self
            .unwritten
            .first()
            .is_some_and(|oldest| !counts(&oldest))
        {
            let kept = self.unwritten.iter().filter(counts).map(Arc::clone);
            self.unwritten = kept.collect::<Vec<_>>().into();
        }
    }

    fn unwritten_segment(&self, number: u64) -> Option<&IdSegment> {
        let found = self.unwritten.binary_search_by_key(&number, |it| it.number);
        found.ok().map(|idx| self.unwritten[idx].as_ref())
    }
}

impl Clone for Dedupe {
    /// Reserves room for the one id that most turns add. The copy keeps all in-memory segments,
    /// even if another thread writes them meanwhile, because a turn looks up the id in the original
    /// and decides on the copy.
    fn clone(&self) -> Self {
        let mut open = Vec::with_capacity(self.open.len() + 1);
        open.extend_from_slice(&self.open);
        Self {
            open,
            chunks: self.chunks.clone(),
            next_segment: self.next_segment,
            unwritten: self.unwritten.clone(),
        }
    }
}

/// Ignores `unwritten`, which is not part of the logical state.
impl PartialEq for Dedupe {
    fn eq(&self, other: &Self) -> bool {
        let Self {
            open,
            chunks,
            next_segment,
            unwritten: _,
        } = self;
        *open == other.open && *chunks == other.chunks && *next_segment == other.next_segment
    }
}

impl Eq for Dedupe {}

/// The prefixes of up to [`crate::kernel::stored_constants::DEDUPE_CHUNK_IDS_MAX`] ids, whose segments are stored
/// separately. Only the newest chunk changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DedupeChunk {
    /// The chunk number, which determines the segment numbers.
    pub number: u64,
    /// When the newest of its ids was accepted.
    pub newest: Timestamp,
    /// Two bytes of each fingerprint, in acceptance order. There are no false negatives, and the
    /// false positive rate of a full chunk is 1 in 512.
    pub prefixes: Vec<u16>,
    /// A hash of all ids and their stamps, by which replicas compare chunks.
    pub digest: u64,
}

impl DedupeChunk {
    const fn new(number: u64) -> Self {
        Self {
            number,
            newest: Timestamp::EPOCH,
            prefixes: Vec::new(),
            digest: 0,
        }
    }

    /// The number of its first segment.
    #[must_use]
    pub const fn first_segment(&self) -> u64 {
        self.number * CHUNK_SEGMENTS_MAX
    }

    fn extend(&mut self, ids: &[(Fingerprint, Timestamp)]) {
        self.prefixes.reserve_exact(ids.len());
        for (fingerprint, accepted_at) in ids {
            self.prefixes.push(prefix_of(fingerprint));
            self.newest = *accepted_at;
            self.digest = mixed(self.digest, fingerprint, *accepted_at);
        }
    }

    fn places_of(&self, fingerprint: &Fingerprint) -> impl Iterator<Item = IdPlace> {
        let wanted = prefix_of(fingerprint);
        let first_segment = self.first_segment();
        // A match is rare, and this branchless scan takes only nanoseconds per chunk.
        let is_there = self
            .prefixes
            .iter()
            .fold(false, |is_there, prefix| is_there | (*prefix == wanted));
        let prefixes = if is_there { &self.prefixes[..] } else { &[] };
        let prefixes = prefixes.iter().enumerate().rev();
        prefixes
            .filter(move |(_, prefix)| **prefix == wanted)
            .map(move |(position, _)| IdPlace {
                segment: first_segment + (position / DEDUPE_OPEN_IDS_MAX) as u64,
                index: position % DEDUPE_OPEN_IDS_MAX,
            })
    }
}

/// The ids stored in one row. A segment is immutable, so it is safe to write its row again,
/// including during replay.
#[derive(Debug)]
pub struct IdSegment {
    /// Its number, which names its row.
    pub number: u64,
    /// Its ids in the order of acceptance.
    pub ids: Vec<(Fingerprint, Timestamp)>,
    is_written: AtomicBool,
}

impl IdSegment {
    /// Creates a segment that is not marked as written.
    #[must_use]
    pub const fn new(number: u64, ids: Vec<(Fingerprint, Timestamp)>) -> Self {
        Self {
            number,
            ids,
            is_written: AtomicBool::new(false),
        }
    }

    /// Marks the segment as readable from its row. A state drops it when the next id is added.
    pub fn mark_written(&self) {
        self.is_written.store(true, Ordering::Release);
    }

    /// Whether the segment is known to be stored in its row.
    #[must_use]
    pub fn is_written(&self) -> bool {
        self.is_written.load(Ordering::Acquire)
    }
}

impl PartialEq for IdSegment {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number && self.ids == other.ids
    }
}

fn prefix_of(fingerprint: &Fingerprint) -> u16 {
    let [first, second, ..] = *fingerprint.bytes();
    u16::from_be_bytes([first, second])
}

/// Adds an id to a digest. Fingerprints are keyed, so an attacker cannot choose colliding ids.
fn mixed(digest: u64, fingerprint: &Fingerprint, accepted_at: Timestamp) -> u64 {
    /// The 64-bit golden ratio: odd, with bits set all over.
    const MULTIPLIER: u64 = 0x9E37_79B9_7F4A_7C15;
    let (halves, _) = fingerprint.bytes().as_chunks::<8>();
    let words = halves.iter().map(|half| u64::from_be_bytes(*half));
    words
        .chain([accepted_at.unix_ms().cast_unsigned()])
        .fold(digest, |digest, word| {
            (digest.rotate_left(29) ^ word).wrapping_mul(MULTIPLIER)
        })
}

#[cfg(test)]
mod tests;
