//! The position of each slot in a partition's file, so that an erasure reads only one slot.
//!
//! ```text
//!   file   spans, encrypted under the backup's key
//!   span   slot (2), number of its first frame (8), start offset (8), end offset (8)
//! ```
//!
//! The index is a separate file that the manifest does not list, so earlier releases ignore it. It
//! is authenticated with the checksum of the partition's file. An index that is missing, damaged or
//! from another file therefore does not decrypt, and the erasure reads the whole file instead.

use std::ops::Range;

use bytes::{Buf as _, BufMut as _};
use journey_storage::BackupKeys;
use journey_types::Slot;

use crate::BackupFile;

const SPAN_SIZE_BYTES: usize = 2 + 8 + 8 + 8;

/// The spans of a partition's file that contain customers, in file order.
#[derive(Debug, Default)]
pub(crate) struct SlotIndex {
    pub(crate) spans: Vec<SlotSpan>,
}

/// Consecutive frames with customers of one slot.
#[derive(Debug)]
pub(crate) struct SlotSpan {
    pub(crate) slot: Slot,
    /// A frame decrypts only with its number.
    pub(crate) first_frame: u64,
    pub(crate) bytes: Range<u64>,
}

impl SlotIndex {
    /// Appends a span, or extends the last span if the new one continues it.
    pub(crate) fn push(&mut self, span: SlotSpan) {
        match self.spans.last_mut() {
            Some(last) if last.slot == span.slot && last.bytes.end == span.bytes.start => {
                last.bytes.end = span.bytes.end;
            }
            Some(_) | None => self.spans.push(span),
        }
    }

    pub(crate) fn encrypt(&self, keys: &BackupKeys, file: &BackupFile) -> Vec<u8> {
        let mut bytes: Vec<u8> = Vec::with_capacity(self.spans.len() * SPAN_SIZE_BYTES);
        for span in &self.spans {
            bytes.put_u16(span.slot.get());
            bytes.put_u64(span.first_frame);
            bytes.put_u64(span.bytes.start);
            bytes.put_u64(span.bytes.end);
        }
        keys.rest().encrypt(&place(file), &bytes)
    }

    /// Returns `None` unless the bytes are the index of this file.
    pub(crate) fn decrypt(keys: &BackupKeys, file: &BackupFile, bytes: Vec<u8>) -> Option<Self> {
        let bytes = keys.rest().decrypt(&place(file), bytes)?;
        let (mut spans, mut rest) = (Vec::new(), bytes.as_slice());
        while rest.len() >= SPAN_SIZE_BYTES {
            spans.push(SlotSpan {
                slot: Slot::new(rest.get_u16())?,
                first_frame: rest.get_u64(),
                bytes: rest.get_u64()..rest.get_u64(),
            });
        }
        rest.is_empty().then_some(Self { spans })
    }
}

/// The name of the index of a partition's file.
pub(crate) fn index_file(file: &str) -> String {
    format!("{file}.index")
}

/// The data that is authenticated with the index.
fn place(file: &BackupFile) -> Vec<u8> {
    format!("index {} {}", file.name, file.sha256).into_bytes()
}
