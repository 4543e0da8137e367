//! Infrastructure errors of consensus. Domain rejections are not reported here.

use journey_storage::StorageError;

use crate::{GroupId, ReplicaId};

/// A failure to open, start, stop or maintain consensus.
#[derive(Debug, thiserror::Error)]
pub enum ConsensusError {
    /// The options contradict each other; every problem is named.
    #[error("invalid consensus options: {}", problems.join("; "))]
    Options {
        /// One text per problem.
        problems: Vec<String>,
    },
    /// The storage engine failed.
    #[error("the log of this node failed while {attempt}")]
    Storage {
        /// The failed operation.
        attempt: String,
        /// The engine's own failure.
        #[source]
        source: StorageError,
    },
    /// The log failed earlier: no group of this node takes writes any more.
    #[error(
        "the log of this node has failed ({reason}); restart the node once the cause is repaired"
    )]
    LogFailed {
        /// What failed first.
        reason: String,
    },
    /// A log row is corrupt or missing.
    #[error(
        "the log of {} in {log} is damaged at index {index}: {reason}; this replica has lost \
         acknowledged entries, so restore it from another replica or from a backup",
        group.described()
    )]
    Damaged {
        /// The log's database.
        log: String,
        /// The group.
        group: GroupId,
        /// The log index.
        index: u64,
        /// The inconsistency.
        reason: String,
    },
    /// A row of the log was written by a later release.
    #[error(
        "the log of {} in {log} contains {row} in format {found}, and this release reads format \
         {supported}; start the release that wrote it, or a later one",
        group.described()
    )]
    NewerFormat {
        /// The log's database.
        log: String,
        /// The group.
        group: GroupId,
        /// Which row, for example `entry 12`.
        row: String,
        /// The format that it names.
        found: u8,
        /// The format that this release reads.
        supported: u8,
    },
    /// The log was written by another replica.
    #[error(
        "the log of {} in {log} belongs to replica {found}, not to replica {wanted}; a replica id \
         is never reused, so use the data directory of replica {wanted}",
        group.described()
    )]
    ForeignLog {
        /// The log's database.
        log: String,
        /// The group.
        group: GroupId,
        /// The replica that wrote it.
        found: ReplicaId,
        /// The replica that was asked for.
        wanted: ReplicaId,
    },
    /// There is a gap between the checkpoint and the start of the log.
    #[error(
        "the state of {} reaches index {checkpoint_index} but its log in {log} starts after index \
         {purged}; the state directory was lost or is older than the log, so restore both \
         together from a backup, or this replica from another one",
        group.described()
    )]
    StateBehindLog {
        /// The log's database.
        log: String,
        /// The group.
        group: GroupId,
        /// The index of the last durable checkpoint.
        checkpoint_index: u64,
        /// The last purged index.
        purged: u64,
    },
    /// The log is missing or ends before the checkpoint.
    #[error(
        "the state of {} reaches index {checkpoint_index} but its log in {log} {last}; the log \
         directory was lost or is older than the state, so restore both together from a backup",
        group.described()
    )]
    LogMissing {
        /// The log's database.
        log: String,
        /// The group.
        group: GroupId,
        /// The index of the last durable checkpoint.
        checkpoint_index: u64,
        /// Where the log ends.
        last: String,
    },
    /// The stored vote has a lower term than the last entry.
    #[error(
        "the vote of {} in {log} is of term {vote_term} but its log contains entry {index} of \
         term {entry_term}; the vote was lost, and a replica that forgot its vote may vote twice, \
         so restore this replica from another one or from a backup",
        group.described()
    )]
    VoteBehindLog {
        /// The log's database.
        log: String,
        /// The group.
        group: GroupId,
        /// Term of the stored vote, 0 when there is none.
        vote_term: u64,
        /// Term of the last entry.
        entry_term: u64,
        /// Index of the last entry.
        index: u64,
    },
    /// The state machine failed or returned an invalid result.
    #[error("the state of {} cannot be used: {reason}", group.described())]
    StateMachine {
        /// The group.
        group: GroupId,
        /// The cause.
        reason: String,
    },
    /// The group is started already.
    #[error(
        "{} is already running in this process; shut it down before starting it again",
        group.described()
    )]
    AlreadyRunning {
        /// The group.
        group: GroupId,
    },
    /// The group has stopped.
    #[error("{} has stopped: {reason}", group.described())]
    Stopped {
        /// The group.
        group: GroupId,
        /// The cause.
        reason: String,
    },
    /// A replica cannot resume because its log is empty.
    #[error(
        "replica {replica} of {} cannot resume: its log in {log} is empty; the log directory was \
         lost, so this replica must be removed and replaced by a new one",
        group.described()
    )]
    NothingToResume {
        /// The log's database.
        log: String,
        /// The group.
        group: GroupId,
        /// The replica.
        replica: ReplicaId,
    },
    /// Only the leader can do it.
    #[error(
        "this replica does not lead {}; {}",
        group.described(),
        leader.map_or_else(|| "there is currently no leader, try again".to_owned(), |leader| format!("the leader is replica {leader}"))
    )]
    NotLeader {
        /// The group.
        group: GroupId,
        /// The leader, if known.
        leader: Option<ReplicaId>,
    },
    /// The membership is being changed.
    #[error("the membership of {} is being changed; wait for the change to finish and try again", group.described())]
    ChangeUnderWay {
        /// The group.
        group: GroupId,
    },
    /// The change cannot be made.
    #[error("the membership of {} cannot be changed: {reason}", group.described())]
    ChangeRefused {
        /// The group.
        group: GroupId,
        /// The cause.
        reason: String,
    },
    /// No leader was reachable.
    #[error("the leader of {} could not be confirmed: {reason}; try again", group.described())]
    Unreached {
        /// The group.
        group: GroupId,
        /// The cause.
        reason: String,
    },
    /// Something this release does not do.
    #[error("{what} is not available yet")]
    NotAvailableYet {
        /// The requested feature.
        what: String,
    },
    /// The operating system refused a thread or a runtime.
    #[error("could not start {what}: {reason}")]
    Spawn {
        /// What was to be started.
        what: String,
        /// The operating system's error message.
        reason: String,
    },
    /// An operation timed out.
    #[error(
        "{} did not finish {attempt} in time; nothing is lost, and the next attempt continues",
        group.described()
    )]
    TimedOut {
        /// The group.
        group: GroupId,
        /// The operation that timed out.
        attempt: String,
    },
}

impl ConsensusError {
    /// Whether the same call may succeed later without an operator.
    #[must_use]
    pub fn is_retryable(&self) -> bool {
        matches!(
            self,
            Self::TimedOut { .. } | Self::ChangeUnderWay { .. } | Self::Unreached { .. }
        )
    }

    /// Whether stored data is corrupt or lost, so that only another replica can repair it.
    #[must_use]
    pub const fn is_damage(&self) -> bool {
        if let Self::Storage { source, .. } = self {
            return source.is_damage();
        }
        matches!(
            self,
            Self::Damaged { .. }
                | Self::StateBehindLog { .. }
                | Self::LogMissing { .. }
                | Self::VoteBehindLog { .. }
                | Self::NothingToResume { .. }
        )
    }
}

/// An error from a call on the metadata group.
#[derive(Debug, thiserror::Error)]
pub enum MetadataError {
    /// Another publish came first.
    #[error("the catalog is at revision {current}, not at {expected}; read it again and retry")]
    RevisionConflict {
        /// The revision the caller built upon.
        expected: u64,
        /// The revision now.
        current: u64,
    },
    /// The cluster has no identity yet.
    #[error("the cluster is not bootstrapped; start its first node before publishing")]
    NotBootstrapped,
    /// A publish without documents.
    #[error("a publish needs at least one document")]
    NoDocuments,
    /// Two documents of one publish have the same kind and id.
    #[error("{kind} {id} appears twice in one publish ({first} and {second}); keep one of them")]
    DocumentTwice {
        /// The kind.
        kind: String,
        /// The id.
        id: String,
        /// Where the first came from.
        first: String,
        /// Where the second came from.
        second: String,
    },
    /// A name is empty or too long.
    #[error(
        "{field} of document {kind} {id} has {size_bytes} bytes; it must have 1 to {size_bytes_max}"
    )]
    DocumentName {
        /// Which field.
        field: &'static str,
        /// The kind, shortened.
        kind: String,
        /// The id, shortened.
        id: String,
        /// Its size.
        size_bytes: usize,
        /// The limit.
        size_bytes_max: usize,
    },
    /// A document is too large.
    #[error(
        "{kind} {id} from {source_name} has {size_bytes} bytes, above the limit of {size_bytes_max}; split it"
    )]
    DocumentTooLarge {
        /// The kind.
        kind: String,
        /// The id.
        id: String,
        /// Where it came from.
        source_name: String,
        /// Its size.
        size_bytes: usize,
        /// The limit.
        size_bytes_max: usize,
    },
    /// A publish is too large for one entry.
    #[error(
        "the publish has {n_documents} documents and {size_bytes} bytes, above the limits of {n_documents_max} and {size_bytes_max}; publish in parts"
    )]
    PublishTooLarge {
        /// How many documents.
        n_documents: usize,
        /// The limit.
        n_documents_max: usize,
        /// Bytes of all of them.
        size_bytes: usize,
        /// The limit.
        size_bytes_max: usize,
    },
    /// The catalog is full.
    #[error(
        "the catalog would have {size_bytes} bytes with this publish, above the limit of \
         {size_bytes_max}"
    )]
    CatalogFull {
        /// Bytes of all versions with this publish.
        size_bytes: usize,
        /// The limit.
        size_bytes_max: usize,
    },
    /// A node's address, zone or weight is invalid.
    #[error("the node's {field} is invalid: {reason}")]
    NodePlace {
        /// The invalid field.
        field: &'static str,
        /// The cause.
        reason: String,
    },
    /// A setting is invalid.
    #[error("{kind} {name} cannot be set: {reason}")]
    Setting {
        /// The kind of setting, such as `quota` or `gate`.
        kind: &'static str,
        /// Its name, shortened.
        name: String,
        /// The cause.
        reason: String,
    },
    /// The record was changed concurrently, or its state does not allow the change.
    #[error("{what} was not changed: {reason}; read it again")]
    Conflict {
        /// Which node, partition or setting.
        what: String,
        /// The cause.
        reason: String,
    },
    /// The call was rejected before anything was written.
    #[error("the metadata group rejected the change: {reason}")]
    Refused {
        /// The cause.
        reason: String,
    },
    /// The change may or may not have taken effect.
    #[error(
        "the metadata group stopped before it answered; whether the change took effect is \
         unknown, so read the catalog before retrying"
    )]
    OutcomeUnknown,
}

impl MetadataError {
    /// Whether the caller should read the state again and retry.
    #[must_use]
    pub fn is_retryable(&self) -> bool {
        matches!(
            self,
            Self::RevisionConflict { .. }
                | Self::Conflict { .. }
                | Self::Refused { .. }
                | Self::OutcomeUnknown
        )
    }
}
