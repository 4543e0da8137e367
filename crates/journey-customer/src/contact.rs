//! What may be sent to a customer and what was: consent, caps, digests and message statuses.

mod consent;
mod digest;
pub(crate) mod spelling;
mod statement;
mod tracking;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{
    CapId, Channel, EffectKey, InstanceNumber, JourneyId, MessageStatus, StepId, Timestamp,
};

use crate::address::Address;
use crate::counts::Count;
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::part::{Empty, MeasureInMemory};
use crate::state::CustomerState;
use crate::traces::{Change, Traces};

pub use self::consent::{ALL_JOURNEYS, ConsentAnswer, ConsentScope};
pub use self::digest::{Digest, DigestItems, GatheredMessage};
pub use self::statement::{ConsentStatement, ConsentWarning};
pub use self::tracking::TrackedMessage;

/// What is known of it.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Contact {
    /// The newest answer to each question of consent.
    pub consents: BTreeMap<ConsentScope, ConsentAnswer>,
    /// Suppressions of channels on which the customer has no address. Before stored format 4, also
    /// those of addresses.
    pub suppressed: BTreeMap<Channel, Suppression>,
    /// Messages that were dispatched and that some cap counts still, by effect.
    pub counted: BTreeMap<EffectKey, CountedMessage>,
    /// Messages that caps have gathered.
    pub digests: BTreeMap<CapId, Digest>,
    /// The status of every open message and of the most recent finished ones.
    pub messages: BTreeMap<EffectKey, Arc<TrackedMessage>>,
}

/// Why a channel is not used.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Suppression {
    /// Since when.
    pub since: Timestamp,
    /// The address that is no use; `None` where nobody has named one. A new one is used again.
    pub address: Option<String>,
    /// What happened, for people: `bounced` or `complained`.
    pub cause: String,
}

/// A message as caps count it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CountedMessage {
    /// When it was last dispatched.
    pub at: Timestamp,
    /// From when on no cap counts it any more.
    pub until: Timestamp,
    /// Of which journey.
    pub journey: JourneyId,
    /// For which purpose.
    pub purpose: String,
    /// On which channel.
    pub channel: Channel,
}

impl Empty for Contact {
    const EMPTY: &'static Self = &Self {
        consents: BTreeMap::new(),
        suppressed: BTreeMap::new(),
        counted: BTreeMap::new(),
        digests: BTreeMap::new(),
        messages: BTreeMap::new(),
    };
}

impl Contact {
    /// Whether a suppression that is stored with the customer blocks the address on the channel.
    pub(crate) fn suppresses(&self, channel: &Channel, address: Option<&Address>) -> bool {
        self.suppressed.get(channel).is_some_and(|known| {
            let both = known.address.as_deref().zip(address);
            both.is_none_or(|(suppressed, address)| address.is_spelled(suppressed))
        })
    }
}

impl Measure for Contact {
    fn size_bytes(&self) -> usize {
        let consents = self.consents.keys().map(|scope| {
            let channel = scope.channel.as_ref().map_or(0, |it| it.as_str().len());
            SMALL_RECORD_SIZE_BYTES + scope.purpose.size_bytes() + channel
        });
        let suppressed = self
            .suppressed
            .values()
            .map(|it| RECORD_SIZE_BYTES + it.address.size_bytes());
        let counted = self.counted.values().map(|it| {
            SMALL_RECORD_SIZE_BYTES
                + it.journey.as_str().len()
                + it.purpose.len()
                + it.channel.as_str().len()
        });
        let digests = self.digests.values().map(Measure::size_bytes);
        consents.sum::<usize>()
            + suppressed.sum::<usize>()
            + counted.sum::<usize>()
            + digests.sum::<usize>()
            + self
                .messages
                .values()
                .map(Measure::size_bytes)
                .sum::<usize>()
    }
}

/// What a record of two stamps and a few lengths takes beside its texts.
const SMALL_RECORD_SIZE_BYTES: usize = 24;

impl MeasureInMemory for Contact {
    fn memory_size_bytes(&self) -> usize {
        let n_records = self.consents.len() + self.suppressed.len() + self.counted.len();
        self.size_bytes()
            + n_records * 2 * size_of::<CountedMessage>()
            + self.messages.len() * size_of::<TrackedMessage>()
    }
}

/// What may be said to the customer changed, or something was said that counts.
#[derive(Debug, Clone, PartialEq)]
pub enum ContactFact {
    /// The customer agreed or refused.
    ConsentAnswered {
        /// To what.
        scope: ConsentScope,
        /// The answer.
        answer: ConsentAnswer,
    },
    /// An identifier of a merged customer gave an answer that another identifier has superseded.
    /// The answer counts again after a split.
    AnswerKeptForSplit {
        /// The scope of the answer.
        scope: ConsentScope,
        /// The answer.
        answer: ConsentAnswer,
    },
    /// An address is no use any more.
    AddressSuppressed {
        /// On which channel.
        channel: Channel,
        /// Which; `None` where nobody has named one.
        address: Option<String>,
        /// What happened.
        cause: String,
    },
    /// A channel is used again.
    SuppressionLifted {
        /// Which.
        channel: Channel,
    },
    /// A message was dispatched, and caps count it from now on.
    MessageCounted {
        /// Which.
        effect: EffectKey,
        /// Until when the last of them does.
        until: Timestamp,
        /// Of which journey.
        journey: JourneyId,
        /// For which purpose.
        purpose: String,
        /// On which channel.
        channel: Channel,
    },
    /// A message waits for others until its cap frees; its instance goes on.
    MessageGathered {
        /// Which cap.
        cap: CapId,
        /// When all of them are sent.
        due_at: Timestamp,
        /// What stood in its way.
        reason: String,
        /// The message.
        message: Arc<GatheredMessage>,
    },
    /// What a cap has gathered is ruled on now.
    DigestDue {
        /// Which cap.
        cap: CapId,
    },
    /// An instance ended before its time: what was gathered of it will not go out.
    GatheredWithdrawn {
        /// Which.
        instance: InstanceNumber,
    },
    /// Items were taken out of every digest, including digests that are already rendered.
    ItemsWithdrawn {
        /// The instance that asked for the items.
        instance: InstanceNumber,
        /// The steps that asked.
        steps: Vec<StepId>,
        /// The cause, for the timeline.
        reason: String,
    },
    /// A message got a new status.
    StatusChanged {
        /// The message.
        effect: EffectKey,
        /// The status until now; `None` for a new message.
        from: Option<MessageStatus>,
        /// The message with its new status.
        message: Arc<TrackedMessage>,
    },
    /// The timeline entry for an opt-out that was applied in its widest sense.
    OptOutWidened {
        /// The part of the event that was not understood.
        warning: String,
    },
}

impl ContactFact {
    /// An instance has gone on, and its message waits with others.
    fn traces_of_gathered<'f>(message: &'f GatheredMessage, reason: &'f str) -> Traces<'f> {
        let step = &message.step;
        Traces::of(&message.instance, Count::MessageDeferred { step, reason })
    }

    pub(crate) fn traces(&self) -> Traces<'_> {
        match self {
            Self::ConsentAnswered { scope, .. } => Traces::new()
                .told()
                .changing(Change::Consent)
                .carrying(&scope.purpose),
            Self::AddressSuppressed { address, cause, .. } => {
                Traces::new().told().carrying(address).and_carrying(cause)
            }
            Self::SuppressionLifted { .. } => Traces::new().told(),
            Self::MessageCounted { purpose, .. } => Traces::new().carrying(purpose),
            Self::MessageGathered {
                reason, message, ..
            } => Self::traces_of_gathered(message, reason).carrying(message),
            Self::DigestDue { .. } | Self::AnswerKeptForSplit { .. } => Traces::new(),
            Self::GatheredWithdrawn { instance } | Self::ItemsWithdrawn { instance, .. } => {
                Traces::new().told_of(*instance)
            }
            Self::StatusChanged { from, message, .. } => {
                let count = Count::StatusChanged(*from, message);
                let traces = Traces::new().counting(&message.journey, message.version, count);
                traces.carrying(message)
            }
            Self::OptOutWidened { warning } => Traces::new().told().carrying(warning),
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        let stamp = state.stamp;
        let contact = &mut *state.contact;
        match self {
            Self::ConsentAnswered { scope, answer } => contact.remember(scope, *answer),
            Self::AddressSuppressed {
                channel,
                address,
                cause,
            } => {
                let suppression = Suppression {
                    since: stamp,
                    address: address.clone(),
                    cause: cause.clone(),
                };
                contact.suppressed.insert(channel.clone(), suppression);
            }
            Self::SuppressionLifted { channel } => {
                contact.suppressed.remove(channel);
            }
            Self::MessageCounted {
                effect,
                until,
                journey,
                purpose,
                channel,
            } => {
                contact.counted.retain(|_, counted| counted.until > stamp);
                let counted = CountedMessage {
                    at: stamp,
                    until: *until,
                    journey: journey.clone(),
                    purpose: purpose.clone(),
                    channel: channel.clone(),
                };
                contact.counted.insert(*effect, counted);
            }
            Self::MessageGathered {
                cap,
                due_at,
                message,
                ..
            } => digest::gather(&mut contact.digests, cap, *due_at, message),
            Self::DigestDue { cap } => {
                contact.digests.remove(cap);
            }
            Self::GatheredWithdrawn { instance } => {
                digest::withdraw(&mut contact.digests, |it| it.instance.number == *instance);
            }
            Self::ItemsWithdrawn {
                instance, steps, ..
            } => digest::withdraw_everywhere(state, *instance, steps),
            Self::StatusChanged {
                effect, message, ..
            } => tracking::track(state, *effect, message),
            Self::OptOutWidened { .. } | Self::AnswerKeptForSplit { .. } => {}
        }
    }
}

/// Gives a message back to the caps: it did not go out.
pub(crate) fn uncount(state: &mut CustomerState, effect: EffectKey) {
    // Looking makes no copy of what others share.
    if state.contact.counted.contains_key(&effect) {
        state.contact.counted.remove(&effect);
    }
}

#[cfg(test)]
mod tests;
