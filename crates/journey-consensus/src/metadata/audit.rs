//! The audit log, a hash chain. Each entry holds its predecessor's digest, so removing or rewriting
//! an entry changes all later ones.

use std::collections::VecDeque;
use std::sync::Arc;

use prost::Message;
use sha2::{Digest as _, Sha256};

use crate::limits::{AUDIT_ENTRIES_MAX, AUDIT_TEXT_SIZE_BYTES_MAX};

/// A digest of an entry and, through it, of all before.
pub type AuditDigest = [u8; 32];

/// The audit record of a change. Fields: 1 at (UTC ms), 2 caller, 3 call, 4 subject, 5 call ID.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct AuditNote {
    /// When it was asked for, UTC milliseconds.
    #[prost(int64, tag = "1")]
    pub at_ms: i64,
    /// The caller. Empty if authentication is not required.
    #[prost(string, tag = "2")]
    pub caller: String,
    /// Which call.
    #[prost(string, tag = "3")]
    pub call: String,
    /// The object of the call.
    #[prost(string, tag = "4")]
    pub subject: String,
    /// A random number by which the node finds the entry if the call fails. 0 if the outcome is not
    /// tracked. Since stored format 5.
    #[prost(fixed64, tag = "5")]
    pub call_id: u64,
}

/// A link of the chain. Fields: 1 number, 2 note, 3 digest of the one before.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct AuditEntry {
    /// 1, 2, 3 … without gaps.
    #[prost(uint64, tag = "1")]
    pub number: u64,
    /// What was done.
    #[prost(message, required, tag = "2")]
    pub note: AuditNote,
    /// The digest of the entry before; zeros for the first.
    #[prost(bytes = "vec", tag = "3")]
    pub before: Vec<u8>,
}

impl AuditEntry {
    /// Its digest: SHA-256 over the digest before it, its number and time (8 bytes each,
    /// big-endian), and its texts, each prefixed with its length (4 bytes).
    #[must_use]
    pub fn digest(&self) -> AuditDigest {
        let mut digest = Sha256::new();
        digest.update(&self.before);
        digest.update(self.number.to_be_bytes());
        digest.update(self.note.at_ms.to_be_bytes());
        for text in [&self.note.caller, &self.note.call, &self.note.subject] {
            let length = u32::try_from(text.len()).unwrap_or(u32::MAX);
            digest.update(length.to_be_bytes());
            digest.update(text);
        }
        digest.finalize().into()
    }
}

/// The latest entries. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct AuditChain {
    entries: Arc<VecDeque<Arc<AuditEntry>>>,
}

impl AuditChain {
    /// Its entries, the oldest first.
    pub fn entries(&self) -> impl DoubleEndedIterator<Item = &Arc<AuditEntry>> + ExactSizeIterator {
        self.entries.iter()
    }

    /// The number of the last entry; 0 while there is none.
    #[must_use]
    pub fn last(&self) -> u64 {
        self.entries.back().map_or(0, |entry| entry.number)
    }

    pub(super) fn add(&mut self, note: AuditNote) {
        let last = self.entries.back();
        let entry = AuditEntry {
            number: self.last() + 1,
            before: last.map_or_else(|| vec![0; 32], |last| last.digest().to_vec()),
            note,
        };
        self.restore(entry);
    }

    /// Appends a stored entry unchanged.
    pub(super) fn restore(&mut self, entry: AuditEntry) {
        let entries = Arc::make_mut(&mut self.entries);
        if entries.len() >= AUDIT_ENTRIES_MAX {
            entries.pop_front();
        }
        entries.push_back(Arc::new(entry));
    }
}

/// Truncates the note's texts to the size limit.
pub(super) fn fitting(mut note: AuditNote) -> AuditNote {
    for text in [&mut note.caller, &mut note.call, &mut note.subject] {
        let end = text.floor_char_boundary(AUDIT_TEXT_SIZE_BYTES_MAX);
        text.truncate(end);
    }
    note
}
