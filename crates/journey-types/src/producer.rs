//! A partition's state for producers that number their events. Events are deduplicated by position,
//! without a time limit.
//!
//! ```text
//!   positions of a track:  ▪▪▪▪▪▪▪▪▪▪▪▪▪▪│ ▪  ▪▪ ▪
//!                          all done with │ taken one by one, until the watermark passes them
//! ```
//!
//! A partition processes its customers in turn, so events are not applied in position order.
//! Storing only the highest position would lose the events that were still unprocessed at a crash.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::ids::ProducerId;
use crate::limits::{PRODUCERS_MAX, REJECTED_RECORDS_MAX, SOURCE_PARTITIONS_MAX};
use crate::time::Timestamp;

/// The position of an event in a source partition, ordered field by field. There may be gaps.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    /// Increases when the numbering restarts.
    pub epoch: u64,
    /// An offset, a transaction number or a file number.
    pub serial: u64,
    /// The row in the transaction, or the line in the file.
    pub part: u64,
    /// The index of the event within its record.
    pub item: u64,
}

/// A producer's progress in one source partition, which is an independently numbered sequence.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Watermark {
    /// The source partition.
    pub source_partition: u64,
    /// All events before this position have a final result.
    pub next: Position,
    /// Opaque text that is returned to the producer with the watermark.
    pub note: String,
}

/// A record that produced no event. Its content is omitted, because erasure could not find it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RejectedRecord {
    /// The source partition.
    pub source_partition: u64,
    /// The position in the source partition.
    pub position: Position,
    /// The position in human-readable form.
    pub place: String,
    /// A stable reason code.
    pub reason: String,
    /// When the record was read.
    pub at: Timestamp,
}

/// A producer's request to advance its watermarks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Advance {
    /// The producer.
    pub producer: ProducerId,
    /// The new watermarks. A watermark that is older than the stored one is ignored.
    pub watermarks: Vec<Watermark>,
    /// The records that were rejected since the previous watermarks.
    pub rejected: Vec<RejectedRecord>,
    /// Whether to delete the producer's state instead.
    pub forgets: bool,
}

/// A numbered event that has been processed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Taken {
    /// The producer.
    pub producer: ProducerId,
    /// The source partition.
    pub source_partition: u64,
    /// The position in the source partition.
    pub position: Position,
}

/// The deduplication state of one source partition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SourcePartition {
    /// See [`Watermark::next`].
    pub next: Position,
    /// See [`Watermark::note`].
    pub note: String,
    /// The positions at or after `next` that this partition has processed.
    pub taken: BTreeSet<Position>,
}

/// The state of one producer.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Producer {
    /// Its source partitions.
    pub source_partitions: BTreeMap<u64, SourcePartition>,
    /// The latest records that it has rejected, oldest first.
    pub rejected: VecDeque<RejectedRecord>,
    /// The total number of rejected records.
    pub n_rejected: u64,
}

/// All producers of a partition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Producers(pub BTreeMap<ProducerId, Producer>);

impl Producers {
    /// Whether the event at this position is a duplicate. Returns `None` if that is unknown,
    /// because the source partition has no watermark in the event's epoch.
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

    /// The number of individually tracked positions.
    #[must_use]
    pub fn n_taken(&self) -> usize {
        let source_partitions = self.0.values().flat_map(|it| it.source_partitions.values());
        source_partitions
            .map(|source_partition| source_partition.taken.len())
            .sum()
    }

    /// Whether the advance stays within the limits on producers and source partitions.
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

    /// Records a position as processed.
    pub fn take(&mut self, taken: &Taken) {
        let producer = self.0.get_mut(&taken.producer);
        if let Some(source_partition) =
            producer.and_then(|it| it.source_partitions.get_mut(&taken.source_partition))
        {
            source_partition.taken.insert(taken.position);
        }
    }

    /// Merges the positions of another partition, for customers that move here. A watermark applies
    /// to the whole cluster, so the higher one is kept. Rejected records are not merged.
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

    /// Advances the watermarks. Idempotent.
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
