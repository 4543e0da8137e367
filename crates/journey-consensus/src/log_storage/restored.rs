//! The log of a group restored from a backup. It is empty and starts after the restored state.

use std::collections::BTreeSet;

use bytes::Bytes;

use super::LogStorage;
use crate::raft_types::{LeaderId, LogId, Membership, StoredMembership, Vote};
use crate::record::Position;
use crate::{ConsensusError, GroupId, ReplicaId};

/// The initial term of a restored group. No replica of the former incarnation votes in it.
const TERM: u64 = 1;

impl LogStorage {
    /// Creates the log of a group whose state was restored as of that entry, with this replica as
    /// its only voter. Returns the Raft position to store with that state.
    ///
    /// # Errors
    /// When the log fails, or a replica of the group has one here.
    ///
    /// # Cancel safety
    /// If the future is dropped, the directory must be discarded.
    pub async fn restore_group(
        &self,
        group: GroupId,
        replica: ReplicaId,
        index: u64,
    ) -> Result<Bytes, ConsensusError> {
        let failed = |error: std::io::Error| ConsensusError::LogFailed {
            reason: error.to_string(),
        };
        let log = self.open_group(group, replica).await?;
        if let Some(last) = log.last() {
            let reason = format!("a log that ends at entry {} already exists", last.index());
            return Err(ConsensusError::LogFailed { reason });
        }
        let leader = LeaderId {
            term: TERM,
            node_id: replica.get(),
        };
        let at = LogId::new(leader, index);
        let vote = Vote::new_committed(TERM, replica.get());
        log.save_vote(vote).await.map_err(failed)?;
        log.purge(at).await.map_err(failed)?;
        // The purge marker is only queued, and must be durable before the next open.
        self.barrier().await?;
        self.release_group(group, &log);
        let voters = BTreeSet::from([replica.get()]);
        let membership = Membership::new_with_defaults(vec![voters], [replica.get()]);
        let position = Position {
            applied: Some(at),
            membership: StoredMembership::new(Some(at), membership),
        };
        Ok(position.encode())
    }
}
