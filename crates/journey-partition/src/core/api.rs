//! What goes into the core and what comes out: plain data.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Instant;

use bytes::Bytes;
use journey_codec::MoveRecord;
use journey_customer::{Command, Learned, OutboxRow, Rejection, RelayLane, Reply};
use journey_model::Catalog;
use journey_types::{
    Advance, BackupMark, CustomerKey, Destination, Generation, Lsn, Sequence, TimeSpan, Timestamp,
    WorkspaceId,
};

use crate::core::credit::WorkerCredit;
use crate::core::order::SubmissionOrder;
use crate::decided::DecidedEntry;
use crate::journal::ProposeResult;

macro_rules! token {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub u64);
    };
}

token!(
    /// Names one submission or read; the driver numbers them and never uses one twice.
    TicketId
);
token!(
    /// Names one worker stream; unique in the node.
    WorkerId
);
token!(
    /// Names one proposal of this core.
    ProposalId
);
token!(
    /// Names one request for proof of leadership.
    ConfirmationId
);

/// Workspaces that take no new customers, each with the reason.
pub type FullWorkspaces = Arc<BTreeMap<WorkspaceId, String>>;

/// What happened to the partition.
#[derive(Debug)]
pub enum Input {
    /// This replica became the leader.
    LeadershipGained,
    /// This replica leads no more.
    LeadershipLost,
    /// Another replica is to lead: only what somebody waits for is still decided, until
    /// [`PartitionCore::is_at_rest`].
    StepDown,
    /// It leads on after all.
    LeadOn,
    /// The node's copy of the published documents came this far.
    CatalogOffered(Arc<Catalog>),
    /// What all partitions have learned by now.
    Learned(Arc<Learned>),
    /// These workspaces take no new customers, each with the reason.
    WorkspacesFull(FullWorkspaces),
    /// Commands of one request, answered together.
    Submit {
        /// Names the answer.
        ticket: TicketId,
        /// What to do, in order.
        commands: Vec<(CustomerKey, Command)>,
        /// The order these commands stand in with earlier submissions of the same producer.
        order: Option<SubmissionOrder>,
    },
    /// A linearizable read wants to know that this replica leads after its arrival.
    Read {
        /// Names the answer.
        ticket: TicketId,
    },
    /// A backup is to have its place in the journal; answered like a read, once it has.
    MarkBackup {
        /// Names the answer.
        ticket: TicketId,
        /// Which backup.
        mark: BackupMark,
    },
    /// A producer that numbers its events has come further; answered like a read, once that is
    /// applied.
    Advance {
        /// Names the answer.
        ticket: TicketId,
        /// How far.
        advance: Advance,
    },
    /// A step of a slot move. Answered like a read, once it is applied. An activation that lacks a
    /// part of its export is applied without effect, which [`journey_codec::Moves::last`] shows.
    Move {
        /// Names the answer.
        ticket: TicketId,
        /// The step.
        record: Box<MoveRecord>,
    },
    /// The cluster now has this many partitions.
    PartitionsCounted(u32),
    /// What became of a proposal.
    Proposed {
        /// Which.
        proposal: ProposalId,
        /// What.
        result: ProposeResult,
    },
    /// The answer to [`Output::ConfirmLeadership`].
    LeadershipConfirmed {
        /// To which.
        confirmation: ConfirmationId,
        /// Whether this replica leads.
        leads: bool,
    },
    /// A worker stream opened.
    Subscribe(Subscription),
    /// A worker stream closed; what it holds is offered again when its claims expire.
    Unsubscribe(WorkerId),
    /// A worker has new credit.
    CreditAdded(WorkerId),
    /// An effect that was dispatched did not go out, and nothing of it was written to a socket.
    Unsent(Box<Dispatch>),
    /// An operator says that the clock is right after its jump.
    AcceptClock,
    /// The restore hold begins or ends. While it lasts, no timer fires and no effect is claimed.
    RestoreHeld(bool),
    /// The time asked for by [`Output::WakeAt`] has come.
    Wake,
}

/// What the driver has to do, in order.
#[derive(Debug)]
pub enum Output {
    /// Propose the entry, in this order, and answer with [`Input::Proposed`].
    Propose {
        /// Names the answer.
        proposal: ProposalId,
        /// The entry with the states behind it, for this replica's own applier.
        entry: Arc<DecidedEntry>,
        /// The same, encoded.
        encoded: Bytes,
    },
    /// Answer a submission; everything the answers depend on is applied as valid.
    Reply {
        /// Which.
        ticket: TicketId,
        /// One answer for each command, in order.
        answers: Vec<Answer>,
    },
    /// A linearizable read may read the committed state now, or may not.
    ReadProven {
        /// Which.
        ticket: TicketId,
        /// Why not.
        result: Result<(), Refusal>,
    },
    /// Ask for proof of leadership and answer with [`Input::LeadershipConfirmed`]. At most one is
    /// under way.
    ConfirmLeadership(ConfirmationId),
    /// Hand an effect to a worker: its claim is applied.
    Dispatch(Dispatch),
    /// An applied turn left this customer with cross-partition messages to relay on this lane.
    RelayMessages(CustomerKey, RelayLane),
    /// Call again with [`Input::Wake`] at this instant; replaces what was asked for before.
    WakeAt(Timestamp),
    /// The core refuses everything from now on; an operator must act.
    Stopped {
        /// Why.
        reason: String,
        /// Whether the cause is a corrupt row of this replica.
        is_damage: bool,
    },
}

/// The answer to one command.
#[derive(Debug, Clone, PartialEq)]
pub enum Answer {
    /// It was decided, and what it depends on is applied.
    Done {
        /// What it came to.
        reply: Reply,
        /// The journal position that a reader of this reply must have reached to see it.
        lsn: Lsn,
    },
    /// The domain refused it; nothing changed.
    Rejected(Rejection),
    /// The machine refused it.
    Refused(Refusal),
}

/// Why the machine refused a command.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The customer's mailbox is full.
    #[error(
        "HOT_CUSTOMER: {n_waiting} commands are queued for this customer, which is the limit; \
         slow its producer down and send again"
    )]
    HotCustomer {
        /// How many.
        n_waiting: usize,
    },
    /// An earlier event of the same producer failed and was not sent again yet.
    #[error(
        "RETRY_IN_ORDER: an earlier event of this stream for the same partition failed; send again from that event on"
    )]
    RetryInOrder,
    /// As many requests wait for the partition as may.
    #[error(
        "PARTITION_BUSY: {n_waiting} requests are queued for this partition, which is the limit; \
         send again later"
    )]
    PartitionBusy {
        /// How many.
        n_waiting: usize,
    },
    /// One workspace holds its whole share of what may wait.
    #[error(
        "WORKSPACE_BUSY: {n_waiting} requests of this workspace are queued for this partition, \
         which is the limit per workspace; send again later"
    )]
    WorkspaceBusy {
        /// How many.
        n_waiting: usize,
    },
    /// The workspace sends faster than its rate allows.
    #[error(
        "WORKSPACE_RATE: this workspace may send {per_second} events per second to this node; send again in {retry_after_ms} ms"
    )]
    WorkspaceRate {
        /// The rate.
        per_second: u64,
        /// When to try again.
        retry_after_ms: u64,
    },
    /// The workspace has reached a quota, and this would be one customer more.
    #[error("WORKSPACE_FULL: {reason}")]
    WorkspaceFull {
        /// Which quota.
        reason: String,
    },
    /// The node's disk is nearly full.
    #[error(
        "DISK_LOW: the node's disk is nearly full; the node resumes automatically when space is \
         available; free space, and send again later"
    )]
    DiskLow,
    /// Deciding the command panicked; it is kept and can be read, the customer goes on.
    #[error("QUARANTINED: processing this command failed: {reason}; do not send it again")]
    Quarantined {
        /// The text of the panic.
        reason: String,
        /// Where it lies; `None` where it is kept in memory alone.
        kept: Option<Box<QuarantineEntry>>,
    },
    /// The customer is parked after several panics.
    #[error("CUSTOMER_PARKED: this customer is parked until an operator releases it: {reason}")]
    CustomerParked {
        /// The latest panic.
        reason: String,
    },
    /// What is known of a producer that numbers its events does not let this in.
    #[error("PRODUCER_REFUSED: {reason}")]
    Producer {
        /// Why.
        reason: String,
    },
    /// The customer's slot is moving to another partition, or has left. Nothing was done.
    #[error("SLOT_MOVING: this customer is moving to another partition; send again")]
    SlotMoving,
    /// Another replica leads, or none.
    #[error("NOT_LEADER: this replica does not lead the partition; send to the leader")]
    NotLeader,
    /// This replica leads but may not decide yet. Nothing was done.
    #[error("NO_SESSION: the partition's leader cannot process commands yet: {reason}; send again")]
    NoSession {
        /// What it waits for.
        reason: String,
    },
    /// The session ended before the command was reported applied.
    #[error(
        "OUTCOME_UNKNOWN: the command may or may not have been applied; send it again with the \
         same event id"
    )]
    OutcomeUnknown,
    /// The partition stopped.
    #[error("PARTITION_STOPPED: {reason}; an operator must act")]
    Stopped {
        /// Why.
        reason: String,
    },
}

impl Refusal {
    /// The code that its text begins with.
    #[must_use]
    pub const fn code(&self) -> &'static str {
        match self {
            Self::HotCustomer { .. } => "HOT_CUSTOMER",
            Self::RetryInOrder => "RETRY_IN_ORDER",
            Self::PartitionBusy { .. } => "PARTITION_BUSY",
            Self::WorkspaceBusy { .. } => "WORKSPACE_BUSY",
            Self::WorkspaceRate { .. } => "WORKSPACE_RATE",
            Self::WorkspaceFull { .. } => "WORKSPACE_FULL",
            Self::DiskLow => "DISK_LOW",
            Self::Quarantined { .. } => "QUARANTINED",
            Self::CustomerParked { .. } => "CUSTOMER_PARKED",
            Self::Producer { .. } => "PRODUCER_REFUSED",
            Self::SlotMoving => "SLOT_MOVING",
            Self::NotLeader => "NOT_LEADER",
            Self::NoSession { .. } => "NO_SESSION",
            Self::OutcomeUnknown => "OUTCOME_UNKNOWN",
            Self::Stopped { .. } => "PARTITION_STOPPED",
        }
    }

    /// Whether the same command may succeed when it is sent again as it is.
    #[must_use]
    pub const fn is_retryable(&self) -> bool {
        match self {
            Self::HotCustomer { .. }
            | Self::RetryInOrder
            | Self::PartitionBusy { .. }
            | Self::WorkspaceBusy { .. }
            | Self::WorkspaceRate { .. }
            | Self::DiskLow
            | Self::SlotMoving
            | Self::NotLeader
            | Self::NoSession { .. }
            | Self::OutcomeUnknown => true,
            Self::WorkspaceFull { .. }
            | Self::Quarantined { .. }
            | Self::CustomerParked { .. }
            | Self::Producer { .. }
            | Self::Stopped { .. } => false,
        }
    }
}

/// Some destinations.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Destinations {
    /// Whether these are all there are.
    pub everything: bool,
    /// Whether every channel is among them.
    pub every_channel: bool,
    /// Those named.
    pub named: BTreeSet<Destination>,
}

impl Destinations {
    /// All channels, queues and connectors: for tests and for running alone.
    #[must_use]
    pub fn everything() -> Self {
        Self {
            everything: true,
            ..Self::default()
        }
    }

    /// All channels, no queue and no connector.
    #[must_use]
    pub fn every_channel() -> Self {
        Self {
            every_channel: true,
            ..Self::default()
        }
    }

    /// Just these.
    #[must_use]
    pub fn only(named: impl IntoIterator<Item = Destination>) -> Self {
        Self {
            named: named.into_iter().collect(),
            ..Self::default()
        }
    }

    /// Whether this is one of them.
    #[must_use]
    pub fn contains(&self, destination: &Destination) -> bool {
        let is_channel = destination.channel().is_some();
        self.everything || (self.every_channel && is_channel) || self.named.contains(destination)
    }

    /// Adds others.
    pub(crate) fn widen(&mut self, others: &Self) {
        self.everything |= others.everything;
        self.every_channel |= others.every_channel;
        self.named.extend(others.named.iter().cloned());
    }
}

/// Names a quarantined command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QuarantineEntry {
    /// With whom it lies.
    pub customer: CustomerKey,
    /// In which life.
    pub generation: Generation,
    /// The fact that set it aside.
    pub entry: Sequence,
}

/// What a worker stream takes.
#[derive(Debug, Clone)]
pub struct Subscription {
    /// Its name.
    pub worker: WorkerId,
    /// Of which tenant.
    pub workspace: WorkspaceId,
    /// What it calls itself, for people; empty if it does not say.
    pub name: String,
    /// Where what it takes goes.
    pub destinations: Destinations,
    /// What it may still take, shared by all partitions it subscribes to.
    pub credit: WorkerCredit,
    /// How long its claims hold; clamped to the bounds in [`crate::core::limits`].
    pub claim_span: TimeSpan,
}

/// An effect on its way to a worker.
#[derive(Debug, Clone, PartialEq)]
pub struct Dispatch {
    /// To whom.
    pub worker: WorkerId,
    /// Whose effect.
    pub customer: CustomerKey,
    /// The effect, with its attempt and until when it is claimed.
    pub row: Box<OutboxRow>,
    /// Whether the policy and the customer's consent allow open and click tracking.
    pub may_track: bool,
    /// The customer's push devices on the channel.
    pub devices: Vec<Arc<journey_types::Device>>,
    /// When quiet hours next begin for the message, if any apply to it.
    pub quiet_hours_at: Option<Timestamp>,
    /// After this instant of the driver's monotonic clock it must not be written any more: it is
    /// given back.
    pub dispatch_by: Instant,
}
