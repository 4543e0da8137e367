//! Keys of customers' rows as earlier releases stored them: with the address, and in
//! [`Table::Timer`] and [`Table::Outbox`] without the slot. Rows without a slot sort before those
//! of every slot.

use std::ops::Bound;

use journey_types::ClusterKey;

use crate::customer_row::{CustomerRow, StoredRange};
use crate::keys::{Bounds, KeyReader, MalformedKey, prefix_bounds};
use crate::tables::{INDEX_SLOT_SIZE_BYTES, IndexPlace, Table};

const NO_SLOT: [u8; INDEX_SLOT_SIZE_BYTES] = [0; INDEX_SLOT_SIZE_BYTES];

/// The offset of the slot that legacy keys omit, or `None` if the table's keys omit nothing.
fn slot_at(table: Table) -> Option<usize> {
    let address_at = table.address_at()?;
    matches!(table, Table::Timer | Table::Outbox).then(|| address_at - INDEX_SLOT_SIZE_BYTES)
}

/// The legacy key for a logical key.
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

/// The logical key for a legacy key.
pub(crate) fn key_without_slot(table: Table, earlier: &[u8]) -> Vec<u8> {
    with_slot(table, earlier, NO_SLOT)
}

/// The logical key after the row is migrated.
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

/// Converts a range to legacy keys.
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

/// Converts a bound to a legacy key. If the bound has a slot, returns the prefix before the slot as
/// the error: all legacy rows with that prefix sort before the bound.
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
