//! An effect as it lies in the outbox.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{
    AddressId, Channel, ClusterKey, ContentId, ContentVersion, CustomerId, CustomerKey,
    DefinitionVersion, Destination, EffectId, EffectKey, EffectOrigin, Generation, JourneyId,
    MessageToken, StepId, TimeSpan, Timestamp, TokenLookup, Value,
};

use super::{Attempt, DigestItems, MessageRef};
use crate::entry::EntrySource;
use crate::instance::PositionRef;
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::part::MeasureInMemory;

/// The traits that travel with every message.
pub(crate) const ADDRESS_TRAITS: [&str; 2] = ["email", "phone"];

/// The reason code for a message that has no usable address.
pub(crate) const UNREACHABLE: &str = "unreachable";

/// Effects without a terminal outcome, by the fact that emitted them.
pub type Outbox = BTreeMap<EffectKey, Arc<OutboxRow>>;

/// An effect without a terminal outcome.
#[derive(Debug, Clone, PartialEq)]
pub struct OutboxRow {
    /// The fact that emitted it; names it within the customer.
    pub effect: EffectKey,
    /// The customer's generation it was emitted in.
    pub generation: Generation,
    /// Who emitted it, where that is another identifier.
    pub emitter: Option<CustomerId>,
    /// When.
    pub created_at: Timestamp,
    /// By which instance, where it stood.
    pub position: PositionRef,
    /// Of which journey.
    pub journey: JourneyId,
    /// Of which version.
    pub version: DefinitionVersion,
    /// At which step.
    pub step: StepId,
    /// Where it goes.
    pub destination: Destination,
    /// The consent purpose.
    pub purpose: String,
    /// After this instant it is not worth dispatching.
    pub send_by: Option<Timestamp>,
    /// What it is.
    pub body: EffectBody,
    /// How many times it was dispatched.
    pub attempt: u32,
    /// Where it stands.
    pub status: EffectStatus,
    /// Its handings over, the first and the newest of them.
    pub attempts: Vec<Attempt>,
    /// How many there were when it was last replayed as a dead letter; 0 if it never was.
    pub attempts_before_replay: u32,
    /// How many came back unbegun since then: they take nothing of the retry budget.
    pub attempts_returned: u32,
    /// How many of the newest came back unbegun, one after another: the pause before the next grows
    /// with them.
    pub returned_in_a_row: u32,
    /// Why nothing is tried after the attempt under way, if it was withdrawn while that was with a
    /// worker.
    pub withdrawn: Option<String>,
    /// The operation that launched its instance, if it is a message of one: a revert must find it
    /// after the instance has ended.
    pub launch: Option<u32>,
}

impl OutboxRow {
    /// Its name for workers, which no merge changes.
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

    /// Whether the message was withdrawn for good. A message whose address was suppressed during an
    /// attempt is also marked as withdrawn, but it can still take another channel.
    pub(crate) fn is_cancelled(&self) -> bool {
        self.withdrawn
            .as_deref()
            .is_some_and(|reason| reason != UNREACHABLE)
    }

    /// Replaces the address of a message.
    pub(crate) fn readdress(&mut self, recipient: &Recipient) {
        if let EffectBody::Message(body) = &mut self.body {
            body.address.clone_from(&recipient.address);
            body.address_id = recipient.address_id;
            body.traits
                .retain(|name, _| !ADDRESS_TRAITS.contains(&name.as_str()));
            body.traits.extend(recipient.traits.clone());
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

    /// Whether a worker has it in hand: it may go out any moment, or have gone out.
    #[must_use]
    pub(crate) fn is_with_worker(&self, now: Timestamp) -> bool {
        matches!(self.status, EffectStatus::Claimed { until } if until > now)
    }

    /// Whether it waits for a later hour, and lets others pass.
    #[must_use]
    pub const fn is_held(&self) -> bool {
        matches!(self.status, EffectStatus::Held { .. })
    }

    /// From when on it may be claimed, as far as its own status goes.
    #[must_use]
    pub const fn claimable_from(&self) -> Timestamp {
        match self.status {
            EffectStatus::Open => self.created_at,
            EffectStatus::Claimed { until } | EffectStatus::Held { until, .. } => until,
            EffectStatus::Retrying { retry_at, .. } => retry_at,
        }
    }
}

/// What an effect is.
#[derive(Debug, Clone, PartialEq)]
pub enum EffectBody {
    /// Something said to the customer.
    Message(MessageBody),
    /// Something done for the customer: its answer is waited for.
    Work(WorkBody),
}

/// A message as it is sent.
#[derive(Debug, Clone, PartialEq)]
pub struct MessageBody {
    /// What it says.
    pub content: ContentId,
    /// In which version.
    pub content_version: ContentVersion,
    /// The locale of its variant; `None` for one that is for everybody.
    pub locale: Option<String>,
    /// As rendered.
    pub rendered: BTreeMap<String, String>,
    /// The customer's address and the traits that the content lists, by name.
    pub traits: BTreeMap<String, Value>,
    /// Where the customer is reached on its channel, where a policy says so.
    pub address: Option<String>,
    /// Why the customer gets it.
    pub why: String,
    /// Channels of the same intent that failed for good before.
    pub failed_channels: Vec<Channel>,
    /// What rendering for another channel needs; `None` when no channel is left to try.
    pub fallback: Option<Arc<FallbackScope>>,
    /// How many raised events led to it.
    pub depth: u8,
    /// The id of the customer's address on the channel, if the customer has one.
    pub address_id: Option<AddressId>,
    /// The instance's scope, for exits, goals and the restore hold, if `fallback` does not hold it.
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
    /// Which of the two.
    pub kind: WorkKind,
    /// What it is given.
    pub input: BTreeMap<String, Value>,
    /// Until when a task should be done (`sla`).
    pub due_at: Option<Timestamp>,
    /// The agent who has claimed the task.
    pub assignee: Option<Assignee>,
}

/// The person who works on a task. Unlike a worker's claim, an assignment does not expire and is not
/// an attempt.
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

/// Who does the work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum WorkKind {
    /// A program.
    Call,
    /// A person.
    Task,
}

impl WorkKind {
    /// As it stands in journeys and on the wire.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Call => "call",
            Self::Task => "task",
        }
    }
}

/// What a message sees of its instance, kept beside the effect because the instance may have ended
/// by the time that the channel fails for good and the next one is tried.
#[derive(Debug, Clone, PartialEq)]
pub struct FallbackScope {
    /// The key of the instance.
    pub key: Option<String>,
    /// By what it entered.
    pub entry: EntrySource,
    /// The stamp at which it entered.
    pub entered_at: Timestamp,
    /// Its variables.
    pub vars: BTreeMap<String, Value>,
    /// The total by which operators had rescheduled it.
    pub shift: TimeSpan,
}

/// Where an effect stands.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EffectStatus {
    /// Waits for a worker.
    Open,
    /// With a worker until then.
    Claimed {
        /// From when it may be offered again.
        until: Timestamp,
    },
    /// Failed for now.
    Retrying {
        /// From when it is offered again.
        retry_at: Timestamp,
        /// The worker's words.
        reason: String,
    },
    /// May go out at a later hour; others of its channel go before it.
    Held {
        /// From when it is offered again.
        until: Timestamp,
        /// Why, by its code.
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
        RECORD_SIZE_BYTES + self.entry.size_bytes() + self.vars.size_bytes()
    }
}
