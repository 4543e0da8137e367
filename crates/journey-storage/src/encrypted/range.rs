//! Range reads of an encrypted tree, in logical key order.

use std::ops::{Bound, RangeBounds};

use super::EncryptedTree;
use super::read_ahead::ReadAhead;
use crate::customer_row::{
    StoredRange, hash_in, range_of_all, range_of_one, slot_in, slot_prefix, with_address,
};
use crate::earlier_row::{earlier_range, key_without_slot};
use crate::engine::{Row, Tree as _, is_empty_range};
use crate::error::StorageError;
use crate::keys::{Bounds, prefix_bounds};
use crate::limits::SLOT_PAGE_ROWS;
use crate::scan::Scan;
use crate::tables::Table;

/// A part of the key space: a customer table, or the gap between two of them.
struct Section {
    from: &'static [u8],
    /// The exclusive end.
    to: &'static [u8],
    table: Option<Table>,
}

const fn section(from: &'static [u8], to: &'static [u8], table: Option<Table>) -> Section {
    Section { from, to, table }
}

/// The logical key space, which excludes hashed keys.
const SECTIONS: [Section; 12] = [
    section(b"", b"d", None),
    section(b"d", b"e", Some(Table::Dedupe)),
    section(b"e", b"h", None),
    section(b"h", b"i", Some(Table::Timeline)),
    section(b"i", b"l", None),
    section(b"l", b"m", Some(Table::Incident)),
    section(b"m", b"o", None),
    section(b"o", b"p", Some(Table::Outbox)),
    section(b"p", b"r", None),
    section(b"r", b"s", Some(Table::CustomerPart)),
    section(b"s", b"t", Some(Table::Customer)),
    section(b"t", b"u", Some(Table::Timer)),
];

impl EncryptedTree {
    pub(super) fn rows_between(
        &self,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        rows_max: usize,
    ) -> Result<Vec<Row>, StorageError> {
        let mut rows = Vec::new();
        for section in &SECTIONS {
            let range = (later(from, section.from), earlier(to, section.to));
            let n_left = rows_max - rows.len();
            if n_left == 0 || is_empty_range(range.0, range.1) {
                continue;
            }
            match section.table {
                Some(table) => rows.extend(self.rows_of_customers(table, range, n_left)?),
                None => {
                    for (key, value) in self.tree.range(range.0, range.1, n_left)? {
                        let value = self.open_other(&key, value)?;
                        rows.push((key, value));
                    }
                }
            }
        }
        Ok(rows)
    }

    fn rows_of_customers(
        &self,
        table: Table,
        range: Bounds<'_>,
        rows_max: usize,
    ) -> Result<Vec<Row>, StorageError> {
        let one = range_of_one(table, range, |address| self.within.keys.hash(address));
        if self.holds_earlier() {
            return self.rows_while_moving(table, range, one, rows_max);
        }
        if let Some(one) = one.filter(|_| self.blocks_of(Some(table)).is_none()) {
            return self.rows_of_one(one, rows_max);
        }
        let (n_writes, ahead) = self.within.read_ahead.take(self.name(), range);
        let mut rows = self.rows_of_slots(table, range, ahead, rows_max)?;
        if rows.len() > rows_max {
            let left = rows.split_off(rows_max);
            if let Some((behind, _)) = rows.last() {
                let (lead, _) = range_of_all(table, (Bound::Included(&left[0].0), range.1));
                let ahead = ReadAhead {
                    behind: behind.clone(),
                    to: range.1.map(<[u8]>::to_vec),
                    lead: key_of(lead),
                    rows: left,
                };
                self.within.read_ahead.keep(self.name(), n_writes, ahead);
            }
        }
        Ok(rows)
    }

    /// Reads the rows of one customer, which are stored in order.
    fn rows_of_one(&self, range: StoredRange, rows_max: usize) -> Result<Vec<Row>, StorageError> {
        let (from, to) = (range.0.as_ref(), range.1.as_ref());
        let rows = self
            .tree
            .range(from.map(Vec::as_slice), to.map(Vec::as_slice), rows_max)?;
        rows.into_iter()
            .map(|(key, value)| self.open_row(&key, value))
            .collect()
    }

    /// The first `rows_max` rows of the range in order, plus the rest of the last slot read.
    fn rows_of_slots(
        &self,
        table: Table,
        range: Bounds<'_>,
        ahead: Option<ReadAhead>,
        rows_max: usize,
    ) -> Result<Vec<Row>, StorageError> {
        let in_range = |key: &[u8]| RangeBounds::<[u8]>::contains(&range, key);
        let (mut from, to) = range_of_all(table, range);
        let mut rows = Vec::new();
        if let Some(ahead) = ahead {
            rows = ahead.rows;
            if rows.len() >= rows_max {
                return Ok(rows);
            }
            from = Bound::Included(key_of(prefix_bounds(&ahead.lead).1));
        }
        if let Some(blocks) = self.blocks_of(Some(table)) {
            while rows.len() < rows_max
                && let Some((key, _)) = self.tree.range(slice(&from), slice(&to), 1)?.pop()
            {
                let slot = slot_in(&key).ok_or_else(|| self.damaged("a block has no slot"))?;
                let of_slot = blocks.rows_of(self, slot)?.into_iter();
                rows.extend(of_slot.filter(|(key, _)| in_range(key)));
                from = Bound::Included(slot_prefix(table, slot + 1));
            }
            return Ok(rows);
        }
        let lead_size_bytes = table.address_at().unwrap_or_default();
        let mut lead = Vec::new();
        let page_rows = rows_max.saturating_add(1).min(SLOT_PAGE_ROWS);
        for row in Scan::by_pages_of(page_rows, self.tree.as_ref(), from, to) {
            let (key, value) = row?;
            // Rows with the same prefix before the address are in hash order.
            if key.get(..lead_size_bytes) != Some(&lead[..]) {
                if rows.len() >= rows_max {
                    break;
                }
                lead = key.iter().take(lead_size_bytes).copied().collect();
            }
            let row = match self.open_row(&key, value) {
                Err(_) if self.is_abandoned_timer(&key)? => continue,
                opened => opened?,
            };
            if in_range(&row.0) {
                rows.push(row);
            }
        }
        rows.sort_unstable_by(|(a, _), (b, _)| a.cmp(b));
        Ok(rows)
    }

    /// The first `rows_max` rows of a range that may include legacy rows.
    fn rows_while_moving(
        &self,
        table: Table,
        range: Bounds<'_>,
        one: Option<StoredRange>,
        rows_max: usize,
    ) -> Result<Vec<Row>, StorageError> {
        // Read legacy rows first, so that a concurrent migration cannot hide a row.
        let mut rows = self.earlier_rows(table, range, rows_max)?;
        rows.extend(match one {
            Some(one) => self.rows_of_one(one, rows_max)?,
            None => self.rows_of_slots(table, range, None, rows_max)?,
        });
        // Stable: of two rows with one key the later one is the newer.
        rows.sort_by(|(a, _), (b, _)| a.cmp(b));
        rows.dedup_by(|newer, kept| {
            let is_same = newer.0 == kept.0;
            if is_same {
                std::mem::swap(newer, kept);
            }
            is_same
        });
        rows.truncate(rows_max);
        Ok(rows)
    }

    /// The first `rows_max` legacy rows of the range.
    fn earlier_rows(
        &self,
        table: Table,
        range: Bounds<'_>,
        rows_max: usize,
    ) -> Result<Vec<Row>, StorageError> {
        let (from, to) = earlier_range(table, range);
        let (from, to) = (from.as_ref(), to.as_ref());
        let rows = self
            .tree
            .range(from.map(Vec::as_slice), to.map(Vec::as_slice), rows_max)?;
        let rows = rows.into_iter().map(|(key, value)| {
            let value = self.open_earlier(table, &key, value)?;
            Ok((key_without_slot(table, &key), value))
        });
        rows.collect()
    }

    fn open_row(&self, key: &[u8], value: Vec<u8>) -> Result<Row, StorageError> {
        let found = hash_in(key);
        let found = found.ok_or_else(|| self.damaged("a customer's row has no known key"));
        let (table, hash) = found?;
        let (value, address) = self.open_customer_row(&hash, key, value)?;
        Ok((with_address(table, key, &address), value))
    }
}

pub(super) fn slice(bound: &Bound<Vec<u8>>) -> Bound<&[u8]> {
    bound.as_ref().map(Vec::as_slice)
}

/// The key of a bound that has one.
fn key_of(bound: Bound<Vec<u8>>) -> Vec<u8> {
    match bound {
        Bound::Included(key) | Bound::Excluded(key) => key,
        Bound::Unbounded => Vec::new(),
    }
}

/// Clamps a lower bound to `first`.
fn later<'k>(from: Bound<&'k [u8]>, first: &'k [u8]) -> Bound<&'k [u8]> {
    match from {
        Bound::Included(key) | Bound::Excluded(key) if key >= first => from,
        Bound::Included(_) | Bound::Excluded(_) | Bound::Unbounded => Bound::Included(first),
    }
}

/// Clamps an upper bound to the exclusive `end`.
fn earlier<'k>(to: Bound<&'k [u8]>, end: &'k [u8]) -> Bound<&'k [u8]> {
    match to {
        Bound::Included(key) if key < end => to,
        Bound::Excluded(key) if key <= end => to,
        Bound::Included(_) | Bound::Excluded(_) | Bound::Unbounded => Bound::Excluded(end),
    }
}
