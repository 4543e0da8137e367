//! The log of a group that goes on from a backup: empty, and beginning behind the entry that the
//! restored state reflects.

use std::collections::BTreeSet;

use bytes::Bytes;

use super::LogStorage;
use crate::raft_types::{LeaderId, LogId, Membership, StoredMembership, Vote};
use crate::record::Position;
use crate::{ConsensusError, GroupId, ReplicaId};

/// The term that the restored group counts on from. Nobody of its former incarnation votes in it.
const TERM: u64 = 1;

impl LogStorage {
    /// Begins the log of a group whose state was restored as of that entry, with this replica as
    /// its only voter. Returns what its state machine is to keep beside that state.
    ///
    /// # Errors
    /// When the log fails, or a replica of the group has one here.
    ///
    /// # Cancel safety
    /// When dropped before it returns the directory is to be thrown away.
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
        // The purge mark is queued; whoever opens the directory next must find it.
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
