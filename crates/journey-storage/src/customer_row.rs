//! Maps the logical keys of customer rows to stored keys, in which a keyed hash replaces the
//! customer's address.
//!
//! ```text
//!   s <slot> <workspace> <customer> …      ─►  s' <slot> <hash (16)> …          s' is s with its highest bit set
//!   t <due> <slot> <workspace> <customer>  ─►  t' <due> <slot> <hash (16)>
//! ```
//!
//! One customer's rows stay contiguous and ordered. Different customers are ordered by the prefix
//! before the address, and pseudorandomly within one prefix.

use std::ops::Bound;

use journey_types::N_SLOTS;

use crate::encryption_keys::{ADDRESS_HASH_SIZE_BYTES, AddressHash};
use crate::keys::{Bounds, TEXT_END, prefix_bounds};
use crate::tables::Table;

/// Set in the first byte of stored keys that hold a hash; no table has it.
pub(crate) const HASHED: u8 = 0x80;

/// The parsed key of a customer row.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CustomerRow<'k> {
    /// The prefix before the address, including the table.
    pub(crate) lead: &'k [u8],
    /// The workspace and customer IDs, without the final terminator.
    pub(crate) address: &'k [u8],
    /// The suffix after that terminator.
    pub(crate) rest: &'k [u8],
}

impl<'k> CustomerRow<'k> {
    /// Parses a key of the table. Returns `None` if it has no complete address.
    pub(crate) fn read(table: Table, key: &'k [u8]) -> Option<Self> {
        Self::split(key, table.address_at()?)
    }

    pub(crate) fn split(key: &'k [u8], address_at: usize) -> Option<Self> {
        let (lead, behind) = key.split_at_checked(address_at)?;
        let ends = behind.iter().enumerate();
        let mut ends = ends.filter(|(_, byte)| **byte == TEXT_END);
        let (end, _) = ends.nth(1)?;
        let (address, rest) = (&behind[..end], &behind[end + 1..]);
        Some(Self {
            lead,
            address,
            rest,
        })
    }

    /// Its key on disk.
    pub(crate) fn stored(&self, hash: &AddressHash) -> Vec<u8> {
        let size_bytes = self.lead.len() + ADDRESS_HASH_SIZE_BYTES + self.rest.len();
        let mut key = Vec::with_capacity(size_bytes);
        key.extend_from_slice(self.lead);
        key[0] |= HASHED;
        key.extend(hash.bytes());
        key.extend_from_slice(self.rest);
        key
    }
}

/// A range on disk.
pub(crate) type StoredRange = (Bound<Vec<u8>>, Bound<Vec<u8>>);

/// The stored range for a range within one customer, or `None` if it may span customers.
pub(crate) fn range_of_one(
    table: Table,
    range: Bounds<'_>,
    hash: impl FnOnce(&[u8]) -> AddressHash,
) -> Option<StoredRange> {
    let (from, to) = range;
    let (first, last) = (key_of(from)?, key_of(to)?);
    let row = CustomerRow::read(table, first)?;
    let prefix = &first[..first.len() - row.rest.len()];
    let rest = last.strip_prefix(prefix);
    if rest.is_none() && to != prefix_bounds(prefix).1.as_ref().map(Vec::as_slice) {
        return None;
    }
    let hash = hash(row.address);
    let end = match rest {
        Some(rest) => to.map(|_| CustomerRow { rest, ..row }.stored(&hash)),
        None => prefix_bounds(&CustomerRow { rest: &[], ..row }.stored(&hash)).1,
    };
    Some((from.map(|_| row.stored(&hash)), end))
}

/// The stored range that covers a range, widened to all rows with the same prefixes before the
/// address.
pub(crate) fn range_of_all(table: Table, range: Bounds<'_>) -> StoredRange {
    let (from, to) = range;
    let lead = |key: &[u8]| {
        let size_bytes = table.address_at().unwrap_or(key.len()).min(key.len());
        let mut lead = key[..size_bytes].to_vec();
        lead.iter_mut().take(1).for_each(|first| *first |= HASHED);
        lead
    };
    let ends_before = |key: &[u8]| Some(key.len()) <= table.address_at();
    let from = key_of(from).map_or(Bound::Unbounded, |key| Bound::Included(lead(key)));
    let to = match key_of(to) {
        None => Bound::Unbounded,
        Some(key) if ends_before(key) => Bound::Excluded(lead(key)),
        Some(key) => prefix_bounds(&lead(key)).1,
    };
    (from, to)
}

/// The table and the hash of a key on disk; `None` where it holds none.
pub(crate) fn hash_in(stored: &[u8]) -> Option<(Table, AddressHash)> {
    let (first, _) = stored.split_first()?;
    let table = Table::of_customers(first ^ HASHED)?;
    let behind = stored.get(table.address_at()?..)?;
    let (hash, _) = behind.split_first_chunk()?;
    Some((table, AddressHash::from_bytes(*hash)))
}

/// The slot in a stored key, if the key has one.
pub(crate) fn slot_in(stored: &[u8]) -> Option<u16> {
    let table = Table::of_customers(stored.first()? ^ HASHED)?;
    let number = u16::from_be_bytes(*stored.get(..table.address_at()?)?.last_chunk()?);
    let slot = match table {
        Table::Dedupe | Table::Timeline | Table::CustomerPart | Table::Customer => Some(number),
        // See `IndexPlace::slot_bytes`.
        Table::Timer | Table::Outbox => number.checked_sub(1),
        Table::Incident | Table::Aggregate | Table::Control | Table::Producer => None,
    };
    slot.filter(|slot| *slot < N_SLOTS)
}

/// The prefix of a slot's stored keys, in a table whose keys begin with a customer's slot.
pub(crate) fn slot_prefix(table: Table, slot: u16) -> Vec<u8> {
    let [high, low] = slot.to_be_bytes();
    vec![table.byte() | HASHED, high, low]
}

/// The logical key for a stored key that [`hash_in`] has accepted.
pub(crate) fn with_address(table: Table, stored: &[u8], address: &[u8]) -> Vec<u8> {
    let (lead, behind) = stored.split_at(table.address_at().unwrap_or(stored.len()));
    let rest = &behind[ADDRESS_HASH_SIZE_BYTES..];
    let mut key = [lead, address, &[TEXT_END], rest].concat();
    key[0] ^= HASHED;
    key
}

const fn key_of(bound: Bound<&[u8]>) -> Option<&[u8]> {
    match bound {
        Bound::Included(key) | Bound::Excluded(key) => Some(key),
        Bound::Unbounded => None,
    }
}
