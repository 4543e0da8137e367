//! What a partition knows of producers that number their events: a repeat is told by its position,
//! however late it comes.
//!
//! ```text
//!   positions of a track:  ▪▪▪▪▪▪▪▪▪▪▪▪▪▪│ ▪  ▪▪ ▪
//!                          all done with │ taken one by one, until the watermark passes them
//! ```
//!
//! A partition takes its customers in turn, so events do not take effect in the order of their
//! positions: the highest position alone would swallow those that a crash caught undecided.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::ids::ProducerId;
use crate::limits::{PRODUCERS_MAX, REJECTED_RECORDS_MAX, TRACKS_MAX};
use crate::time::Timestamp;

/// The place of an event in a track, ordered field by field. There may be gaps.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    /// Rises when the numbering begins anew.
    pub epoch: u64,
    /// An offset, a transaction, a file.
    pub serial: u64,
    /// A row of that transaction, a line of that file.
    pub part: u64,
    /// Which of the events of one record.
    pub item: u64,
}

/// How far a producer has come in one track: a sequence with a numbering of its own.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Watermark {
    /// Which track.
    pub track: u64,
    /// Everything before it has a final answer.
    pub next: Position,
    /// What the producer wants to be told with it.
    pub note: String,
}

/// A record that gave no event. Holds nothing of its content, which no erasure could find.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RejectedRecord {
    /// Of which track.
    pub track: u64,
    /// Where in it.
    pub position: Position,
    /// The same as people name it.
    pub place: String,
    /// A stable word.
    pub reason: String,
    /// When it was met.
    pub at: Timestamp,
}

/// A producer's word that it has come further.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Advance {
    /// Whose.
    pub producer: ProducerId,
    /// One that lies behind what is known changes nothing.
    pub watermarks: Vec<Watermark>,
    /// What it has passed on the way.
    pub rejected: Vec<RejectedRecord>,
    /// Whether all that is known of it goes instead.
    pub forgets: bool,
}

/// A numbered event that has had its turn.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Taken {
    /// Whose.
    pub producer: ProducerId,
    /// Of which track.
    pub track: u64,
    /// Where in it.
    pub position: Position,
}

/// What is known of one track.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Track {
    /// See [`Watermark::next`].
    pub next: Position,
    /// See [`Watermark::note`].
    pub note: String,
    /// Positions from `next` on that have had their turn here.
    pub taken: BTreeSet<Position>,
}

/// What is known of one producer.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Producer {
    /// Its tracks.
    pub tracks: BTreeMap<u64, Track>,
    /// The latest records that it has rejected, oldest first.
    pub rejected: VecDeque<RejectedRecord>,
    /// How many it ever has.
    pub n_rejected: u64,
}

/// All producers of a partition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Producers(pub BTreeMap<ProducerId, Producer>);

impl Producers {
    /// Whether the event at that position is a repeat; `None` where its track has no watermark in
    /// that epoch, so that nobody can tell.
    #[must_use]
    pub fn has_taken(&self, taken: &Taken) -> Option<bool> {
        let track = self.0.get(&taken.producer)?.tracks.get(&taken.track)?;
        (track.next.epoch == taken.position.epoch)
            .then(|| taken.position < track.next || track.taken.contains(&taken.position))
    }

    /// Positions that are remembered one by one.
    #[must_use]
    pub fn n_taken(&self) -> usize {
        let tracks = self.0.values().flat_map(|it| it.tracks.values());
        tracks.map(|track| track.taken.len()).sum()
    }

    /// Whether its producer and tracks are known, or within the bounds.
    #[must_use]
    pub fn has_room_for(&self, advance: &Advance) -> bool {
        let known = self.0.get(&advance.producer);
        let is_new = |it: &&Watermark| known.is_none_or(|own| !own.tracks.contains_key(&it.track));
        let n_new = advance.watermarks.iter().filter(is_new).count();
        let n_tracks: usize = self.0.values().map(|it| it.tracks.len()).sum();
        advance.forgets
            || (known.is_some() || self.0.len() < PRODUCERS_MAX) && n_tracks + n_new <= TRACKS_MAX
    }

    /// Remembers a position.
    pub fn take(&mut self, taken: &Taken) {
        let producer = self.0.get_mut(&taken.producer);
        if let Some(track) = producer.and_then(|it| it.tracks.get_mut(&taken.track)) {
            track.taken.insert(taken.position);
        }
    }

    /// Moves watermarks. Said twice, it changes nothing more.
    pub fn advance(&mut self, advance: &Advance) {
        if advance.forgets {
            self.0.remove(&advance.producer);
            return;
        }
        let producer = self.0.entry(advance.producer.clone()).or_default();
        for record in &advance.rejected {
            let track = producer.tracks.get(&record.track);
            if track.is_none_or(|track| record.position >= track.next) {
                producer.n_rejected += 1;
                producer.rejected.push_back(record.clone());
            }
        }
        let n_beyond = producer.rejected.len();
        let n_beyond = n_beyond.saturating_sub(REJECTED_RECORDS_MAX);
        producer.rejected.drain(..n_beyond);
        for watermark in &advance.watermarks {
            let track = producer.tracks.entry(watermark.track).or_default();
            if watermark.next >= track.next {
                track.next = watermark.next;
                track.note.clone_from(&watermark.note);
                track.taken = track.taken.split_off(&watermark.next);
            }
        }
    }
}
