//! Reads a partition tree page by page for the migration. Pages of head rows end with a slot,
//! because sled decrypts a slot as a whole and the customer database compresses it as a whole.

use std::ops::Bound;

use crate::engine::{Row, Tree};
use crate::error::StorageError;
use crate::keys::prefix_bounds;
use crate::tables::Table;

const HEADS_START: &[u8] = &[Table::Customer.byte()];
const HEADS_END: &[u8] = &[Table::Customer.byte() + 1];

/// The start of a page.
#[derive(Debug, Clone)]
pub(super) enum Cursor {
    BeforeHeads(Bound<Vec<u8>>),
    /// The head rows of this slot and later ones.
    Heads(u16),
    AfterHeads(Bound<Vec<u8>>),
}

/// Rows, and the start of the next page unless the tree has ended.
pub(super) type Page = (Vec<Row>, Option<Cursor>);

impl Cursor {
    pub(super) const START: Self = Self::BeforeHeads(Bound::Unbounded);

    /// Reads about `page_rows` rows.
    pub(super) fn read_page(
        &self,
        tree: &dyn Tree,
        page_rows: usize,
    ) -> Result<Page, StorageError> {
        let read = |from: &Bound<Vec<u8>>, to: Bound<&[u8]>| {
            let rows = tree.range(from.as_ref().map(Vec::as_slice), to, page_rows)?;
            let next = rows.last().map(|(key, _)| Bound::Excluded(key.clone()));
            Ok::<_, StorageError>((rows, next))
        };
        match self {
            Self::BeforeHeads(from) => {
                let (rows, next) = read(from, Bound::Excluded(HEADS_START))?;
                Ok((rows, Some(next.map_or(Self::Heads(0), Self::BeforeHeads))))
            }
            Self::Heads(slot) => read_slots(tree, *slot, page_rows),
            Self::AfterHeads(from) => {
                let (rows, next) = read(from, Bound::Unbounded)?;
                Ok((rows, next.map(Self::AfterHeads)))
            }
        }
    }
}

fn read_slots(tree: &dyn Tree, first: u16, page_rows: usize) -> Result<Page, StorageError> {
    let (mut rows, mut next) = (Vec::new(), Some(first));
    while let Some(from) = next.filter(|_| rows.len() < page_rows) {
        next = tree.first_slot_from(from)?;
        if let Some(slot) = next {
            let (from, to) = prefix_bounds(&Table::Customer.key().u16(slot).finish());
            let (from, to) = (from.as_ref(), to.as_ref());
            rows.extend(tree.range(from.map(Vec::as_slice), to.map(Vec::as_slice), usize::MAX)?);
            next = slot.checked_add(1);
        }
    }
    let after_heads = || Cursor::AfterHeads(Bound::Included(HEADS_END.to_vec()));
    Ok((rows, Some(next.map_or_else(after_heads, Cursor::Heads))))
}
