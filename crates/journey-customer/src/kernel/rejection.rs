//! The reasons for which `decide` rejects a command.

use journey_types::{Channel, CustomerId, Timestamp, WorkspaceId};

/// Why the domain rejected a command. A rejection is deterministic and changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Rejection {
    /// The deduplication window holds too many event ids.
    #[error(
        "HOT_CUSTOMER: this customer has {n_ids} event ids in the last 7 days, which is the limit for deduplication; slow its producer down"
    )]
    TooManyEventIds {
        /// The number of ids.
        n_ids: usize,
    },
    /// The customer's state would exceed its size limit.
    #[error(
        "CUSTOMER_TOO_LARGE: the state of this customer would take {size_bytes} bytes, at most 1 MiB is allowed"
    )]
    StateTooLarge {
        /// The size that the state would have.
        size_bytes: usize,
    },
    /// The event itself is not acceptable.
    #[error("{reason}")]
    EventRefused {
        /// Starts with the reason's code, such as `occurred_in_future`.
        reason: String,
    },
    /// The enroll call is not acceptable.
    #[error("{code}: {reason}")]
    EnrollRejected {
        /// The reason code, such as `no_api_entry`.
        code: &'static str,
        /// The description.
        reason: String,
    },
    /// A transactional message is not accepted.
    #[error(transparent)]
    SendRejected(#[from] SendRejection),
    /// The outcome does not fit the effect.
    #[error("{reason}")]
    WrongOutcome {
        /// The mismatch and how to fix it.
        reason: String,
    },
    /// The dead letter or quarantined command does not exist.
    #[error(
        "no such dead letter or quarantined command: it was replayed, was discarded, has expired or never existed"
    )]
    NoSuchIncident,
    /// The incident exists but cannot be replayed.
    #[error("it cannot be replayed: {reason}")]
    NotReplayable {
        /// Why, and what to do instead.
        reason: String,
    },
    /// A command panicked, and there is no room to keep it.
    #[error("the quarantine is full: replay or discard its commands")]
    QuarantineFull,
    /// The customer was erased.
    #[error(
        "ERASED: this customer was erased at {at} and accepts no events; if the customer has returned, run `journeyctl customer readmit` to accept later events"
    )]
    Erased {
        /// The time of the erasure.
        at: Timestamp,
    },
    /// The customer was readmitted, but the event occurred before the erasure.
    #[error(
        "ERASED: the event occurred before this customer was erased at {at}; only later events are accepted, so do not send it again"
    )]
    BeforeErasure {
        /// The time of the erasure.
        at: Timestamp,
    },
    /// The customer's workspace is being deleted.
    #[error(
        "WORKSPACE_DELETING: workspace {workspace} is being deleted and accepts no input; its name can be used again when `journeyctl workspace list` no longer shows the deletion"
    )]
    WorkspaceDeleting {
        /// The workspace.
        workspace: WorkspaceId,
    },
    /// The command must wait for cross-partition work, such as a merge or a split.
    #[error("IDENTITY_BUSY: {reason}; send it again")]
    NotNow {
        /// The cause of the wait.
        reason: &'static str,
    },
    /// An identity request cannot be carried out.
    #[error("{reason}")]
    IdentityRejected {
        /// The reason.
        reason: String,
    },
    /// Another agent has claimed the task.
    #[error("{agent} has claimed this task")]
    TaskClaimed {
        /// The agent's name.
        agent: String,
    },
    /// The effect cannot be claimed at the moment.
    #[error("the effect cannot be claimed: {reason}")]
    NotClaimable {
        /// Why: claimed by another, waiting for its retry, behind an earlier one of its channel, or
        /// gone.
        reason: &'static str,
    },
}

/// Why a transactional message is not accepted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SendRejection {
    /// The request must be sent to this customer instead.
    #[error("the customer was merged into `{0}`")]
    MergedInto(CustomerId),
    /// The idempotency key belongs to another request.
    #[error("the key was already used for a different request; use a new key for each message")]
    KeyReused,
    /// The content is not published for the customer's workspace.
    #[error("the content is not published")]
    UnknownContent,
    /// No policy declares the purpose.
    #[error("no policy declares the purpose `{0}`; declare it, or omit it to use `service`")]
    UnknownPurpose(String),
    /// The content has no variant for a requested channel.
    #[error("the content has no variant for channel `{0}`; add one, or remove the channel")]
    NoVariant(Channel),
    /// No channel of the message can reach the address in `to`.
    #[error(
        "no channel of the message delivers to this kind of address; add a variant to the content, \
         or set the channel's `kind` in a policy"
    )]
    NoChannelForRecipient,
    /// The request has parts that only an email can carry.
    #[error(
        "cc, bcc, headers and attachments need an email channel; add an email variant to the \
         content, or remove them"
    )]
    NeedsEmail,
    /// The request is valid. The server must store its attachments and submit it again.
    #[error("the attachments are not stored yet")]
    NeedsUpload,
    /// A template fails with the request's data.
    #[error("the content cannot be rendered for `{channel}`: {reason}")]
    RenderFailed {
        /// The channel that the message would take.
        channel: Channel,
        /// The template error.
        reason: String,
    },
}

impl Rejection {
    pub(crate) const fn not_now(reason: &'static str) -> Self {
        Self::NotNow { reason }
    }
}
