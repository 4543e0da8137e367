//! A snapshot that is exact at the entry with a backup mark. The backup requests it before the mark
//! is journaled, and the stream opens when that entry is applied.

use std::sync::Arc;

use journey_types::{BackupMark, Timestamp};

use super::send::{Sizes, SnapshotSender, StreamStart};
use super::{Streams, close_stream};
use crate::error::PartitionError;
use crate::replica::{Replica, SharedReplica};

/// The status of a requested backup mark.
#[derive(Debug)]
pub(super) enum MarkState {
    Awaited,
    /// The mark is in the entry that is being applied.
    Reached,
    Open(Box<StreamStart>),
}

/// A snapshot that opens at a backup mark. Dropping it cancels the request and closes its stream.
#[derive(Debug)]
pub(crate) struct MarkedSnapshot {
    replica: SharedReplica,
    mark: BackupMark,
    changed_since: Option<Timestamp>,
}

impl MarkedSnapshot {
    /// Registers the mark, which must not be journaled yet. With `changed_since`, the snapshot
    /// omits customers that have had no turn since that time.
    ///
    /// # Errors
    /// When the replica is stopped, is still replaying its log, has already applied the mark, or
    /// has another backup mark registered.
    pub(crate) fn awaiting(
        replica: &SharedReplica,
        mark: BackupMark,
        changed_since: Option<Timestamp>,
    ) -> Result<Self, PartitionError> {
        let mut locked = replica.lock();
        locked.check_running()?;
        let partition = locked.partition;
        let refused = |reason: &str| PartitionError::SnapshotRefused {
            partition,
            reason: reason.to_owned(),
        };
        if !locked.is_exact() {
            return Err(refused("it is still replaying its log; try again"));
        }
        if locked.control.backup_mark == mark {
            return Err(refused("it has passed that mark already; try again"));
        }
        if !locked.streams.marks.is_empty() {
            return Err(refused("another backup of it is in progress"));
        }
        locked.streams.marks.insert(mark, MarkState::Awaited);
        Ok(Self {
            replica: Arc::clone(replica),
            mark,
            changed_since,
        })
    }

    /// Returns the snapshot after the mark has been applied.
    ///
    /// # Errors
    /// When the mark has not been applied.
    pub(crate) fn open(self) -> Result<SnapshotSender, PartitionError> {
        let mut locked = self.replica.lock();
        let partition = locked.partition;
        match locked.streams.marks.remove(&self.mark) {
            Some(MarkState::Open(start)) => {
                drop(locked);
                let sender = SnapshotSender::from_start(&self.replica, *start);
                Ok(sender.only_changed(self.changed_since))
            }
            Some(MarkState::Awaited | MarkState::Reached) | None => {
                Err(PartitionError::SnapshotRefused {
                    partition,
                    reason: format!("it has not passed mark {}", self.mark),
                })
            }
        }
    }
}

impl Drop for MarkedSnapshot {
    fn drop(&mut self) {
        let state = self.replica.lock().streams.marks.remove(&self.mark);
        if let Some(MarkState::Open(start)) = state {
            close_stream(&self.replica, start.stream);
        }
    }
}

impl Streams {
    /// Records that the entry being applied contains the mark.
    pub(in crate::replica) fn reach(&mut self, mark: BackupMark) {
        if let Some(state) = self.marks.get_mut(&mark) {
            *state = MarkState::Reached;
        }
    }
}

impl Replica {
    /// Opens a stream if the entry that was just applied contains a requested mark.
    pub(in crate::replica) fn open_marked(&mut self) {
        let marks = self.streams.marks.iter();
        let reached = marks.filter(|(_, state)| matches!(state, MarkState::Reached));
        let Some(mark) = reached.map(|(mark, _)| *mark).next() else {
            return;
        };
        // A backup does not need the log after the mark.
        let start = self.begin_stream(None, Sizes::default());
        let open = MarkState::Open(Box::new(start));
        self.streams.marks.insert(mark, open);
    }
}
