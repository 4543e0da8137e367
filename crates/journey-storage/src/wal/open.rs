//! Replays a write-ahead log, and distinguishes a torn tail from corruption. Nothing is modified
//! until the whole log is validated.

use super::WalOptions;
use super::contents::Contents;
use super::segment::{self, Segment};
use super::store::Store;
use super::writer::Writer;
use crate::error::StorageError;
use crate::files::{create_directory, lock_directory};
use crate::witness::Witness;

pub(super) fn open(options: WalOptions) -> Result<Store, StorageError> {
    let directory = &options.path;
    create_directory(directory)?;
    let lock = lock_directory(directory)?;
    let witness = Witness::open(directory)?;
    let synced = witness.synced_lsn().map_or(0, i64::cast_unsigned);
    let starts = segment::list(directory)?;
    let missing = |start| StorageError::MissingFile {
        path: segment::path(directory, start),
    };
    let (mut contents, mut segment) = (Contents::default(), Segment::default());
    for (number, start) in starts.iter().enumerate() {
        segment.load(directory, *start)?;
        contents.enter_segment(*start);
        while let Some((frame, end)) = segment.next_frame()? {
            contents.take(frame, end);
        }
        let (end, next) = (contents.end(), starts.get(number + 1).copied());
        if next.map_or(end >= synced, |next| end == next) {
            continue;
        }
        // A segment is followed by another only when it is full.
        let is_whole = end - start >= options.segment_size_bytes && !segment.has_torn_tail();
        if is_whole && next.is_none_or(|next| end < next) {
            return Err(missing(end));
        }
        let written = next.unwrap_or(synced) - start;
        let reason = format!("it was written and synced up to byte {written}");
        return Err(segment.damaged(reason));
    }
    if starts
        .first()
        .map_or(synced > 0, |first| *first > contents.begins_at())
    {
        return Err(missing(contents.begins_at()));
    }
    let last = starts.last().copied().unwrap_or(0);
    if segment.has_torn_tail() {
        tracing::info!(
            file = %segment::path(directory, last).display(),
            offset = contents.end() - last,
            "dropped a torn tail of the log: a crash interrupted the write before it was \
             acknowledged"
        );
    }
    if starts.is_empty() {
        contents.enter_segment(0);
    }
    let writer = Writer::open(directory, last, contents.end())?;
    Ok(Store::new(options, witness, lock, writer, contents))
}
