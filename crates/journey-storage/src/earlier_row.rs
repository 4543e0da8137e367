//! Keys of customers' rows as earlier releases stored them: with the address, and in
//! [`Table::Timer`] and [`Table::Outbox`] without the slot. Rows without a slot stand before those
//! of every slot.

use std::ops::Bound;

use journey_types::ClusterKey;

use crate::customer_row::{CustomerRow, StoredRange};
use crate::keys::{Bounds, KeyReader, MalformedKey, prefix_bounds};
use crate::tables::{INDEX_SLOT_SIZE_BYTES, IndexPlace, Table};

const NO_SLOT: [u8; INDEX_SLOT_SIZE_BYTES] = [0; INDEX_SLOT_SIZE_BYTES];

/// Where the slot stands that earlier releases did not store; `None` where they stored keys whole.
fn slot_at(table: Table) -> Option<usize> {
    let address_at = table.address_at()?;
    matches!(table, Table::Timer | Table::Outbox).then(|| address_at - INDEX_SLOT_SIZE_BYTES)
}

/// The key under which an earlier release stored the row of this one.
pub(crate) fn earlier_key(table: Table, key: &[u8]) -> Vec<u8> {
    match slot_at(table) {
        None => key.to_vec(),
        Some(at) => [&key[..at], &key[at + INDEX_SLOT_SIZE_BYTES..]].concat(),
    }
}

/// The address in a key that an earlier release stored.
pub(crate) fn earlier_address(table: Table, earlier: &[u8]) -> Option<&[u8]> {
    let address_at = slot_at(table).or(table.address_at())?;
    CustomerRow::split(earlier, address_at).map(|row| row.address)
}

/// The key for everybody above the disk of one that an earlier release stored.
pub(crate) fn key_without_slot(table: Table, earlier: &[u8]) -> Vec<u8> {
    with_slot(table, earlier, NO_SLOT)
}

/// The same once the row is moved.
pub(crate) fn moved_key(
    table: Table,
    earlier: &[u8],
    cluster_key: &ClusterKey,
) -> Result<Vec<u8>, MalformedKey> {
    let Some(at) = slot_at(table) else {
        return Ok(earlier.to_vec());
    };
    let customer = KeyReader::new(&earlier[at.min(earlier.len())..]).address()?;
    let place = IndexPlace::of(cluster_key, &customer);
    Ok(with_slot(table, earlier, place.slot_bytes()))
}

fn with_slot(table: Table, earlier: &[u8], slot: [u8; INDEX_SLOT_SIZE_BYTES]) -> Vec<u8> {
    match slot_at(table) {
        None => earlier.to_vec(),
        Some(at) => [&earlier[..at], &slot, &earlier[at..]].concat(),
    }
}

/// A range as one of what earlier releases stored.
pub(crate) fn earlier_range(table: Table, range: Bounds<'_>) -> StoredRange {
    let (from, to) = range;
    let from = match without_slot(table, from) {
        Ok(from) => from,
        Err(lead) => match prefix_bounds(lead).1 {
            Bound::Excluded(behind) => Bound::Included(behind),
            end @ (Bound::Included(_) | Bound::Unbounded) => end,
        },
    };
    let to = without_slot(table, to).unwrap_or_else(|lead| prefix_bounds(lead).1);
    (from, to)
}

/// The bound as earlier releases would have it; where it names a slot, what stands before that:
/// every row with the same lies before the bound.
fn without_slot(table: Table, bound: Bound<&[u8]>) -> Result<Bound<Vec<u8>>, &[u8]> {
    let (Bound::Included(key) | Bound::Excluded(key)) = bound else {
        return Ok(Bound::Unbounded);
    };
    let lead_and_slot = slot_at(table).and_then(|at| key.split_at_checked(at));
    let Some((lead, behind)) = lead_and_slot.filter(|(_, behind)| !behind.is_empty()) else {
        return Ok(bound.map(<[u8]>::to_vec));
    };
    let address = behind.strip_prefix(&NO_SLOT).ok_or(lead)?;
    Ok(bound.map(|_| [lead, address].concat()))
}
