//! Reads log payloads without starting the group, for tools that save a journal with its state.

use std::ops::Bound;

use bytes::Bytes;
use openraft::EntryPayload;

use super::entry_rows::{Assembler, RowMeaning};
use super::{LogStorage, keys};
use crate::limits::LOG_SCAN_ROWS_MAX;
use crate::{ConsensusError, GroupId};

impl LogStorage {
    /// The payloads of a group's unpurged proposals, oldest first.
    ///
    /// # Errors
    /// An engine failure, damage, or when the storage is closed.
    pub fn payloads(&self, group: GroupId) -> Result<Vec<Bytes>, ConsensusError> {
        let (tree, place) = (self.tree()?, self.place(group));
        let reading = |source| ConsensusError::Storage {
            attempt: format!("reading the log of {group}"),
            source,
        };
        let to = keys::after_entries(group);
        let mut from = Bound::Included(keys::entry(group, 0));
        let mut payloads = Vec::new();
        let mut assembler = Assembler::new(group, &self.inner.keys);
        loop {
            let lower = from.as_ref().map(Vec::as_slice);
            let rows = tree.range(lower, Bound::Excluded(to.as_slice()), LOG_SCAN_ROWS_MAX);
            let rows = rows.map_err(reading)?;
            let Some((last, _)) = rows.last() else {
                return Ok(payloads);
            };
            from = Bound::Excluded(last.clone());
            for row in rows {
                let read = assembler.push(row);
                let read = read.map_err(|(index, fault)| place.faulty_entry(index, fault))?;
                if let RowMeaning::Entry { entry, .. } = read
                    && let EntryPayload::Normal(proposal) = entry.payload
                {
                    payloads.push(proposal.0.bytes);
                }
            }
        }
    }
}
