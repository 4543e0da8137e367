//! Identifies a log in errors, by database and group.

use std::sync::Arc;

use crate::record::{FORMAT, RecordFault};
use crate::{ConsensusError, GroupId};

/// A group's log in a database.
#[derive(Debug, Clone)]
pub(crate) struct LogPlace {
    /// The database's directory.
    pub(crate) log: Arc<str>,
    pub(crate) group: GroupId,
}

impl LogPlace {
    /// The error for corruption at an index.
    pub(crate) fn damaged(&self, index: u64, reason: String) -> ConsensusError {
        ConsensusError::Damaged {
            log: self.log.to_string(),
            group: self.group,
            index,
            reason,
        }
    }

    /// The error for an unreadable entry.
    pub(crate) fn faulty_entry(&self, index: u64, fault: RecordFault) -> ConsensusError {
        match fault {
            RecordFault::Format { found } => self.newer(format!("entry {index}"), found),
            RecordFault::Damaged(reason) => self.damaged(index, reason),
        }
    }

    /// The error for another unreadable row, such as `its vote`.
    pub(crate) fn faulty_row(&self, row: &str, fault: RecordFault) -> ConsensusError {
        match fault {
            RecordFault::Format { found } => self.newer(row.to_owned(), found),
            RecordFault::Damaged(reason) => {
                self.damaged(0, format!("{row} cannot be decoded: {reason}"))
            }
        }
    }

    fn newer(&self, row: String, found: u8) -> ConsensusError {
        ConsensusError::NewerFormat {
            log: self.log.to_string(),
            group: self.group,
            row,
            found,
            supported: FORMAT,
        }
    }
}
