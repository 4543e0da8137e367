//! The leader's interface to the replicated log: proposals and their results.

use std::sync::Arc;

use bytes::Bytes;
use journey_types::Lsn;

use crate::decided::DecidedEntry;

/// Receives the result of a proposal. It may be called from any thread, and must not block.
pub type ProposalDone = Box<dyn FnOnce(ProposeResult) + Send>;

/// Receives the result of a leadership check: `true` if this replica is still the leader.
pub type ConfirmationDone = Box<dyn FnOnce(bool) + Send>;

/// The log to which a leader proposes entries. A node implements it with a Raft group. Tests and
/// simulations implement it in memory.
pub trait Journal: Send + Sync {
    /// Proposes an entry and returns at once.
    ///
    /// `done` is called when this replica has applied the entry, or when the proposal has failed or
    /// its outcome is unknown. Dropping `done` without calling it counts as
    /// [`ProposeResult::Lost`].
    fn propose(&self, entry: Arc<DecidedEntry>, encoded: Bytes, done: ProposalDone);

    /// Requests proof that this replica is the leader *after* this call (one ReadIndex round), and
    /// has applied all entries committed before the call. Returns at once.
    fn confirm_leadership(&self, done: ConfirmationDone);

    /// Whether this replica holds the leader lease: its leadership was confirmed so recently that
    /// no other replica can lead yet. The check is cheap.
    fn holds_lease(&self) -> bool;
}

/// The result of a proposal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProposeResult {
    /// The entry is committed, and this replica has applied it as valid.
    Applied {
        /// The entry's log index.
        lsn: Lsn,
    },
    /// The entry is committed but void, because its session has ended.
    Superseded,
    /// The entry was rejected and is not in the journal, though a later entry may be.
    Refused(String),
    /// The entry was rejected for lack of disk space. Later entries fail too, until space is freed.
    DiskLow,
    /// It is unknown whether the entry will be committed.
    Lost,
}
