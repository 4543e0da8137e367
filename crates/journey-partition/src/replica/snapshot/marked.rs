//! A snapshot for a backup, exact at the entry that carries its mark: whoever takes the backup asks
//! for it before the mark is journaled, and the stream opens as the entry is applied.

use std::sync::Arc;

use journey_types::{BackupMark, Timestamp};

use super::send::{Sizes, SnapshotSender, StreamStart};
use super::{Streams, close_stream};
use crate::error::PartitionError;
use crate::replica::{Replica, SharedReplica};

/// How far a mark is that somebody waits for.
#[derive(Debug)]
pub(super) enum MarkState {
    Awaited,
    /// It stands in the entry that is being applied.
    Reached,
    Open(Box<StreamStart>),
}

/// A snapshot that opens at a mark. Dropped, it leaves nothing behind.
#[derive(Debug)]
pub(crate) struct MarkedSnapshot {
    replica: SharedReplica,
    mark: BackupMark,
    changed_since: Option<Timestamp>,
}

impl MarkedSnapshot {
    /// Waits for the mark from now on; to be called before it is journaled. With a stamp, customers
    /// without a turn since are left out.
    ///
    /// # Errors
    /// When the replica is stopped, has not replayed what its rows reflect, or another backup is
    /// being taken of it.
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

    /// The snapshot, once the mark is applied.
    ///
    /// # Errors
    /// When it is not.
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
    /// The entry being applied carries that mark.
    pub(in crate::replica) fn reach(&mut self, mark: BackupMark) {
        if let Some(state) = self.marks.get_mut(&mark) {
            *state = MarkState::Reached;
        }
    }
}

impl Replica {
    /// Opens the streams whose marks the entry carries that was just applied.
    pub(in crate::replica) fn open_marked(&mut self) {
        let marks = self.streams.marks.iter();
        let reached = marks.filter(|(_, state)| matches!(state, MarkState::Reached));
        let Some(mark) = reached.map(|(mark, _)| *mark).next() else {
            return;
        };
        // Nobody goes on from there with the log.
        let start = self.begin_stream(None, Sizes::default());
        let open = MarkState::Open(Box::new(start));
        self.streams.marks.insert(mark, open);
    }
}
