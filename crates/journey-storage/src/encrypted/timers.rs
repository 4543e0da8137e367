//! Finds the timer rows of one slot in the block layout.
//!
//! Timer rows are ordered by time, so a scan would read those of the whole partition. Instead, each
//! head row names its timer row:
//!
//! ```text
//!   head row    format (1), kind (1), mark (8), due (8), time in the timer's key (8), …
//!   timer row   t <time> <slot + 1> <address>
//! ```
//!
//! A crash before the migration from sled may have left a timer row that no head row names. A key
//! renewal does not find that row, so readers skip it.

use super::EncryptedTree;
use crate::customer_row::{CustomerRow, HASHED, slot_in};
use crate::encryption_keys::AddressHash;
use crate::engine::Row;
use crate::error::StorageError;
use crate::tables::Table;

/// The format and the kind of the head rows that partitions write.
const HEAD_START: [u8; 2] = [1, 1];
/// The size of the mark and the due time.
const SKIPPED_SIZE_BYTES: usize = 16;
/// The time in the head row of a customer without a timer.
const NO_TIMER: [u8; 8] = [u8::MAX; 8];

/// The stored key of a timer row, and the hash in it.
pub(super) type TimerKey = (Vec<u8>, AddressHash);

impl EncryptedTree {
    /// The timer rows of a slot, or `None` if only a scan can find them.
    pub(super) fn timers_in(&self, slot: u16) -> Result<Option<Vec<TimerKey>>, StorageError> {
        let heads = self.heads_in(slot)?.filter(|heads| !heads.is_empty());
        Ok(heads.and_then(|heads| self.timers_of(slot, &heads)))
    }

    /// Whether a stored key is that of a timer row which no head row names.
    pub(super) fn is_abandoned_timer(&self, key: &[u8]) -> Result<bool, StorageError> {
        let is_timer = key.first() == Some(&(Table::Timer.byte() | HASHED));
        let Some(slot) = slot_in(key).filter(|_| is_timer) else {
            return Ok(false);
        };
        let named = self.heads_in(slot)?;
        let named = named.and_then(|heads| self.timers_of(slot, &heads));
        Ok(named.is_some_and(|named| named.iter().all(|(it, _)| it != key)))
    }

    fn heads_in(&self, slot: u16) -> Result<Option<Vec<Row>>, StorageError> {
        let blocks = self.blocks.as_ref();
        blocks.map(|blocks| blocks.rows_of(self, slot)).transpose()
    }

    /// Returns `None` if a head row has an unknown format.
    fn timers_of(&self, slot: u16, heads: &[Row]) -> Option<Vec<TimerKey>> {
        let (mut timers, index_slot) = (Vec::new(), (slot + 1).to_be_bytes());
        for (key, head) in heads {
            let rest = head.strip_prefix(&HEAD_START)?.get(SKIPPED_SIZE_BYTES..)?;
            let time: &[u8; 8] = rest.first_chunk()?;
            if *time != NO_TIMER {
                let head = CustomerRow::read(Table::Customer, key)?;
                let lead = [&[Table::Timer.byte()][..], &time[..], &index_slot[..]].concat();
                let hash = self.within.keys.hash(head.address);
                let timer = CustomerRow {
                    lead: &lead,
                    ..head
                };
                timers.push((timer.stored(&hash), hash));
            }
        }
        Some(timers)
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Bound::Unbounded;
    use std::sync::Arc;

    use journey_types::{CustomerKey, Slot, Timestamp};

    use super::*;
    use crate::limits::{BLOCK_VALUE_SIZE_BYTES_MAX, STATE_VALUE_SIZE_BYTES_MAX};
    use crate::tables::{IndexPlace, timer_key};
    use crate::{CrashPoint, EncryptedEngine, Engine, MemoryEngine, Put, Scan};

    /// The head row of a customer in slot 1, and a timer row at `filed_at`.
    fn rows(id: &str, named_at: u64, filed_at: i64) -> [Put; 2] {
        let customer = CustomerKey {
            workspace: "shop".parse().unwrap(),
            customer: id.parse().unwrap(),
        };
        let slot = Slot::new(1).unwrap();
        let head_key = Table::Customer.customer_key(slot, &customer).finish();
        let head = [
            &HEAD_START[..],
            &[0; SKIPPED_SIZE_BYTES],
            &named_at.to_be_bytes(),
        ]
        .concat();
        let place = IndexPlace::new(slot, customer);
        let timer = timer_key(Timestamp::from_unix_ms(filed_at), &place);
        [Put::set(head_key, head), Put::set(timer, Vec::new())]
    }

    #[test]
    fn a_renewal_finds_timers_through_their_heads_and_readers_skip_abandoned_ones() {
        let disk = MemoryEngine::without_batch_limit(BLOCK_VALUE_SIZE_BYTES_MAX);
        let below = Arc::new(disk.clone());
        let engine = EncryptedEngine::for_memory_with_blocks(below, STATE_VALUE_SIZE_BYTES_MAX);
        let (ann, bob) = (rows("ann", 5, 5), rows("bob", u64::MAX, 7));
        let tree = engine.tree("p3").unwrap();
        tree.put_ordered(&[ann.clone(), bob.clone()].concat())
            .unwrap();
        let old = disk.survivor(CrashPoint::Written);
        let timers = || {
            let rows = Scan::prefix(tree.as_ref(), b"t");
            Vec::from_iter(rows.map(|row| row.unwrap().0))
        };
        assert_eq!(timers().len(), 2);

        engine.renew_keys(3, Some(&[bob[0].key.clone()])).unwrap();
        // A scan would have kept the abandoned row readable.
        assert_eq!(timers(), [ann[1].key.clone()]);
        let old = engine.reopened(Arc::new(old)).tree("p3").unwrap();
        assert!(old.get(&ann[1].key).is_err() && old.get(&bob[1].key).is_err());

        let n_stored = || {
            let stored = disk.tree("p3").unwrap().range(Unbounded, Unbounded, 99);
            stored.unwrap().len()
        };
        let n_before = n_stored();
        engine.renew_keys(3, None).unwrap();
        assert_eq!((timers().len(), n_stored()), (1, n_before - 1));
    }
}
