//! The facts about effects.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{
    AddressId, Channel, ContentId, ContentVersion, DefinitionVersion, Destination, EffectKey,
    JourneyId, StepId, Timestamp, Value,
};

use super::{Assignee, DigestItems, FallbackScope, MessageRef, Outcome, Recipient, WorkKind};
use crate::counts::Count;
use crate::instance::PositionRef;
use crate::instance_ref::InstanceRef;
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::traces::Traces;

/// Something is to be done outside, or was.
#[derive(Debug, Clone, PartialEq)]
pub enum EffectFact {
    /// The arbiter granted a message: it lies in the outbox from now on.
    MessageGranted(Box<MessageGranted>),
    /// The arbiter refused a message.
    MessageRefused {
        /// Which instance asked.
        instance: InstanceRef,
        /// What it would have said.
        content: ContentId,
        /// Such as `unreachable`, `no_consent`, `render_failed`.
        reason: String,
    },
    /// The arbiter lets a message wait: its instance stays at the step.
    MessageDeferred {
        /// Which instance asked.
        instance: InstanceRef,
        /// At which step.
        step: StepId,
        /// What it would say.
        content: ContentId,
        /// When it is ruled on anew.
        until: Timestamp,
        /// Such as `quiet_hours`, `cap_reached: news`.
        reason: String,
    },
    /// A granted message may go out at a later hour only.
    Held {
        /// Which.
        effect: EffectKey,
        /// From when on.
        until: Timestamp,
        /// Why.
        reason: String,
    },
    /// A `call` or `task` step asked for work: it lies in the outbox from now on.
    WorkEmitted(Box<WorkEmitted>),
    /// A task was not done by its `sla`.
    TaskOverdue {
        /// Whose.
        instance: InstanceRef,
        /// Which effect.
        effect: EffectKey,
        /// Until when it should have been done.
        due_at: Timestamp,
        /// The queue it is offered to instead from now on (`escalate`), if there is one.
        escalated_to: Option<Destination>,
    },
    /// An agent claimed, took over or released a task.
    TaskAssigned {
        /// The task.
        effect: EffectKey,
        /// The new assignee; `None` after a release.
        assignee: Option<Assignee>,
    },
    /// It may be handed to a worker.
    Claimed {
        /// Which.
        effect: EffectKey,
        /// 1 for the first dispatch.
        attempt: u32,
        /// From when it may be offered again.
        until: Timestamp,
        /// The name its worker gave, for people.
        worker: String,
    },
    /// It will not be dispatched (any more).
    Withdrawn {
        /// Which.
        effect: EffectKey,
        /// Why.
        reason: String,
        /// Whether its row stays, for it is with a worker or a dead letter: that attempt may still
        /// succeed, and nothing is tried after it. Otherwise the row is gone.
        stays: bool,
        /// The message that it was; `None` for calls and tasks, and in facts of earlier releases.
        message: Option<MessageRef>,
    },
    /// The outcome of a dispatch; terminal ones remove the row.
    Settled {
        /// Which.
        effect: EffectKey,
        /// Which dispatch.
        attempt: u32,
        /// What became of it.
        outcome: Outcome,
    },
    /// The gate resolved a message's address anew.
    Readdressed {
        /// The message.
        effect: EffectKey,
        /// The customer's address now.
        recipient: Recipient,
        /// False if the address is the same, and only its id was missing.
        has_changed: bool,
    },
}

/// The body of [`EffectFact::MessageGranted`]. The fact's own sequence names the effect.
#[derive(Debug, Clone, PartialEq)]
pub struct MessageGranted {
    /// The instance that asked, where it stands.
    pub position: PositionRef,
    /// Of which journey.
    pub journey: JourneyId,
    /// Of which version.
    pub version: DefinitionVersion,
    /// At which step.
    pub step: StepId,
    /// On which channel.
    pub channel: Channel,
    /// What it says.
    pub content: ContentId,
    /// In which version.
    pub content_version: ContentVersion,
    /// The locale of its variant; `None` for one that is for everybody.
    pub locale: Option<String>,
    /// As it was rendered, by field.
    pub rendered: BTreeMap<String, String>,
    /// The customer's address and the traits that the content lists, by name.
    pub traits: BTreeMap<String, Value>,
    /// Where the customer is reached on that channel, where a policy says so.
    pub address: Option<String>,
    /// Why the customer gets it, for people.
    pub why: String,
    /// The consent purpose.
    pub purpose: String,
    /// After this instant it is not worth sending.
    pub send_by: Option<Timestamp>,
    /// Channels of the same intent that failed for good before.
    pub failed_channels: Vec<Channel>,
    /// What rendering for another channel needs; `None` when no channel is left to try.
    pub fallback: Option<Arc<FallbackScope>>,
    /// How many raised events led to it: its failure raises one more.
    pub depth: u8,
    /// The operation that launched its instance, which may have ended long ago.
    pub launch: Option<u32>,
    /// The id of the customer's address on the channel, if the customer has one.
    pub address_id: Option<AddressId>,
    /// The instance's scope, for exits and goals, if `fallback` does not hold it.
    pub scope: Option<Arc<FallbackScope>>,
    /// The items, if the message is a digest.
    pub digest: Option<DigestItems>,
}

impl Measure for MessageGranted {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES
            + self.rendered.size_bytes()
            + self.traits.size_bytes()
            + self.address.size_bytes()
            + self.why.len()
            + self.fallback.size_bytes()
            + self.scope.size_bytes()
            + self.digest.size_bytes()
    }
}

/// The body of [`EffectFact::WorkEmitted`]. The fact's own sequence names the effect.
#[derive(Debug, Clone, PartialEq)]
pub struct WorkEmitted {
    /// The instance that asked, where it stands.
    pub position: PositionRef,
    /// Of which journey.
    pub journey: JourneyId,
    /// Of which version.
    pub version: DefinitionVersion,
    /// At which step.
    pub step: StepId,
    /// A call or a task.
    pub kind: WorkKind,
    /// Who is to do it.
    pub destination: Destination,
    /// What it is given.
    pub input: BTreeMap<String, Value>,
    /// The consent purpose of the journey.
    pub purpose: String,
    /// Until when a task should be done (`sla`).
    pub due_at: Option<Timestamp>,
    /// After this instant nobody waits for it any more.
    pub send_by: Option<Timestamp>,
}

impl Measure for WorkEmitted {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.input.size_bytes()
    }
}

impl EffectFact {
    pub(crate) fn traces(&self) -> Traces<'_> {
        match self {
            Self::MessageGranted(granted) => Traces::new()
                .told_of(granted.position.instance)
                .counting(
                    &granted.journey,
                    granted.version,
                    Count::MessageGranted(&granted.content),
                )
                .carrying(granted),
            Self::MessageRefused {
                instance, reason, ..
            } => Traces::of(instance, Count::MessageRefused(reason)).carrying(reason),
            Self::MessageDeferred {
                instance,
                step,
                reason,
                ..
            } => Traces::of(instance, Count::MessageDeferred { step, reason }).carrying(reason),
            Self::Held { reason, .. } => Traces::new().told().carrying(reason),
            Self::WorkEmitted(emitted) => Traces::new()
                .told_of(emitted.position.instance)
                .carrying(emitted),
            Self::TaskOverdue { instance, .. } => Traces::of(instance, Count::TaskOverdue),
            // The timeline leaves it out, because customers can export their timelines.
            Self::TaskAssigned { assignee, .. } => Traces::new().carrying(assignee),
            Self::Claimed { worker, .. } => Traces::new().carrying(worker),
            Self::Withdrawn {
                reason,
                stays,
                message,
                ..
            } => {
                let traces = Traces::new().told().carrying(reason);
                match message {
                    // One that stays may have gone out.
                    Some(MessageRef {
                        journey,
                        version,
                        content,
                    }) if !stays => {
                        traces.counting(journey, *version, Count::MessageWithdrawn(content))
                    }
                    Some(_) | None => traces,
                }
            }
            Self::Settled { outcome, .. } => Traces::new().told().carrying(outcome),
            Self::Readdressed {
                recipient,
                has_changed,
                ..
            } => {
                let traces = Traces::new().carrying(&recipient.traits);
                if *has_changed { traces.told() } else { traces }
            }
        }
    }
}
