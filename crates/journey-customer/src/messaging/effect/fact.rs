//! The facts about effects.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{
    AddressId, Channel, ContentId, ContentVersion, DefinitionVersion, Destination, EffectKey,
    JourneyId, StepId, Timestamp, Value,
};

use super::{
    Assignee, DigestItems, FallbackScope, MessageRef, Outcome, Recipient, Rendering, WorkKind,
};
use crate::kernel::{Count, FactMeta, InstanceRef, Measure, PositionRef, RECORD_SIZE_BYTES};

/// A change in the lifecycle of an effect.
#[derive(Debug, Clone, PartialEq)]
pub enum EffectFact {
    /// The arbiter granted a message, which is added to the outbox.
    MessageGranted(Box<MessageGranted>),
    /// The arbiter skipped a message.
    MessageRefused {
        /// The requesting instance.
        instance: InstanceRef,
        /// The content.
        content: ContentId,
        /// Such as `unreachable`, `no_consent`, `render_failed`.
        reason: String,
    },
    /// The arbiter deferred a message. Its instance stays at the step.
    MessageDeferred {
        /// The requesting instance.
        instance: InstanceRef,
        /// The requesting step.
        step: StepId,
        /// The content.
        content: ContentId,
        /// When the message is evaluated again.
        until: Timestamp,
        /// Such as `quiet_hours`, `cap_reached: news`.
        reason: String,
    },
    /// The dispatch of a granted message was deferred.
    Held {
        /// The message.
        effect: EffectKey,
        /// The earliest dispatch time.
        until: Timestamp,
        /// The reason code.
        reason: String,
    },
    /// A `call` or `task` step added work to the outbox.
    WorkEmitted(Box<WorkEmitted>),
    /// A task was not done by its `sla`.
    TaskOverdue {
        /// The task's instance.
        instance: InstanceRef,
        /// The task.
        effect: EffectKey,
        /// The missed deadline.
        due_at: Timestamp,
        /// The escalation queue (`escalate`), if there is one.
        escalated_to: Option<Destination>,
    },
    /// An agent claimed, took over or released a task.
    TaskAssigned {
        /// The task.
        effect: EffectKey,
        /// The new assignee; `None` after a release.
        assignee: Option<Assignee>,
    },
    /// A worker claimed an effect.
    Claimed {
        /// The effect.
        effect: EffectKey,
        /// 1 for the first dispatch.
        attempt: u32,
        /// The end of the lease, after which the effect is offered again.
        until: Timestamp,
        /// The worker's display name.
        worker: String,
        /// The text of a message, unless the row has that text already. Since stored format 6.
        rendering: Option<Box<Rendering>>,
    },
    /// An effect was withdrawn from further dispatch.
    Withdrawn {
        /// The effect.
        effect: EffectKey,
        /// The reason.
        reason: String,
        /// Whether the row is kept because it is claimed or dead-lettered. The last attempt may
        /// still succeed, but is not retried.
        stays: bool,
        /// The message; `None` for calls and tasks, and in facts of earlier releases.
        message: Option<MessageRef>,
    },
    /// The outcome of a dispatch; terminal ones remove the row.
    Settled {
        /// The effect.
        effect: EffectKey,
        /// The attempt number.
        attempt: u32,
        /// The outcome of the attempt.
        outcome: Outcome,
    },
    /// The gate resolved a message's address again.
    Readdressed {
        /// The message.
        effect: EffectKey,
        /// The customer's address now.
        recipient: Recipient,
        /// False if the address is the same, and only its id was missing.
        has_changed: bool,
        /// Whether the text of an earlier attempt is deleted, because it was written for the former
        /// address. Since stored format 6.
        clears_text: bool,
    },
}

/// The body of [`EffectFact::MessageGranted`]. The fact's own sequence names the effect.
#[derive(Debug, Clone, PartialEq)]
pub struct MessageGranted {
    /// The position of the requesting instance.
    pub position: PositionRef,
    /// The journey.
    pub journey: JourneyId,
    /// The journey version.
    pub version: DefinitionVersion,
    /// The requesting step.
    pub step: StepId,
    /// The channel.
    pub channel: Channel,
    /// The content.
    pub content: ContentId,
    /// The content version.
    pub content_version: ContentVersion,
    /// The locale of the variant; `None` for the default variant.
    pub locale: Option<String>,
    /// The rendered text of each field. Since stored format 6, only a dry run and a transactional
    /// message have it.
    pub rendered: BTreeMap<String, String>,
    /// The customer's address and the traits that the content lists, by name.
    pub traits: BTreeMap<String, Value>,
    /// The customer's address on the channel, if a policy defines one.
    pub address: Option<String>,
    /// The human-readable explanation of the grant.
    pub why: String,
    /// The consent purpose.
    pub purpose: String,
    /// The deadline for sending.
    pub send_by: Option<Timestamp>,
    /// The channels that have already failed permanently for this intent.
    pub failed_channels: Vec<Channel>,
    /// The data needed to render a fallback; `None` if no channel is left to try.
    pub fallback: Option<Arc<FallbackScope>>,
    /// How many raised events led to it: its failure raises one more.
    pub depth: u8,
    /// The operation that launched its instance, which may have ended long ago.
    pub launch: Option<u32>,
    /// The id of the customer's address on the channel, if the customer has one.
    pub address_id: Option<AddressId>,
    /// The data of the step, for rendering, exits and goals, if `fallback` does not hold it.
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
    /// The position of the requesting instance.
    pub position: PositionRef,
    /// The journey.
    pub journey: JourneyId,
    /// The journey version.
    pub version: DefinitionVersion,
    /// The requesting step.
    pub step: StepId,
    /// A call or a task.
    pub kind: WorkKind,
    /// The destination.
    pub destination: Destination,
    /// The input for the worker.
    pub input: BTreeMap<String, Value>,
    /// The consent purpose of the journey.
    pub purpose: String,
    /// The deadline of a task (`sla`).
    pub due_at: Option<Timestamp>,
    /// The time after which the result is no longer awaited.
    pub send_by: Option<Timestamp>,
}

impl Measure for WorkEmitted {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.input.size_bytes()
    }
}

impl EffectFact {
    pub(crate) fn meta(&self) -> FactMeta<'_> {
        match self {
            Self::MessageGranted(granted) => FactMeta::new()
                .shown_for(granted.position.instance)
                .counting(
                    &granted.journey,
                    granted.version,
                    Count::MessageGranted(&granted.content),
                )
                .payload(granted),
            Self::MessageRefused {
                instance, reason, ..
            } => FactMeta::of(instance, Count::MessageRefused(reason)).payload(reason),
            Self::MessageDeferred {
                instance,
                step,
                reason,
                ..
            } => FactMeta::of(instance, Count::MessageDeferred { step, reason }).payload(reason),
            Self::Held { reason, .. } => FactMeta::new().shown().payload(reason),
            Self::WorkEmitted(emitted) => FactMeta::new()
                .shown_for(emitted.position.instance)
                .payload(emitted),
            Self::TaskOverdue { instance, .. } => FactMeta::of(instance, Count::TaskOverdue),
            // The timeline leaves it out, because customers can export their timelines.
            Self::TaskAssigned { assignee, .. } => FactMeta::new().payload(assignee),
            Self::Claimed {
                worker, rendering, ..
            } => FactMeta::new().payload(worker).and_payload(rendering),
            Self::Withdrawn {
                reason,
                stays,
                message,
                ..
            } => {
                let traces = FactMeta::new().shown().payload(reason);
                match message {
                    // A message whose row is kept may have been sent.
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
            Self::Settled { outcome, .. } => FactMeta::new().shown().payload(outcome),
            Self::Readdressed {
                recipient,
                has_changed,
                ..
            } => {
                let traces = FactMeta::new().payload(&recipient.traits);
                if *has_changed { traces.shown() } else { traces }
            }
        }
    }
}
