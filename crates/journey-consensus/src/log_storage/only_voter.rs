//! Reads a group's voters from local storage, and recovers from permanent quorum loss by making the
//! surviving replica the only voter.

use std::collections::BTreeSet;
use std::io;

use bytes::Bytes;
use openraft::EntryPayload;
use openraft::storage::IOFlushed;

use super::{LogStorage, open};
use crate::limits::LOG_READ_SIZE_BYTES_MAX;
use crate::raft_types::{Entry, LeaderId, LogId, Membership, Vote};
use crate::record::Position;
use crate::{ConsensusError, GroupId, ReplicaId};

impl LogStorage {
    /// The replica of that group that has a log here.
    ///
    /// # Errors
    /// An engine failure, damage, or when the storage is closed.
    pub fn replica_of(&self, group: GroupId) -> Result<Option<ReplicaId>, ConsensusError> {
        open::owner(self.tree()?.as_ref(), &self.place(group))
    }

    /// A group's voters according to the local log, or else to the checkpoint's Raft position.
    /// Joint consensus has two sets, and needs a majority of each. Empty if neither has a
    /// membership.
    ///
    /// # Errors
    /// When the log is unreadable, or the group runs.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn voters(
        &self,
        group: GroupId,
        replica: ReplicaId,
        kept: Option<Bytes>,
    ) -> Result<Vec<BTreeSet<ReplicaId>>, ConsensusError> {
        let log = self.reopen_group(group, replica).await?;
        let logged = log.recovered_voters().map(<[_]>::to_vec);
        self.release_group(group, &log);
        let sets = match (logged, kept) {
            (Some(sets), _) => sets,
            (None, None) => Vec::new(),
            (None, Some(kept)) => {
                let position = Position::decode(kept);
                let position = position.map_err(|fault| ConsensusError::StateMachine {
                    group,
                    reason: fault.to_string(),
                })?;
                position.membership.membership().get_joint_config().clone()
            }
        };
        let sets = sets.into_iter();
        let sets = sets.map(|set| set.into_iter().map(ReplicaId::new).collect());
        Ok(sets.collect())
    }

    /// The term, leader and index of the last entry of a stopped group. Of two logs, Raft prefers
    /// the one with the greater result.
    ///
    /// # Errors
    /// When the log is unreadable, or the group runs.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn log_end(
        &self,
        group: GroupId,
        replica: ReplicaId,
    ) -> Result<[u64; 3], ConsensusError> {
        let log = self.reopen_group(group, replica).await?;
        let last = log.last();
        self.release_group(group, &log);
        Ok(last.map_or([0; 3], |it| {
            [it.leader_id.term, it.leader_id.node_id, it.index()]
        }))
    }

    /// Gives `read` a function that returns a stopped group's entries in batches from an index. A
    /// batch past the end is empty.
    pub(crate) async fn with_entries<R>(
        &self,
        group: GroupId,
        replica: ReplicaId,
        read: impl FnOnce(&dyn Fn(u64) -> io::Result<Vec<Entry>>) -> io::Result<R>,
    ) -> Result<R, ConsensusError> {
        let log = self.reopen_group(group, replica).await?;
        let end = log.last().map_or(0, |last| last.index() + 1);
        let outcome = read(&|from| {
            if from >= end {
                return Ok(Vec::new());
            }
            log.read(from..end, LOG_READ_SIZE_BYTES_MAX as u64)
        });
        self.release_group(group, &log);
        outcome.map_err(failed)
    }

    /// Makes a replica the only voter, with its whole log, after a permanent quorum loss. Entries
    /// that only the lost voters had are lost. Those voters must never return.
    ///
    /// # Errors
    /// When the log fails, or the group runs.
    ///
    /// # Cancel safety
    /// If the future is dropped, it may have taken effect; calling again is safe.
    pub async fn make_only_voter(
        &self,
        group: GroupId,
        replica: ReplicaId,
    ) -> Result<(), ConsensusError> {
        let log = self.reopen_group(group, replica).await?;
        // A term above all known terms orders the new entry after all others.
        let leader = LeaderId {
            term: log.vote().map_or(0, |vote| vote.leader_id.term) + 1,
            node_id: replica.get(),
        };
        let vote = Vote::new_committed(leader.term, leader.node_id);
        log.save_vote(vote).await.map_err(failed)?;
        let voters = BTreeSet::from([replica.get()]);
        let index = log.last().map_or(0, |last| last.index() + 1);
        let entry = Entry {
            log_id: LogId::new(leader, index),
            payload: EntryPayload::Membership(Membership::new_with_defaults(
                vec![voters],
                [replica.get()],
            )),
        };
        let appended = log.append(vec![entry], IOFlushed::noop()).await;
        appended.map_err(failed)?;
        self.barrier().await?;
        self.release_group(group, &log);
        Ok(())
    }
}

fn failed(error: io::Error) -> ConsensusError {
    ConsensusError::LogFailed {
        reason: error.to_string(),
    }
}
