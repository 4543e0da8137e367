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
use crate::limits::{PRODUCERS_MAX, REJECTED_RECORDS_MAX, SOURCE_PARTITIONS_MAX};
use crate::time::Timestamp;

/// The place of an event in a source partition, ordered field by field. There may be gaps.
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

/// How far a producer has come in one source partition: a sequence with a numbering of its own.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Watermark {
    /// Which source partition.
    pub source_partition: u64,
    /// Everything before it has a final answer.
    pub next: Position,
    /// What the producer wants to be told with it.
    pub note: String,
}

/// A record that gave no event. Holds nothing of its content, which no erasure could find.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RejectedRecord {
    /// Of which source partition.
    pub source_partition: u64,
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
    /// Of which source partition.
    pub source_partition: u64,
    /// Where in it.
    pub position: Position,
}

/// What is known of one source partition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SourcePartition {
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
    /// Its source partitions.
    pub source_partitions: BTreeMap<u64, SourcePartition>,
    /// The latest records that it has rejected, oldest first.
    pub rejected: VecDeque<RejectedRecord>,
    /// How many it ever has.
    pub n_rejected: u64,
}

/// All producers of a partition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Producers(pub BTreeMap<ProducerId, Producer>);

impl Producers {
    /// Whether the event at that position is a repeat; `None` where its source partition has no
    /// watermark in that epoch, so that nobody can tell.
    #[must_use]
    pub fn has_taken(&self, taken: &Taken) -> Option<bool> {
        let source_partition = self
            .0
            .get(&taken.producer)?
            .source_partitions
            .get(&taken.source_partition)?;
        (source_partition.next.epoch == taken.position.epoch).then(|| {
            taken.position < source_partition.next
                || source_partition.taken.contains(&taken.position)
        })
    }

    /// Positions that are remembered one by one.
    #[must_use]
    pub fn n_taken(&self) -> usize {
        let source_partitions = self.0.values().flat_map(|it| it.source_partitions.values());
        source_partitions
            .map(|source_partition| source_partition.taken.len())
            .sum()
    }

    /// Whether its producer and source partitions are known, or within the bounds.
    #[must_use]
    pub fn has_room_for(&self, advance: &Advance) -> bool {
        let known = self.0.get(&advance.producer);
        let is_new = |it: &&Watermark| {
            known.is_none_or(|own| !own.source_partitions.contains_key(&it.source_partition))
        };
        let n_new = advance.watermarks.iter().filter(is_new).count();
        let n_source_partitions: usize = self.0.values().map(|it| it.source_partitions.len()).sum();
        advance.forgets
            || (known.is_some() || self.0.len() < PRODUCERS_MAX)
                && n_source_partitions + n_new <= SOURCE_PARTITIONS_MAX
    }

    /// Remembers a position.
    pub fn take(&mut self, taken: &Taken) {
        let producer = self.0.get_mut(&taken.producer);
        if let Some(source_partition) =
            producer.and_then(|it| it.source_partitions.get_mut(&taken.source_partition))
        {
            source_partition.taken.insert(taken.position);
        }
    }

    /// Adds what another partition knows of positions, for customers that move here. A watermark
    /// holds for the whole cluster, so the higher one is kept. Rejected records are not added.
    pub fn absorb(&mut self, others: &Self) {
        for (id, producer) in &others.0 {
            let known = &mut self.0.entry(id.clone()).or_default().source_partitions;
            for (number, other) in &producer.source_partitions {
                let own = known.entry(*number).or_default();
                if other.next >= own.next {
                    own.next = other.next;
                    own.note.clone_from(&other.note);
                }
                own.taken.extend(&other.taken);
                own.taken = own.taken.split_off(&own.next);
            }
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
            let source_partition = producer.source_partitions.get(&record.source_partition);
            if source_partition
                .is_none_or(|source_partition| record.position >= source_partition.next)
            {
                producer.n_rejected += 1;
                producer.rejected.push_back(record.clone());
            }
        }
        let n_beyond = producer.rejected.len();
        let n_beyond = n_beyond.saturating_sub(REJECTED_RECORDS_MAX);
        producer.rejected.drain(..n_beyond);
        for watermark in &advance.watermarks {
            let source_partition = producer
                .source_partitions
                .entry(watermark.source_partition)
                .or_default();
            if watermark.next >= source_partition.next {
                source_partition.next = watermark.next;
                source_partition.note.clone_from(&watermark.note);
                source_partition.taken = source_partition.taken.split_off(&watermark.next);
            }
        }
    }
}
