//! What can be asked of a customer actor, and what it answers.

use std::sync::Arc;

use journey_types::{
    CustomerEvent, EffectKey, Generation, InstanceNumber, JourneyId, Sequence, StepId, Timestamp,
};

use crate::effect::{OutboxRow, Outcome};
use crate::entry::Enrollment;
use crate::history::{EarlierEvents, IngestMode};
use crate::identity::expiry::Expiry;
use crate::identity::{RelayBody, RelayMessage};
use crate::incident::IncidentRef;
use crate::instance::Instance;

/// A request to one customer. The partition calls `decide` with it; followers never see it.
#[derive(Debug, Clone, PartialEq)]
pub enum Command {
    /// Something happened.
    Ingest {
        /// What; shared with the fact that it was accepted, and with instances that it begins.
        event: Arc<CustomerEvent>,
        /// Live, or loaded from the past.
        mode: IngestMode,
    },
    /// A service asks that the customer enters a journey.
    Enroll(Arc<Enrollment>),
    /// Sends a transactional message. The reply is `Accepted` or `Duplicate`.
    Send(Arc<crate::transactional::SendRequest>),
    /// A page or an app asks what to show.
    Decide(Arc<crate::Question>),
    /// Lets new aggregates count events out of the archive.
    BackfillAggregates(Arc<EarlierEvents>),
    /// Timers may be due at the turn's stamp; stale ones are found out in `decide`.
    FireTimers,
    /// Goes on with a turn that reached its budget, at the same stamp.
    ContinueTurn,
    /// Asks to hand one effect over.
    Claim {
        /// Which, by the journal event that emitted it.
        effect: EffectKey,
        /// Until when the worker may work on it before it is offered again.
        until: Timestamp,
        /// The name the worker gave, for people; empty if it gave none.
        worker: String,
    },
    /// Tells what became of an effect.
    Settle {
        /// The life of the customer it was emitted in.
        generation: Generation,
        /// Which effect.
        effect: EffectKey,
        /// Which dispatch.
        attempt: u32,
        /// What became of it.
        outcome: Outcome,
    },
    /// An external tool checks, reserves, confirms or releases a contact.
    Contact(Arc<crate::contact::call::ContactCall>),
    /// An agent claims, takes over or releases a task.
    AssignTask(Arc<TaskAssignment>),
    /// Hands a dead letter over anew, with a fresh retry budget.
    ReplayDeadLetter {
        /// The life of the customer it was emitted in.
        generation: Generation,
        /// Which effect.
        effect: EffectKey,
        /// Whether also a message that was withdrawn when its instance exited.
        even_withdrawn: bool,
    },
    /// Takes the event or enroll call of a quarantined command in again.
    ReplayQuarantined {
        /// The life of the customer.
        generation: Generation,
        /// Which, by the fact that set it aside.
        entry: Sequence,
    },
    /// Lets parked instances of a journey run their step anew.
    RetryParked(Arc<ParkedInstances>),
    /// After a restore, skips the messages that the old cluster may have sent already.
    SkipDuplicates {
        /// The time of the backup.
        backup_at: Timestamp,
        /// The time by which the old cluster had stopped.
        stopped_at: Timestamp,
    },
    /// Expires the customer if a retention rule matches in this turn.
    Expire,
    /// Erases the customer or address record if its workspace is being deleted.
    DeleteWithWorkspace,
    /// Lets the customer follow what operators said of journeys, and meet what these ask of
    /// everybody: every turn begins with that. Comes from the partition alone.
    FollowControls,
    /// Gives something up that was set aside.
    Discard {
        /// The life of the customer.
        generation: Generation,
        /// What.
        what: IncidentRef,
    },
    /// Sets a command aside whose deciding panicked. Comes from the partition alone.
    Quarantine {
        /// The command.
        command: Box<Self>,
        /// The text of the panic.
        reason: String,
        /// Whether it is one panic too many: the customer is parked with it.
        parks: bool,
    },
    /// Parks the customer where the command that panicked cannot be kept. Comes from the partition
    /// alone.
    Park {
        /// The text of the panic.
        reason: String,
    },
    /// A relay message of another customer, or a request about this identifier.
    Receive(Arc<RelayMessage>),
    /// An operator lets a parked customer go on.
    Release,
}

/// A compare-and-set of a task's assignee.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TaskAssignment {
    /// The task.
    pub effect: EffectKey,
    /// The id of the agent who asks.
    pub agent_id: String,
    /// The name of that agent.
    pub agent_name: String,
    /// The id of another agent whose claim may be replaced.
    pub replaces: Option<String>,
    /// Whether the task is left without an assignee.
    pub is_release: bool,
}

/// Some of the parked instances of a journey.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParkedInstances {
    /// Of which journey.
    pub journey: JourneyId,
    /// At which step; `None`: at any.
    pub step: Option<StepId>,
    /// With this text in the reason; empty: for any.
    pub reason: String,
}

impl ParkedInstances {
    /// Whether the instance is one of them.
    #[must_use]
    pub fn contains(&self, instance: &Instance) -> bool {
        let is_at_step = self.step.as_ref().is_none_or(|step| instance.step == *step);
        let parked = instance.parked.as_ref();
        instance.journey == self.journey
            && is_at_step
            && parked.is_some_and(|reason| reason.contains(&self.reason))
    }
}

impl Command {
    /// An event that comes in.
    #[must_use]
    pub fn ingest(event: CustomerEvent, mode: IngestMode) -> Self {
        let event = Arc::new(event);
        Self::Ingest { event, mode }
    }

    /// Which kind of command it is, as people read it.
    #[must_use]
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Ingest { .. } => "ingest",
            Self::Enroll(_) => "enroll",
            Self::Send(_) => "send",
            Self::Decide(_) => "decide",
            Self::BackfillAggregates(_) => "fill",
            Self::FireTimers => "timer",
            Self::ContinueTurn => "continue",
            Self::Claim { .. } => "claim",
            Self::Settle { .. } => "settle",
            Self::AssignTask(_) => "assign",
            Self::Contact(_) => "contact",
            Self::ReplayDeadLetter { .. } | Self::ReplayQuarantined { .. } => "replay",
            Self::RetryParked(_) => "retry",
            Self::SkipDuplicates { .. } => "skip",
            Self::Expire => "expire",
            Self::DeleteWithWorkspace => "delete",
            Self::FollowControls => "follow",
            Self::Discard { .. } => "discard",
            Self::Quarantine { .. } => "quarantine",
            Self::Park { .. } => "park",
            Self::Release => "release",
            Self::Receive(_) => "receive",
        }
    }

    /// Whether the command would create a customer that does not exist.
    pub(crate) fn creates_customer(&self) -> bool {
        let Self::Receive(message) = self else {
            return matches!(
                self,
                Self::Ingest { .. } | Self::Enroll(_) | Self::Send(_) | Self::Decide(_)
            );
        };
        matches!(
            message.body,
            RelayBody::Join(_)
                | RelayBody::Merge { .. }
                | RelayBody::Event { .. }
                | RelayBody::Enroll { .. }
                | RelayBody::Return(_)
                | RelayBody::Import { .. }
                | RelayBody::Erase
                | RelayBody::Forget { .. }
                | RelayBody::Readmit
                | RelayBody::ToAddress(_)
        )
    }

    /// The event that it takes in, and how.
    #[must_use]
    pub const fn event(&self) -> Option<(&Arc<CustomerEvent>, IngestMode)> {
        match self {
            Self::Ingest { event, mode } => Some((event, *mode)),
            Self::Enroll(_)
            | Self::BackfillAggregates(_)
            | Self::FireTimers
            | Self::ContinueTurn
            | Self::Claim { .. }
            | Self::Settle { .. }
            | Self::AssignTask(_)
            | Self::Contact(_)
            | Self::Send(_)
            | Self::ReplayDeadLetter { .. }
            | Self::ReplayQuarantined { .. }
            | Self::RetryParked(_)
            | Self::SkipDuplicates { .. }
            | Self::Expire
            | Self::DeleteWithWorkspace
            | Self::Decide(_)
            | Self::FollowControls
            | Self::Discard { .. }
            | Self::Quarantine { .. }
            | Self::Park { .. }
            | Self::Receive(_)
            | Self::Release => None,
        }
    }

    /// The enroll call that it is.
    #[must_use]
    pub const fn enrollment(&self) -> Option<&Arc<Enrollment>> {
        match self {
            Self::Enroll(enrollment) => Some(enrollment),
            Self::Ingest { .. }
            | Self::BackfillAggregates(_)
            | Self::FireTimers
            | Self::ContinueTurn
            | Self::Claim { .. }
            | Self::Settle { .. }
            | Self::AssignTask(_)
            | Self::Contact(_)
            | Self::Send(_)
            | Self::ReplayDeadLetter { .. }
            | Self::ReplayQuarantined { .. }
            | Self::RetryParked(_)
            | Self::SkipDuplicates { .. }
            | Self::Expire
            | Self::DeleteWithWorkspace
            | Self::Decide(_)
            | Self::FollowControls
            | Self::Discard { .. }
            | Self::Quarantine { .. }
            | Self::Park { .. }
            | Self::Receive(_)
            | Self::Release => None,
        }
    }
}

/// The answer to a command that was not rejected. Released only when everything it depends on is
/// applied.
#[derive(Debug, Clone, PartialEq)]
pub enum Reply {
    /// What to show.
    Decided(Box<crate::Choice>),
    /// The result of [`Command::Contact`].
    Contact(Box<crate::contact::call::ContactReply>),
    /// The event took effect.
    Accepted,
    /// The id of the event or enroll call is known: nothing changed.
    Duplicate,
    /// The enroll call took effect.
    Enrolled {
        /// The instance that entered; `None`: it waits for a place (`on_conflict: queue`).
        instance: Option<InstanceNumber>,
    },
    /// The rules of the journey refuse the entry now; its id is not remembered.
    NotEnrolled {
        /// `where`, or what [`crate::FactBody::Entry(EntryFact::Refused)`] says.
        reason: &'static str,
    },
    /// Timers were looked at.
    Fired {
        /// How many took effect.
        n_fired: u32,
    },
    /// The turn went on.
    Continued,
    /// The effect may be dispatched, once this is applied.
    Claimed {
        /// The row, with its attempt and `until`.
        row: Box<OutboxRow>,
        /// Whether the policy and the customer's consent allow open and click tracking.
        may_track: bool,
        /// The customer's push devices on the channel.
        devices: Vec<Arc<journey_types::Device>>,
        /// When quiet hours next begin for the message, if any apply to it.
        quiet_hours_at: Option<Timestamp>,
    },
    /// The effect is not to be dispatched any more.
    Withdrawn {
        /// Why.
        reason: String,
    },
    /// The effect may be dispatched at a later hour only.
    Held {
        /// From when on.
        until: Timestamp,
    },
    /// An address record processed a request. The relay delivers this answer to the sender, in
    /// place of a receipt.
    Answered(Arc<RelayMessage>),
    /// The outcome was recorded.
    Recorded,
    /// The effect had its outcome before, or its row is gone: nothing changed.
    Settled,
    /// What was set aside is tried again.
    Replayed {
        /// What an operator should know of it, empty if nothing.
        note: String,
    },
    /// Parked instances ran their step anew.
    Retried {
        /// How many.
        n_instances: u32,
    },
    /// The result of [`Command::SkipDuplicates`].
    Skipped {
        /// The effects that the old cluster may have dispatched. The messages among them have left
        /// the outbox. Calls and tasks stay, because their steps need a result.
        duplicates: Vec<Arc<OutboxRow>>,
    },
    /// The result of [`Command::Expire`]; `None` if no rule matches.
    Expiry(Option<Expiry>),
    /// What was set aside is given up.
    Discarded,
    /// The command panicked and was set aside.
    Quarantined {
        /// The life of the customer.
        generation: Generation,
        /// The fact that set it aside: names it within the customer.
        entry: Sequence,
    },
    /// The customer is parked.
    Parked,
    /// The customer is not parked (any more).
    Released {
        /// Whether it was.
        was_parked: bool,
    },
}

impl From<RelayMessage> for Command {
    fn from(message: RelayMessage) -> Self {
        Self::Receive(Arc::new(message))
    }
}
