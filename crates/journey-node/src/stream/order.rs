//! Keeps the records of a customer in order across a slot move.
//!
//! The customer's earlier records are in the source, up to the entry that froze the slots. The later
//! ones are in the target, which has a higher ID. So a reader that is behind a partition's last move
//! reads that partition only after the frozen entries of all lower partitions.

use std::collections::{BTreeMap, BTreeSet};

use journey_proto::internal::StreamIndexes;
use journey_types::{PartitionId, SlotMap};

use super::cursor::Cursor;
use crate::archive::moved::slots_of;

/// The slot moves that one read has to respect.
#[derive(Debug, Default)]
pub(super) struct MoveOrder {
    /// The partitions that may have records of a move that the cursor has not passed.
    targets: Vec<u32>,
    /// The entry of each partition's latest freeze. Omits unavailable partitions.
    frozen: BTreeMap<u32, u64>,
    /// The last move that `frozen` covers.
    last_move: u64,
}

impl MoveOrder {
    /// Whether a partition has finished a move that the cursor has not passed.
    pub(super) fn is_needed(cursor: &Cursor, end: &StreamIndexes) -> bool {
        end.moves.values().any(|it| it.last_move > cursor.last_move)
    }

    /// `later` must be read after `end`, so that it has the freeze of each move in `end`. `n_moves`
    /// comes from the layout that the cursor's partitions come from.
    pub(super) fn new(
        cursor: &Cursor,
        end: &StreamIndexes,
        later: &StreamIndexes,
        n_founded: u32,
        n_moves: u64,
    ) -> Self {
        let moved = end.moves.range(n_founded..);
        let targets = moved.filter(|(_, it)| it.last_move > cursor.last_move);
        let frozen_index = |partition| later.moves.get(partition).map_or(0, |it| it.frozen_index);
        let last_move = end.moves.values().map(|it| it.last_move).max();
        Self {
            targets: targets.map(|(partition, _)| *partition).collect(),
            frozen: (later.indexes.keys().map(|it| (*it, frozen_index(it)))).collect(),
            last_move: last_move.unwrap_or_default().min(n_moves),
        }
    }

    /// Whether the records of a partition have to wait for those of a lower one.
    pub(super) fn blocks(&self, partition: u32, cursor: &Cursor) -> bool {
        self.targets.contains(&partition) && !self.has_passed(cursor, partition as usize)
    }

    /// The partitions that wait for an unavailable partition.
    pub(super) fn stalled(&self) -> impl Iterator<Item = u32> {
        let targets = self.targets.iter().copied();
        targets.filter(|target| (0..*target).any(|it| !self.frozen.contains_key(&it)))
    }

    /// Records in the cursor that it has passed the moves, if it has.
    pub(super) fn settle(&self, cursor: &mut Cursor) {
        if self.has_passed(cursor, cursor.indexes.len()) {
            cursor.last_move = cursor.last_move.max(self.last_move);
        }
    }

    /// Whether the cursor is past the frozen entries of the first `n_partitions`.
    fn has_passed(&self, cursor: &Cursor, n_partitions: usize) -> bool {
        let mut read = (0..).zip(&cursor.indexes).take(n_partitions);
        read.all(|(partition, index)| self.frozen.get(&partition).is_some_and(|it| index >= it))
    }
}

/// The partitions whose unread records may belong to customers of a missing partition. Such records
/// cannot be read, because only the current owner knows which of its customers are erased.
pub(super) fn sources_of_missing(
    cursor: &Cursor,
    end: &StreamIndexes,
    missing: &[u32],
    slots: &SlotMap,
    n_founded: u32,
) -> Vec<u32> {
    let ranges = missing
        .iter()
        .flat_map(|it| slots.ranges_of(PartitionId::new(*it)));
    let ranges: Vec<_> = ranges.collect();
    let founders: BTreeSet<u32> = slots_of(&ranges)
        .map(|it| it.partition(n_founded).get())
        .collect();
    // The slot map does not record which added partitions a slot has passed through.
    let may_be_source = |partition: u32| {
        if partition < n_founded {
            founders.contains(&partition)
        } else {
            missing.iter().any(|it| *it > partition)
        }
    };
    let behind = (0..).zip(&cursor.indexes).filter(|(partition, read)| {
        end.moves
            .get(partition)
            .is_some_and(|it| **read < it.frozen_index)
    });
    behind
        .map(|(partition, _)| partition)
        .filter(|it| may_be_source(*it))
        .collect()
}

#[cfg(test)]
mod tests {
    use journey_proto::internal::PartitionMoves;
    use journey_types::SlotRange;

    use super::*;

    /// A cluster of two partitions, in which a slot has moved from 0 to 2, and on to 3.
    fn indexes(missing: Option<u32>) -> StreamIndexes {
        let mut found = StreamIndexes::default();
        let all = [(0, 1, 10), (1, 0, 0), (2, 2, 20), (3, 2, 0)];
        for (partition, last_move, frozen_index) in all {
            if Some(partition) != missing {
                let moves = PartitionMoves {
                    last_move,
                    frozen_index,
                };
                found.indexes.insert(partition, 99);
                found.moves.insert(partition, moves);
            }
        }
        found
    }

    fn cursor(indexes: [u64; 4]) -> Cursor {
        let mut cursor = Cursor::parse("s1-1-1-0-0-0-0-0", 2).unwrap();
        cursor.indexes = indexes.to_vec();
        cursor
    }

    #[test]
    fn a_target_waits_for_the_frozen_entries_of_lower_partitions() {
        let end = indexes(None);
        for (read, blocked, last_move) in [
            ([9, 0, 0, 0], &[2, 3][..], 0),
            ([10, 0, 19, 0], &[3], 0),
            ([10, 0, 20, 0], &[], 2),
        ] {
            let mut cursor = cursor(read);
            let order = MoveOrder::new(&cursor, &end, &end, 2, 2);
            let found = Vec::from_iter((0..4).filter(|it| order.blocks(*it, &cursor)));
            assert_eq!(found, blocked);
            order.settle(&mut cursor);
            assert_eq!(cursor.last_move, last_move);
            assert_eq!(MoveOrder::is_needed(&cursor, &end), last_move == 0);
        }
    }

    #[test]
    fn an_unavailable_source_stalls_only_readers_that_have_not_passed_the_move() {
        let (end, mut cursor) = (indexes(Some(0)), cursor([10, 0, 20, 0]));
        let order = MoveOrder::new(&cursor, &end, &end, 2, 2);
        assert_eq!(Vec::from_iter(order.stalled()), [2, 3]);
        order.settle(&mut cursor);
        assert_eq!(cursor.last_move, 0);
        cursor.last_move = 2;
        assert!(!MoveOrder::is_needed(&cursor, &end));
    }

    #[test]
    fn an_unavailable_target_delays_its_sources_until_the_reader_has_passed_the_move() {
        let runs = [
            (0, 2_046, 0),
            (2_046, 2_047, 2),
            (2_047, 2_048, 3),
            (2_048, 4_096, 1),
        ];
        let runs = runs.map(|it| (SlotRange::new(it.0, it.1).unwrap(), PartitionId::new(it.2)));
        let slots = SlotMap::from_runs(runs).unwrap();
        for (missing, read, delayed) in [
            (3, [9, 0, 19, 0], &[0, 2][..]),
            (3, [10, 0, 19, 0], &[2]),
            (3, [10, 0, 20, 0], &[]),
            (1, [9, 0, 19, 0], &[]),
        ] {
            let end = indexes(Some(missing));
            assert_eq!(
                sources_of_missing(&cursor(read), &end, &[missing], &slots, 2),
                delayed
            );
        }
    }

    #[test]
    fn a_cursor_does_not_pass_moves_that_the_layout_lacks() {
        let (end, mut cursor) = (indexes(None), cursor([10, 0, 20, 0]));
        MoveOrder::new(&cursor, &end, &end, 2, 1).settle(&mut cursor);
        assert_eq!(cursor.last_move, 1);
    }
}
