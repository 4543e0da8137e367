//! Rows with a mark: the last journal entry that they reflect.
//!
//! A long value is written in chunks under a new key, before the row that refers to it.
//!
//! ```text
//!   key              format (1), mark (8), 0, value     a short value, stored inline
//!   key              format (1), mark (8), 1            refers to a long value
//!   body key, mark   the long value in chunks
//! ```

use std::ops::Bound;

use journey_storage::keys::prefix_bounds;
use journey_storage::{Put, Scan, StorageError, Tree, chunked};
use journey_types::Lsn;

const FORMAT_VERSION: u8 = 1;
const INLINE: u8 = 0;
const CHUNKED: u8 = 1;
const HEADER_SIZE_BYTES: usize = 1 + 8 + 1;
/// The byte after the table prefix in a body key. No row name starts with it.
const BODY: u8 = b'~';

/// A value with the last entry that it reflects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Marked {
    pub(super) mark: Lsn,
    pub(super) value: Vec<u8>,
}

/// Reads the row of that key.
pub(super) fn read(tree: &dyn Tree, key: &[u8]) -> Result<Option<Marked>, StorageError> {
    match tree.get(key)? {
        Some(row) => parse(tree, key, &row).map(Some),
        None => Ok(None),
    }
}

/// Decodes a row, and reads the chunks of a long value.
pub(super) fn parse(tree: &dyn Tree, key: &[u8], row: &[u8]) -> Result<Marked, StorageError> {
    let damaged = |reason: &str| StorageError::Damaged {
        tree: tree.name().to_owned(),
        reason: reason.to_owned(),
    };
    if let Some(found) = row.first().filter(|found| **found != FORMAT_VERSION) {
        return Err(StorageError::NewerRow {
            tree: tree.name().to_owned(),
            found: *found,
            supported: FORMAT_VERSION,
        });
    }
    let (mark, is_chunked, inline) =
        header(row).ok_or_else(|| damaged("a marked row has an unknown format"))?;
    let value = if is_chunked {
        let value = chunked::read(tree, &body_key(key, mark))?;
        value.ok_or_else(|| damaged("a marked row refers to a missing value"))?
    } else {
        inline.to_vec()
    };
    Ok(Marked { mark, value })
}

/// Returns the ordered changes that write the row, or none if the row already has this mark.
pub(super) fn write(
    tree: &dyn Tree,
    key: &[u8],
    marked: &Marked,
    row_size_bytes_max: usize,
) -> Result<Vec<Put>, StorageError> {
    let row = tree.get(key)?;
    let old = row.as_deref().and_then(header);
    if old.is_some_and(|(mark, ..)| mark == marked.mark) {
        return Ok(Vec::new());
    }
    let named = old.and_then(|(mark, is_chunked, _)| is_chunked.then(|| body_key(key, mark)));
    let mut puts = Vec::new();
    let mut removals = Vec::new();
    // Remove chunks orphaned by a crash before the write, and the old value's chunks after it.
    let (from, to) = prefix_bounds(&body_prefix(key));
    for body in Scan::new(tree, from, to) {
        let (body, _) = body?;
        let is_named = named
            .as_deref()
            .is_some_and(|named| body.starts_with(named));
        let list = if is_named { &mut removals } else { &mut puts };
        list.push(Put::remove(body));
    }
    removals.reverse();
    puts.extend(encode(key, marked, row_size_bytes_max)?);
    puts.extend(removals);
    Ok(puts)
}

/// Returns the changes that write the row, whatever exists under its key.
pub(super) fn encode(
    key: &[u8],
    marked: &Marked,
    row_size_bytes_max: usize,
) -> Result<Vec<Put>, StorageError> {
    let mut puts = Vec::new();
    let is_chunked = HEADER_SIZE_BYTES + marked.value.len() > row_size_bytes_max;
    let mut row = vec![FORMAT_VERSION];
    row.extend(marked.mark.get().to_be_bytes());
    if is_chunked {
        row.push(CHUNKED);
        let body = body_key(key, marked.mark);
        puts.extend(chunked::split(&body, &marked.value, row_size_bytes_max)?);
    } else {
        row.push(INLINE);
        row.extend_from_slice(&marked.value);
    }
    puts.push(Put::set(key, row));
    Ok(puts)
}

/// Returns the ordered changes that remove the row and all its chunks.
pub(super) fn remove(tree: &dyn Tree, key: &[u8]) -> Result<Vec<Put>, StorageError> {
    let mut puts = vec![Put::remove(key)];
    for body in Scan::prefix(tree, &body_prefix(key)) {
        puts.push(Put::remove(body?.0));
    }
    Ok(puts)
}

/// The mark of a row, or `None` if the row has an unknown format.
pub(super) fn mark_of(row: &[u8]) -> Option<Lsn> {
    header(row).map(|(mark, ..)| mark)
}

fn header(row: &[u8]) -> Option<(Lsn, bool, &[u8])> {
    let (version, row) = row.split_first()?;
    let (mark, row) = row.split_first_chunk()?;
    let (form, inline) = row.split_first()?;
    if *version != FORMAT_VERSION || *form > CHUNKED {
        return None;
    }
    Some((
        Lsn::new(u64::from_be_bytes(*mark)),
        *form == CHUNKED,
        inline,
    ))
}

fn body_prefix(key: &[u8]) -> Vec<u8> {
    let (table, name) = key.split_first().expect("keys begin with their table");
    [&[*table, BODY], name].concat()
}

fn body_key(key: &[u8], mark: Lsn) -> Vec<u8> {
    [body_prefix(key).as_slice(), &mark.get().to_be_bytes()].concat()
}

/// Reads the rows whose keys start with the prefix.
pub(super) fn rows_of(
    tree: &dyn Tree,
    prefix: &[u8],
) -> impl Iterator<Item = Result<(Vec<u8>, Marked), StorageError>> {
    let (from, to): (Bound<Vec<u8>>, Bound<Vec<u8>>) = prefix_bounds(prefix);
    Scan::new(tree, from, to).map(move |row| {
        let (key, row) = row?;
        let marked = parse(tree, &key, &row)?;
        Ok((key, marked))
    })
}

#[cfg(test)]
mod tests;
