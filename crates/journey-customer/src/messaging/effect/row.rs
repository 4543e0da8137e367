//! The outbox row of an effect.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{
    AddressId, CapId, Channel, ClusterKey, ContentId, ContentVersion, CustomerId, CustomerKey,
    DefinitionVersion, Destination, EffectId, EffectKey, EffectOrigin, Generation, JourneyId,
    MessageToken, StepId, TimeSpan, Timestamp, TokenLookup, Value,
};

use super::{Attempt, MessageRef};
use crate::journeys::EntrySource;
use crate::kernel::{InstanceRef, Measure, MeasureInMemory, PositionRef, RECORD_SIZE_BYTES};
use crate::messaging::transactional::envelope::Envelope;

/// The traits that travel with every message.
pub(crate) const ADDRESS_TRAITS: [&str; 2] = ["email", "phone"];

/// The reason code for a message that has no usable address.
pub(crate) const UNREACHABLE: &str = "unreachable";

/// Effects without a terminal outcome, by the fact that emitted them.
pub type Outbox = BTreeMap<EffectKey, Arc<OutboxRow>>;

/// The text of a message as its claim has rendered it.
#[derive(Debug, Clone, PartialEq)]
pub struct Rendering {
    /// The content version.
    pub content_version: ContentVersion,
    /// The locale of the variant; `None` for the default variant.
    pub locale: Option<String>,
    /// A draft, or else the rendered text of each field.
    pub rendered: BTreeMap<String, String>,
    /// The traits that the content lists, without the addresses.
    pub traits: BTreeMap<String, Value>,
}

impl Measure for Rendering {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.rendered.size_bytes() + self.traits.size_bytes()
    }
}

/// An effect without a terminal outcome.
#[derive(Debug, Clone, PartialEq)]
pub struct OutboxRow {
    /// The fact that emitted it; names it within the customer.
    pub effect: EffectKey,
    /// The customer's generation it was emitted in.
    pub generation: Generation,
    /// The identifier that emitted the effect, if it is not this customer.
    pub emitter: Option<CustomerId>,
    /// When the effect was emitted.
    pub created_at: Timestamp,
    /// The position of the requesting instance.
    pub position: PositionRef,
    /// The journey.
    pub journey: JourneyId,
    /// The journey version.
    pub version: DefinitionVersion,
    /// The requesting step.
    pub step: StepId,
    /// The destination.
    pub destination: Destination,
    /// The consent purpose.
    pub purpose: String,
    /// The deadline for dispatch.
    pub send_by: Option<Timestamp>,
    /// The payload.
    pub body: EffectBody,
    /// How many times it was dispatched.
    pub attempt: u32,
    /// The dispatch status.
    pub status: EffectStatus,
    /// The first and the latest attempts.
    pub attempts: Vec<Attempt>,
    /// The attempt count at the last dead letter replay; 0 if never replayed.
    pub attempts_before_replay: u32,
    /// The attempts returned unstarted since then, which do not use the retry budget.
    pub attempts_returned: u32,
    /// The current number of consecutive returns, which determines the backoff.
    pub returned_in_a_row: u32,
    /// The reason, if the effect was withdrawn during an attempt. It is then not retried.
    pub withdrawn: Option<String>,
    /// The operation that launched its instance, if it is a message of one: a revert must find it
    /// after the instance has ended.
    pub launch: Option<u32>,
}

impl OutboxRow {
    /// The id that workers see, which is stable across merges.
    #[must_use]
    pub fn id(&self, origin: EffectOrigin, holder: &CustomerKey) -> EffectId {
        EffectId {
            origin,
            customer: holder.beside(self.emitter.as_ref().unwrap_or(&holder.customer)),
            generation: self.generation,
            sequence: self.effect.sequence,
            ordinal: 0,
        }
    }

    /// `message`, `call` or `task`.
    #[must_use]
    pub const fn kind(&self) -> &'static str {
        match &self.body {
            EffectBody::Message(_) => "message",
            EffectBody::Work(work) => work.kind.as_str(),
        }
    }

    /// The message, if it is one.
    #[must_use]
    pub const fn message(&self) -> Option<&MessageBody> {
        match &self.body {
            EffectBody::Message(message) => Some(message),
            EffectBody::Work(_) => None,
        }
    }

    /// Names the message in facts, if it is one.
    pub(crate) fn message_ref(&self) -> Option<MessageRef> {
        self.message().map(|message| MessageRef {
            journey: self.journey.clone(),
            version: self.version,
            content: message.content.clone(),
        })
    }

    /// Whether the message was withdrawn permanently. A message whose address was suppressed during
    /// an attempt is also marked as withdrawn, but it can still take another channel.
    pub(in crate::messaging) fn is_cancelled(&self) -> bool {
        self.withdrawn
            .as_deref()
            .is_some_and(|reason| reason != UNREACHABLE)
    }

    /// Replaces the address of a message.
    pub(super) fn readdress(&mut self, recipient: &Recipient, clears_text: bool) {
        if let EffectBody::Message(body) = &mut self.body {
            if clears_text {
                body.rendered.clear();
            }
            body.address.clone_from(&recipient.address);
            body.address_id = recipient.address_id;
            body.traits
                .retain(|name, _| !ADDRESS_TRAITS.contains(&name.as_str()));
            body.traits.extend(recipient.traits.clone());
        }
    }

    /// Replaces the text of a message.
    pub(super) fn set_rendering(&mut self, rendering: &Rendering) {
        if let EffectBody::Message(body) = &mut self.body {
            body.content_version = rendering.content_version;
            body.locale.clone_from(&rendering.locale);
            body.rendered.clone_from(&rendering.rendered);
            body.traits
                .retain(|name, _| ADDRESS_TRAITS.contains(&name.as_str()));
            body.traits.extend(rendering.traits.clone());
        }
    }

    /// Removes the copies of a transactional message that must not be sent.
    pub(in crate::messaging) fn retain_copies(&mut self, is_kept: impl Fn(AddressId) -> bool) {
        let EffectBody::Message(body) = &mut self.body else {
            return;
        };
        let scope = body.fallback.as_mut().or(body.scope.as_mut());
        if let Some(scope) = scope.filter(|it| it.envelope.is_some())
            && let Some(envelope) = &mut Arc::make_mut(scope).envelope
        {
            let envelope = Arc::make_mut(envelope);
            envelope.cc.retain(|it| is_kept(it.id));
            envelope.bcc.retain(|it| is_kept(it.id));
        }
    }

    /// The token by which bounces and receipts find the message. A call or task has none.
    #[must_use]
    pub fn token(
        &self,
        key: &ClusterKey,
        origin: EffectOrigin,
        holder: &CustomerKey,
    ) -> Option<String> {
        let lookup = match self.message()?.address_id {
            Some(address) => TokenLookup::Address(address),
            None => TokenLookup::in_slot(key, holder, self.created_at),
        };
        MessageToken::new(key, holder, lookup, origin.incarnation, self.effect).encode(key)
    }

    /// The call or task, if it is one.
    #[must_use]
    pub const fn work(&self) -> Option<&WorkBody> {
        match &self.body {
            EffectBody::Work(work) => Some(work),
            EffectBody::Message(_) => None,
        }
    }

    /// Whether a worker holds an unexpired claim, so the effect may be sent already or soon.
    #[must_use]
    pub(crate) fn is_in_flight(&self, now: Timestamp) -> bool {
        matches!(self.status, EffectStatus::Claimed { until } if until > now)
    }

    /// Whether dispatch is deferred. Later messages may overtake a held one.
    #[must_use]
    pub const fn is_held(&self) -> bool {
        matches!(self.status, EffectStatus::Held { .. })
    }

    /// The earliest claim time that the row's own status allows.
    #[must_use]
    pub const fn claimable_from(&self) -> Timestamp {
        match self.status {
            EffectStatus::Open => self.created_at,
            EffectStatus::Claimed { until } | EffectStatus::Held { until, .. } => until,
            EffectStatus::Retrying { retry_at, .. } => retry_at,
        }
    }

    /// Whether the row is a call to the text scorer.
    #[must_use]
    pub fn is_text_scoring(&self) -> bool {
        self.journey.is_text_scoring()
    }
}

/// The payload of an effect.
#[derive(Debug, Clone, PartialEq)]
pub enum EffectBody {
    /// A message to the customer.
    Message(MessageBody),
    /// A call or a task, whose result is awaited.
    Work(WorkBody),
}

/// A message as it is sent.
#[derive(Debug, Clone, PartialEq)]
pub struct MessageBody {
    /// The content.
    pub content: ContentId,
    /// The content version of the grant, or of the last claim.
    pub content_version: ContentVersion,
    /// The locale of the variant; `None` for the default variant.
    pub locale: Option<String>,
    /// The text of the last claim, which may be a draft. Before the first claim, it is that of
    /// the grant. The row of a dispatch always has the rendered text of each field.
    pub rendered: BTreeMap<String, String>,
    /// The customer's address and the traits that the content lists, by name.
    pub traits: BTreeMap<String, Value>,
    /// The customer's address on the channel, if a policy defines one.
    pub address: Option<String>,
    /// Why the customer gets it.
    pub why: String,
    /// The channels that have already failed permanently for this intent.
    pub failed_channels: Vec<Channel>,
    /// The data needed to render a fallback; `None` if no channel is left to try.
    pub fallback: Option<Arc<FallbackScope>>,
    /// How many raised events led to it.
    pub depth: u8,
    /// The id of the customer's address on the channel, if the customer has one.
    pub address_id: Option<AddressId>,
    /// The data of the step, if `fallback` does not hold it. Stored format 5 has it only for exits,
    /// goals and the restore hold.
    pub scope: Option<Arc<FallbackScope>>,
    /// The items, if the message is a digest.
    pub digest: Option<DigestItems>,
}

/// Where a customer is reached on one channel.
#[derive(Debug, Clone, PartialEq)]
pub struct Recipient {
    /// The address that a policy names for the channel.
    pub address: Option<String>,
    /// The id of the address, whether a policy or a trait names it.
    pub address_id: Option<AddressId>,
    /// The traits `email` and `phone`.
    pub traits: BTreeMap<String, Value>,
}

/// A call or a task as it is dispatched.
#[derive(Debug, Clone, PartialEq)]
pub struct WorkBody {
    /// A call or a task.
    pub kind: WorkKind,
    /// The input for the worker.
    pub input: BTreeMap<String, Value>,
    /// The deadline of a task (`sla`).
    pub due_at: Option<Timestamp>,
    /// The agent who has claimed the task.
    pub assignee: Option<Assignee>,
}

/// The person who works on a task. Unlike a worker's claim, an assignment does not expire and is
/// not an attempt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Assignee {
    /// Identifies the agent. Two agents can have the same name.
    pub id: String,
    /// The name that other agents see.
    pub name: String,
    /// When the agent claimed the task.
    pub since: Timestamp,
}

impl Measure for Assignee {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.id.len() + self.name.len()
    }
}

/// The kind of worker that executes an effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum WorkKind {
    /// A program.
    Call,
    /// A person.
    Task,
}

impl WorkKind {
    /// The name used in journeys and in the API.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Call => "call",
            Self::Task => "task",
        }
    }
}

/// The instance data needed to render a message. It is stored with the effect, because the instance
/// may have ended before the claim, or before a fallback to the next channel.
#[derive(Debug, Clone, PartialEq)]
pub struct FallbackScope {
    /// The key of the instance.
    pub key: Option<String>,
    /// The cause of the entry.
    pub entry: EntrySource,
    /// The stamp at which it entered.
    pub entered_at: Timestamp,
    /// Its variables.
    pub vars: BTreeMap<String, Value>,
    /// The total by which operators had rescheduled it.
    pub shift: TimeSpan,
    /// When the step requested the message. Set for digest items and fallbacks, whose rows are
    /// created later. For overdue work after a restore, it is the time at which the step was due.
    /// Always `None` before stored format 4.
    pub requested_at: Option<Timestamp>,
    /// The recipients, headers and attachments that a transactional call has named.
    pub envelope: Option<Arc<Envelope>>,
    /// The values at the grant of everything in the profile that the journey's `update` steps or the
    /// transactional call write: `traits.NAME` and `lifecycle`, null if unset. Since stored format 6.
    pub pinned: BTreeMap<String, Value>,
}

/// The dispatch status of an effect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EffectStatus {
    /// Waits for a worker.
    Open,
    /// Leased to a worker.
    Claimed {
        /// The end of the lease, after which the effect is offered again.
        until: Timestamp,
    },
    /// Waits for a retry after a transient failure.
    Retrying {
        /// The retry time.
        retry_at: Timestamp,
        /// The worker's error message.
        reason: String,
    },
    /// Deferred. Later messages of the channel may overtake this one.
    Held {
        /// When the effect is offered again.
        until: Timestamp,
        /// The reason code.
        reason: String,
    },
}

impl Measure for Outbox {
    fn size_bytes(&self) -> usize {
        self.values().map(Measure::size_bytes).sum()
    }
}

impl MeasureInMemory for Outbox {
    fn memory_size_bytes(&self) -> usize {
        // The nodes of an ordered map are about two thirds full.
        self.size_bytes() + self.len() * 2 * size_of::<OutboxRow>()
    }
}

impl Measure for OutboxRow {
    fn size_bytes(&self) -> usize {
        let body = match &self.body {
            EffectBody::Message(message) => {
                message.rendered.size_bytes()
                    + message.traits.size_bytes()
                    + message.address.size_bytes()
                    + message.why.len()
                    + message.fallback.size_bytes()
                    + message.scope.size_bytes()
                    + message.digest.size_bytes()
            }
            EffectBody::Work(work) => work.input.size_bytes() + work.assignee.size_bytes(),
        };
        2 * RECORD_SIZE_BYTES + body + self.attempts.size_bytes() + self.withdrawn.size_bytes()
    }
}

impl Measure for FallbackScope {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES
            + self.entry.size_bytes()
            + self.vars.size_bytes()
            + self.envelope.size_bytes()
            + self.pinned.size_bytes()
    }
}

/// The items from which a digest in the outbox was rendered.
#[derive(Debug, Clone, PartialEq)]
pub struct DigestItems {
    /// The cap that gathered the items.
    pub cap: CapId,
    /// The items that have not been withdrawn.
    pub messages: Vec<Arc<BatchedMessage>>,
    /// Whether an item was withdrawn, so that the rendered text must not leave.
    pub is_stale: bool,
}

/// A message that waits in a digest. Its instance has continued.
#[derive(Debug, Clone, PartialEq)]
pub struct BatchedMessage {
    /// The requesting instance.
    pub instance: InstanceRef,
    /// The requesting step.
    pub step: StepId,
    /// The instance data needed for rendering.
    pub scope: Arc<FallbackScope>,
    /// How many raised events led to it.
    pub depth: u8,
    /// The channels on which a digest with this item has failed. Empty before stored format 4.
    pub failed_channels: Vec<Channel>,
}

impl Measure for DigestItems {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.messages.size_bytes()
    }
}

impl Measure for BatchedMessage {
    fn size_bytes(&self) -> usize {
        let channels: usize = self
            .failed_channels
            .iter()
            .map(|it| it.as_str().len())
            .sum();
        RECORD_SIZE_BYTES + self.step.as_str().len() + self.scope.size_bytes() + channels
    }
}
